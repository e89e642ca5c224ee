import type { AgentRunInput, StoredArtifact } from '../../contract/agent/agent.ts';
import type { AgentStage } from '../../contract/run/pipeline.ts';
import { ANYTHING, readValueByName, describeUnknownName, type TemplateContext } from './template-context.ts';

type Path = readonly (string | number)[];
const PLACEHOLDER = /\{\{\s*([^{}]*?)\s*\}\}/g;

/** Returns why a template cannot be filled in, or undefined. An unknown name is an error, never an empty text. */
export function validateTemplate(template: string, names: TemplateContext, example = 'run.id'): string | undefined {
  if (template.replaceAll(PLACEHOLDER, ' ').includes('{{')) {
    return `{{ is never closed; close it with }}, as in {{${example}}}`;
  }
  const unknown = listPlaceholders(template).find((name) => readValueByName(names, name) === undefined);
  return unknown === undefined ? undefined : describeUnknownName(names, unknown, `{{${unknown}}}`);
}

/** Thrown if a template cannot be filled in. */
export class UnknownPlaceholder extends Error {
  override readonly name = 'UnknownPlaceholder';
}

/** Fills in names such as `{{inputs.source}}`; null becomes an empty text. Throws {@link UnknownPlaceholder}. */
export function renderTemplate(template: string, names: TemplateContext): string {
  const fault = validateTemplate(template, names);
  if (fault !== undefined) throw new UnknownPlaceholder(fault);
  return template.replaceAll(PLACEHOLDER, (_, name: string) => formatPlaceholderValue(names, name));
}

/** Fills in a template for display. `…` stands for unknown names, and for all once `maxInserted` characters are in. */
export function previewTemplate(template: string, names: TemplateContext, maxInserted: number): string {
  let inserted = 0;
  return template.replaceAll(PLACEHOLDER, (_, name: string) => {
    if (inserted > maxInserted || readValueByName(names, name) === undefined) return '…';
    const value = formatPlaceholderValue(names, name);
    inserted += value.length;
    return value;
  });
}

function formatPlaceholderValue(names: TemplateContext, name: string): string {
  const value = readValueByName(names, name);
  if (value === ANYTHING) return name;
  if (value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

export function listPlaceholders(template: string): string[] {
  return [...template.matchAll(PLACEHOLDER)].map((match) => match[1] ?? '');
}

/** Fields with commands. They are filled in on the agents' machine, where all paths are known. */
const COMMANDS: readonly unknown[] = ['command', 'baseline'];

export function renderStageExceptCommands(stage: AgentStage, names: TemplateContext): AgentStage {
  return renderTextsInData(stage, names, COMMANDS);
}

/** Returns the values that a stage's commands use, by full name, so that other data of the run need not be sent. */
export function valuesUsedInCommands(stage: AgentStage, names: TemplateContext): TemplateContext {
  const commands = listTexts(stage).filter(({ place }) => place.some((part) => COMMANDS.includes(part)));
  const own = new Set(stage.artifacts.map((name) => `artifacts.${name}`));
  const named = commands.flatMap(({ text }) => listPlaceholders(text));
  const there = named.filter((name) => !own.has(name) || readValueByName(names, name) !== undefined);
  return Object.fromEntries(there.map((name) => [name, renderTemplate(`{{${name}}}`, names)]));
}

/** Returns every text in some data with its location. */
export function listTexts(data: unknown, place: Path = []): { readonly place: Path; readonly text: string }[] {
  if (typeof data === 'string') return [{ place, text: data }];
  if (Array.isArray(data)) return data.flatMap((each, index) => listTexts(each, [...place, index]));
  return Object.entries(data ?? {}).flatMap(([name, member]) => listTexts(member, [...place, name]));
}

/** Fills in each word of a command separately, so that an inserted value stays a single word. */
export function renderCommand(command: readonly string[], names: TemplateContext): string[] {
  return command.map((word) => renderTemplate(word, names));
}

/** Returns the names that a command's templates can use on the agents' machine. */
export function createCommandContext(
  { names }: Pick<AgentRunInput, 'names'>,
  artifacts: readonly StoredArtifact[],
): TemplateContext {
  return { ...names, ...Object.fromEntries(artifacts.map(({ name, path }) => [`artifacts.${name}`, path])) };
}

/** Returns whether the filled-in values would exceed a number of characters, without filling them in. */
export function areInsertedValuesLongerThan(maxCharacters: number, data: unknown, names: TemplateContext): boolean {
  let characters = 0;
  return listTexts(data).some(({ text }) =>
    listPlaceholders(text).some((name) => {
      if (readValueByName(names, name) !== undefined) characters += formatPlaceholderValue(names, name).length;
      return characters > maxCharacters;
    }),
  );
}

/** Fills in every text in some data, except in `skippedMembers`. */
export function renderTextsInData<T>(data: T, names: TemplateContext, skippedMembers: readonly unknown[] = []): T {
  const renderTexts = (each: unknown): unknown => {
    if (typeof each === 'string') return renderTemplate(each, names);
    if (Array.isArray(each)) return each.map(renderTexts);
    if (typeof each !== 'object' || each === null) return each;
    const members = Object.entries(each).map(([name, member]) => [
      name,
      skippedMembers.includes(name) ? member : renderTexts(member),
    ]);
    return Object.fromEntries(members);
  };
  return renderTexts(data) as T;
}
