import type { Store } from '../../store/open.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { formatAge } from '../times.ts';

export interface RunningAction {
  readonly draftId: string;
  readonly kind: string;
  readonly run: string;
  readonly since: string;
}

export async function listRunningActions({ claims, requests }: Store): Promise<RunningAction[]> {
  const executing = new Set(
    (await requests.listStates({ openStatus: 'executing', limit: 1_000 })).map(({ requestId }) => requestId),
  );
  return (await claims.listUnsettled())
    .filter(({ draftId }) => executing.has(draftId))
    .map(({ draftId, kind, run, time }) => ({ draftId, kind, run, since: time }));
}

export function runningActionsText(begun: readonly RunningAction[]): string {
  const effects = begun.map(
    ({ draftId, kind, run, since: at }) =>
      `  ${escapeControls(kind)}, action ${escapeControls(draftId)} of run ${escapeControls(run)}, started ${formatAge(at)} ago`,
  );
  return ['These actions are still running:', ...effects].join('\n');
}
