import { findClosestName } from '../../values/closest-name.ts';
import { getKindInputs, isKnownKind, isMcpKind, listKindNames } from '../../contract/dispatch/kinds.ts';
import { createFault, type Fault } from '../../contract/issues.ts';
import type { Pipeline } from '../../contract/run/pipeline.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { listAllStages, toPipelineSegments } from './stage-paths.ts';

/**
 * Finds actions with an unknown kind. With `onlyTypos`, reports only names similar to a known one, for processes that
 * may not know all kinds of the workers.
 */
export function findUnknownActionKinds(pipeline: Pipeline, { onlyTypos = false } = {}): Fault[] {
  return listAllStages(pipeline, 1).flatMap(({ path, stage }) =>
    (stage.kind === 'agent' ? stage.actions : []).flatMap(({ kind }, index) => {
      const meant = findClosestName(kind, listKindNames());
      if (isKnownKind(kind) || (onlyTypos && meant === undefined)) return [];
      const advice = meant === undefined ? adviseOnNewKind(kind) : `did you mean ${meant}?`;
      const message = `the kind of action must be one of ${listAlternatives(kind).join(', ')}, given ${quoteInvalidValue(kind)}; ${advice}`;
      return [createFault([...toPipelineSegments(path), 'actions', index, 'kind'], message)];
    }),
  );
}

/** For a tool of a known MCP server, only that server's actions are of interest. */
function listAlternatives(kind: string): readonly string[] {
  const prefix = kind.slice(0, kind.indexOf('/') + 1);
  const ofServer = prefix === '' ? [] : listKindNames().filter((name) => name.startsWith(prefix));
  return ofServer.length > 0 ? ofServer : listKindNames();
}

function adviseOnNewKind(kind: string): string {
  const example = listKindNames().find((name) => name.startsWith(`${kind}/`));
  if (example !== undefined) return `name each of the server's tools, as in ${example}`;
  const step = isMcpKind(kind)
    ? 'list the tool under its server\'s "actions" in the configuration file, run "mandate mcp pin"'
    : 'define the kind under "kinds" in the configuration file';
  return `${step}, then restart Mandate with that configuration`;
}

/** Finds actions whose kind needs an input that the pipeline doesn't have. */
export function findMissingKindInputs(pipeline: Pipeline): Fault[] {
  return listAllStages(pipeline, 1).flatMap(({ path, stage }) =>
    (stage.kind === 'agent' ? stage.actions : []).flatMap(({ kind }, index) => {
      const isDeclared = (name: string): boolean => Object.hasOwn(pipeline.inputs, name);
      const missing = getKindInputs(kind).find((name) => !isDeclared(name) || pipeline.inputs[name]?.optional);
      if (missing === undefined) return [];
      const advice = isDeclared(missing) ? 'remove its "optional"' : `declare it under the pipeline's "inputs"`;
      const message = `${kind} needs the run's input ${missing}; ${advice}`;
      return [createFault([...toPipelineSegments(path), 'actions', index, 'kind'], message)];
    }),
  );
}
