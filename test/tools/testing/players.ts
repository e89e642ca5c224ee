import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import type { FakeMandate, RecordedStatus } from '../../../packages/tools/testing/index.ts';
import { changeCall } from '../../../src/integrations/calls/change.ts';
import { findCall } from '../../../src/integrations/calls/report.ts';
import { getCallStatus, type CallStatus } from '../../../src/policy/call/call-status.ts';
import type { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { PYTHON_SOURCE } from '../../support/python.ts';
import { until } from '../../support/until.ts';
import type { Player } from './play.ts';
import type { Choice } from './steps.ts';

export function playFake(mandate: FakeMandate): Player {
  return {
    url: mandate.url,
    agentKey: mandate.agentKey,
    choose({ when, expires: _expires, ...ruling }) {
      if (when === undefined) return mandate[ruling.verdict]('refund', ruling);
      const [path, value] = when;
      const [part, name] = path.split('.') as ['input' | 'context', string];
      mandate.judge((call) => (call[part][name] === value ? ruling : undefined));
    },
    decide(id, decision) {
      if ('approve' in decision) mandate.approve(id, { edits: decision.approve });
      else if ('reject' in decision) mandate.reject(id, { reason: decision.reject });
      else if ('settle' in decision) mandate.settle(id, decision.settle);
      else if ('skipDelay' in decision) mandate.skipDelay(id);
      else mandate.expire(id);
    },
    readStatus: (id) => mandate.calls.find((each) => each.id === id)?.status,
  };
}

/** Starts one Python process, which makes a new fake for each situation. */
export function startPython(): { readonly nextPlayer: () => Promise<Player>; readonly stop: () => Promise<unknown> } {
  const program = fileURLToPath(new URL('player.py', import.meta.url));
  const child = execa('python3', ['-B', program], { env: { PYTHONPATH: PYTHON_SOURCE }, stderr: 'inherit' });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  async function send(...command: unknown[]): Promise<unknown> {
    child.stdin.write(`${JSON.stringify(command)}\n`);
    const { value, error } = JSON.parse(String((await lines.next()).value)) as { value: unknown; error?: string };
    if (error !== undefined) throw new Error(error);
    return value;
  }
  return {
    nextPlayer: async () => ({
      ...((await send('start')) as Pick<Player, 'url' | 'agentKey'>),
      choose: (choice) => send('choose', choice),
      decide: (id, decision) => send('decide', id, decision),
      readStatus: (id) => send('read_status', id),
    }),
    stop() {
      child.stdin.end();
      return child;
    },
  };
}

const STATUSES: Partial<Record<CallStatus, RecordedStatus>> = { pending: 'waiting', interrupted: 'failed' };

export function playReal(world: CallWorld): Player {
  const { client, mandate } = world;
  let choices: Choice[] = [];

  async function readStatus(id: string): Promise<string | undefined> {
    const { state } = (await findCall('support', id, mandate.store)) ?? {};
    if (state === undefined) return undefined;
    const status = getCallStatus(state);
    if (status === 'lapsed') return state.draft.status === 'expired' ? 'expired' : 'withdrawn';
    const { endedAs } = state.draft.call;
    if (endedAs !== undefined) return endedAs === 'denied' ? 'denied' : 'withdrawn';
    return STATUSES[status] ?? status;
  }

  /** The server has no such operation, so this changes the stored time. */
  async function skipDelay(id: string): Promise<boolean> {
    const action = await findCall('support', id, mandate.store);
    if (action?.state.draft.call.retryAtMs === undefined) throw new Error(`Action ${id} awaits no retry.`);
    return (await changeCall(action, mandate.store, () => ({ retryAtMs: Date.now() }))) !== 'changed';
  }

  return {
    url: world.url,
    agentKey: world.key,
    choose(choice) {
      choices = choice.when === undefined ? [choice] : [...choices, choice];
      world.writeRules(toRules(choices));
    },
    async decide(id, decision) {
      if ('skipDelay' in decision) return void (await until('the end of the delay', () => skipDelay(id)));
      const [before, by] = [await readStatus(id), 'test'];
      if ('reject' in decision) await castVote(client, id, { by, verdict: 'reject', reason: decision.reject });
      if ('approve' in decision) {
        const edits = Object.keys(decision.approve).length > 0 ? { edits: decision.approve } : {};
        await castVote(client, id, { by, verdict: 'approve', ...edits });
      }
      if ('settle' in decision) {
        const settle = () => client.reconcile(id, { by, outcome: decision.settle });
        await until('the settlement', async () => (await settle()).outcome === 'accepted');
      }
      const isOver = (status: unknown): boolean => ('expire' in decision ? status === 'expired' : status !== before);
      await until('the effect of the decision', async () => isOver(await readStatus(id)));
    },
    readStatus,
  };
}

function toRules(choices: readonly Choice[]): string {
  const rules: Record<Choice['verdict'], object[]> = { allow: [], ask: [], deny: [] };
  for (const { verdict, when, irreversible, show, expires } of choices) {
    rules[verdict].push({
      tool: 'refund',
      when: when && `${when[0]} == ${JSON.stringify(when[1])}`,
      irreversible,
      show: show && Object.fromEntries(show.map((path, index) => [`Fact ${index}`, path])),
      deadline: expires && '1s',
      ...(verdict === 'ask' && { editable: ['amount'] }),
      ...(verdict === 'deny' && { because: 'the test denies it' }),
    });
  }
  return JSON.stringify({ approvers: ['test'], ...rules });
}
