import { ANY_SHAPE, type FieldShape, type KindFields } from '../contract/field-shape.ts';
import { readSchemaShapes } from './schema-shapes.ts';

interface KindSchemas {
  readonly definition: { readonly target: unknown; readonly payload: unknown };
  readonly activity?: { readonly inputs: readonly string[] } | undefined;
  readonly mcp?: { readonly kind: { readonly inputs: readonly string[] } } | undefined;
}

export function describeKindFields({ definition, activity, mcp }: KindSchemas): KindFields {
  const declared = activity ?? mcp?.kind;
  // JSON Schemas can't transform, so an activity or a tool gets the fields that they accept.
  const side = declared === undefined ? 'output' : 'input';
  const targets = readSchemaShapes(definition.target, side);
  const written = readSchemaShapes(definition.payload, 'input');
  const payloads = side === 'input' ? written : readSchemaShapes(definition.payload, side);
  const fromRun = Object.fromEntries((declared?.inputs ?? []).map((name) => [name, ANY_SHAPE]));
  const merge = (target: FieldShape, payload: FieldShape): FieldShape => ({
    fields: { ...target.fields, ...payload.fields, ...fromRun },
    ...((target.isOpen ?? payload.isOpen) && { isOpen: true }),
  });
  return {
    input: targets.flatMap((target) => payloads.map((payload) => merge(target, payload))),
    payload: written,
  };
}
