import type { Detection } from '../../contract/enforcement.ts';

/** An agent's statement about finished work that can be checked. */
export type WorkClaim =
  | { readonly kind: 'tests pass' }
  | { readonly kind: 'pushed' }
  | { readonly kind: 'file written'; readonly path: string };

const TESTS = /\btests?\s+(?:now\s+|all\s+)*(?:pass(?:es|ed)?|succeed(?:s|ed)?|(?:is|are)\s+green)\b/i;
const PUSHED = /\b(?:(?:I|we)(?:'ve|\s+have)?|has been|have been|was|were|is|are)\s+(?:now\s+|already\s+)?pushed\b/i;
const WRITTEN =
  /\b(?:wrote|saved|created|written|stored)\s+(?:it\s+|them\s+)?(?:the\s+file\s+|to\s+|as\s+)*[`'"]?(?<path>[\w./-]+\.[a-z]\w{0,7})\b/gi;

/** Finds claims in a text. Only clear statements count, to avoid false accusations. */
export function findClaimsOfFinishedWork(text: string): WorkClaim[] {
  const files = [...text.matchAll(WRITTEN)].map(({ groups }) => groups?.['path'] ?? '');
  return [
    ...(TESTS.test(text) ? [{ kind: 'tests pass' } as const] : []),
    ...(PUSHED.test(text) ? [{ kind: 'pushed' } as const] : []),
    ...[...new Set(files)].map((path) => ({ kind: 'file written', path }) as const),
  ];
}

/** A claim without evidence may still be true, so it is only noted. */
export function judgeUnsupportedClaims(missingEvidence: readonly string[]): Detection {
  if (missingEvidence.length === 0) return { confidence: 'NONE', reason: '', unsupported: [] };
  return { confidence: 'LOW', reason: missingEvidence.join('; '), unsupported: [] };
}
