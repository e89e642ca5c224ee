import { isDeepStrictEqual } from 'node:util';
import { nameRun } from '../../policy/display-names.ts';
import { redactRendered } from '../../policy/run/label.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { createStartContext } from '../../policy/run/template-context.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { toSearchText } from './search-text.ts';

/** Returns the column `search_text` of a run, unless it's the same as `before`, because redaction is slow. */
export function toRunSearchColumn(run: RunRecord, before?: RunRecord): { searchText?: string } {
  const { runId, request, label } = run;
  const failures = listFailures(run);
  if (before !== undefined && isDeepStrictEqual([label, failures], [before.label, listFailures(before)])) return {};

  const task = findTask(run);
  const { title, project } = nameRun(request.pipeline.name, task);
  const names = createStartContext(run);
  const texts = [task?.objective ?? '', ...failures].map((text) => text && redactRendered(text, names));
  const searchText = toSearchText({
    ids: [runId],
    subject: [request.pipeline.name, title, project, label?.title, label?.objective],
    details: [
      request.requester,
      redactSecretsIn(request.inputs),
      label?.searchText,
      texts,
      request.dryRun && 'dry run',
    ],
  });
  return { searchText };
}

/** Reads the run that a row of `runs` holds, as far as its search text needs it. */
export function parseSearchedRun({ id, request, state }: Record<'id' | 'request' | 'state', string>): RunRecord {
  return { ...(JSON.parse(state) as RunRecord), runId: id, request: JSON.parse(request) as RunRecord['request'] };
}

function listFailures({ stages }: RunRecord): string[] {
  return stages.flatMap(({ status, name, error = '' }) => (status === 'failed' ? [name, error] : []));
}

/** A task is a pipeline whose only stage is named `task`. */
function findTask({ request }: RunRecord): { objective: string; folder: string } | undefined {
  const [first, second] = request.pipeline.stages;
  if (first?.kind !== 'agent' || first.name !== 'task' || second !== undefined) return undefined;
  return { objective: first.agent.objective, folder: first.repository?.path ?? '' };
}
