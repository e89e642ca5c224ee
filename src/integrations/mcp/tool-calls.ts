import { findMisspelledArgument } from '../../values/misspelled-argument.ts';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { CallToolResult, Tool } from '@modelcontextprotocol/server';
import { GATEWAY_CHECK } from '../../contract/mcp.ts';
import type { Served } from './catalog.ts';
import { readError } from './error.ts';
import { fetchFact } from './fetch.ts';
import type { AskedCall, ContinuedCall, ReadLease, RelayCaller, RelayGate, RelayStep, RunOutcome } from './gate.ts';
import { findHeaderMismatch } from './headers.ts';
import { parseExactly, parseMarked, rewriteJson } from './json.ts';
import { isReadingTool } from './judgement.ts';
import type { NoAnswer } from './link.ts';
import { answerWith, changePacket, failWith, type Packet, type Rpc, type RpcFields } from './message.ts';
import { needsInput, readOutcome, toErred } from './outcome.ts';
import { addNotes, CHANGED_TOOL, describeEdits, explainUnknown, refuse, refuseUndecided, say } from './results.ts';
import type { Sending, Upstream } from './upstream.ts';

const RETRY_DELAYS_MS = [200, 1_000];
// How long an approval covers the next round of a call that needs input.
const ROUND_MS = 10 * 60_000;

const HEADER_MISMATCH = -32_020;
const FORBIDDEN = 'Do not call it again. Continue with other work, and tell the person who runs you.';

/** A request of the client, until it is answered. */
export interface ClientRequest extends RelayCaller {
  readonly packet: Packet;
  readonly client: string | undefined;
  /** Fires if the client cancels the request, and not if it only leaves. */
  readonly cancelled: AbortSignal;
  readonly headers?: Headers | undefined;
  /** Sends progress to the client while Mandate decides. */
  readonly keepWaiting: <Result>(work: Promise<Result>) => Promise<Result>;
}

type Run = Extract<RelayStep, { do: 'run' }>;

/** A permitted call whose server has asked the client for input. */
interface Round {
  readonly run: Run;
  readonly name: string;
  readonly input: unknown;
  readonly state: unknown;
  readonly isHarmless: boolean;
  readonly timer: NodeJS.Timeout;
}

/** Asks Mandate about each call of a tool, sends it if it may, and reports how it ended. */
export class ToolCaller {
  private readonly gate: RelayGate;
  private readonly served: Served | undefined;
  private readonly rounds = new Set<Round>();
  private lastChange: (Pick<AskedCall, 'name' | 'input'> & { readonly error: string | undefined }) | undefined;

  constructor(gate: RelayGate, served: Served | undefined) {
    this.gate = gate;
    this.served = served;
  }

  async call(request: ClientRequest, continues?: ContinuedCall): Promise<Packet> {
    const { packet, client, headers } = request;
    const { served } = this;
    const name = packet.rpc.params?.['name'] as string;
    const definition = name === GATEWAY_CHECK.name ? undefined : await served?.catalog.find(name, packet);
    if (definition !== undefined && isFailure(definition))
      return answerCall(packet, refuseUndecided(`${served?.upstream.explain(definition)}`, continues !== undefined));
    const mismatch = headers && findHeaderMismatch(packet, headers, definition?.inputSchema);
    if (mismatch !== undefined) return refuseHeader(packet, mismatch);
    const rounds = [...this.rounds].filter((round) => round.name === name).map(({ run }) => run.permit.key);
    const given = readInput(packet);
    const isRepeat = this.lastChange?.name === name && isDeepStrictEqual(this.lastChange.input, given.input);
    const call: AskedCall = {
      client,
      attempt: randomUUID(),
      name,
      ...given,
      definition,
      continues,
      rounds,
      callSeconds: served?.upstream.server.launch.callSeconds,
      earlierError: isRepeat ? this.lastChange?.error : undefined,
    };
    const misspelled = findMisspelledArgument(call.input, definition?.inputSchema);
    if (misspelled !== undefined) {
      const why = `the argument ${JSON.stringify(misspelled)} differs from a declared one only in case`;
      return answerCall(packet, refuse(`Not done: ${why}. Spell it as in the tool's schema.`));
    }
    const placeholder = served?.upstream.redact.findPlaceholder(JSON.stringify(call.input));
    if (placeholder !== undefined) {
      const why = `${placeholder} stands for a secret that Mandate hides, and would be stored in its place`;
      return answerCall(packet, refuse(`Not done: ${why}. Leave that value as it is, or ask the user.`));
    }

    const caller: RelayCaller = { ...request, fetch: served && ((wanted) => fetchFact(wanted, served, packet)) };
    const step = (await this.continueRound(call, packet)) ?? (await request.keepWaiting(this.gate.ask(call, caller)));
    if (step.do === 'continue') {
      const named = { name: step.name, arguments: parseMarked(step.exactInput) };
      const original = changePacket(packet, (rpc) => ({ ...rpc, params: { ...rpc.params, ...named } }));
      return this.call({ ...request, packet: original, headers: undefined }, step.continues);
    }
    if (step.do === 'answer') return answerCall(packet, step.result, definition);
    if (served === undefined) throw new Error('This session has no server.');
    return step.do === 'read'
      ? this.read(request, served, step.lease, definition)
      : this.run(request, served, step, call);
  }

  /** Passes on a request that changes nothing, and repeats it if the connection breaks. */
  async read(
    request: ClientRequest,
    { upstream, catalog }: Served,
    lease?: ReadLease,
    definition?: Tool,
  ): Promise<Packet> {
    const { packet, signal } = request;
    const sending = toSending(request, upstream, definition);
    let outcome = await upstream.request(packet, sending);
    for (const delayMs of RETRY_DELAYS_MS) {
      if (!isFailure(outcome) || outcome.isFinal === true || signal.aborted) break;
      await sleep(delayMs);
      // The server may have come back with a tool that no longer only reads.
      const current = definition && (await catalog.find(definition.name, packet));
      if (current !== undefined && isFailure(current)) outcome = current;
      else if (isDeepStrictEqual(current, definition)) outcome = await upstream.request(packet, sending);
    }
    // An error that the server sends shows that it works.
    if (lease)
      this.gate.endRead({ lease, outcome: signal.aborted ? 'waiting' : isFailure(outcome) ? 'failure' : 'success' });
    if (!isFailure(outcome)) return outcome;
    if (packet.rpc.method !== 'tools/call') return failWith(packet, upstream.explain(outcome));
    const next = outcome.isForbidden
      ? FORBIDDEN
      : 'Nothing was changed. Continue with other work, and tell the person who runs you if it fails again.';
    return answerCall(packet, refuse(`${upstream.explain(outcome)} ${next}`));
  }

  async close(): Promise<void> {
    await Promise.all([...this.rounds].map((round) => this.dropRound(round)));
  }

  private async run(request: ClientRequest, { upstream, catalog }: Served, run: Run, call: AskedCall): Promise<Packet> {
    const { packet, signal } = request;
    const { permit, edits, isReversible } = run;
    const { name, input, definition } = call;
    const isReading = definition !== undefined && isReadingTool(definition) && run.showsChange !== true;
    const isHarmless = isReversible || isReading;
    const asked = { kind: name, payload: [input, edits] };
    const end = async (outcome: RunOutcome, answer: Packet): Promise<Packet> => {
      await this.gate.report({ ...outcome, permit, isDelivered: !signal.aborted }, signal);
      return answer;
    };
    const fail = (outcome: 'failed' | 'unsent', error: string): Promise<Packet> =>
      end({ outcome, error }, answerCall(packet, refuse(`Not done: ${error}`)));
    // An earlier round has reached the server, so the permit is used.
    const unsent = isLaterRound(packet) ? 'failed' : 'unsent';

    // The server may have died, or changed the tool, while people decided.
    const current = definition && (await catalog.find(name, packet));
    if (current !== undefined && isFailure(current))
      return fail(unsent, `${upstream.explain(current)} You may call it again.`);
    if (!isDeepStrictEqual(current, definition)) return fail('failed', CHANGED_TOOL);
    if (signal.aborted) return fail(unsent, 'The client has left.');

    const edit = (rpc: Rpc): Rpc => ({
      ...rpc,
      params: { ...rpc.params, arguments: { ...(rpc.params?.['arguments'] as RpcFields), ...edits } },
    });
    const onLate = (late: Packet): void => {
      if (!needsInput(late))
        void this.gate.report({ ...readOutcome(late, asked, isHarmless), permit, isDelivered: false });
    };
    const answer = await upstream.request(edits ? changePacket(packet, edit) : packet, {
      ...toSending(request, upstream, definition),
      onLate,
    });
    if (isFailure(answer)) {
      const error = upstream.explain(answer);
      if (answer.isForbidden === true) return fail('failed', `${error} ${FORBIDDEN}`);
      if (!answer.isSent || isReading)
        return fail(answer.isSent ? 'failed' : unsent, `${error} You may call it again.`);
      return end(
        { outcome: 'unknown', error },
        answerCall(packet, say(explainUnknown(permit.id, GATEWAY_CHECK.name, error)), definition),
      );
    }
    if (needsInput(answer)) {
      const timer = setTimeout(() => void this.dropRound(round), ROUND_MS).unref();
      const round: Round = { run, name, input, state: answer.rpc.result?.['requestState'], isHarmless, timer };
      this.rounds.add(round);
      return answer;
    }
    this.lastChange = { name, input, error: readError(answer.rpc)?.slice(0, 2_000) };
    return end(readOutcome(answer, asked, isHarmless), noteEdits(packet, answer, run, definition));
  }

  /** Returns the permit of the call that this one continues with the client's input. Each round is continued once. */
  private async continueRound({ client, name, input }: AskedCall, packet: Packet): Promise<Run | undefined> {
    const state = packet.rpc.params?.['requestState'];
    const isSame = (round: Round): boolean =>
      round.name === name && round.state === state && isDeepStrictEqual(round.input, input);
    if (!isLaterRound(packet) || ![...this.rounds].some(isSame)) return undefined;
    this.gate.endRead({ lease: await this.gate.admit({ client, method: 'tools/call' }), outcome: 'success' });
    const round = [...this.rounds].find(isSame);
    if (round === undefined) return undefined;
    this.rounds.delete(round);
    clearTimeout(round.timer);
    return round.run;
  }

  /** Ends a call whose client has not sent the input. As after an error, only the server knows how far it got. */
  private dropRound(round: Round): Promise<void> {
    this.rounds.delete(round);
    clearTimeout(round.timer);
    const outcome = toErred('The tool has asked for input, and the client has sent none.', round.isHarmless);
    return this.gate.report({ ...outcome, permit: round.run.permit, isDelivered: true });
  }
}

export function refuseHeader(request: Packet, header: string): Packet {
  const message = `The header ${header} is missing, or differs from the message. Nothing was executed.`;
  return answerWith(request, { error: { code: HEADER_MISMATCH, message } });
}

/** Clients refuse a result without structured content from a tool with an output schema, unless it is an error. */
function answerCall(request: Packet, result: CallToolResult, definition?: Tool): Packet {
  const isInvalid = definition?.outputSchema !== undefined && result.structuredContent === undefined;
  return answerWith(request, { result: isInvalid ? { ...result, isError: true } : result });
}

function noteEdits(request: Packet, answer: Packet, { edits }: Run, definition: Tool | undefined): Packet {
  if (edits === undefined || !answer.rpc.result) return answer;
  const addEdits = (result: CallToolResult): CallToolResult =>
    addNotes(result, describeEdits(edits), definition?.outputSchema !== undefined);
  try {
    return changePacket(answer, (rpc) => ({ ...rpc, result: addEdits(rpc.result as CallToolResult) }));
  } catch {
    // JSON can be nested too deeply for the stack.
    const result = say("The tool ran, but its result can't be passed on. Do not repeat the call.");
    return answerCall(request, addEdits(result), definition);
  }
}

function readInput({ text, rpc }: Packet): Pick<AskedCall, 'input' | 'exactInput'> {
  if (!/\d{16}|\de\+?\d{3}/i.test(text)) return { input: rpc.params?.['arguments'] ?? {} };
  const exactInput = rewriteJson(text, ({ params }: Rpc) => params?.['arguments'] ?? {});
  return { input: parseExactly(exactInput), exactInput };
}

function toSending({ cancelled }: ClientRequest, { server }: Upstream, definition: Tool | undefined): Sending {
  return { signal: cancelled, timeoutSeconds: server.timeoutSeconds, schema: definition?.inputSchema };
}

/** A tool of a server can have any field. */
function isFailure(value: Tool | Packet | NoAnswer): value is NoAnswer {
  return !('name' in value) && 'why' in value;
}

function isLaterRound({ rpc: { params } }: Packet): boolean {
  return (params?.['requestState'] ?? params?.['inputResponses']) !== undefined;
}
