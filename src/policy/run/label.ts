import type { Pipeline } from '../../contract/run/pipeline.ts';
import { toValidTitle, truncate } from '../../contract/text.ts';
import { REDACTED, redactKnownSecrets, redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { nameRun } from '../display-names.ts';
import type { RunLabel, RunRecord } from './record.ts';
import { listAllStages } from './stage-paths.ts';
import { createStartContext, readValueByName, type TemplateContext } from './template-context.ts';
import { listPlaceholders, listTexts, previewTemplate } from './template.ts';

const MAX_SHOWN = 120;
const LEAD_IN = 40;
const MAX_SEARCHED = 2_000;

/** Returns undefined if the run has neither a title nor an objective, or is a task, which is named after its text. */
export function createRunLabel(run: RunRecord): RunLabel | undefined {
  const { pipeline } = run.request;
  const names = createStartContext(run);
  const title = renderLine(pipeline.title, names);
  const template = chooseObjective(pipeline, names) ?? '';
  const objective = renderLine(template, names);
  const searchText = truncate(`${title} ${objective}`.trim(), MAX_SEARCHED);
  if (title !== '') return { title: shortenLine(title), searchText };
  return objective === ''
    ? undefined
    : {
        objective: shortenLine(
          objective.length > MAX_SHOWN ? renderLine(skipToPlaceholder(template), names) : objective,
        ),
        searchText,
      };
}

/** Prefers an objective that differs from run to run. */
function chooseObjective(pipeline: Pipeline, names: TemplateContext): string | undefined {
  if (isTask(pipeline)) return undefined;
  const stages = listAllStages(pipeline, 1);
  const objectives = stages.flatMap(({ stage }) => (stage.kind === 'agent' ? stage.agent.objective : []));
  const isKnown = (name: string): boolean => readValueByName(names, name) !== undefined;
  return objectives.find((objective) => listPlaceholders(objective).some(isKnown)) ?? objectives[0];
}

/** Drops the start of an objective if the part that tells runs apart would be cut off. */
function skipToPlaceholder(template: string): string {
  const position = template.indexOf('{{');
  if (position < MAX_SHOWN - LEAD_IN) return template;
  return `…${template.slice(position - LEAD_IN, position).replace(/^\S*/, '')}${template.slice(position)}`;
}

function isTask({ name, stages: [first, ...others] }: Pipeline): boolean {
  if (first?.kind !== 'agent' || first.name !== 'task' || others.length > 0) return false;
  return nameRun(name, { objective: first.agent.objective, folder: '' }).isTask;
}

function renderLine(template: string | undefined, names: TemplateContext): string {
  if (template === undefined) return '';
  const text = redactRendered(previewTemplate(template, redactSecretsIn(names), MAX_SEARCHED), names);
  return text.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim();
}

/** In a sentence, nothing shows that a value came from an input named `password`. A variable may have copied it. */
export function redactRendered(text: string, names: TemplateContext): string {
  return redactSecrets(redactKnownSecrets(text, listRemovedTexts(names, redactSecretsIn(names))));
}

function listRemovedTexts(names: TemplateContext, redacted: TemplateContext): string[] {
  const places = new Set(listTexts(redacted).flatMap(({ place, text }) => (text === REDACTED ? place.join() : [])));
  return listTexts(names).flatMap(({ place, text }) => (text !== '' && places.has(place.join()) ? text : []));
}

function shortenLine(line: string): string {
  return toValidTitle(truncateWithEllipsis(line, MAX_SHOWN).replace(/ …$/, '…'));
}
