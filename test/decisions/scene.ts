import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import { proveDecision } from '../../src/client/approval/prove-decision.ts';
import type { ApprovalRequestInput, InboxItem } from '../../src/contract/approval/request.ts';
import { MAIL_CHANNEL, PHONE_CHANNEL, SLACK_CHANNEL } from '../../src/contract/notification.ts';
import { requestIdOf } from '../../src/contract/ids.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { toInboxItem } from '../../src/policy/approval/inbox-item.ts';
import type { PrincipalChange } from '../../src/store/approval/principals.ts';
import { ask } from '../support/ask.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { CHANGER, type Office } from './office.ts';
import { WAYS, type View, type Way } from './ways.ts';

const CHANNELS: Partial<Record<Way, string>> = { email: MAIL_CHANNEL, slack: SLACK_CHANNEL, phone: PHONE_CHANNEL };

/** Gives each person a tool of their name. Only its rule for large amounts says that they are in cents. */
export function createRules(people: readonly string[]): string {
  const show = { Amount: { money: 'input.amount', currency: 'EUR', cents: true } };
  const asking = people.flatMap((tool) => [
    { tool, when: 'input.amount <= 9000', approvers: [tool, 'tom'], editable: ['amount'], irreversible: false },
    { tool, when: 'input.amount > 9000', show },
  ]);
  return JSON.stringify({ version: 2, deny: [{ tool: '*', when: 'input.amount > 90000' }], ask: asking }, null, 1);
}

export type Scene = ReturnType<typeof createScene>;

/** The steps of a check, for a person who decides in one way. Tom is the other approver. */
export function createScene(office: Office, way: Way, person: string) {
  const { world, store } = office;

  const getItem = (id: string): Promise<InboxItem> =>
    until('the request', async () => {
      const state = (await store.requests.get(id))?.state;
      return state?.question && toInboxItem(state, state.question);
    });

  async function read(id: string): Promise<View & { readonly id: string }> {
    const view = await WAYS[way](office, person, await getItem(id));
    const countVotes = async () => (await getItem(id)).votes.filter(({ by }) => by === person).length;
    const decide: View['decide'] = async (choice) => {
      const before = await countVotes();
      const outcome = await view.decide(choice);
      expect((await countVotes()) - before, `new votes by ${way}`).toBe(outcome === 'accepted' ? 1 : 0);
      return outcome;
    };
    return { id, text: view.text, decide };
  }

  async function readRequest(terms: Partial<ApprovalRequestInput> = {}) {
    const approvers = [{ group: person }, { id: 'tom' }];
    const channels = [CHANNELS[way] ?? 'log'];
    const { workflowId } = await ask(world.mandate.client, { approvers, channels, ...terms });
    return read(requestIdOf(workflowId));
  }

  /** Sends a refund, and pays it if the gate says so. */
  async function refund(more: JsonObject = {}, context?: JsonObject) {
    const attempt = randomUUID();
    const input = { amount: 900, note: 'wet box', ...more };
    const call = { session: person, tool: person, input, remarks: ['note'], attempt };
    const { id = '', status } = await world.call({ ...call, ...(context && { context }) });
    if (status === 'run') await world.report(id, { attempt, outcome: 'happened' });
    return { id, status };
  }

  async function approveAsTom(id: string, edits?: JsonObject): Promise<void> {
    const item = await getItem(id);
    const decision = { verdict: 'approve', digest: item.digest, ...(edits && { edits }) } as const;
    await world.client.decide(id, proveDecision(await tokenFor(store, 'tom'), id, decision));
    await until("Tom's vote", async () => (await getItem(id)).votes.length > 0);
  }

  return {
    way,
    person,
    read,
    readRequest,
    readRefund: async (more?: JsonObject, context?: JsonObject) => read((await refund(more, context)).id),
    refund,
    approveAsTom,
    changePerson: (change: PrincipalChange) => store.principals.update(person, change, CHANGER),
    waitForEnd: async (id: string) => world.mandate.client.workflow.getHandle((await getItem(id)).workflowId).result(),
    payRewordedCopy: async (): Promise<void> => {
      const copy = { note: 'damaged items' };
      await approveAsTom((await refund(copy)).id);
      expect(await refund(copy)).toMatchObject({ status: 'run' });
    },
  };
}
