import { randomUUID } from 'node:crypto';
import { createServerToolEntrance } from '../../src/calls/entrances/mcp.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import type { RelayStep, RunOutcome } from '../../src/mcp/gate.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { createAllowedCallCounter } from '../../src/server/agent-calls/allowed-calls.ts';
import { governCall, recordRun } from '../../src/server/mcp/governed.ts';
import { OpenCalls } from '../../src/server/mcp/open-calls.ts';
import type { McpSession, McpShared } from '../../src/server/mcp/session.ts';
import { SubjectLocks } from '../../src/server/mcp/subjects.ts';
import type { CallWorld } from './call-world.ts';

/** Mandate's side of the MCP server `bank`, without relays. A new one is like a restart of Mandate. */
export class McpCalls {
  readonly shared: McpShared;
  private readonly rules: string;

  constructor({ mandate: { store, folder: dataFolder }, calls }: CallWorld, rules: string) {
    this.rules = `wait: 1s\n${rules}`;
    this.shared = {
      store,
      calls,
      dataFolder,
      env: {},
      limits: undefined,
      log: () => undefined,
      openCalls: new OpenCalls({ store, dataFolder }),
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
    { id = 'one', exactInput, key }: { id?: string; exactInput?: string; key?: string } = {},
  ) {
    const { shared } = this;
    const folder = shared.dataFolder;
    const loaded = loadRulesText('rules', this.rules);
    const target = { id: 'bank', name: 'bank', isLocal: false };
    const session: McpSession = { shared, id, folder, target, loadRules: async () => loaded };
    const entrance = createServerToolEntrance(session, { server: 'bank', name, isReading: false, folder }, input);
    return governCall(
      { tool: `bank/${name}`, input, exactInput, entrance, definition: '', hasSchema: false },
      { session, agent: 'mcp', attempt: randomUUID(), patienceSeconds: 0, signal: new AbortController().signal },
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
}
