import type { EarlierAction } from '../../contract/agent/protocol.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { describeEarlierStatus } from '../../policy/agent/earlier-actions.ts';
import { prependWarning } from '../../policy/approval/warnings.ts';
import { countText } from '../../policy/review/phrases.ts';
import type { Store } from '../../store/open.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { checkActionForApproval } from '../dispatch/admission.ts';
import type { ApprovalPath } from './request-deps.ts';

const MAX_NAMED = 3;
const RUNS_AS_WELL = 'If you approve this one, it runs as well.';

/**
 * Returns the path that `choose` finds. A restarted agent's possible duplicate needs an approver, who is warned. An agent
 * that repeats an action knowingly may mean to, so that only adds a warning.
 */
export async function askAboutDuplicates(
  { draftId, run, stage, action }: DispatchInput,
  { agents, requests }: Pick<Store, 'agents' | 'requests'>,
  choose: (mustAsk: boolean) => Promise<ApprovalPath>,
): Promise<ApprovalPath> {
  if (stage === undefined) return choose(false);
  const forgotten = await agents.listDuplicatedActions(draftId);
  const path = await choose(forgotten.length > 0);
  if (path.kind === 'refused' && forgotten.length > 0) {
    const named = await nameDuplicates(forgotten, requests);
    return { ...path, reason: `${named} It needs approval, which can't be requested. ${path.reason}` };
  }
  if (path.kind !== 'asked') return path;

  const identical = await agents.listIdenticalActions(run, draftId, [digestOf(action)]);
  const known = identical.filter(({ actionId }) => !forgotten.some((each) => each.actionId === actionId));
  const sentences: string[] = [];
  if (forgotten.length > 0) sentences.push(await nameDuplicates(forgotten, requests), explainRestart(forgotten));
  if (known.length > 0) sentences.push(await nameDuplicates(known, requests), RUNS_AS_WELL);
  if (sentences.length === 0) return path;
  return { ...path, question: prependWarning(path.question, { code: 'similar_action', text: sentences.join(' ') }) };
}

function explainRestart(forgotten: readonly EarlierAction[]): string {
  const consequence = forgotten.some(({ status }) => status === 'pending')
    ? 'If you approve this one, it runs. An earlier one that is still waiting by then only runs if you approve it too.'
    : RUNS_AS_WELL;
  return `The agent has been restarted since, and may not know that. ${consequence}`;
}

async function nameDuplicates(earlier: readonly EarlierAction[], requests: Store['requests']): Promise<string> {
  const completedFirst = earlier.toSorted(
    (a, b) => Number(b.status === 'completed') - Number(a.status === 'completed'),
  );
  const sentences: string[] = [];
  for (const { actionId, action, status } of completedFirst.slice(0, MAX_NAMED)) {
    const stored = await requests.get(actionId);
    // The kind's summary says what the action does, whatever the agent called it.
    const admitted = checkActionForApproval(action, stored?.state.draft?.adjustments);
    const name = admitted.ok ? redactSecrets(admitted.summary) : action.kind;
    sentences.push(`Possible duplicate of “${name}”, which ${describeEarlierStatus(status)} (action ${actionId}).`);
  }
  const more = earlier.length - sentences.length;
  if (more > 0) sentences.push(`This run has ${countText(more, 'more similar action')}.`);
  return sentences.join(' ');
}
