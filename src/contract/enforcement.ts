import { z } from 'zod';
import type { JsonObject } from './json.ts';
import { Name } from './text.ts';

/**
 * Strictness for the whole run: `shadow` only records, `advisory` adds notes at most, `enforce` applies all
 * interventions.
 */
export const EnforcementMode = z.enum(['shadow', 'advisory', 'enforce']);
export type EnforcementMode = z.infer<typeof EnforcementMode>;

/** How questionable proposals are handled in a run. */
export const Enforcement = z.strictObject({
  mode: EnforcementMode.default('enforce'),
  /** Makes the final decision: a built-in handler, or one from the configuration file. */
  handler: Name.default('enforce'),
});
export type Enforcement = z.infer<typeof Enforcement>;

/** How well an action is supported: HIGH means that nothing supports it, NONE that nothing contradicts it. */
export const Confidence = z.enum(['NONE', 'LOW', 'HIGH']);
export type Confidence = z.infer<typeof Confidence>;

/** Parts of one argument that no source supports. */
export interface Unsupported {
  readonly argument: string;
  readonly parts: readonly string[];
}

/** A detector's result for a proposed action. */
export interface Detection {
  readonly confidence: Confidence;
  /** One line, for people and for the agent. */
  readonly reason: string;
  readonly unsupported: readonly Unsupported[];
}

/** A verdict with the intervention that the policy recommends; the input of a handler. */
export interface Recommendation extends Detection {
  /** The kind of the action. */
  readonly tool: string;
  /** The name of a rung on the ladder of interventions. */
  readonly intervention: string;
}

/** A handler's answer. The rung determines whether the action is executed; the handler cannot. */
export interface HandlerResult {
  readonly intervention: string;
  /** Sent to the agent with the result. */
  readonly note?: string;
  readonly reason?: string;
  /** Sent to the agent in place of a result, if the rung has one. */
  readonly substitute?: JsonObject;
  /** People are asked, and the action is executed once they approve it. */
  readonly approval?: boolean;
}
