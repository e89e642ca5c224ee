import { namesSubject } from '../contract/dispatch/subject.ts';
import type { PauseView } from '../contract/pause.ts';
import { toSafeText, quoteIdForShell } from '../values/plain-text.ts';

/** The scope of a pause, except `everything`, which is resumed step by step. */
export type PartTarget = { readonly scope: 'run'; readonly run: string } | CallsTarget;

/** A pause of actions in all runs. */
export type CallsTarget =
  /** One tool, optionally for a single agent; without `tool`, all tools. */
  | { readonly scope: 'tool'; readonly tool: string; readonly agent?: string | undefined }
  | { readonly scope: 'tool'; readonly tool?: undefined; readonly agent?: undefined }
  | { readonly scope: 'agent'; readonly agent: string }
  | { readonly scope: 'executors' };

/** Who paused something, why, and since when. */
export interface Pause {
  readonly by: string;
  readonly reason: string;
  readonly since: string;
}

/** Builds the target for one tool, one agent, one tool of one agent, or all tools. */
export function toPauseTarget({ tool, agent }: { tool?: string | undefined; agent?: string | undefined }): CallsTarget {
  if (tool !== undefined) return { scope: 'tool', tool, agent };
  return agent === undefined ? { scope: 'tool' } : { scope: 'agent', agent };
}

/** A stored placeholder. Never reword it, because verification compares the decisions in old ledgers with it. */
export const NO_REASON = 'no reason given';

const EXECUTORS = 'executor';
const ALL_KINDS = 'tools';

/** Returns the key of a pause in its table. */
export function pauseKey(target: PartTarget): string {
  switch (target.scope) {
    case 'run':
      return `run/${target.run}`;
    case 'agent':
      return `agent/${target.agent}`;
    case 'executors':
      return EXECUTORS;
    case 'tool': {
      if (target.tool === undefined) return ALL_KINDS;
      return `tool/${encodeURIComponent(target.tool)}${target.agent === undefined ? '' : `/agent/${target.agent}`}`;
    }
  }
}

/** Parses a key of the pause table. Returns undefined for a step of the global stop. */
export function parsePauseKey(key: string): PartTarget | undefined {
  if (key === EXECUTORS) return { scope: 'executors' };
  if (key === ALL_KINDS) return { scope: 'tool' };
  // Names of runs and agents may contain slashes; those of tools are encoded.
  const [, scope, name = ''] = /^(run|agent|tool)\/(.*)$/s.exec(key) ?? [];
  if (scope === 'run') return { scope, run: name };
  if (scope === 'agent') return { scope, agent: name };
  if (scope !== 'tool') return undefined;
  const [, tool = name, agent] = /^([^/]*)\/agent\/(.*)$/s.exec(name) ?? [];
  return { scope, tool: decodeURIComponent(tool), agent };
}

/** Returns the pauses among these keys that name a kind or a tool for an agent, those for all agents first. */
export function findToolPauses(keys: readonly string[], subject: string, agent: string): PartTarget[] {
  return keys
    .map(parsePauseKey)
    .filter((target) => target?.scope === 'tool')
    .filter(({ tool, agent: its = agent }) => tool !== undefined && its === agent && namesSubject(tool, subject))
    .sort((a, b) => Number(a.agent !== undefined) - Number(b.agent !== undefined));
}

/** Returns a short text for a target, such as `run 5062745219882361` or `webhook by agent packer`. */
export function describeTarget(target: PartTarget): string {
  switch (target.scope) {
    case 'run':
      return `run ${target.run}`;
    case 'agent':
      return `agent ${target.agent}`;
    case 'executors':
      return 'the executors';
    case 'tool':
      return `${target.tool ?? 'all tools'}${target.agent === undefined ? '' : ` by agent ${target.agent}`}`;
  }
}

/** Returns the command that ends a pause. */
export function resumeCommand(target: PartTarget | { readonly scope: 'everything' }): string {
  switch (target.scope) {
    case 'everything':
      return 'mandate start-again';
    case 'executors':
      return 'mandate resume --executors';
    case 'run':
      return `mandate resume ${quoteIdForShell(target.run)}`;
    case 'agent':
      return `mandate resume --agent ${quoteIdForShell(target.agent)}`;
    case 'tool': {
      if (target.tool === undefined) return 'mandate limits resume';
      return `mandate resume --tool ${quoteIdForShell(target.tool)}${target.agent === undefined ? '' : ` --agent ${quoteIdForShell(target.agent)}`}`;
    }
  }
}

/** Returns the programs and effects that are still running although their target is paused. */
export function findRunningWork(target: PartTarget, pauses: readonly PauseView[]): readonly string[] {
  return pauses.find(({ resume }) => resume === resumeCommand(target))?.goesOn ?? [];
}

/** Returns the command that shows a request. Scripts run the command of every pause, which must approve nothing. */
export function showRequestCommand(requestId: string): string {
  return `mandate inbox ${quoteIdForShell(requestId)}`;
}

export function describeOverdueHold(request: string): string {
  return `${request} is overdue, and the run is waiting for a decision`;
}

/** Returns whether an overdue request holds the run. Unlike an operator's pause, that ends with a decision. */
export function isOverdueHold({ scope, run = '', resume }: PauseView): boolean {
  return scope === 'run' && resume !== resumeCommand({ scope, run });
}

const MAX_REASON = 1_000;

/** Returns any reason as a line for an order, by default for that to a run. Returns undefined for a blank reason. */
export function toReasonLine(text = '', maxLength = 200): string | undefined {
  return toSafeText(text.replaceAll(/\s+/g, ' ').trim(), maxLength) || undefined;
}

/**
 * Returns the combined reason when something is paused a second time; the first operator stays its author. Returns
 * undefined if the second order adds no reason, or if both together are too long.
 */
export function appendNewReasonWithinLimit(
  pause: Pause,
  { by, reason }: Pick<Pause, 'by' | 'reason'>,
): string | undefined {
  if (reason === NO_REASON || pause.reason.includes(reason) || toReasonLine(pause.reason) === reason) return undefined;
  const added = by === pause.by ? reason : `${by}: ${reason}`;
  const whole = pause.reason === NO_REASON ? added : `${pause.reason}; ${added}`;
  return whole.length > MAX_REASON ? undefined : whole;
}
