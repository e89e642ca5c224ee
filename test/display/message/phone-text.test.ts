import { expect, it } from 'vitest';
import { summarizeCall } from '../../../src/kinds/tool-call.ts';
import { requestText } from '../../../src/display/request/request-text.ts';
import { phoneText } from '../../../src/display/message/phone-text.ts';
import { anAgentCallItem } from '../../support/agent-call-request.ts';
import { anInboxItem } from '../../support/inbox-items.ts';

const REQUEST = anInboxItem({ irreversible: true });
const ASKED = { isDecisionNeeded: true, canAnswer: false } as const;

it('leads to the web UI to decide about an action that cannot be undone', () => {
  const text = phoneText('A request', REQUEST, { ...ASKED, link: 'https://mandate.example/requests/q1' });

  expect(text).toContain("This can't be undone.");
  expect(text).toMatch(/Tap this message to decide in the web UI\.$/);
});

it('names the command if no page is configured', () => {
  const text = phoneText('A request', REQUEST, { ...ASKED, link: undefined });

  expect(text).toMatch(new RegExp(`Decide with: mandate approve ${REQUEST.requestId}$`));
});

it('keeps the content of an action from the server that delivers it, unless the phone can approve', () => {
  const action = { ...REQUEST.action, payload: { text: 'a secret plan' } };

  const text = phoneText('A request', { ...REQUEST, action }, { ...ASKED, link: undefined });

  expect(text).not.toContain('secret plan');
});

it('gives the folder and the reason of a coding agent, without the ID of its session', () => {
  const text = phoneText('A request', anAgentCallItem(), { ...ASKED, link: 'https://mandate.example/requests/q1' });

  expect(text).toContain('Folder: /srv/shop\nReason given: The release is ready.\nRequested by: Claude Code\n');
  expect(text).not.toContain('3f2a1b9c');
});

it('shows a changed definition before it offers Approve', () => {
  const shownWarnings = [{ text: 'The definition has changed.', diff: '@@ -1 +1 @@\n-old\n+new\n' }];

  expect(phoneText('', { ...REQUEST, shownWarnings }, { ...ASKED, canAnswer: true })).toContain(
    'Warning: The definition has changed.\n| @@ -1 +1 @@\n| -old\n| +new\n',
  );
});

it("says how a request ended, without the approvers' reasons", () => {
  const votes = [{ by: 'ben', verdict: 'reject', reason: 'private', at: REQUEST.createdAt } as const];
  const rejected = anInboxItem({ status: 'rejected', votes });

  expect(phoneText('private', rejected, { ...ASKED, isDecisionNeeded: false })).toBe('The request was rejected.');
});

it('shows the paragraphs of an argument without \\n: in the title and in a terminal', () => {
  const payload = { to: 'mia', body: 'Dear Mia,\n\nit is late.' };
  const request = anAgentCallItem({
    kind: 'tool_call',
    action: { kind: 'tool_call', target: { tool: 'mail' }, payload },
  });

  expect(summarizeCall('mail', payload)).toBe('mail(to: "mia", body: "Dear Mia, ↵ it is late.")');
  expect(requestText(request, String)).toMatch(/"body":\n +\| Dear Mia,\n +\| \n +\| it is late\./);
});
