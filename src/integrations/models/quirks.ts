import type { ModelSettings } from '../../contract/agent/model.ts';

/** How to call one model. It starts from the settings, and follows what the server answers, until the process ends. */
export interface Quirks {
  maxOutputTokens: number | undefined;
  acceptsCacheMarks: boolean;
  /** The server leaves cached tokens out of its count, and doesn't report them. */
  hidesCachedTokens: boolean;
}

// Without a limit, Bedrock cuts a reply at 4,096 tokens. It reserves the whole limit in the account's quota, and a
// longer reply wouldn't finish in ten minutes.
const DEFAULT_OUTPUT_TOKENS = 32_000;
const CLAUDE_WITHOUT_CACHE = /claude-(?:instant|v2|3-(?!7-sonnet|5-haiku))/;

const quirksByModel = new WeakMap<ModelSettings, Quirks>();

export function recallQuirks(settings: ModelSettings): Quirks {
  const { provider, name = '', maxOutputTokens } = settings;
  const needsLimit = provider === 'anthropic' || provider === 'bedrock';
  const quirks = quirksByModel.get(settings) ?? {
    maxOutputTokens: maxOutputTokens ?? (needsLimit ? DEFAULT_OUTPUT_TOKENS : undefined),
    acceptsCacheMarks: provider !== 'bedrock' || mayHaveCachePoints(name),
    hidesCachedTokens: false,
  };
  quirksByModel.set(settings, quirks);
  return quirks;
}

/** The name of an application's inference profile doesn't say what its model is, so cache points are tried. */
function mayHaveCachePoints(name: string): boolean {
  return /claude-|:application-inference-profile\//.test(name) && !CLAUDE_WITHOUT_CACHE.test(name);
}
