import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { loadConfiguredKinds } from '../../src/config/kinds.ts';
import type { DispatchRequest } from '../../src/contract/dispatch/dispatch.ts';
import { startDesk, type DeskServer } from '../support/desk-server.ts';
import { aDispatch, dispatchApproved, startDispatch, requestOf } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { createUserProject, type UserProject } from '../support/user-project.ts';

const page = await readFile(new URL('../../docs/reference/kinds.md', import.meta.url), 'utf8');
const TOKEN = 'desk-token';

let project: UserProject;
let desk: DeskServer;
let mandate: Mandate;
beforeAll(async () => {
  [project, desk] = await Promise.all([createUserProject(), startDesk(TOKEN)]);
  const [, file = ''] = /Write `(kinds\/[^`]+\.ts)`/.exec(page) ?? [];
  await project.write(file, /```ts\n([\s\S]*?)```/.exec(page)?.[1] ?? '');
  await project.compile();
  const yaml = /```yaml\n(kinds:[\s\S]*?)```/.exec(page)?.[1] ?? '';
  // As the page says for versions of Node that load no TypeScript.
  const config = await project.write('mandate.yaml', yaml.replace('.ts', '.js'));
  Object.assign(process.env, { DESK_URL: desk.url, DESK_TOKEN: TOKEN });
  mandate = await startMandate({ env: { MANDATE_CONFIG: config } });
});
afterAll(async () => {
  await mandate.stop();
  replaceConfiguredKinds([]);
  await desk.close();
  await project.remove();
});

function aTicket(title: string): DispatchRequest {
  return aDispatch('', {
    action: { kind: 'open_ticket', target: { queue: 'plumbing' }, payload: { title, text: 'Since Monday.' } },
    approval: { approvers: [{ id: 'ana' }], rule: { veto: true } },
  });
}

describe('the documented kind, in a separate project', () => {
  it('is shown to approvers, executed once, and recorded', async () => {
    const request = aTicket('The pump leaks');
    const handle = await startDispatch(mandate.client, request);
    const requestId = await requestOf(handle);
    const asked = await mandate.store.requests.get(requestId);
    await handle.signal('approve', 'ana');

    expect(await handle.result()).toMatchObject({
      status: 'completed',
      receipt: { url: 'http://desk/queues/plumbing/tickets/1', key: request.draftId },
    });
    expect(desk.tickets.filter(({ key }) => key === request.draftId)).toHaveLength(1);
    expect(asked?.state.question?.subject).toMatchObject({
      title: 'Open a ticket in plumbing: The pump leaks',
      context: { undo: 'partly: The ticket can be closed, but everyone on the queue has been notified.' },
    });
  });

  it('determines the outcome after a lost answer', async () => {
    const request = aTicket('lose the answer');

    const handle = await dispatchApproved(mandate.client, request);

    expect(await handle.result()).toMatchObject({ status: 'completed', receipt: { key: request.draftId } });
  });

  it('fails where the desk certainly did nothing', async () => {
    const handle = await dispatchApproved(mandate.client, aTicket('too vague'));

    expect(await handle.result()).toMatchObject({ status: 'completed_with_error', error: 'The desk answered 422.' });
  });

  it('is refused before people are asked where its target does not exist', async () => {
    const request = aTicket('The pump leaks');
    const elsewhere = { ...request.action, target: { queue: 'boilers' } };
    const handle = await startDispatch(mandate.client, { ...request, action: elsewhere });

    const outcome = await handle.result();

    expect(outcome).toMatchObject({ status: 'rejected', error: expect.stringContaining('There is no queue boilers.') });
    expect(outcome.requestId).toBeUndefined();
  });

  it('is refused after approval when it has vanished from the configuration', async () => {
    const request = aTicket('The pump leaks');
    const handle = await startDispatch(mandate.client, request);
    await requestOf(handle);
    replaceConfiguredKinds([]);
    await handle.signal('approve', 'ana');

    const outcome = await handle.result();
    await loadConfiguredKinds(mandate.config);

    expect(outcome).toMatchObject({
      status: 'verify_failed',
      error: expect.stringContaining('Unknown kind "open_ticket"'),
    });
    expect(desk.tickets.filter(({ key }) => key === request.draftId)).toEqual([]);
  });

  it('takes its credentials out of the environment, which agents inherit', () => {
    expect(process.env['DESK_TOKEN']).toBeUndefined();
  });
});
