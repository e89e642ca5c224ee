import type { AgentSessionCall } from '../../contract/agent/session.ts';
import { callResultText } from '../../policy/approval/agent-call-text.ts';
import { requestPath } from '../approval/request-summary.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

interface CallTableProps {
  readonly calls: readonly AgentSessionCall[];
  readonly clock: Clock;
  /** Leaves out the rules, for a narrow place. */
  readonly isBrief?: boolean;
}

/** Lists calls of a session with their results. */
export function CallTable({ calls, clock, isBrief = false }: CallTableProps): Html {
  return (
    <table class="records calls" data-live="calls">
      <thead>
        <tr>
          <th scope="col">Call</th>
          <th scope="col">Result</th>
          {!isBrief && <th scope="col">Rule</th>}
          <th scope="col">Time</th>
        </tr>
      </thead>
      <tbody>
        {calls.map((call) => (
          <tr>
            <td class="title" data-label="Call">
              <code>{escapeNonAscii(call.call)}</code>
            </td>
            <td data-label="Result">
              <CallResult call={call} />
            </td>
            {!isBrief && (
              <td data-label="Rule">
                {escapeMisleadingCharacters(call.rule)} <small>{escapeMisleadingCharacters(call.because)}</small>
              </td>
            )}
            <td data-label="Time">{clock.formatDateTime(call.time)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Shows the result of a call with a link to its request, and the start of what the tool returned. */
function CallResult({ call }: { call: AgentSessionCall }): Html {
  const { status, requestId, draftStatus, output } = call;
  const text = callResultText(call);
  // A call that a rule has allowed has no request to show.
  const hasRequest = requestId !== undefined && (status !== undefined || call.result !== 'allowed');
  const link = draftStatus === 'needs_reconciliation' ? '/unknown' : hasRequest && requestPath(requestId);
  return (
    <>
      {link === false ? text : <a href={link}>{text}</a>}
      {output !== undefined && <small> {escapeMisleadingCharacters(output)}</small>}
    </>
  );
}
