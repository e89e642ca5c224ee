import {
  askPeople,
  type ApprovalRequestInput,
  type ApprovalResult,
  type AskOptions,
} from '../../../src/workflows/request/ask-people.ts';

/** A workflow of another program, which asks with a payload of this length. */
export async function asksPeople(request: ApprovalRequestInput, characters: number): Promise<ApprovalResult> {
  const action = { ...request.action, payload: { text: 'x'.repeat(characters) } };
  return askPeople({ ...request, action }, { requestId: `of-${characters}` });
}

/** Gives Mandate's worker one second. */
export function asksImpatiently(request: ApprovalRequestInput, options: AskOptions): Promise<ApprovalResult> {
  return askPeople(request, { ...options, workerTimeoutSeconds: 1 });
}
