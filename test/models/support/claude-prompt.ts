// Claude's rules for a prompt, at Anthropic and at Bedrock: its cache, and the binding of its thinking blocks.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';

/** A tool, a part of the system message, or a part of another message, in that order. */
export interface Block {
  /** Without its cache mark. */
  readonly content: unknown;
  isMarked: boolean;
  readonly signature?: string | undefined;
}

export interface Usage {
  /** Includes the cached tokens. */
  readonly input: number;
  readonly cacheRead: number;
  readonly cacheWrite: number;
  readonly output: number;
}

const MAX_MARKS = 4;
const LOOKBACK_BLOCKS = 20;
const MIN_CACHED_TOKENS = 1_024;

export const countTokens = (value: unknown): number => Math.ceil(JSON.stringify(value).length / 4);

export class ClaudePrompts {
  private readonly cached = new Set<string>();
  /** The digest of everything before each thinking block, by its signature. */
  private readonly bindings = new Map<string, string | undefined>();

  /** Throws if the prompt breaks a rule. */
  check(blocks: readonly Block[]): void {
    const marked = blocks.filter(({ isMarked }) => isMarked);
    assert(marked.length <= MAX_MARKS, `A maximum of ${MAX_MARKS} blocks with cache_control may be provided.`);
    const prefixes = listPrefixes(blocks);
    for (const [index, { signature, isMarked }] of blocks.entries()) {
      if (signature === undefined) continue;
      assert(!isMarked, 'cache_control cannot be set for thinking blocks');
      assert(this.bindings.has(signature), 'Invalid `signature` in `thinking` block');
      assert(
        this.bindings.get(signature) === prefixes[index - 1]?.digest,
        'The block is bound to a different conversation',
      );
    }
  }

  bind(signature: string, blocks: readonly Block[]): void {
    this.bindings.set(signature, listPrefixes(blocks).at(-1)?.digest);
  }

  /** Only a mark writes to the cache, and a read only finds what was written shortly before a mark. */
  bill(blocks: readonly Block[]): Omit<Usage, 'output'> {
    const prefixes = listPrefixes(blocks);
    const marks = [...blocks.keys()].filter((index) => blocks[index]?.isMarked);
    const searched = marks.flatMap((mark) => prefixes.slice(Math.max(0, mark + 1 - LOOKBACK_BLOCKS), mark + 1));
    const cacheRead = Math.max(
      0,
      ...searched.filter(({ digest }) => this.cached.has(digest)).map(({ tokens }) => tokens),
    );
    const written = prefixes.filter(({ tokens }, index) => marks.includes(index) && tokens >= MIN_CACHED_TOKENS);
    for (const { digest } of written) this.cached.add(digest);
    const cacheWrite = Math.max(0, (written.at(-1)?.tokens ?? 0) - cacheRead);
    return { input: prefixes.at(-1)?.tokens ?? 0, cacheRead, cacheWrite };
  }
}

function listPrefixes(blocks: readonly Block[]): { digest: string; tokens: number }[] {
  const hash = createHash('sha256');
  let tokens = 0;
  return blocks.map(({ content }) => {
    tokens += countTokens(content);
    return { digest: hash.update(JSON.stringify(content)).copy().digest('hex'), tokens };
  });
}
