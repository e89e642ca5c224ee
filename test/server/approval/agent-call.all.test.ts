import { expect, it } from 'vitest';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

/** Returns the fields that a browser sends for a page, with the options that are checked. */
function fieldsOf(page: string): Record<string, string> {
  const hidden = [...page.matchAll(/<input type="hidden" name="([^"]*)" value="([^"]*)"/g)];
  const checked = [...page.matchAll(/<input type="checkbox" name="([^"]*)" value="([^"]*)" checked/g)];
  return Object.fromEntries([...hidden, ...checked].map(([, name = '', value = '']) => [name, value]));
}

function withoutColours(page: string): string {
  return page.replaceAll(/<(span class="code-|mark)[^>]*>([^<]*)<\/\w+>/g, '$2');
}

describeOnEachDatabase('a request of a coding agent on the page', (fresh) => {
  async function askAna(overrides: Parameters<typeof anAgentCall>[0] = {}) {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const path = `/requests/${await world.ask(anAgentCall(overrides))}`;
    const ana = await world.signIn('ana');
    const read = async (): Promise<string> => (await world.get(path, ana)).text();
    return { path, ana, read, send: (to: string, fields: Record<string, string>) => world.send(to, fields, ana) };
  }

  it('shows the command, the rule, the folder, the reason and the session, without names of fields', async () => {
    const { read } = await askAna();

    const page = await read();

    const text = page.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');
    const parts = [
      'npm publish --access public',
      '/srv/shop',
      'Claude Code in shop',
      'The release is ready.',
      '(rule publish)',
    ];
    const positions = parts.map((part) => text.indexOf(part, text.indexOf('Details')));
    expect(positions).toEqual(positions.toSorted((one, other) => one - other));
    expect(positions).not.toContain(-1);
    expect(page).toContain('href="/sessions/claude/3f2a1b9c-7d4e"');
    expect(text.split('Technical details')[0]).not.toContain('allowed_for');
  });

  it('allows the call for its session after the second step, once for a form that is sent twice', async () => {
    const { path, read, send } = await askAna();
    const option = { 'edit.allowed_for': 'claude/3f2a1b9c-7d4e' };

    const second = await (
      await send(`${path}/confirm`, { ...fieldsOf(await read()), ...option, verdict: 'approve' })
    ).text();
    const approval = { ...fieldsOf(second), verdict: 'approve', confirmation: 'approve' };
    const answers = [await send(path, approval), await send(path, approval)];

    expect(fieldsOf(second)).toMatchObject(option);
    expect(second).toContain('<span class="word">--access</span> <span class="word">public?</span>');
    expect(answers.map(({ status }) => status)).toEqual([303, 303]);
    const closed = await read();
    expect(closed).toContain('class="closed-request"');
    expect(closed).toContain('approved the call until the session ends');
    expect(closed.match(/approved the call/g)).toHaveLength(1);
  });

  it('allows only this call if the option is cleared in the second step', async () => {
    const { path, read, send } = await askAna();
    const option = { 'edit.allowed_for': 'claude/3f2a1b9c-7d4e' };
    const second = await (
      await send(`${path}/confirm`, { ...fieldsOf(await read()), ...option, verdict: 'approve' })
    ).text();
    const { 'edit.allowed_for': _, ...approval } = fieldsOf(second);

    await send(path, { ...approval, verdict: 'approve', confirmation: 'approve' });

    expect(await read()).toContain('ana approved it<');
  });

  it('shows a changed file as its lines before and after', async () => {
    const payload = {
      file_path: '/srv/shop/yarn.lock',
      old_string: 'a@1',
      new_string: 'a@2',
      allowed_for: 'this call',
    };
    const { read } = await askAna({
      action: { kind: 'agent_call', target: { tool: 'Edit', folder: '/srv/shop' }, payload },
    });

    const page = await read();

    expect(page).toContain('<del>a@<mark>1</mark></del><ins>a@<mark>2</mark></ins>');
    expect(page).toContain('/srv/shop/yarn.lock');
  });

  it('marks changed lines that start with dashes or plus signs', async () => {
    const payload = {
      file_path: '/srv/shop/index.md',
      old_string: '---\n-- draft',
      new_string: '+++\n\n++i',
      allowed_for: 'this call',
    };
    const { read } = await askAna({
      action: { kind: 'agent_call', target: { tool: 'Edit', folder: '/srv/shop' }, payload },
    });

    expect(withoutColours(await read())).toContain(
      '<del>---</del><del>-- draft</del><ins>+++</ins><ins></ins><ins>++i</ins>',
    );
  });

  it.each([
    ['of a new file', { content: 'one\r\ntwo\r\n' }, '<ins>one</ins><ins>two</ins></code>'],
    [
      'that change',
      { old_string: 'one\n', new_string: 'one\r\n' },
      '<del>one</del><ins>one<span class="hidden-character">U+000D</span></ins></code>',
    ],
    ['that are added at the end', { old_string: 'one', new_string: 'one\n' }, '<ins>one</ins><ins></ins></code>'],
  ])('shows line breaks %s', async (_, input, shown) => {
    const payload = { file_path: '/srv/shop/run.cmd', ...input, allowed_for: 'this call' };
    const { read } = await askAna({
      action: { kind: 'agent_call', target: { tool: 'Write', folder: '/srv/shop' }, payload },
    });

    expect(await read()).toContain(shown);
  });

  it('shows the deciding line from the version of the rules that asked', async () => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const text = 'ask:\n  - run: npm publish\n    irreversible: true\n  - run: make deploy\n';
    const source = { owner: '/srv/shop', kind: 'project', file: 'rules', folder: null, faults: null } as const;
    await world.store.rules.save({ ...source, version: 'v1', text }, { by: null });
    const id = await world.ask(anAgentCall({ context: { line: 2, rulesVersion: 'v1' } }));

    const page = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();

    expect(page.replaceAll(/<\/?span>/g, '')).toContain(
      'Line 2 of the rules</small><code>- run: npm publish\n  irreversible: true\n</code>',
    );
  });

  it('does not mark the file names of a unified diff', async () => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    const diff = '--- a/x.sql\n+++ b/x.sql\n@@ -1,2 +1,2 @@\n kept\n--- old\n+new\n';
    const id = await world.ask({ action: { kind: 'change', target: {}, payload: { diff } } });

    const page = await (await world.get(`/requests/${id}`, await world.signIn('ana'))).text();

    expect(withoutColours(page)).toContain(
      '<span data-line="1">kept</span><del data-line="2">-- old</del><ins data-line="2">new</ins></code>',
    );
  });
});
