/**
 * A library for agents in TypeScript and JavaScript. It reads the task from Mandate and writes the agent's messages.
 * This file imports nothing from Mandate, so that a copy of it works anywhere.
 */
import { Console } from 'node:console';

export type Json = null | boolean | number | string | Json[] | { [name: string]: Json };
export type JsonObject = { [name: string]: Json };

/** The task of this turn. */
export interface Packet {
  protocol: 1;
  runId: string;
  stage: string;
  agentId: string;
  /** `PLAN`: only make a plan. `EXECUTE`: do the work. */
  phase: 'PLAN' | 'EXECUTE';
  /** What to achieve, as text. */
  objective: string;
  /** Absolute path of the agent's folder. */
  workspace: string;
  tier?: 'T0' | 'T1' | 'T2' | 'T3' | 'T4' | undefined;
  /** The kinds of action that the agent may propose. */
  actions: { kind: string; needsApproval: boolean }[];
  /** If `attempt` is above 1, an earlier attempt was interrupted and may have left files. */
  turn: {
    attempt: number;
    /** Why a detector stopped the previous turn. */
    deferred?: string | undefined;
    /** Omitted in the first round. */
    round?: number | undefined;
  };
  /** The inputs of the run, by name. */
  inputs: JsonObject;
  /** Files of earlier stages. They are read-only. */
  artifacts: { name: string; path: string; digest: string; size: number }[];
  /** The agent's plan as it was approved. Only in `EXECUTE`, if the stage has a plan. */
  plan?: JsonObject | undefined;
  /** Why the work or `plan` was sent back: the end of a failed check's output, or a reviewer's text. */
  feedback?:
    | { cause: 'check' | 'review'; check?: string | undefined; message: string; plan?: JsonObject | undefined }
    | undefined;
  /** What approvers wrote about the stage's plans and findings, oldest first. */
  comments?:
    | {
        by: string;
        verdict: 'approve' | 'reject';
        text: string;
        about: string;
        title?: string | undefined;
        planNumber?: number | undefined;
      }[]
    | undefined;
  /** New instructions for agents of this run that repeated an error, or that an operator redirected. */
  clarifiedPlans?: ClarifiedPlan[] | undefined;
  /** Only for overseers: an agent that repeated one error. Answer with `plan({ adjustments })`. */
  question?:
    | {
        agentId: string;
        reason: string;
        errors: string[];
        outputs: string[];
        objective: string;
        adjustments: string;
      }
    | undefined;
}

export interface ClarifiedPlan {
  id: string;
  agentId: string;
  stage: string;
  reason: string;
  objective: string;
  adjustments: string;
  scope?: string | undefined;
}

export interface Proposal {
  /** The complete action as people will see it. */
  action: { kind: string; target: JsonObject; payload: JsonObject };
  title?: string;
  reason?: string;
  /** Restricted effects of the action. */
  declared?: string[];
  /**
   * Identifies the proposal within the turn, and must be the same when the turn is repeated. Default: its number. Set
   * it if proposals are made in no fixed order.
   */
  id?: string;
}

/** The result of a proposal. Only `completed` means that the action was executed. */
export interface Decision {
  outcome:
    | 'completed'
    | 'completed_with_error'
    | 'needs_reconciliation'
    | 'refused'
    | 'rejected'
    | 'expired'
    | 'cancelled'
    | 'verify_failed'
    | 'terminal_unrecoverable';
  /** Why the action was not executed. */
  reason?: string;
  /** Details of the execution, such as the address of a publication. */
  receipt?: JsonObject;
  /** The action as an approver changed it. The outcome is about this action, not about the proposed one. */
  edited?: Proposal['action'];
  /** Set if the proposal was refused because its ID belongs to a different action from before a restart. */
  earlier?: {
    actionId: string;
    action: Proposal['action'];
    status: 'pending' | 'approved' | 'executing' | Exclude<Decision['outcome'], 'refused'>;
    receipt?: JsonObject;
    reason?: string;
    comments?: Decision['comments'];
  };
  /** What happened and what to do next, as text for a model. */
  message?: string;
  /** What approvers want changed in a rejected action. Propose a corrected one. */
  requestedChanges?: string;
  /** What approvers wrote. It didn't change the action. */
  comments?: { by: string; verdict: 'approve' | 'reject'; text: string }[];
  /** The IDs of the run's identical actions that ran or may still run. */
  duplicateOf?: string[];
  note?: string;
  correction?: JsonObject;
  /** New instructions that an operator gave during this turn. */
  clarifiedPlans?: ClarifiedPlan[];
}

/** A file of the workspace, or JSON data. */
export type Output = { name: string; mediaType?: string } & ({ path: string } | { content: Json });

type Answer = ({ type: 'decision'; proposal: string } & Decision) | { type: 'refused'; line: number; reason: string };

interface PendingProposal {
  id: string;
  line: number;
  resolve(decision: Decision): void;
  reject(error: Error): void;
}

// Standard output is reserved for the protocol, so console output goes to the log.
globalThis.console = new Console(process.stderr, process.stderr);

let pendingProposals: PendingProposal[] = [];
let linesWritten = 0;
let proposals = 0;
let packet: Promise<Packet> | undefined;

/** Returns the task of this turn. Every call returns the same object. */
export function readPacket(): Promise<Packet> {
  packet ??= new Promise((resolve, reject) => {
    if (process.stdin.isTTY) {
      throw new Error(
        'This program is an agent that Mandate starts. Add it to a pipeline and run: mandate run PIPELINE',
      );
    }
    // node:readline would also split lines at U+2028, which texts may contain.
    let rest = '';
    let isFirst = true;
    process.stdin.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        if (isFirst) resolve(JSON.parse(line) as Packet);
        else settleProposal(JSON.parse(line) as Answer);
        isFirst = false;
      }
      updateKeepAlive();
    });
    process.stdin.on('close', () => {
      const error = new Error('Mandate closed the connection before it answered. See why with: mandate show RUN');
      reject(error);
      for (const each of pendingProposals.splice(0)) each.reject(error);
    });
  });
  return packet;
}

/**
 * Proposes an action and waits until it is decided and executed, which may take people days. Rejects if the proposal
 * is malformed.
 */
export async function propose({ id, ...proposal }: Proposal): Promise<Decision> {
  proposals += 1;
  const name = id ?? String(proposals);
  await readPacket();
  return new Promise((resolve, reject) => {
    const line = writeEventReturningLineNumber({ type: 'proposal', id: name, ...proposal });
    pendingProposals.push({ id: name, line, resolve, reject });
    updateKeepAlive();
  });
}

/** Saves a result: `output({ name: 'notes.md', path: 'notes.md' })`. */
export function output(result: Output): void {
  writeEventReturningLineNumber({ type: 'output', ...result });
}

/** Reports a problem and continues. An agent that exceeds its error budget is revoked. */
export function error(errorType: string, message: string): void {
  writeEventReturningLineNumber({ type: 'error', errorType, message });
}

/** Reports that the agent is still working. Needed only if its stage has `heartbeatSeconds`. */
export function heartbeat(note?: string): void {
  writeEventReturningLineNumber({ type: 'heartbeat', note });
}

/** Reports the agent's confidence, from 0 to 1. */
export function confidence(value: number, about?: string): void {
  writeEventReturningLineNumber({ type: 'confidence', value, about });
}

/** Answers the phase `PLAN`. If `actions` is set, the agent may propose only those actions. */
export function plan(content: JsonObject): void {
  writeEventReturningLineNumber({ type: 'plan', plan: content });
}

/** Ends the turn with a finding that people must judge first. */
export function finding(title: string, details?: string): void {
  writeEventReturningLineNumber({ type: 'finding', title, details });
  closeInput();
}

/** Ends the turn. In `EXECUTE`, the summary becomes the stage's `summary` in the run's report. */
export function done(summary?: string): void {
  writeEventReturningLineNumber({ type: 'done', summary });
  closeInput();
}

/** Ends the turn with an error, so that the stage fails. */
export function fail(errorType: string, message: string): void {
  error(errorType, message);
  process.stderr.write(`${message}\n`);
  process.exitCode = 1;
  closeInput();
}

/** Returns the number of the line. Mandate repeats the number if it refuses the line. */
function writeEventReturningLineNumber(event: object): number {
  process.stdout.write(`${JSON.stringify(event)}\n`);
  linesWritten += 1;
  return linesWritten;
}

function settleProposal(answer: Answer): void {
  const index = pendingProposals.findIndex(({ id, line }) =>
    answer.type === 'refused' ? line === answer.line : id === answer.proposal,
  );
  const [asked] = index === -1 ? [] : pendingProposals.splice(index, 1);
  if (answer.type === 'decision') {
    const { type: _, proposal: __, ...decision } = answer;
    asked?.resolve(decision);
    return;
  }
  const message = `Mandate refused line ${answer.line}: ${answer.reason}`;
  if (asked === undefined) process.stderr.write(`${message}\n`);
  else asked.reject(new Error(message));
}

/**
 * Keeps the process alive only while it waits for answers, so that a program that forgets to end its turn still
 * exits.
 */
function updateKeepAlive(): void {
  if (packet === undefined || process.stdin.destroyed) return;
  // Redirected files lack these methods.
  const input: { ref?(): void; unref?(): void } = process.stdin;
  if (pendingProposals.length > 0) input.ref?.();
  else input.unref?.();
}

function closeInput(): void {
  pendingProposals = [];
  process.stdin.destroy();
}
