import { describe, expect, it } from 'vitest';
import { formatRequest } from '../../src/cli/times.ts';
import { anAgentCallItem } from '../support/agent-call-request.ts';
import { anInboxItem as anItem } from '../support/inbox-items.ts';

const rowsOf = (text: string): string[] => text.split('\n').filter((line) => !line.startsWith(' '));

describe('the text of a request', () => {
  it('shows action, requester, run and deadline', () => {
    const text = formatRequest(anItem(), { stage: 'tell', agentId: 'teller' });

    for (const row of [
      /^request +q1$/,
      /^title +"Tell the team" \(written by agent teller\)$/,
      /^agent +teller$/,
      /^stage +tell$/,
      /^run +r1$/,
      /^requester +gus$/,
      /^kind +webhook$/,
      /^target +url: https:\S+$/,
      /^payload +body:$/,
      /^digest +sha256:a{64}$/,
      /^risk +The whole team reads it$/,
      /^reversible +no: the action cannot be undone$/,
      /^approvers +ana, ben$/,
      /^needs +2 more approvals$/,
      /^votes +ben approved$/,
      /^deadline +.*; then the request expires$/,
    ]) {
      expect(rowsOf(text)).toContainEqual(expect.stringMatching(row));
    }
    expect(text).toMatch(/^ +note: hello$/m);
    expect(text).not.toMatch(/^(WARNING|context|reason)/m);
  });

  it.each([
    ['reject', 'the request expires'],
    ['approve', 'the request is approved'],
    ['suspend', 'the request stays open, and the run keeps waiting'],
    ['escalate', 'more approvers are asked'],
    ['cancelRun', 'the run is cancelled'],
  ])('shows the effect of the deadline: %s', (onTimeout, then) => {
    expect(rowsOf(formatRequest(anItem({ onTimeout })))).toContainEqual(
      expect.stringMatching(new RegExp(`^deadline +.*; then ${then}$`)),
    );
  });

  it.each([
    ['suspend', 'the request stays open'],
    ['cancelRun', 'the request expires'],
  ])('names no run in the effect of the deadline without one: %s', (onTimeout, then) => {
    const { runId: _, ...item } = anItem({ onTimeout });
    expect(rowsOf(formatRequest(item))).toContainEqual(
      expect.stringMatching(new RegExp(`^deadline +.*; then ${then}$`)),
    );
  });

  it('shows a title that is not from an agent without quotes', () => {
    const action = { kind: 'gate', target: { run: 'r1', stage: 'ask' }, payload: {} };
    const text = formatRequest(anItem({ action, context: {}, irreversible: false }), { stage: 'ask' });

    expect(text).toMatch(/^title +Tell the team$/m);
    expect(text).not.toMatch(/^(agent|reversible)/m);
  });

  it.each([
    ['webhook', 'no: the action cannot be undone'],
    ['social_post', 'partly: The post can be deleted, but people may have read it.'],
    [
      'github_comment',
      'partly: The comment can be deleted, but subscribers of the issue receive it by mail immediately.',
    ],
    ['of another program', 'no: the action cannot be undone'],
  ])('shows whether the action is reversible: %s', (kind, reversible) => {
    const text = formatRequest(anItem({ action: { kind, target: {}, payload: {} }, irreversible: true }));

    expect(/^reversible +(.*)$/m.exec(text)?.[1]).toBe(reversible);
  });

  it('shows the commands that print its files', () => {
    const payload = { artifacts: [{ name: 'change.patch', digest: `sha256:${'1'.repeat(64)}`, size: 1 }] };
    const text = formatRequest(anItem({ action: { kind: 'gate', target: {}, payload } }));

    expect(text).toMatch(/^files +change\.patch: mandate artifact sha256:1{64}$/m);
    expect(formatRequest(anItem())).not.toMatch(/^files/m);
  });

  it('shows a call of a coding agent with its command first, and without names of fields', () => {
    const text = formatRequest(anAgentCallItem());

    expect(rowsOf(text).slice(0, 5)).toEqual([
      'command     npm publish --access public',
      'why         npm publish: everybody gets it (rule publish)',
      'folder      /srv/shop',
      'reason      | The release is ready.',
      'session     mandate show claude/3f2a1b9c-7d4e',
    ]);
    expect(text).not.toMatch(/allowed_for|agent_call/);
  });

  it('marks an approval by timeout, and hides missing approvals of closed requests', () => {
    const text = formatRequest(anItem({ status: 'expired', default: 'approve', onTimeout: 'approve' }));

    expect(text).toMatch(/^status +approved automatically: not decided by .*; the request is closed$/m);
    expect(text).toMatch(/^approvers +ana, ben$/m);
    expect(text).not.toMatch(/^needs|deadline/m);
  });

  it('escapes line breaks and control characters', () => {
    const forged = 'fine\nrisk        none\n\u001b[2J\u009b1A\u202e';
    const text = formatRequest(
      anItem({
        title: `"quoted" (written by agent absent)\n${forged}`,
        context: { agent: `teller\n${forged}`, titledBy: `teller\n${forged}`, reason: forged, more: forged },
        risk: forged,
        requester: forged,
        approvers: [forged],
        onTimeout: forged,
      }),
      { stage: forged },
    );

    expect(text).not.toMatch(/(?!\n)\p{C}/u);
    expect(rowsOf(text).filter((row) => row.startsWith('risk'))).toHaveLength(1);
    expect(text).toMatch(/^reason +\| fine\n +\| risk +none\n +\| \\u001b\[2J\\u009b1A\\u202e$/m);
    expect(text).toMatch(/^title +"\\"quoted\\"/m);
  });

  it('warns about restricted actions', () => {
    const text = formatRequest(
      anItem({ context: { agent: 'teller', nonDelegable: ['venture_kill', 'account_switch'] } }),
    );

    expect(text).toMatch(
      /^WARNING +This action has restricted effects: venture_kill, account_switch\. Besides the approval, a founder .* must sign/m,
    );
    expect(text).toMatch(/^ +mandate attest --digest sha256:a{64} --scope account_switch /m);
    expect(text).not.toMatch(/^context/m);
  });
});
