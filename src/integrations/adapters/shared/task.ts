import type { StageUsage } from '../../../contract/run/evidence.ts';
import type { Env } from '../../../files/client-places.ts';
import type { Cloud } from './clouds.ts';

/** How to start one turn of a client in a task, and how to read what it prints. */
export interface TaskAdapter {
  /** Returns false if the client certainly has no login. `succeeds` runs the client with arguments. */
  hasLogin(env: Env, succeeds: (args: readonly string[]) => Promise<boolean>): Promise<boolean>;
  /** Returns the arguments with which the client renews a login that may be due. It cannot do that in the sandbox. */
  findRenewal?(env: Env): readonly string[] | undefined;
  /** Returns the cloud that the user has chosen for models, and the variables with those from the client's settings. */
  findCloud?(env: Env): { readonly cloud: Cloud; readonly env: Env } | undefined;
  /** Returns why a version cannot be governed. */
  refuseVersion?(version: string): string | undefined;
  /** Returns why the settings in a clone would turn the hook off. */
  refuseProject?(tree: string): string | undefined;
  /** Patterns for the instructions and settings in a project. The clone gets those that git does not track. */
  readonly personalFiles: readonly string[];
  /** Returns what the client has in a terminal in this folder, but not in a task. */
  listLeftOut(env: Env, checkout: string, isSandboxed: boolean): string[];
  start(turn: ClientTurn): Promise<ClientStart>;
  /** Returns the reader for the lines of one process. */
  createReader(): (line: unknown) => readonly ClientEvent[];
  /** Returns the problem that an exit code or the error output stands for. */
  explainExit(code: number | null, log: string): Problem['cause'];
}

export interface ClientTurn {
  /** The client's program with its first arguments. */
  readonly command: readonly string[];
  readonly env: Env;
  /** The folder in which the user has started the task. */
  readonly checkout: string;
  readonly tree: string;
  /** The task in the user's words, which may start with one of the user's commands. */
  readonly objective: string;
  readonly prompt: string;
  /** A folder for the client's own files, which lasts for the stage. The agent cannot write it, only what `write` names. */
  readonly home: string;
  /** The script that asks Mandate about a call. */
  readonly hookScript: string;
  readonly session: string | undefined;
  /** Default: the model in the user's settings. */
  readonly model?: string | undefined;
  readonly isPlan: boolean;
  readonly isSandboxed: boolean;
  /** What is left of the budget. */
  readonly usd: number | undefined;
}

export interface ClientStart {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** What the client reads in place of the prompt. */
  readonly input?: string | undefined;
  /** What the client writes besides the clone: its sessions and its login. */
  readonly write: readonly string[];
  /** Hidden files that it must read. */
  readonly read?: readonly string[];
}

export interface Problem {
  readonly message: string;
  readonly cause?: 'login' | 'usage limit' | 'outage' | 'lost session' | 'budget' | undefined;
  /** When a usage limit ends. */
  readonly untilMs?: number | undefined;
}

export type ClientEvent =
  | { readonly type: 'session'; readonly id: string }
  | { readonly type: 'message'; readonly text: string }
  /** A call has run. */
  | { readonly type: 'executed' }
  /** One of the user's hooks has crashed, and the client runs the call all the same. */
  | { readonly type: 'hook failed'; readonly said: string }
  /** `isTotal` marks amounts since the start of the session. */
  | { readonly type: 'usage'; readonly used: Partial<Pick<StageUsage, 'usd' | 'tokens'>>; readonly isTotal?: true }
  | { readonly type: 'finished' }
  /** With `isWaiting`, the client would wait instead of ending. */
  | { readonly type: 'failed'; readonly problem: Problem; readonly isWaiting?: true };

/** Clients let a call run if its hook takes longer. */
export const HOOK_SECONDS = 86_400;

/** Returns the problem that a provider's HTTP status stands for. */
export function causeOfStatus(status: number | null | undefined): Problem['cause'] {
  if ((status ?? 0) >= 500) return 'outage';
  return status === 401 ? 'login' : status === 429 ? 'usage limit' : undefined;
}
