import { namesSubject } from '../../contract/dispatch/subject.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { Store } from '../../store/open.ts';

const RECENT_TOOL_PAUSES = 100;

interface LastPause {
  /** Changes whenever a pause has ended. */
  readonly mark: string;
  /** 0 if there has been no pause. */
  readonly changedAtMs: number;
}

/** Looks at the pauses of an agent, and of actions of this kind. */
export async function findLastPause({ spec }: AgentRecord, kind: string, store: Store): Promise<LastPause> {
  const agentId = spec.stage.agent.id;
  const changedAt = await store.recovery.findLatestChange([
    { kind: 'stop' },
    { kind: 'pause', target: { scope: 'executors' } },
    { kind: 'pause', target: { scope: 'run', run: spec.runId } },
    { kind: 'pause', target: { scope: 'agent', agent: agentId } },
  ]);
  // A pause can name its tools with a pattern, so it can't be looked up by its target.
  const latest = { beforePosition: Number.MAX_SAFE_INTEGER, limit: RECENT_TOOL_PAUSES };
  const resumed = (await store.ledger.listEntries({ type: 'limits.resumed', ...latest })).find(
    ({ agent, body: { tool } }) =>
      (agent ?? agentId) === agentId && (typeof tool !== 'string' || namesSubject(tool, kind)),
  );
  const times = [changedAt, resumed?.time].map((time) => (time === undefined ? 0 : Date.parse(time)));
  return { mark: `${changedAt ?? ''}/${resumed?.position ?? ''}`, changedAtMs: Math.max(...times) };
}
