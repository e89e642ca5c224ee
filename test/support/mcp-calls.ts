import { randomUUID } from 'node:crypto';
import { createServerToolEntrance } from '../../src/integrations/calls/entrances/mcp.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import type { RelayStep, RunOutcome } from '../../src/integrations/mcp/gate.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { createAllowedCallCounter } from '../../src/server/agent-calls/allowed-calls.ts';
import { giveBackClaim, governCall, recordRun } from '../../src/server/mcp/governed.ts';
import { OpenCalls } from '../../src/server/mcp/open-calls.ts';
import { OutcomeRecorder } from '../../src/server/mcp/recorder.ts';
import type { McpSession, McpShared } from '../../src/server/mcp/session.ts';
import { SubjectLocks } from '../../src/rules/fetch/subjects.ts';
import type { CallWorld } from './call-world.ts';
import { withVersion } from './with-version.ts';

type AskOptions = Partial<Record<'id' | 'exactInput' | 'key' | 'attempt', string>> & {
  readonly inputSchema?: JsonObject;
  readonly signal?: AbortSignal;
};

/** Mandate's side of the MCP server `bank`, without relays. A new one is like a restart of Mandate. */
export class McpCalls {
  readonly shared: McpShared;
  private readonly rules: string;

  constructor({ mandate: { store, folder: dataFolder }, calls }: Pick<CallWorld, 'mandate' | 'calls'>, rules: string) {
    this.rules = `wait: 1s\n${rules}`;
    this.shared = {
      store,
      calls,
      dataFolder,
      env: {},
      limits: undefined,
      log: () => undefined,
      openCalls: new OpenCalls({ store, dataFolder }),
      recorder: new OutcomeRecorder(() => undefined),
      running: new Set(),
      subjects: new SubjectLocks(),
      breakers: new Map(),
      allowedCalls: createAllowedCallCounter(store),
    };
  }

  /** With `key`, the model checks on an earlier call. */
  ask(
    name: string,
    input: JsonObject,
    {
      id = 'one',
      exactInput,
      key,
      attempt = randomUUID(),
      inputSchema,
      signal = new AbortController().signal,
    }: AskOptions = {},
  ) {
    const session = this.createSession(id);
    const { folder } = session;
    const entrance = createServerToolEntrance(session, { server: 'bank', name, isReading: false, folder }, input);
    return governCall(
      {
        tool: `bank/${name}`,
        input,
        exactInput,
        entrance: { ...entrance, inputSchema },
        definition: '',
        hasSchema: false,
      },
      { session, agent: 'mcp', attempt, patienceSeconds: 0, signal },
      key === undefined ? undefined : { key, waits: false },
    );
  }

  /** Reports how a permitted call has ended, and returns the id of its action. */
  async end(step: RelayStep, outcome: RunOutcome, isDelivered = outcome.outcome !== 'unknown'): Promise<string> {
    if (step.do !== 'run') throw new Error(`The call may not run: ${JSON.stringify(step)}`);
    await recordRun({ ...outcome, permit: step.permit, isDelivered }, this.shared);
    await this.shared.openCalls.flush();
    return step.permit.id;
  }

  giveBack(attempt: string): Promise<void> {
    return giveBackClaim({ session: this.createSession('one'), agent: 'mcp', attempt });
  }

  private createSession(id: string): McpSession {
    const { shared } = this;
    const loaded = loadRulesText('rules', withVersion(this.rules));
    const target = { id: 'bank', name: 'bank', isLocal: false };
    return { shared, id, folder: shared.dataFolder, target, loadRules: async () => loaded };
  }
}
