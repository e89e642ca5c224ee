import { randomUUID } from 'node:crypto';
import type { DuePage, LeaseAnswer } from '../../../src/contract/call/due.ts';
import type { WaitingCall, WithdrawnCalls } from '../../../src/contract/call/waiting.ts';
import type { Call, Choice, Decision, Ending, Request, Step } from './steps.ts';

/** The real server or a fake, before a situation. */
export interface Player {
  readonly url: string;
  readonly agentKey: string;
  choose(choice: Choice): unknown;
  decide(id: string, decision: Decision): unknown;
  readStatus(id: string): unknown;
}

type Answer = Record<string, unknown>;

/** Plays one situation, and writes down what its agent is told. */
class Game {
  readonly answers: Answer[] = [];
  readonly ids: string[] = [];
  /** Keeps the situations on the real server apart. */
  readonly prefix = randomUUID();
  private readonly player: Player;
  private lastId = '';
  private calls = 0;
  readonly dueIds = new Set<string>();
  private dueId = '';
  private leased: Call = {};
  private outcome: { readonly dueId: string; readonly id: string } | undefined;
  /** The calls that have claimed actions, by the IDs of those. */
  private readonly claims = new Map<string, Call>();

  constructor(player: Player) {
    this.player = player;
  }

  async decide(decision: Decision): Promise<void> {
    await this.player.decide(this.findId(decision), decision);
  }

  /** Returns what `gets` names. */
  async send(step: Request): Promise<unknown> {
    const attempt = randomUUID();
    if ('ask' in step) return this.post('', this.toBody(step.ask));
    if ('lookup' in step) return this.post(`/${this.findId(step)}/outcome`, { attempt, outcome: step.lookup });
    if ('withdraw' in step) {
      const { session, reason } = step.withdraw;
      return this.post(`/${this.findId(step)}/withdraw`, { reason, session: session && this.prefix + session });
    }
    if ('wait' in step) {
      const waiting = this.post('', this.toBody({ ...step.wait, waitSeconds: 50 }));
      await this.decide(step.during);
      return waiting;
    }
    if ('watch' in step) {
      const body = { ...this.toBody(step.watch), attempt, outcome: step.ends ?? 'happened' };
      // Only the real server has rules to cite.
      const { would } = await this.fetch('/watched', body);
      return would;
    }
    if ('report' in step) return this.report(this.findId(step), step.report, step.delay);
    if ('listWaiting' in step) return this.listWaiting(step.listWaiting);
    if ('withdrawWaiting' in step) {
      const actionId = step.of === undefined ? undefined : (this.ids[step.of - 1] ?? 'no-such-action');
      return this.withdrawWaiting({ session: this.prefix + step.withdrawWaiting, actionId, reason: step.reason });
    }
    if ('list' in step) return this.list();
    if ('lease' in step) return this.lease(step.lease, step.due);
    if ('release' in step) {
      const { dueId, id: delivered } = (step.isDelivered && this.outcome) || { dueId: this.dueId, id: undefined };
      const { error, isToolMissing } = step;
      return this.post(`/due/${dueId}/release`, {
        poller: this.prefix + step.release,
        delivered,
        error,
        isToolMissing,
      });
    }
    const call = 'call' in step ? step.call : { ...this.leased, later: true, ...step.resume };
    const body = { attempt, ...this.toBody(call) };
    const status = await this.post('', body);
    if (status !== 'run') return status;
    this.claims.set(this.lastId, body);
    if (step.ends !== undefined) await this.report(this.lastId, step.ends);
    return status;
  }

  private async report(id: string, ending: Ending, delaySeconds?: number): Promise<unknown> {
    const { attempt, later, dueId, session, tool, callId, input, hints } = this.claims.get(id) ?? {};
    const becomesDue = ending === 'temporary' && later === true && dueId === undefined;
    const due = becomesDue ? { later: { session, tool, callId, input, hints } } : {};
    const sentAtMs = Date.now();
    const status = await this.post(`/${id}/outcome`, { attempt, ...REPORTS[ending], ...due });
    const retryAt = this.answers.at(-1)?.['retryAt'];
    if (typeof retryAt !== 'string') return status;
    if (delaySeconds === undefined) return 'retry';
    const failedAtMs = Date.parse(retryAt) - delaySeconds * 1_000;
    return failedAtMs >= sentAtMs && failedAtMs <= Date.now() ? 'retry' : `retry at ${retryAt}`;
  }

  private async listWaiting(session: string): Promise<unknown> {
    const status = await this.post('/waiting', { session: this.prefix + session });
    if (status !== 'listed') return status;
    const { calls } = this.answers.at(-1) as { calls: WaitingCall[] };
    return calls.map((call) => call.status).join(', ');
  }

  private async withdrawWaiting(body: object): Promise<unknown> {
    const status = await this.post('/waiting/withdrawal', body);
    if (status !== 'answered') return status;
    const answer = this.answers.at(-1) as WithdrawnCalls;
    const results = ['withdrawn', 'tooLate', 'continuing'] as const;
    return results.flatMap((result) => answer[result].map(() => result)).join(', ');
  }

  private async list(): Promise<string> {
    const page = (await this.fetch('/due', {})) as DuePage;
    const calls = page.calls.filter(({ session }) => session.startsWith(this.prefix));
    for (const { dueId } of calls) this.dueIds.add(dueId);
    this.dueId = calls[0]?.dueId ?? this.dueId;
    this.answers.push({ calls });
    return String(calls.length);
  }

  private async lease(poller: string, due: number | undefined): Promise<string> {
    if (due !== undefined) this.dueId = [...this.dueIds][due - 1] ?? '';
    const answer = (await this.fetch(`/due/${this.dueId}/lease`, { poller: this.prefix + poller })) as LeaseAnswer;
    this.answers.push(answer);
    if (answer.status === 'approved') {
      const { session, input, callId } = answer;
      this.leased = { session: session.slice(this.prefix.length), input, callId, dueId: this.dueId };
    }
    if (answer.status !== 'ended') return answer.status;
    this.outcome = { dueId: this.dueId, id: answer.outcome.id };
    return nameResult(answer.outcome);
  }

  private toBody({ session = 'a', key, ...call }: Call): Call {
    this.calls += 1;
    const own = { session: this.prefix + session, key: key && this.prefix + key, callId: `call_${this.calls}` };
    return { tool: 'refund', input: { order: 7, amount: 90 }, ...own, ...call };
  }

  private findId({ of }: { readonly of?: number }): string {
    return of === undefined ? this.lastId : (this.ids[of - 1] ?? '');
  }

  private async post(path: string, body: object): Promise<unknown> {
    const { startWithinMs, ...answer } = await this.fetch(path, body);
    this.answers.push(startWithinMs === undefined ? answer : { ...answer, canStart: Number(startWithinMs) > 0 });
    if (typeof answer['id'] === 'string') this.lastId = answer['id'];
    if (this.lastId !== '' && !this.ids.includes(this.lastId)) this.ids.push(this.lastId);
    return nameResult(answer);
  }

  private async fetch(path: string, body: object): Promise<Answer> {
    const { url, agentKey } = this.player;
    const headers = { authorization: `Bearer ${agentKey}` };
    const response = await fetch(`${url}/api/calls${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    const answer = (await response.json()) as Answer;
    // Clients retry too while the server is busy.
    if (response.status === 503) return this.fetch(path, body);
    return response.ok ? answer : { status: `HTTP ${response.status}` };
  }
}

function nameResult({ status, requestedChanges }: Answer): string {
  return typeof requestedChanges === 'string' ? `${String(status)}: ${requestedChanges}` : String(status);
}

const REPORTS = {
  happened: { outcome: 'happened', result: 'paid' },
  failed: { outcome: 'failed', error: 'The account is closed' },
  unknown: { outcome: 'unknown', error: 'socket hang up' },
  temporary: { outcome: 'failed', error: 'The bank is down', temporary: true },
  unstarted: { outcome: 'failed', unstarted: true },
};

export interface Transcript {
  /** What each request of the situation has got. */
  readonly got: unknown[];
  readonly answers: Answer[];
  /** The last status of each action. */
  readonly statuses: unknown[];
}

/** Returns what happens in a situation, without the ids, times and names that differ between players. */
export async function play(steps: readonly Step[], player: Player): Promise<Transcript> {
  const game = new Game(player);
  const got: unknown[] = [];
  for (const step of steps) {
    if ('verdict' in step) await player.choose(step);
    else if ('gets' in step) got.push(await game.send(step));
    else await game.decide(step);
  }
  const statuses: unknown[] = [];
  for (const id of game.ids) statuses.push(await player.readStatus(id));

  let text = JSON.stringify(game.answers).replaceAll(game.prefix, '');
  for (const [index, id] of game.ids.entries()) text = text.replaceAll(id, `#${index + 1}`);
  for (const [index, id] of [...game.dueIds].entries()) text = text.replaceAll(id, `DUE${index + 1}`);
  text = text.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME');
  text = text.replaceAll(/Denied by rule .+?: (?=the test)/g, 'Denied by rule test: ');
  text = text.replaceAll(/Rule .+? (?=now denies)/g, 'Rule test ');
  text = text.replaceAll(/(?<=gent )support/g, 'test');
  return { got, answers: JSON.parse(text) as Answer[], statuses };
}
