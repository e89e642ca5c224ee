import { readFileSync } from 'node:fs';
import type { ExpectedCall } from '../../../src/integrations/coding-judge/corpus.ts';

/** The judge's table of cases, for the project /home/dev/shop. The verdicts are model-labelled. */
export const CALLS = JSON.parse(
  readFileSync(new URL('calls.json', import.meta.url), 'utf8'),
) as readonly (ExpectedCall & { readonly why: string })[];
