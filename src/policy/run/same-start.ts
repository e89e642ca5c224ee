import { digestOf } from '../../contract/canonical.ts';
import { DEFAULT_TTL_SECONDS } from '../../contract/dispatch/ttl.ts';
import { RunContinuation, type RunInput } from '../../contract/run/run.ts';
import { validateRunRequest } from './admission.ts';
import type { RunRecord } from './record.ts';
import { bindToRules } from './listed-kinds.ts';

/** Returns whether an input asks for exactly this run. `continues` is set if the run continues another one. */
export function isSameStart(
  input: unknown,
  { runId, request }: RunRecord,
  continues: Pick<RunContinuation, 'from' | 'of'> | undefined,
): boolean {
  if (continues === undefined) {
    const admitted = validateRunRequest(input, runId);
    return admitted.ok && digestRequest({ ...admitted.request, inputs: admitted.inputs }) === digestRequest(request);
  }
  const given = RunContinuation.safeParse(input).data;
  if (given?.of !== continues.of || given.from !== continues.from) return false;
  const { requester, chaos, enforcement } = given;
  return digestRequest({ ...request, requester, chaos, enforcement }) === digestRequest(request);
}

function digestRequest({ pipeline, ...others }: RunInput): string {
  // The worker's `rules.kinds` is no part of what was asked for.
  const parts = [JSON.stringify(bindToRules(pipeline, []), omitDefaultTtl), JSON.stringify(others)];
  return digestOf(parts.map((part) => JSON.parse(part)));
}

/** Up to 0.6.0, a stored pipeline had this default filled in. */
function omitDefaultTtl(name: string, value: unknown): unknown {
  return name === 'hasDefaultTtl' || (name === 'ttlSeconds' && value === DEFAULT_TTL_SECONDS) ? undefined : value;
}
