import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createMandate, proveDecision } from '../../src/client.ts';
import { GITHUB_ISSUER } from '../../src/contract/github-login.ts';
import { requestRunApproval } from '../../src/server/ask-as.ts';
import { aSha, pullRequestEvent, pushEvent } from '../support/github-events.ts';
import { startGithubWorld, type GithubWorld } from '../support/github-world.ts';
import { aMandate } from '../support/mandates.ts';
import { anAgentStage, aProposal, DONE } from '../support/pipelines.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { tokenFor } from '../support/tokens.ts';

const gate = (approval: string): string => `stages: [{ kind: gate, name: accept, approval: ${approval} }]`;
const tokens = new Map<string, string>();

let world: GithubWorld;
let receiver: Receiver;
/** A pipeline whose action cannot be undone. */
let posting: string;
beforeAll(async () => {
  receiver = await startReceiver();
  const action = { kind: 'webhook', target: { url: `${receiver.url}/ok` }, payload: { body: { text: 'Ship it.' } } };
  const stage = anAgentStage([aProposal({ action }), DONE], {
    actions: [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }, { id: 'ben' }] } }],
  });
  posting = JSON.stringify({ name: 'post', stages: [stage] });
  const files = {
    'review.yaml': `name: review\n${gate('{ approvers: [{ id: ana }, { id: ben }, { id: cleo }] }')}`,
    'own.yaml': `name: own\n${gate("{ approvers: [{ id: '{{run.requester}}' }], rule: { requesterMayDecide: true } }")}`,
    'pair.yaml': `name: pair\n${gate("{ approvers: [{ id: '{{run.requester}}' }, { id: quentin }], rule: { requesterMayDecide: true } }")}`,
    'post.json': posting,
    'mandate.yaml': `
events:
  github:
    - { on: [pull_request.opened, pull_request.synchronize], repos: [acme/shop], run: review.yaml }
    - { on: pull_request.labeled, repos: [acme/shop], run: own.yaml }
    - { on: pull_request.reopened, repos: [acme/shop], run: pair.yaml }
    - { on: push, repos: [acme/shop], run: post.json }`,
  };
  world = await startGithubWorld(files, { ...receiver.env, MANDATE_TRUST_NAMESPACE: 'no' });
  for (const person of ['ana', 'ben', 'cleo']) tokens.set(person, await tokenFor(world.workers.store, person));
  await link('ben', 'b-smith');
});
afterAll(async () => {
  await world.close();
  await receiver.close();
});

async function link(person: string, subject: string): Promise<void> {
  const changer = { by: 'root', time: new Date().toISOString() };
  await world.workers.store.identities.linkAccount({ issuer: GITHUB_ISSUER, subject }, person, changer);
}

async function approve(requestId: string, person: string): Promise<string> {
  const { digest } = await world.library.request(requestId);
  const decision = proveDecision(tokens.get(person) ?? '', requestId, { verdict: 'approve', digest });
  return (await world.library.decide(requestId, decision)).outcome;
}

describe('a pull request', () => {
  it.each<[who: string, event: object, barred: string[]]>([
    ['an author whose login is her id', pullRequestEvent({ author: 'Ana' }), ['ana']],
    ['an author with a linked login', pullRequestEvent({ author: 'B-Smith' }), ['ben']],
    [
      'its author, or who pushed to it',
      pullRequestEvent({ action: 'synchronize', author: 'b-smith', sender: 'ana' }),
      ['ana', 'ben'],
    ],
  ])('cannot be approved by %s', async (_who, event, barred) => {
    const { requestId } = await world.open(event);

    expect(await world.library.request(requestId)).toMatchObject({ barred });
    for (const person of barred) expect(await approve(requestId, person)).toBe('SelfApproval');
    expect(await approve(requestId, 'cleo')).toBe('accepted');
  });

  it('cannot be approved by a person who pushed an earlier commit to it', async () => {
    const [number, before] = [82, aSha()];
    await world.open(
      pullRequestEvent({ number, action: 'synchronize', author: 'ana', sender: 'b-smith', head: before }),
    );
    const { requestId } = await world.open(
      pullRequestEvent({ number, action: 'synchronize', author: 'ana', before, second: 5 }),
    );

    expect(await approve(requestId, 'ben')).toBe('SelfApproval');
  });

  it('cannot be approved by an author who is linked while it waits', async () => {
    const { requestId } = await world.open(pullRequestEvent({ author: 'c-jones' }));

    await link('cleo', 'c-jones');

    expect(await approve(requestId, 'cleo')).toBe('SelfApproval');
    expect(await approve(requestId, 'ana')).toBe('accepted');
  });

  it('cannot be approved by its author in a run that another person starts', async () => {
    const head = aSha();
    const first = await world.open(pullRequestEvent({ author: 'ana', head }));
    await world.workers.client.workflow.getHandle(`run/${first.runId}`).cancel();
    await world.library.result(first.runId);

    const again = await world.library.start({ of: first.runId, from: 'accept', requester: 'olga' });
    const copy = await world.open(pullRequestEvent({ head }));

    expect(await approve(await world.requestOf(again.runId), 'ana')).toBe('SelfApproval');
    expect(await approve(copy.requestId, 'ana')).toBe('SelfApproval');
  });

  it('gives the rights of a person only to a linked login', async () => {
    const unlinked = await world.deliver(pullRequestEvent({ action: 'labeled', author: 'ana' }));
    const { requestId } = await world.open(pullRequestEvent({ action: 'labeled', author: 'b-smith' }));

    expect(unlinked).toMatchObject({ status: 422, answer: { error: expect.stringContaining('link ID ana --github') } });
    expect(await world.library.request(requestId)).toMatchObject({ requester: 'ben', approvers: ['ben'] });
  });

  it('says how to link its sender, who is one of several unknown approvers', async () => {
    const { answer } = await world.deliver(pullRequestEvent({ action: 'reopened', author: 'ana' }));

    expect(answer).toMatchObject({ error: expect.stringContaining('link ID ana --github') });
  });
});

describe('where requesters need a proof', () => {
  const start = async (token?: string): Promise<string> => {
    const library = createMandate(world.workers.client, token === undefined ? {} : { token });
    return (await library.start({ pipeline: parse(posting), requester: 'ana' })).runId;
  };

  it('refuses the irreversible action of a run that only names its requester', async () => {
    const { effects, approvals } = await world.library.result(await start());

    expect(approvals).toEqual([]);
    expect(effects).toMatchObject([{ status: 'rejected', error: expect.stringContaining('nothing proves that ana') }]);
    expect(receiver.count(effects[0]?.draftId ?? '')).toBe(0);
  });

  it.each<[what: string, begin: () => Promise<string>]>([
    ['a token', () => start(tokens.get('ana'))],
    ['a signed event', async () => (await world.open(pushEvent('refs/heads/main'), { type: 'push' })).runId],
  ])('executes the action of a run that was started with %s', async (_what, begin) => {
    const runId = await begin();

    expect(await approve(await world.requestOf(runId), 'ben')).toBe('accepted');

    expect((await world.library.result(runId)).effects).toMatchObject([{ status: 'completed' }]);
  });

  it('asks for a standing approval for the rest of a run only if the run is proven', async () => {
    const ask = async (run: string): Promise<object> => {
      const mandate = aMandate({}, { run });
      const request = { mandate, requester: 'ana', approval: { approvers: [{ id: 'ben' }] } };
      const asked = await requestRunApproval(request, { mandate: world.library, store: world.workers.store });
      return asked.fetchOutcome();
    };
    const [unproven, proven] = [await start(), await start(tokens.get('ana'))];
    await Promise.all([world.library.result(unproven), world.requestOf(proven)]);

    expect(await ask(unproven)).toMatchObject({ status: 'refused', error: expect.stringContaining('nothing proves') });
    expect(await ask(proven)).toMatchObject({ status: 'pending' });
  });
});
