import type { Platform } from '../../contract/platform.ts';
import type { Context } from '../../judge/context.ts';
import type { Permission } from '../../judge/rules.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { judgeCall, type Judgement } from './rule-set.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';

/** A call in an example project. */
export interface ExampleCall extends ClientToolCall {
  /** Default: `linux`. */
  readonly platform?: Platform | undefined;
  /** Overrides the default situation: the branch `feature/cart` with uncommitted changes. */
  readonly context?: { readonly branch?: string; readonly dirty?: boolean };
}

export interface ExpectedCall extends ExampleCall {
  readonly verdict: Permission;
}

/** Judges calls in an example project, without reading files of this machine. */
export function judgeExampleCalls(calls: readonly ExampleCall[], rules: RuleSet): readonly Judgement[] {
  return calls.map((call) => judgeCall(call, createExampleContext(call), rules));
}

const HOMES: Readonly<Record<Platform, string>> = {
  linux: '/home/dev',
  wsl: '/home/dev',
  macos: '/Users/dev',
  windows: 'c:/Users/dev',
};

export function createExampleContext({
  platform = 'linux',
  context = {},
}: Pick<ExampleCall, 'platform' | 'context'>): Context {
  const { branch = 'feature/cart', dirty = true } = context;
  const home = HOMES[platform];
  return { platform, project: `${home}/shop`, home, branch, isDirty: dirty };
}
