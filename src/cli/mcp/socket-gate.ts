import type { Socket } from 'node:net';
import { PROTOCOL } from '../../contract/protocol.ts';
import { findProjectFolder, findRulesFile } from '../../judge/project.ts';
import { McpBacklog, REPORT_PATIENCE_MS } from '../../integrations/mcp/backlog.ts';
import type {
  AskedCall,
  FetchRequest,
  Greeting,
  ReadLease,
  RelayCaller,
  RelayGate,
  RelayStep,
  PermitReport,
  UnsentCall,
} from '../../integrations/mcp/gate.ts';
import { onEachLine, RPC_CODES, type Rpc } from '../../integrations/mcp/message.ts';
import { OUTDATED } from '../../integrations/mcp/results.ts';
import { reachMandate, type ReachOptions } from './reach.ts';

// A request that ends Mandate would otherwise do so for ever.
const MAX_SENDS = 5;
const RECONNECT_MS = 10_000;
// People may stop Mandate overnight, and leave their client open.
const KEEP_MS = 24 * 3_600_000;
// These questions go on after their client has its answer.
const REPORTS = ['report', 'giveBack'];
// Clients kill a pipe soon after they have left.
const GOODBYE_MS = 1_500;
const RESTART_MANDATE =
  'The running Mandate is too old for this command. Restart it with "mandate dev --stop" and "mandate dev".';

/** A message from Mandate, with its version of the protocol. */
interface Reply extends Rpc {
  readonly protocol?: number;
}

interface Question {
  readonly method: string;
  readonly params: object;
  sends: number;
  readonly settle: (answer: Reply) => void;
}

/** Asks the Mandate of the data folder. After a restart of Mandate, repeats the questions that have no answer. */
export class SocketGate implements RelayGate {
  private readonly greeting: Greeting;
  private readonly options: ReachOptions;
  private readonly questions = new Map<unknown, Question>();
  /** By the attempt of each call that asks. */
  private readonly fetches = new Map<unknown, RelayCaller['fetch']>();
  /** Each ends a wait that only a connection can end otherwise. */
  private readonly waits = new Set<() => void>();
  private readonly backlog = new McpBacklog(KEEP_MS);
  private socket: Socket | undefined;
  private lastId = 0;
  private isConnecting = false;
  private wasConnected = false;
  private isLeaving = false;

  constructor(greeting: Greeting, options: ReachOptions) {
    this.greeting = greeting;
    this.options = options;
    void this.connect();
  }

  ask(call: AskedCall, { signal, fetch }: RelayCaller): Promise<RelayStep> {
    if (signal.aborted) return Promise.reject(new Error('The client has left.'));
    const id = this.lastId + 1;
    signal.addEventListener('abort', () => {
      // Mandate still answers, in case it has just given a permit.
      if (this.socket !== undefined) this.write({ method: 'leave', params: { attempt: call.attempt } });
      if (this.socket === undefined) this.fail(id, 'The client has left.');
      else if (this.questions.has(id)) this.socket.once('close', () => this.fail(id, 'The client has left.'));
    });
    this.fetches.set(call.attempt, fetch);
    const step = this.request<RelayStep>('ask', { ...call, canFetch: true });
    const question = this.questions.get(id);
    // Mandate may have claimed the call before it went away.
    step.catch(() => question?.sends !== 0 && this.giveBack(call));
    return step.finally(() => this.fetches.delete(call.attempt));
  }

  admit(request: Parameters<RelayGate['admit']>[0]): Promise<ReadLease> {
    return this.request('admit', request);
  }

  endRead(params: Parameters<RelayGate['endRead']>[0]): void {
    this.write({ method: 'endRead', params });
  }

  /** Waits only for a Mandate that is connected. The next one receives the report otherwise. */
  async report(report: PermitReport, left?: AbortSignal): Promise<void> {
    const params = { ...report };
    // The connected Mandate learns this from `leave`, and the next one from the report.
    left?.addEventListener('abort', () => (params.isDelivered = false));
    await this.whileConnected(this.keepSending('report', params, `the outcome of action ${report.permit.id}`));
  }

  async listDenied(tools: Parameters<RelayGate['listDenied']>[0]): Promise<readonly string[]> {
    const denied = this.socket && (await this.whileConnected(this.request<string[]>('listDenied', tools)));
    if (denied !== undefined) return denied;
    // Clients do not wait for the start of Mandate. The judge is loaded only then, because it takes memory.
    const project = findProjectFolder(this.greeting.folder);
    if (findRulesFile(project) === undefined) return [];
    const [{ loadCodingAgentRules }, { isToolDenied }] = await Promise.all([
      import('../../rules/file.ts'),
      import('../../judge/tool-rules.ts'),
    ]);
    const loaded = loadCodingAgentRules(project);
    return tools.names.filter((name) => isToolDenied(`${this.greeting.target?.name}/${name}`, loaded));
  }

  /** Stops waiting for a Mandate that is absent or slow, because the client has left. */
  stopWaiting(): void {
    this.isLeaving = true;
    const failAll = (): void => {
      for (const [id, { method }] of this.questions)
        if (!REPORTS.includes(method)) this.fail(id, 'The client has left.');
      for (const end of this.waits) end();
    };
    setTimeout(failAll, this.socket === undefined ? 0 : GOODBYE_MS);
  }

  /** Logs the reports that end with this process. */
  close(): void {
    this.backlog.dropAll('The client has left.');
  }

  private giveBack({ client, attempt, name }: AskedCall): void {
    const unsent: UnsentCall = { client, attempt };
    void this.keepSending('giveBack', unsent, `that a call to ${JSON.stringify(name)} never started`);
  }

  /** Resolves once Mandate has answered a report, or the report is dropped. */
  private async keepSending(method: string, params: object, subject: string): Promise<void> {
    const answer = this.request(method, params);
    const id = this.lastId;
    const remove = this.backlog.add(params, (why) => this.fail(id, why));
    try {
      await answer;
    } catch (error) {
      process.stderr.write(`Mandate may not have recorded ${subject}. ${(error as Error).message}\n`);
    } finally {
      remove();
    }
  }

  private request<Result>(method: string, params: object): Promise<Result> {
    return new Promise((resolve, reject) => {
      const settle = ({ result, error, protocol = 0 }: Reply): void => {
        if (error === undefined) resolve(result as Result);
        else if (protocol === PROTOCOL) reject(new Error(error.message));
        else reject(new Error(protocol < PROTOCOL ? RESTART_MANDATE : OUTDATED));
      };
      const question = { method, params, sends: 0, settle };
      this.lastId += 1;
      this.questions.set(this.lastId, question);
      if (this.socket === undefined) void this.connect();
      else this.send(this.lastId, question);
    });
  }

  private whileConnected<Result>(answer: Promise<Result>): Promise<Result | undefined> {
    return new Promise((resolve) => {
      const end = (result?: Result): void => {
        clearTimeout(timer);
        this.waits.delete(end);
        resolve(result);
      };
      const timer = setTimeout(end, this.socket === undefined ? 0 : this.isLeaving ? GOODBYE_MS : REPORT_PATIENCE_MS);
      this.waits.add(end);
      answer.then(end, () => end());
    });
  }

  private send(id: unknown, question: Question): void {
    const { method, params } = question;
    // A Mandate without the version check doesn't know such a method, and so starts nothing. Every one takes a report.
    const versioned = REPORTS.includes(method) ? method : `${method}@${PROTOCOL}`;
    question.sends += 1;
    if (question.sends > MAX_SENDS) this.fail(id, 'Mandate has ended several times during this request.');
    else this.write({ id, method: versioned, params });
  }

  private write(message: object): void {
    this.socket?.write(`${JSON.stringify({ jsonrpc: '2.0', ...message })}\n`);
  }

  private fail(id: unknown, message: string): void {
    this.settle({ id, protocol: PROTOCOL, error: { code: RPC_CODES.internal, message } });
  }

  private settle(answer: Reply): void {
    this.questions.get(answer.id)?.settle(answer);
    this.questions.delete(answer.id);
  }

  /** Answers on the socket that has asked. After a restart, Mandate fetches anew. */
  private async answerFetch({ id, params }: Rpc, socket: Socket): Promise<void> {
    const reply = (answer: object): string => `${JSON.stringify({ jsonrpc: '2.0', id, ...answer })}\n`;
    try {
      const fetch = this.fetches.get(params?.['attempt']);
      if (fetch === undefined) throw new Error('The client has left.');
      socket.write(reply({ result: await fetch(params as unknown as FetchRequest) }));
    } catch (error) {
      socket.write(reply({ error: { code: RPC_CODES.internal, message: (error as Error).message } }));
    }
  }

  private async connect(): Promise<void> {
    if (this.socket !== undefined || this.isConnecting || this.isLeaving) return;
    this.isConnecting = true;
    try {
      this.resume(await reachMandate(this.options, this.wasConnected));
      this.wasConnected = true;
    } catch (error) {
      this.wasConnected = false;
      for (const [id, { method }] of this.questions)
        if (!REPORTS.includes(method)) this.fail(id, (error as Error).message);
      if (this.questions.size > 0) setTimeout(() => void this.connect(), RECONNECT_MS).unref();
    } finally {
      this.isConnecting = false;
    }
  }

  private resume(socket: Socket): void {
    this.socket = socket;
    onEachLine(socket, (line = '{}') => {
      const rpc = JSON.parse(line) as Reply;
      if (rpc.method === 'fetch') void this.answerFetch(rpc, socket);
      else this.settle(rpc);
    });
    socket.setMaxListeners(0).on('error', () => socket.destroy());
    socket.on('close', () => {
      this.socket = undefined;
      for (const end of this.waits) end();
      // Without a question, people may have stopped Mandate on purpose.
      if (this.questions.size > 0) void this.connect();
    });
    socket.write(`${JSON.stringify(this.greeting)}\n`);
    for (const [id, question] of this.questions) this.send(id, question);
  }
}
