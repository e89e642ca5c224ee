import type { Context } from './context.ts';
import type { Permission } from './rules.ts';
import { judgeCall, type Judgement, type RuleSet } from './rule-set.ts';
import type { ClientToolCall } from './tools.ts';

/** A call in an example project. */
interface ExampleCall extends ClientToolCall {
  /** Overrides the default situation: the branch `feature/cart` with uncommitted changes. */
  readonly context?: { readonly branch?: string; readonly dirty?: boolean };
}

export interface ExpectedCall extends ExampleCall {
  readonly verdict: Permission;
}

/** Judges calls in an example project, without reading files of this machine. */
export function judgeExampleCalls(calls: readonly ExampleCall[], rules: RuleSet): readonly Judgement[] {
  return calls.map((call) => judgeCall(call, createExampleContext(call.context), rules));
}

function createExampleContext({
  branch = 'feature/cart',
  dirty = true,
}: NonNullable<ExampleCall['context']> = {}): Context {
  return { project: '/home/dev/shop', home: '/home/dev', branch, isDirty: dirty };
}
