import { beforeEach, describe, expect, it } from 'vitest';
import { prepareRequest, validatePossibleApprovals } from '../../../src/activities/approval/prepare-request.ts';
import { createChannels } from '../../../src/notifications/channels.ts';
import { readConfig } from '../../../src/config/config.ts';
import {
  ApprovalRequest,
  type ApprovalRequestInput,
  type PreparedRequest,
} from '../../../src/contract/approval/request.ts';
import type { Fault } from '../../../src/contract/issues.ts';
import { Pipeline } from '../../../src/contract/run/pipeline.ts';
import { listPossibleApprovals } from '../../../src/policy/run/approvals.ts';
import type { Store } from '../../../src/store/open.ts';
import { aRequest } from '../../support/ask.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { anAgentStage, DONE } from '../../support/pipelines.ts';

const BY = { by: 'root', time: '2026-03-01T09:00:00.000Z' };
const { notifications } = readConfig({
  MANDATE_DATA: '/tmp',
  MANDATE_NOTIFY_WEBHOOKS: 'ops https://ops.example/in, pager https://pager.example/in, ops2 https://ops.example/2',
  MANDATE_NOTIFY_SECRET: `whsec_${'a'.repeat(32)}`,
});

describeOnEachDatabase('a request that is prepared', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    store = await openFresh(fresh);
    for (const [id, groups] of [
      ['ana', ['owners']],
      ['ben', ['owners', 'security']],
    ] as const) {
      await store.principals.add({ id, kind: 'person', groups: [...groups], email: null }, BY);
    }
    await store.principals.add({ id: 'bot', kind: 'agent', groups: ['owners'], email: null }, BY);
  });

  function prepare(overrides: Partial<ApprovalRequestInput>, trustNamespace = true): Promise<PreparedRequest> {
    const critical = { notify: ['ops'], requireChannels: { P0: 2 } };
    const channels = createChannels({ ...notifications, approvals: critical });
    return prepareRequest(ApprovalRequest.parse(aRequest(overrides)), {
      store,
      channels,
      trustNamespace,
    });
  }

  it('asks the people of its groups, at every level, each once with all groups', async () => {
    const prepared = await prepare({
      approvers: [{ group: 'owners' }, { group: 'security' }, { id: 'ana', groups: ['legal'] }],
      escalation: [{ afterSeconds: 60, to: [{ group: 'security' }, { id: 'zoe' }] }],
    });

    expect(prepared).toEqual({
      ok: true,
      approvers: [
        { id: 'ana', groups: ['owners', 'legal'] },
        { id: 'ben', groups: ['owners', 'security'] },
      ],
      escalation: [
        {
          afterSeconds: 60,
          to: [
            { id: 'ben', groups: ['security'] },
            { id: 'zoe', groups: [] },
          ],
          restartsClock: false,
        },
      ],
    });
  });

  it.each([
    ['an empty group', { approvers: [{ group: 'lawyers' }] }, /the group lawyers has no members.*people change/],
    ['an agent', { approvers: [{ id: 'ana' }, { id: 'bot' }] }, /bot isn't a person, and only people can decide/],
    ['a channel that is not there', { channels: ['fax'] }, /fax is not configured.*log, .*ops, pager, ops2/],
    [
      'a single channel for a critical request',
      { priority: 'P0', channels: ['ops', 'ops2'] },
      /P0 needs 2.*has 1 \(ops, ops2\)/,
    ],
    ['an action too large to be reviewed', { action: anAction('x'.repeat(270_000)) }, /at most 262144/],
  ] as const)('is refused with %s', async (_what, overrides, message) => {
    const prepared = await prepare(overrides as unknown as Partial<ApprovalRequestInput>);

    expect(prepared).toMatchObject({ ok: false, message: expect.stringMatching(message) });
  });

  it('takes critical ones over two ways', async () => {
    expect(await prepare({ priority: 'P0', channels: ['ops', 'pager'] })).toMatchObject({ ok: true });
  });

  it('asks only people who can prove a decision, where decisions have to be proven', async () => {
    const unknown = { approvers: [{ id: 'ana' }, { id: 'zoe' }] };

    expect(await prepare(unknown, false)).toMatchObject({ ok: true });
    expect(await prepare({ ...unknown, rule: { quorum: 2 } }, false)).toMatchObject({
      ok: false,
      message: expect.stringMatching(/zoe cannot prove decisions.*people add/),
    });
    expect(await prepare({ ...unknown, rule: { quorum: 2 } })).toMatchObject({ ok: true });

    await store.principals.update('ana', { active: false }, BY);
    expect(await prepare(unknown, false)).toMatchObject({
      ok: false,
      message: expect.stringMatching(/deactivated approvers \(ana\); .*: mandate people enable ana$/),
    });
  });

  it('asks no more people than can be overseen', async () => {
    for (let n = 0; n < 201; n++) {
      await store.principals.add({ id: `p${n}`, kind: 'person', groups: ['everybody'], email: null }, BY);
    }

    expect(await prepare({ approvers: [{ group: 'everybody' }] })).toMatchObject({
      ok: false,
      message: expect.stringContaining('201 approvers with all group members, but at most 200'),
    });
  });

  describe('of a pipeline, before its run starts', () => {
    const planned = (settings: object, trustNamespace = true): Promise<Fault[]> => {
      const gate = { kind: 'gate', name: 'ask', approval: { title: 'x', approvers: [{ id: 'ana' }], ...settings } };
      const inputs = { boss: { type: 'string' } };
      const pipeline = Pipeline.parse({ name: 'p', inputs, stages: [anAgentStage([DONE], { name: 'plan' }), gate] });
      const run = { id: 'r1', requester: 'gus' };
      const approvals = listPossibleApprovals(pipeline, { inputs: { boss: 'Ben' }, variables: {} }, run);
      return validatePossibleApprovals(approvals, undefined, {
        store,
        channels: createChannels(notifications),
        trustNamespace,
      });
    };

    it.each([
      [{ channels: ['fax'] }, 'stages[1].approval.channels', /^the channel fax is not configured/],
      [{ approvers: [{ id: 'Ben' }] }, 'stages[1].approval.approvers', /^unknown approver Ben; did you mean ben\?$/],
      [{ approvers: [{ id: '{{inputs.boss}}' }] }, 'stages[1].approval.approvers', /unknown approver Ben/],
      [{ escalation: [{ afterSeconds: 9, to: [{ id: 'ANA' }] }] }, 'stages[1].approval.approvers', /did you mean ana/],
      [
        { approvers: [{ group: 'Owners' }] },
        'stages[1].approval.approvers',
        /the group Owners has no members \(similar group: owners\); add a person/,
      ],
      [{ approvers: [{ group: 'lawyers' }] }, 'stages[1].approval.approvers', /^the group lawyers has no members; add/],
      [{ approvers: [{ id: 'bot' }] }, 'stages[1].approval.approvers', /^bot isn't a person/],
    ])('is refused with its place: %j', async (settings, path, message) => {
      expect(await planned(settings)).toMatchObject([{ path, message: expect.stringMatching(message) }]);
    });

    it('takes approvers whom only a stage will name, and unknown ones where decisions need no proof', async () => {
      const later = { id: '{{stages.plan.agentId}}' };
      expect(await planned({ approvers: [later] }, false)).toEqual([]);
      expect(await planned({ approvers: [{ id: 'ana' }, later], rule: { quorum: 2 } }, false)).toEqual([]);
      expect(await planned({ approvers: [{ id: 'zoe' }] })).toEqual([]);
    });

    it('suggests a known approver where decisions have to be proven', async () => {
      expect(await planned({ approvers: [{ id: 'bem' }] }, false)).toMatchObject([
        { message: 'unknown approver bem; did you mean ben?' },
      ]);
    });
  });
});

function anAction(text: string): ApprovalRequestInput['action'] {
  return { kind: 'note', target: {}, payload: { text } };
}
