import { describeCallAction } from '../../agent-runtime/view-agent-session.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { isSessionSeries } from '../../judge/series.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { getArguments } from '../../policy/call/call-request.ts';
import type { LoggedCall } from '../../policy/call/logged-call.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import type { Store } from '../../store/open.ts';
import { toLabel } from '../../values/label.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { describeSessionCall, type TimelineEvent } from '../record/timeline-event.ts';
import { Timeline } from '../record/timeline.tsx';
import type { RequestRules } from './rule-line.ts';
import { listArgumentRows, shortenValue, toValueText } from '../../judge/display/shown-values.ts';

/** The other calls of a request's tool for the same customer, or else in the same session. */
export interface EarlierCalls {
  readonly isOfSession: boolean;
  /** Newest first. */
  readonly calls: readonly { readonly call: LoggedCall; readonly state: RequestState | undefined }[];
  readonly hasMore: boolean;
}

const MAX_CALLS = 10;
const TITLE_VALUES = 2;
const MAX_VALUES = 5;

/** Includes later calls, so that an approver sees a refund that was split in two. Hooks have no log of their calls. */
export async function readEarlierCalls(
  { requestId }: InboxItem,
  { callLog, requests }: Pick<Store, 'callLog' | 'requests'>,
  _clock: Clock,
): Promise<EarlierCalls | undefined> {
  const found = await callLog.listSeries(requestId, MAX_CALLS + 1);
  if (found === undefined) return undefined;
  const calls = found.others.slice(0, MAX_CALLS);
  const ids = calls.flatMap((call) => call.requestId ?? []);
  const states = ids.length === 0 ? [] : await requests.listStates({ ids, limit: MAX_CALLS });
  return {
    isOfSession: isSessionSeries(found.series),
    calls: calls.map((call) => ({ call, state: states.find((state) => state.requestId === call.requestId) })),
    hasMore: found.others.length > MAX_CALLS,
  };
}

interface EarlierCallsProps {
  readonly earlier: EarlierCalls;
  readonly tool: string;
  readonly rules: RequestRules;
  readonly clock: Clock;
}

export function EarlierCallsSection({ earlier, tool, rules, clock }: EarlierCallsProps): Html {
  const { isOfSession, calls, hasMore } = earlier;
  if (calls.length === 0) return <></>;
  return (
    <section class="earlier-calls" data-live="earlier-calls">
      <h2>
        {isOfSession ? 'Also in this session' : escapeMisleadingCharacters(`Also for this ${nameCustomer(rules.by)}`)}{' '}
        <small>
          {hasMore ? `the last ${calls.length}` : calls.length} {calls.length === 1 ? 'call' : 'calls'} of{' '}
          {escapeNonAscii(tool)}
        </small>
      </h2>
      <Timeline events={calls.map((each) => toEvent(each, rules, clock))} clock={clock} />
    </section>
  );
}

/** Returns `user` for `context.user.id` and `input.userId`. */
function nameCustomer(by = ''): string {
  const [, name] = /^(?:input|context)(?:\.\w+)*?\.(\w+?)(?:[._]id|Id|\.name|\.email)?$/.exec(by) ?? [];
  return name === undefined || /^(?:id|to)$/.test(name)
    ? `value of ${by || 'the budget'}`
    : toLabel(name).toLowerCase();
}

function toEvent({ call, state }: EarlierCalls['calls'][number], { show }: RequestRules, clock: Clock): TimelineEvent {
  const { time, verdict, isWatched, context = {} } = call;
  const input = redactSecretsIn(state?.draft === undefined ? call.input : getArguments(state.draft));
  const values = listArgumentRows({ input, context }, show, { zone: clock.zone }).flatMap((row) => {
    const { label, value, text, field } = row;
    if (value === undefined) return [];
    return text !== undefined && field?.currency !== undefined
      ? text
      : `${shortenValue(label)}: ${shortenValue(toValueText(row))}`;
  });
  const action = state && describeCallAction(state, time);
  const isDenied = verdict === 'deny' && !isWatched;
  const outcome = action
    ? describeSessionCall(action)
    : ({ kind: isDenied ? 'rejected' : 'done', result: isDenied ? 'Denied' : 'Watched' } as const);
  return {
    ...outcome,
    at: time,
    isCall: false,
    title: values.slice(0, TITLE_VALUES).join(' · ') || call.tool,
    notes: values.slice(TITLE_VALUES, MAX_VALUES),
  };
}
