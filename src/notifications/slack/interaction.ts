import { z } from 'zod';
import { tryParseJson } from '../../contract/json.ts';
import { COMMENT_NOTES } from '../../policy/approval/comments.ts';
import { ownValue } from '../../values/own-value.ts';
import type { Answer } from '../channel.ts';
import type { SlackCall } from './web-api.ts';

// Slack's trigger for a dialog is valid for 3 seconds.
const DIALOG_WITHIN_MS = 3_000;
const REJECTION_NOTE = 'The requester and the agent may read your reason.';
const MAX_REASON = 3_000;
const DIALOG = 'mandate_reason';

/** The actions of the buttons: decide immediately, or ask for a reason first. */
export const BUTTONS = {
  approve: 'mandate_approve',
  approveWithReason: 'mandate_approve_reason',
  reject: 'mandate_reject',
};

const User = z.object({ id: z.string() });

const Press = z.object({
  type: z.literal('block_actions'),
  user: User,
  trigger_id: z.string(),
  container: z.object({ message_ts: z.string(), channel_id: z.string() }),
  actions: z
    .array(
      z.object({
        action_id: z.string(),
        block_id: z.string().default(''),
        value: z.string().optional(),
        action_ts: z.string(),
      }),
    )
    .min(1),
});

const Submission = z.object({
  type: z.literal('view_submission'),
  user: User,
  view: z.object({
    id: z.string(),
    callback_id: z.literal(DIALOG),
    private_metadata: z.string(),
    state: z.object({ values: z.record(z.string(), z.record(z.string(), z.object({ value: z.string().nullish() }))) }),
  }),
});

const Asked = z.object({ code: z.string(), messageId: z.string(), verdict: z.enum(['approve', 'reject']) });

export interface InteractionHandler {
  readonly call: SlackCall;
  readonly onAnswer: (answer: Answer) => Promise<void>;
}

/**
 * Handles an interaction from Socket Mode or a signed request. A button decides or opens a dialog; the dialog decides
 * with a reason. The caller must acknowledge the interaction to Slack afterwards.
 */
export async function handleInteraction(payload: unknown, { call, onAnswer }: InteractionHandler): Promise<void> {
  const receivedAt = new Date();
  const submission = Submission.safeParse(payload).data;
  if (submission !== undefined) {
    const { user, view } = submission;
    const asked = Asked.safeParse(tryParseJson(view.private_metadata)).data;
    const reason = view.state.values['reason']?.['reason']?.value?.trim();
    if (asked === undefined) return;
    return onAnswer({ ...asked, id: view.id, from: user.id, reason: reason === '' ? undefined : reason, receivedAt });
  }
  const press = Press.safeParse(payload).data;
  const [action] = press?.actions ?? [];
  if (press === undefined || action?.value === undefined) return undefined;
  const { user, container, trigger_id } = press;
  const messageId = `${container.channel_id}/${container.message_ts}`;
  const answer = { code: action.value, messageId };
  switch (action.action_id) {
    case BUTTONS.approve:
      // Slack may deliver a press again with the same time, so the id contains the time.
      return onAnswer({
        ...answer,
        id: `${user.id}/${action.action_ts}`,
        from: user.id,
        verdict: 'approve',
        receivedAt,
      });
    case BUTTONS.approveWithReason:
    case BUTTONS.reject: {
      const verdict = action.action_id === BUTTONS.reject ? 'reject' : 'approve';
      const hint = verdict === 'approve' ? ownValue<string>(COMMENT_NOTES, action.block_id) : REJECTION_NOTE;
      const approve = action.block_id === 'answer' ? 'Answer' : 'Approve';
      const view = createReasonDialog(
        verdict === 'approve' ? approve : 'Reject',
        JSON.stringify({ ...answer, verdict }),
        hint,
      );
      await call('views.open', { trigger_id, view }, AbortSignal.timeout(DIALOG_WITHIN_MS));
      return undefined;
    }
    default:
      return undefined;
  }
}

function createReasonDialog(
  label: 'Approve' | 'Answer' | 'Reject',
  metadata: string,
  hint: string | undefined,
): object {
  const createPlainText = (text: string): object => ({ type: 'plain_text', text });
  return {
    type: 'modal',
    callback_id: DIALOG,
    private_metadata: metadata,
    title: createPlainText(label),
    submit: createPlainText(label),
    close: createPlainText('Cancel'),
    blocks: [
      {
        type: 'input',
        block_id: 'reason',
        label: createPlainText(label === 'Answer' ? label : 'Reason'),
        ...(hint !== undefined && { hint: createPlainText(hint) }),
        element: { type: 'plain_text_input', action_id: 'reason', multiline: true, max_length: MAX_REASON },
      },
    ],
  };
}
