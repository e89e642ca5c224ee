import type { JsonObject } from '../../contract/json.ts';
import type { Pipeline } from '../../contract/run/pipeline.ts';
import { isRequiredInput } from '../run/inputs.ts';
import { ANYTHING, readValueByName } from '../run/template-context.ts';
import { listPlaceholders, renderTemplate, validateTemplate } from '../run/template.ts';

type Templates = Readonly<Record<string, string>>;

/** Fills in the inputs of a rule. Inputs that are not texts are read as JSON. Throws `UnknownPlaceholder`. */
export function renderEventInputs(templates: Templates, { inputs }: Pipeline, event: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(templates).map(([name, template]) => {
      const text = renderTemplate(template, createNames(template, event));
      if (text === '' && inputs[name]?.optional === true) return [name, null];
      if (['string', 'path', 'date'].includes(inputs[name]?.type ?? 'string')) return [name, text];
      try {
        return [name, JSON.parse(text)];
      } catch {
        // The run is refused with the expected type.
        return [name, text];
      }
    }),
  );
}

/** GitHub sends null for a missing object, such as a milestone. Its members then count as null too. */
function createNames(template: string, event: JsonObject): JsonObject {
  const isInNull = (name: string): boolean =>
    name.split('.').some((_, index, parts) => readValueByName({ event }, parts.slice(0, index).join('.')) === null);
  const missing = listPlaceholders(template).filter(isInNull);
  return { event, ...Object.fromEntries(missing.map((name) => [name, null])) };
}

/** Returns why the inputs of a rule cannot fit its pipeline, whatever the event, or undefined. */
export function validateEventInputs(templates: Templates, { inputs }: Pipeline): string | undefined {
  const declared = Object.keys(inputs);
  for (const [name, template] of Object.entries(templates)) {
    const fault = declared.includes(name)
      ? validateTemplate(template, { event: ANYTHING })
      : `the pipeline does not declare this input; declared: ${declared.join(', ') || 'none'}`;
    if (fault !== undefined) return `inputs.${name}: ${fault}`;
  }
  const [missing] =
    Object.entries(inputs).find(([name, spec]) => isRequiredInput(spec) && !Object.hasOwn(templates, name)) ?? [];
  return missing && `inputs.${missing}: the pipeline needs this input; add it to the rule`;
}
