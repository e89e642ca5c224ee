import { digestOf } from '../../contract/canonical.ts';
import { describeDelay } from '../../policy/call/answer.ts';
import { findEdits, isUnclaimed } from '../../policy/call/call-request.ts';
import { explainBusyTool } from '../../policy/call/model-messages.ts';
import { identifyTurn, isHeld, LOOK_UP_MS, mayPredate } from '../../policy/call/tool-turn.ts';
import type { Store } from '../../store/open.ts';
import { isPoll, type Call } from './call.ts';
import { toReady } from './next.ts';
import type { Ruling } from './ruling.ts';
import type { CallStep } from './step.ts';

/** `fresh`: the call has the turn, and its facts count. `stale`: it must look them up again. `busy`: its time is up. */
type Standing = 'fresh' | 'stale' | 'busy';

// A chat with `later` mustn't hang behind another customer's call whose process has died.
const LATER_WAIT_SECONDS = 5;

/** After these steps, a call may still claim without waiting. */
const ON_THE_WAY: readonly CallStep['do'][] = ['create', 'withdraw', 'join', 'repeat claim'];

/** Returns whether a call needs its tool's turn. A read is repeatable and reversible, and changes no facts. */
function takesTurns({ given }: Call, { readsFacts, isIrreversible }: Ruling): boolean {
  const isRead = given.repeatable === true && isIrreversible === false;
  return readsFacts === true && given.context !== undefined && !isRead;
}

/** The part of one request to the gate in the turns of its tool. `tool-turn.ts` says what they are for. */
export class CallTurn {
  private readonly call: Call;
  private readonly store: Store;
  private readonly calledAtMs = Date.now();
  private endsAtMs = 0;

  constructor(call: Call, store: Store) {
    this.call = call;
    this.store = store;
  }

  /** Returns the step that the call can take, given the other calls of its tool. */
  async admit(step: CallStep): Promise<CallStep> {
    const { call } = this;
    const hasContext = call.given.context !== undefined || call.given.contextFailed === true;
    if (!hasContext || ON_THE_WAY.includes(step.do)) return step;

    if (step.do === 'claim') {
      if (!takesTurns(call, step.ruling)) return step;
      const { requestId, draft } = step.action.state;
      const standing = await this.take();
      if (standing === 'fresh') return { ...step, ruling: { ...step.ruling, turnEndsAtMs: this.endsAtMs } };
      return standing === 'stale' ? toReady(requestId, findEdits(draft)) : toBusy(requestId);
    }
    if (step.do === 'answer' && step.answer.status === 'ready') {
      const isBusy = isPoll(call) && (await this.take()) === 'busy';
      return isBusy ? this.endPoll(step.answer.id) : step;
    }
    await this.leave();
    return step;
  }

  /** Leaves a call with `later` to pollers, which need its action to be stored. */
  private async endPoll(id: string): Promise<CallStep> {
    const { forPollers, connection } = this.call;
    if (forPollers === undefined || connection.signal?.aborted === true) return toBusy(id);
    const action = await this.store.toolCalls.get(id);
    // The ID may be that of an earlier execution, whose result pollers would deliver as this call's.
    if (action === undefined || !isUnclaimed(action.state)) return toBusy(id);
    return { do: 'answer', answer: describeDelay(action.state, true, 'another call of this tool is still running') };
  }

  private get id(): string {
    return identifyTurn(this.call.agent, this.call.given.tool);
  }

  /** A poll has no attempt, so only its identity and call ID connect it with the claim that follows. */
  private get holder(): string {
    return digestOf([this.call.identity, this.call.given.callId ?? '']);
  }

  /** Waits for the turn for as long as the request may wait. */
  private async take(): Promise<Standing> {
    const { call, id, holder, calledAtMs } = this;
    const waitSeconds = Math.min(call.given.waitSeconds, call.forPollers === undefined ? Infinity : LATER_WAIT_SECONDS);
    for (;;) {
      if (call.connection.signal?.aborted === true) return 'busy';
      const latest = await this.store.toolTurns.get(id);
      const isOwn = latest?.holder === holder;
      if (!isOwn && isHeld(latest, Date.now())) {
        if (Date.now() >= calledAtMs + waitSeconds * 1_000) return 'busy';
        call.connection.beforeWait?.();
        await this.store.toolTurns.waitForEnd(id);
        continue;
      }
      // Also true of a tool that takes no turns at all.
      const wasIdle = !mayPredate(calledAtMs, latest);
      if (isPoll(call) && wasIdle) return 'stale';
      this.endsAtMs = Date.now() + LOOK_UP_MS;
      const until = new Date(this.endsAtMs).toISOString();
      if (await this.store.toolTurns.replace(latest, { id, holder, until }))
        return isOwn || wasIdle ? 'fresh' : 'stale';
    }
  }

  private async leave(): Promise<void> {
    const { id, holder } = this;
    const latest = await this.store.toolTurns.get(id);
    if (latest?.holder === holder && isHeld(latest, Date.now())) await this.store.toolTurns.end(id, holder);
  }
}

function toBusy(id: string): CallStep {
  return { do: 'answer', answer: { status: 'waiting', id, waitsFor: 'call', message: explainBusyTool(id) } };
}
