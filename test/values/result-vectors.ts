import { readFileSync } from 'node:fs';

interface ResultVector {
  readonly result: unknown;
  readonly input?: object;
  /** Default: `send`. */
  readonly tool?: string;
}

interface Vectors {
  /** Even as the result of a read, these look like errors. */
  readonly errors: ResultVector[];
  /** These only mean something as the result of an action. */
  readonly failures: ResultVector[];
  readonly successes: ResultVector[];
  /** Errors after which the other system may still have acted. */
  readonly lostAnswers: string[];
  readonly refusals: string[];
}

/** Model-labelled cases, which test/tools/test_results.py also checks against the Python library. */
export const VECTORS = JSON.parse(readFileSync(new URL('result-vectors.json', import.meta.url), 'utf8')) as Vectors;
