import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Notification } from '../../src/contract/notification.ts';
import { createPhoneAddress, formatPhoneAddress } from '../../src/notifications/phone-address.ts';
import { startFakeNtfy } from '../support/fake-ntfy.ts';
import { startFakeSlack } from '../support/fake-slack.ts';
import { startSmtpInbox } from '../support/smtp-inbox.ts';
import { World } from '../workflows/workflow-agent/world.ts';

const CHANGER = { by: 'root', time: '2026-01-01T00:00:00.000Z' };

/** The webhook `finance` and the Slack channel `hr` each belong to a pipeline. */
export const DEPARTMENTS = [
  { name: 'dunning', place: 'finance', starter: 'fay', approver: 'ana', owner: 'flo' },
  { name: 'hiring', place: 'hr', starter: 'hal', approver: 'ben', owner: 'hana' },
] as const;

export function createJob(name: string, approver: string): object {
  return {
    name,
    title: 'For {{inputs.customer}}',
    inputs: { customer: { type: 'string', pattern: '*' } },
    workflow: 'oncall',
    objective: 'Do the work.',
    actions: ['scale'],
    approvers: [approver],
    // Its own field leads to a shared channel too.
    approval: { timeoutSeconds: 3_600, reminders: [0.0003], channels: ['team', 'mail'] },
  };
}

function createGate(name: string, approver: string, terms: object = {}): object {
  const approval = { title: 'Sign {{inputs.customer}}', approvers: [{ id: approver }], ...terms };
  return { name, inputs: { customer: { type: 'string' } }, stages: [{ kind: 'gate', name: 'sign', approval }] };
}

const CONFIG = {
  operators: [{ id: 'gus' }],
  // `team` and `ops` are shared. The mistakes in the routes lead every job to a department's channel.
  approvals: { notify: ['team', 'mail', 'finance'] },
  alerts: ['ops', 'hr'],
  routes: { run_ended: ['team', 'mail', 'finance'], approval_reminder: ['team', 'mail', 'hr'] },
  pipelines: [
    ...DEPARTMENTS.map(({ name, place, starter, owner }) => ({
      name,
      file: `${name}.json`,
      starters: [{ id: starter }],
      owners: [{ id: owner }],
      notify: [place],
    })),
    { name: 'contract', file: 'contract.json', notify: ['finance'] },
    { name: 'renewal', file: 'renewal.json', notify: ['finance'] },
    { name: 'lease', file: 'lease.json', notify: ['broken'] },
  ],
};

const FILES = {
  ...Object.fromEntries(DEPARTMENTS.map(({ name, approver }) => [`${name}.json`, createJob(name, approver)])),
  'contract.json': createGate('contract', 'ana'),
  'renewal.json': createGate('renewal', 'ana', {
    escalation: [
      { afterSeconds: 1, to: [{ id: 'flo' }] },
      { afterSeconds: 3_600, to: [{ id: 'ben' }] },
    ],
  }),
  'lease.json': createGate('lease', 'nomail'),
};

export type Departments = Awaited<ReturnType<typeof startDepartments>>;

/** Starts Mandate for two departments, with webhooks, Slack, mail and phones. */
export async function startDepartments() {
  const events: (Notification & { readonly channel: string })[] = [];
  const receiver = createServer((request, response) => {
    void json(request).then((event) => {
      const channel = request.url?.slice(1) ?? '';
      events.push({ ...(event as { data: Notification }).data, channel });
      return response.writeHead(channel === 'broken' ? 410 : 204).end();
    });
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const slack = await startFakeSlack({ 'ana@example.org': 'UANA', 'ben@example.org': 'UBEN' });
  const [inbox, ntfy] = [await startSmtpInbox(), await startFakeNtfy()];

  const world = new World();
  await world.open({
    config: CONFIG,
    files: Object.fromEntries(Object.entries(FILES).map(([name, job]) => [name, JSON.stringify(job)])),
    env: {
      ...slack.env,
      MANDATE_SLACK_CHANNELS: 'hr C0HR',
      MANDATE_NOTIFY_WEBHOOKS: ['finance', 'team', 'ops', 'broken'].map((name) => `${name} ${url}/${name}`).join(),
      MANDATE_NOTIFY_SECRET: `whsec_${'a'.repeat(32)}`,
      MANDATE_NTFY_URL: ntfy.url,
      MANDATE_SMTP_URL: inbox.url,
      MANDATE_MAIL_FROM: 'approvals@example.org',
      MANDATE_MAIL_SECRET: Buffer.alloc(32, 5).toString('base64'),
    },
  });
  await world.startWorker();

  const { principals, addresses } = world.mandate.store;
  const topics = new Map<string, string>();
  await principals.add({ id: 'nomail', kind: 'person', groups: [], email: null }, CHANGER);
  for (const id of ['gus', ...DEPARTMENTS.flatMap(({ starter, approver, owner }) => [starter, approver, owner])]) {
    await principals.add({ id, kind: 'person', groups: [], email: `${id}@example.org` }, CHANGER);
    const phone = createPhoneAddress(ntfy.url);
    topics.set(id, phone.topic);
    const address = formatPhoneAddress(phone);
    await addresses.setForActivePerson({ channel: 'ntfy', person: id, address, mayDecideIrreversible: true }, CHANGER);
  }

  const readMail = (person: string): string[] =>
    inbox.messages
      .filter(({ to }) => to.includes(`${person}@example.org`))
      .map(({ parsed }) => `${parsed.subject} ${parsed.text}`);
  const readPhone = (person: string): string[] =>
    ntfy.messages.filter(({ topic }) => topic === topics.get(person)).map((each) => JSON.stringify(each));
  return {
    world,
    slack,
    events,
    readMail,
    readPhone,
    /** Returns all that a shared channel or a person has received. */
    read(reader: string): string {
      const posted = reader === 'hr' ? slack.messages : events.filter(({ channel }) => channel === reader);
      return JSON.stringify([posted, readMail(reader), readPhone(reader)]);
    },
    async close(): Promise<void> {
      await world.close();
      receiver.closeAllConnections();
      await Promise.all([slack.close(), inbox.close(), ntfy.close(), once(receiver.close(), 'close')]);
    },
  };
}
