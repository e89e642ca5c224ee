import type { DisplayedPlan } from '../../contract/approval/request-display.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import type { ShownCall, ShownWarning } from '../../contract/call/shown-call.ts';
import { formatDateValue } from '../../values/date-text.ts';
import { asText } from '../../values/own-value.ts';
import { isAboutFinding } from '../../policy/approval/finding-text.ts';

/** A message can have readers in several time zones, and other companies deliver it. */
export const MESSAGE_AUDIENCE = { zone: 'UTC', seesFacts: false } as const;

/** A request with the words that messages use for it. */
export interface MessageRequest extends InboxItem {
  readonly shownWarnings?: readonly MessageWarning[];
  /** Missing for other kinds of request. */
  readonly shownCall?: MessageCall;
  readonly shownPlan?: DisplayedPlan;
  /** Set if the pipeline has a `title`, and the request's own title doesn't contain it. */
  readonly runTitle?: string;
  /** Set if its stage is all that the run has, and so needs no name. */
  readonly hasOneStage?: true;
  /** Such as `An earlier action failed.` */
  readonly runNotices?: readonly ShownWarning[];
}

export interface MessageWarning extends ShownWarning {
  /** The address of a possible duplicate, if the web UI has one. */
  readonly url?: string | undefined;
}

export interface MessageCall extends ShownCall {
  /** A title may not say which tool runs. */
  readonly toolName: string;
  readonly why: string;
  /** Unlike `why`, this adds no argument to the reason that the rule gave. */
  readonly ruleReason: string;
}

export function getMessageName({ shownCall, title }: MessageRequest): string {
  return shownCall?.name ?? title;
}

export function labelButtons(request: MessageRequest | undefined): Record<Verdict, string> {
  if (request?.isQuestion) return { approve: 'Answer', reject: 'Stop' };
  return isAboutFinding(request) ? { approve: 'Continue', reject: 'Stop' } : { approve: 'Approve', reject: 'Reject' };
}

export function listMessageWarnings({ shownWarnings, context }: MessageRequest): readonly MessageWarning[] {
  const stored = [asText(context['concern']), asText(context['found'])];
  return shownWarnings ?? stored.flatMap((text) => (text === undefined ? [] : { text }));
}

export function labelNotice({ isRoutine }: ShownWarning): string {
  return isRoutine ? 'Note' : 'Warning';
}

/** Chats show a message as plain text, where nobody can click an address, so they repeat these as links. */
export function listDuplicateLinks(request: MessageRequest | undefined): { label: string; url: string }[] {
  const urls = request?.shownWarnings?.flatMap(({ url }) => url ?? []) ?? [];
  if (urls.length === 1) return urls.map((url) => ({ label: 'Open the possible duplicate', url }));
  return urls.map((url, index) => ({ label: `Open possible duplicate ${index + 1}`, url }));
}

export function formatMessageTime(iso: string): string {
  return formatDateValue(iso, MESSAGE_AUDIENCE.zone) ?? iso;
}

export function createRequestLink(page: string | undefined, requestId: string): string | undefined {
  return page && `${page}/requests/${encodeURIComponent(requestId)}`;
}
