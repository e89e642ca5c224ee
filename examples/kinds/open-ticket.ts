import { defineKind } from 'mandate/kinds';
import { z } from 'zod';

const Ticket = z.object({ url: z.string(), key: z.string() });

export const kind = defineKind({
  // Strict, so that the agent is told about a misspelled field.
  target: z.strictObject({ queue: z.string().regex(/^[a-z]+$/) }),
  payload: z.strictObject({ title: z.string().min(1).max(200), text: z.string().max(10_000) }),
  undo: 'partly: The ticket can be closed, but everyone on the queue has been notified.',
  credentials: ['DESK_URL', 'DESK_TOKEN'],

  summarize: ({ queue }, { title }) => `Open a ticket in ${queue}: ${title}`,

  async check({ target, credentials, signal }) {
    const headers = { authorization: `Bearer ${credentials.DESK_TOKEN}` };
    const answer = await fetch(`${credentials.DESK_URL}/queues/${target.queue}`, { headers, signal });
    return answer.status === 404 ? `There is no queue ${target.queue}.` : undefined;
  },

  async execute({ draft, target, payload, credentials, signal }) {
    const answer = await fetch(`${credentials.DESK_URL}/queues/${target.queue}/tickets`, {
      method: 'POST',
      headers: { authorization: `Bearer ${credentials.DESK_TOKEN}`, 'content-type': 'application/json' },
      // With the same key, the desk opens no second ticket, and `lookUp` finds the first.
      body: JSON.stringify({ ...payload, key: draft.id }),
      redirect: 'manual',
      signal,
    });
    // Only answers by which the desk certainly did nothing are failures.
    if ([400, 401, 403, 404, 422].includes(answer.status)) return { failed: `The desk answered ${answer.status}.` };
    if (answer.status === 429) return { failed: 'The desk is busy.', temporary: true, holdSeconds: 5 };
    if (answer.status !== 201) throw new Error(`The desk answered ${answer.status}.`);
    return { happened: Ticket.parse(await answer.json()) };
  },

  async lookUp({ draft, target, credentials, signal }) {
    const headers = { authorization: `Bearer ${credentials.DESK_TOKEN}` };
    const url = `${credentials.DESK_URL}/queues/${target.queue}/tickets?key=${draft.id}`;
    const [ticket] = z.array(Ticket).parse(await (await fetch(url, { headers, signal })).json());
    return ticket === undefined ? { unknown: `${target.queue} has no ticket with this key.` } : { happened: ticket };
  },
});
