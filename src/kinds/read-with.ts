import { z } from 'zod';
import { summarizeIssues } from '../contract/issues.ts';
import { errorMessage } from '../contract/text.ts';
import type { ActionValues } from '../policy/dispatch/adjustments.ts';
import type { Schema, StandardResult } from './define-kind.ts';

export type ReadResult<Output> =
  { readonly ok: true; readonly value: Output } | { readonly ok: false; readonly reason: string };

/** Parses a target and a payload with a kind's current schemas. */
export type ValuesParser<Output = unknown> = (values: ActionValues) => ReadResult<Output>;

export function createValuesParser<Target, Payload>(
  kind: string,
  schemas: { readonly target: Schema<Target>; readonly payload: Schema<Payload> },
): ValuesParser<{ readonly target: Target; readonly payload: Payload }> {
  return (values) => {
    // Some validators, such as Ajv, write their defaults into the input.
    const copy = JSON.parse(JSON.stringify(values)) as ActionValues;
    const target = parseWithSchema(schemas.target, copy.target);
    if (!target.ok) return { ok: false, reason: `target of ${kind}: ${target.reason}` };
    const payload = parseWithSchema(schemas.payload, copy.payload);
    if (!payload.ok) return { ok: false, reason: `payload of ${kind}: ${payload.reason}` };
    return { ok: true, value: { target: target.value, payload: payload.value } };
  };
}

/** Parses a value with the schema of a kind, which may come from another copy of zod or another library. */
export function parseWithSchema<Output>(schema: Schema<Output>, value: unknown): ReadResult<Output> {
  try {
    if ('safeParse' in schema) {
      const read = schema.safeParse(value);
      if (read.success) return { ok: true, value: read.data };
      const { error } = read;
      return {
        ok: false,
        reason: error instanceof z.ZodError ? summarizeIssues(error, value) : describeFirstSchemaIssues(error),
      };
    }
    const read = schema['~standard'].validate(value);
    if (read instanceof Promise)
      return { ok: false, reason: 'the schema in the module of this kind is asynchronous; use a synchronous schema' };
    return read.issues === undefined
      ? { ok: true, value: read.value }
      : { ok: false, reason: describeFirstSchemaIssues(read) };
  } catch (error) {
    return { ok: false, reason: `its schema failed: ${errorMessage(error)}` };
  }
}

const MAX_ISSUES = 5;

function describeFirstSchemaIssues(error: unknown): string {
  const { issues = [] } = (error ?? {}) as Partial<Extract<StandardResult<never>, { issues: readonly unknown[] }>>;
  if (issues.length === 0)
    return error === undefined ? 'the value does not fit the schema in the module of this kind' : errorMessage(error);
  const shown = issues.slice(0, MAX_ISSUES).map(({ path = [], message }) => {
    const place = path.map((part) =>
      String(typeof part === 'object' && part !== null && 'key' in part ? part.key : part),
    );
    return place.length === 0 ? message : `${place.join('.')}: ${message}`;
  });
  return shown.join('; ');
}
