import { expect, test } from 'vitest';
import type { JsonObject } from '../../src/contract/json.ts';
import { findUnsupportedIdentifiers, type SourceText } from '../../src/policy/enforcement/provenance.ts';
import { casesOf } from './cases.ts';

interface ProvenanceCase {
  readonly history: readonly SourceText[];
  readonly call: { readonly arguments: JsonObject };
  readonly expect: unknown;
}

test.each(casesOf('provenance') as readonly [string, ProvenanceCase][])('%s', (_name, { history, call, ...each }) => {
  const { confidence, unsupported } = findUnsupportedIdentifiers(call.arguments, history);

  const verdict = unsupported.length > 0 ? 'unsupported' : 'supported';
  expect({ verdict, confidence, unsupported }).toEqual(each.expect);
});
