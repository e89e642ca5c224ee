import { createFault, type Fault } from '../../contract/issues.ts';
import type { InputSpec, Pipeline } from '../../contract/run/pipeline.ts';
import { listPaths } from './condition.ts';
import { listAllStages, toPipelineSegments } from './stage-paths.ts';
import { listPlaceholders, listTexts } from './template.ts';
import { toWrittenFaults } from './written-faults.ts';

const LABELS: readonly unknown[] = ['title', 'risk'];

/** Fields that people or agents only read, and expressions. Any other field could change what a run may do. */
const OPEN_FIELDS: readonly unknown[] = [...LABELS, 'objective', 'task', 'text', 'condition', 'if', 'in'];

/** The members of a stage's result that Mandate writes itself. */
const OWN_RESULTS = ['status', 'startedAt', 'endedAt', 'agentId', 'artifacts'];

/** Returns whether a starter could put any text into the value with this name, such as `inputs.note`. */
type FreeTest = (name: string) => boolean;

/** Returns the names of the inputs that take any text or, without those, `run.id` if an agent is shown it. */
export function listFreeInputs(pipeline: Pipeline): string[] {
  // Every agent is sent all inputs, whether or not its stage names them.
  const names = Object.entries(pipeline.inputs).flatMap(([name, spec]) => (isFreeInput(spec, '') ? [name] : []));
  if (names.length > 0) return names;
  return listFreeUses(pipeline, false).some(({ place }) => !LABELS.includes(place.at(-1))) ? ['run.id'] : [];
}

/**
 * Finds the places where a starter of a valid pipeline could pick an approver, widen a scope with `*`, add an option
 * to a command, or name a file on the server.
 */
export function findFreeTextFaults(pipeline: Pipeline): Fault[] {
  const paths = Object.entries(pipeline.inputs)
    .filter(([, spec]) => hasFreePath(spec))
    .map(([name]) => createFault(['inputs', name], 'a starter could name any file on the server; add choices'));
  const areOutputsFree =
    listFreeInputs(pipeline).length > 0 || listFreeUses(pipeline, false).length > 0 || asksStarter(pipeline);
  const uses = listFreeUses(pipeline, areOutputsFree)
    // A scope names the fields of a target, which may be called `task` or `title` too.
    .filter(({ place }) => place.includes('scope') || !OPEN_FIELDS.includes(place.at(-1)))
    .map(({ place, name }) => createFault(place, explainFreeUse(name)));
  return toWrittenFaults(pipeline, [...paths, ...uses]);
}

/** Returns whether a starter can answer an agent's questions, which they do in their own words. */
function asksStarter(pipeline: Pipeline): boolean {
  return listAllStages(pipeline, 1).some(
    ({ stage }) => stage.kind === 'agent' && stage.plan?.replan === true && stage.agent.budget.overseer === undefined,
  );
}

function explainFreeUse(name: string): string {
  return name.startsWith('stages')
    ? `a starter could steer {{${name}}}, because its agent gets their text; give the inputs choices or make them numbers, and let an overseer answer the agent's questions`
    : `a starter could put any text into {{${name}}}; use an input with choices, or a number`;
}

interface FreeUse {
  readonly place: Fault['segments'];
  readonly name: string;
}

function listFreeUses(pipeline: Pipeline, areOutputsFree: boolean): FreeUse[] {
  const isFree = createFreeTest(pipeline, areOutputsFree);
  return listAllStages(pipeline, 1)
    .filter(({ stage }) => stage.kind === 'agent' || stage.kind === 'gate')
    .flatMap(({ path, stage }) => listTexts(stage, toPipelineSegments(path)))
    .flatMap(({ place, text }) => listPlaceholders(text).map((name) => ({ place, name })))
    .filter(({ name }) => isFree(name));
}

function createFreeTest(pipeline: Pipeline, areOutputsFree: boolean): FreeTest {
  const stages = listAllStages(pipeline, 1).map(({ stage }) => stage);
  const stagesByName = Object.fromEntries(stages.map((stage) => [stage.name, stage]));
  const variables: Record<string, boolean> = {};
  const entries = new Map<string, boolean>();

  const isFree: FreeTest = (name) => {
    const [root = '', ...parts] = name.split('.');
    const rest = parts.join('.');
    switch (root) {
      case 'inputs':
        return hasFreeMember(pipeline.inputs, rest, isFreeInput);
      case 'variables':
        return hasFreeMember(variables, rest, (isVariableFree) => isVariableFree);
      case 'stages':
        return areOutputsFree && hasFreeMember(stagesByName, rest, (_, member) => !isOwnResult(member));
      case 'run':
        // A starter chooses the run's ID.
        return rest !== 'requester';
      case 'artifacts':
        return false;
      default:
        return entries.get(root) ?? true;
    }
  };
  const readsFreeText = (expression: string): boolean =>
    ['inputs', 'variables', 'stages', 'run', ...entries.keys()].some((root) =>
      listPaths(expression, root).some((path) => isFree([root, ...path].join('.'))),
    );

  for (const [name, variable] of Object.entries(pipeline.variables)) {
    const isExpression = typeof variable === 'object' && !Array.isArray(variable);
    variables[name] = isExpression
      ? readsFreeText(variable.cel)
      : listTexts(variable).some(({ text }) => listPlaceholders(text).some(isFree));
  }
  for (const stage of stages) {
    // Several lists may use one name for their entries.
    if (stage.kind === 'forEach') entries.set(stage.as, entries.get(stage.as) === true || readsFreeText(stage.in));
  }
  return isFree;
}

/** Tests each member that a dotted name could mean, since names may contain dots. An empty name means all. */
function hasFreeMember<Member>(
  members: Readonly<Record<string, Member>>,
  name: string,
  isFree: (member: Member, rest: string) => boolean,
): boolean {
  return Object.entries(members)
    .filter(([key]) => name === '' || name === key || name.startsWith(`${key}.`))
    .some(([key, member]) => isFree(member, name.slice(key.length + 1)));
}

function isOwnResult(member: string): boolean {
  return OWN_RESULTS.some((own) => member === own || member.startsWith(`${own}.`));
}

/** `field` narrows an object to one of its fields. A `pattern` doesn't help, because its `*` matches any text. */
function isFreeInput({ type, choices, entries, fields }: InputSpec, field: string): boolean {
  if (choices !== undefined || ['number', 'integer', 'date', 'boolean'].includes(type)) return false;
  if (type === 'list' && entries !== undefined) return isFreeInput(entries, '');
  if (type === 'object' && fields !== undefined) return hasFreeMember(fields, field, isFreeInput);
  return true;
}

function hasFreePath({ type, choices, entries, fields = {} }: InputSpec): boolean {
  if (choices !== undefined) return false;
  return type === 'path' || (entries !== undefined && hasFreePath(entries)) || Object.values(fields).some(hasFreePath);
}
