import type { AgentSessionCall } from '../../contract/agent/session.ts';
import type { Clock } from '../frame/clock.ts';
import type { Html } from '../frame/icon.tsx';
import { describeSessionCall } from '../record/timeline-event.ts';
import { Timeline } from '../record/timeline.tsx';

/** Lists calls of a session with their results and the start of what each tool returned. */
export function CallTable({ calls, clock }: { calls: readonly AgentSessionCall[]; clock: Clock }): Html {
  const events = calls.map((call) => ({
    ...describeSessionCall(call),
    notes: call.output === undefined ? [] : [call.output],
  }));
  return (
    <div data-live="calls">
      <Timeline events={events} clock={clock} />
    </div>
  );
}
