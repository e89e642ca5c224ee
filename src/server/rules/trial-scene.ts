import type { LocalTrialQuery } from '../../contract/call/trial.ts';
import type { Calls } from '../../integrations/calls/gate.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import type { Store } from '../../store/open.ts';
import type { ServerOptions } from '../routes.ts';
import type { ShownRules } from './rule-sets.ts';

/** Who tries a call, and under which rules. */
export interface TrialScene extends Pick<ServerOptions, 'agentCalls'>, Pick<ShownRules, 'kinds'> {
  readonly calls: Calls;
  /** The store of the person who asks. */
  readonly store: Store;
  readonly loaded: LoadedRules;
  /** Whether the judge reads the scripts that a command names, and the rules of other projects. */
  readonly mayReadFiles: boolean;
}

/** A query with an agent, and without what its sender may not ask about. */
export type SceneQuery = LocalTrialQuery & { readonly agent: string };
