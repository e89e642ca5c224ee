import { expect, it } from 'vitest';
import { summarizeCall } from '../../../src/kinds/tool-call.ts';
import { requestText } from '../../../src/policy/approval/request-text.ts';
import { phoneText } from '../../../src/policy/notification/phone-text.ts';
import { anAgentCallItem } from '../../support/agent-call-request.ts';
import { anInboxItem } from '../../support/inbox-items.ts';

const REQUEST = anInboxItem({ irreversible: true });
const ASKED = { isDecisionNeeded: true, canAnswer: false } as const;

it('leads to the page to decide about an action that cannot be undone', () => {
  const text = phoneText('A request', REQUEST, { ...ASKED, link: 'https://mandate.example/requests/q1' });

  expect(text).toContain('This action cannot be undone.');
  expect(text).toMatch(/To decide on the page, tap this message\.$/);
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

it('says why a person decides about a call of a coding agent, and links to its session', () => {
  const text = phoneText('A request', anAgentCallItem(), { ...ASKED, link: 'https://mandate.example/app/requests/q1' });

  expect(text.split('\n').slice(0, 5)).toEqual([
    'npm publish: everybody gets it (rule publish)',
    'Folder: /srv/shop',
    'Reason of the agent: The release is ready.',
    'Session: claude 3f2a1b9c',
    'https://mandate.example/app/sessions/claude/3f2a1b9c-7d4e',
  ]);
});

it('shows a tool call with all its arguments, the spent budget and a changed definition', () => {
  const action = { kind: 'tool_call', target: { tool: 'deploy' }, payload: { command: 'up', allowed_for: 'all' } };
  const concern = 'The definition has changed.\n@@ -1 +1 @@\n-old\n+new\n';
  const context = { session: 'support/customer-1234', rule: 'deploy', because: 'over the budget', concern };
  const request = anAgentCallItem({ kind: action.kind, action, context });

  expect(
    phoneText('A request', request, { ...ASKED, canAnswer: true, link: undefined })
      .split('\n')
      .slice(0, 9),
  ).toEqual([
    '| deploy',
    '| command: "up"',
    '| allowed_for: "all"',
    'over the budget (rule deploy)',
    'The definition has changed.',
    '| @@ -1 +1 @@',
    '| -old',
    '| +new',
    'Session: support customer-1234',
  ]);
});

it('shows the paragraphs of an argument without \\n: in the title, on a phone, and in mails and chats', () => {
  const payload = { to: 'mia', body: 'Dear Mia,\n\nit is late.' };
  const request = anAgentCallItem({
    kind: 'tool_call',
    action: { kind: 'tool_call', target: { tool: 'mail' }, payload },
  });

  expect(summarizeCall('mail', payload)).toBe('mail(to: "mia", body: "Dear Mia, ↵ it is late.")');
  expect(phoneText('', request, { ...ASKED, canAnswer: true, link: undefined })).toContain(
    '| body:\n| | Dear Mia,\n| | \n| | it is late.',
  );
  expect(requestText(request, String)).toMatch(/"body":\n +\| Dear Mia,\n +\| \n +\| it is late\./);
});
