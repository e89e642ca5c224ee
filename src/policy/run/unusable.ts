import { findBuiltIn } from '../../contract/dispatch/kinds.ts';
import { createFault, type Fault } from '../../contract/issues.ts';
import type { ActionRule, AgentStage, ApprovalSettings, InputSpec, Pipeline } from '../../contract/run/pipeline.ts';
import { ownValue } from '../../values/own-value.ts';
import { listDeclaredApprovals } from './approvals.ts';
import { explainRegexPattern, validateDefault } from './inputs.ts';
import { listAllStages, toPipelineSegments } from './stage-paths.ts';
import { listTexts } from './template.ts';

type Path = readonly (string | number)[];

const EXPRESSIONS: readonly unknown[] = ['if', 'condition', 'in', 'cel'];

/** Finds declarations that are invalid or have no effect. Runs that do not use them work. */
export function findUnusableDeclarations(pipeline: Pipeline): Fault[] {
  return [
    ...Object.entries(pipeline.inputs).flatMap(([name, spec]) => validateInputDeclaration(spec, ['inputs', name])),
    ...findPresenceTests(pipeline),
    ...listAllStages(pipeline, 1).flatMap(({ path, stage }) =>
      stage.kind === 'agent' ? findUnusableRules(pipeline, stage, toPipelineSegments(path)) : [],
    ),
    ...listAllStages(pipeline, 1)
      .flatMap(listDeclaredApprovals)
      .flatMap(({ path, settings }) => findUnreachableLevels(settings, path)),
  ];
}

function validateInputDeclaration(spec: InputSpec, path: Path): Fault[] {
  const { type, default: value, choices = [], pattern, entries, fields } = spec;
  const misfits = [
    ...(pattern !== undefined && type !== 'string' && type !== 'path' ? ['pattern'] : []),
    ...(entries !== undefined && type !== 'list' ? ['entries'] : []),
    ...(fields !== undefined && type !== 'object' ? ['fields'] : []),
  ];
  const validateChoice = (given: InputSpec['default'], at: Path, its: InputSpec): Fault[] => {
    const message = validateDefault({ ...its, default: given });
    return message === undefined ? [] : [createFault(at, message)];
  };
  const { choices: _, ...unrestricted } = spec;
  const regexMistake = pattern === undefined ? undefined : explainRegexPattern(pattern);
  if (regexMistake !== undefined) return [createFault([...path, 'pattern'], regexMistake)];
  return [
    ...(spec.optional === true && value !== undefined
      ? [createFault([...path, 'optional'], 'an input with a default can already be left out; remove one of them')]
      : []),
    ...misfits.map((field) =>
      createFault([...path, field], `${field} has no effect for the type ${type}; remove ${field} or correct the type`),
    ),
    ...choices.flatMap((choice, index) => validateChoice(choice, [...path, 'choices', index], unrestricted)),
    ...validateChoice(value, [...path, 'default'], spec),
    ...(entries === undefined ? [] : validateInputDeclaration(entries, [...path, 'entries'])),
    ...Object.entries(fields ?? {}).flatMap(([name, its]) => validateInputDeclaration(its, [...path, 'fields', name])),
  ];
}

/** An optional input that's left out still exists, so `has` is always true of it. */
function findPresenceTests({ inputs, variables, stages }: Pipeline): Fault[] {
  const expressions = listTexts({ variables, stages }).filter(({ place }) => EXPRESSIONS.includes(place.at(-1)));
  return expressions.flatMap(({ place, text }) =>
    [...text.matchAll(/\bhas\(\s*inputs\.(\w+)\s*\)/g)].flatMap(([test, name = '']) => {
      const spec = ownValue(inputs, name);
      if (spec?.optional !== true) return [];
      const better = spec.type === 'list' ? `size(inputs.${name}) > 0` : `inputs.${name} != null`;
      return [createFault(place, `${test} is always true; write ${better}`)];
    }),
  );
}

function findUnusableRules(pipeline: Pipeline, stage: AgentStage, path: Path): Fault[] {
  return stage.actions.flatMap((rule, index) => {
    const message = findMissingPrerequisiteOfRule(pipeline, stage, rule);
    return message === undefined ? [] : [createFault([...path, 'actions', index, 'kind'], message)];
  });
}

function findMissingPrerequisiteOfRule(
  pipeline: Pipeline,
  { agent, actions }: AgentStage,
  { kind }: ActionRule,
): string | undefined {
  if (findBuiltIn(kind) === 'git_push' && agent.adapter === 'command') {
    return 'only the work of a coding agent can be pushed; set the "adapter" of the agent, for example to claude';
  }
  if (findBuiltIn(kind) === 'github_pull_request' && !actions.some((rule) => rule.kind === 'git_push')) {
    return 'a pull request needs a pushed branch; add a rule for git_push to the stage';
  }
  if (kind === 'ledger_done' && pipeline.items.length === 0) {
    return 'the action ledger_done needs items to close; list items under "items" in the pipeline';
  }
  const isChecked = listAllStages(pipeline, 1).some(({ stage }) => stage.kind === 'agent' && stage.verify.length > 0);
  if (kind !== 'deploy_publish_prevalidated_artifact' || isChecked) return undefined;
  return 'only verified artifacts can be published; add "verify" to the stage that produces the artifacts';
}

/** Finds escalation levels that start after the deadline. */
function findUnreachableLevels({ escalation, timeoutSeconds, onTimeout }: ApprovalSettings, path: Path): Fault[] {
  let begins = 0;
  let deadline = timeoutSeconds;
  return escalation.flatMap(({ afterSeconds, restartsClock }, index) => {
    begins += afterSeconds;
    const isReached = begins < deadline || onTimeout === 'escalate';
    if (isReached && restartsClock) deadline = begins + timeoutSeconds;
    const message = `the escalation starts after ${begins} s, but the deadline is after ${deadline} s; use a shorter delay`;
    return isReached ? [] : [createFault([...path, 'escalation', index, 'afterSeconds'], message)];
  });
}
