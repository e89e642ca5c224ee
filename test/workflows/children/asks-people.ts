import {
  askPeople,
  type ApprovalRequestInput,
  type ApprovalResult,
} from '../../../src/workflows/request/ask-people.ts';

/** A workflow of another program, which asks with a payload of this length. */
export async function asksPeople(request: ApprovalRequestInput, characters: number): Promise<ApprovalResult> {
  const action = { ...request.action, payload: { text: 'x'.repeat(characters) } };
  return askPeople({ ...request, action }, { requestId: `of-${characters}` });
}
