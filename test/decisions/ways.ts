import { randomBytes } from 'node:crypto';
import { WorkflowNotFoundError } from '@temporalio/client';
import { proveDecision } from '../../src/client/approval/prove-decision.ts';
import { MandateError } from '../../src/client/error.ts';
import type { InboxItem } from '../../src/contract/approval/request.ts';
import type { Verdict } from '../../src/contract/approval/terms.ts';
import { replyWorkflowId, TASK_QUEUES } from '../../src/contract/ids.ts';
import { findFirstDistinctReplyTokens, type MailEvidence } from '../../src/contract/reply.ts';
import { extractMailEvidence } from '../../src/mailbox/read-message.ts';
import { createMailCodeDeriver, hashReplyToken } from '../../src/notifications/mail-secret.ts';
import { BUTTONS } from '../../src/notifications/slack/interaction.ts';
import { createOneTimeSignInToken } from '../../src/server/sign-in/session.ts';
import { AUTHSERV_ID, MAIL_SECRET } from '../support/mail-world.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import type { Office } from './office.ts';

interface Choice {
  readonly verdict?: Verdict;
  readonly reason?: string;
  readonly edits?: Readonly<Record<string, number>>;
}

/** What a person has in front of them. It doesn't change with the request. */
export interface View {
  readonly text: string;
  /** Approves by default, and returns `accepted` or the kind of refusal. */
  readonly decide: (choice?: Choice) => Promise<string>;
}

type Read = (office: Office, person: string, item: InboxItem) => Promise<View>;

const newId = (): string => randomBytes(32).toString('hex');

// Pages carry no codes.
const WEB_REFUSALS = {
  NotAnApprover: 'currently an approver',
  SelfApproval: 'decide your own request',
  DigestMismatch: 'has changed since you saw it',
  TooLate: 'the deadline has passed',
  AlreadyVoted: 'You already approved this',
  'asks to confirm': 'Not approved: type',
  'shows the warning': 'new warning about a possible duplicate',
  not_shown: 'Not approved: the diff',
  Invalid: 'Not (?:approved|rejected)[:.]',
};

export async function signIn({ world: { url }, store }: Office, person: string) {
  let cookie = '';
  const post = (path: string, fields: Record<string, string>): Promise<Response> =>
    fetch(url + path, {
      method: 'POST',
      headers: { cookie, origin: url },
      body: new URLSearchParams(fields),
      redirect: 'manual',
    });
  const signedIn = await post('/sign-in', { token: await createOneTimeSignInToken(person, store) });
  cookie = signedIn.headers.get('set-cookie')?.split(';')[0] ?? '';
  return { post, get: async (path: string) => (await fetch(url + path, { headers: { cookie } })).text() };
}

export function readHiddenFields(page: string): Record<string, string> {
  const inputs = page.matchAll(/<input type="hidden" name="(\w+)" value="([^"]*)"/g);
  return Object.fromEntries(Array.from(inputs, ([, name = '', value = '']) => [name, value]));
}

const web: Read = async (office, person, { requestId, digest }) => {
  const { get, post } = await signIn(office, person);
  const text = await get(`/requests/${requestId}`);
  // Someone who can't decide gets no form, but can take its token from another page.
  const other = text.includes('name="form"') ? '' : await get('/me');
  const hidden = readHiddenFields(other + text);
  return {
    text,
    async decide({ verdict = 'approve', reason = '', edits = {} } = {}) {
      const typed = Object.fromEntries(Object.entries(edits).map(([name, value]) => [`edit.${name}`, String(value)]));
      const form = { digest, ...hidden, ...typed, decision: newId(), verdict, reason };
      const response = await post(`/requests/${requestId}`, form);
      const page = await response.text();
      if (response.headers.get('location')?.includes('decided=')) return 'accepted';
      if (response.status === 401 || response.headers.get('location')?.startsWith('/sign-in')) return 'signed out';
      return (
        Object.entries(WEB_REFUSALS).find(([, words]) => new RegExp(words).test(page))?.[0] ?? `HTTP ${response.status}`
      );
    },
  };
};

const terminal: Read = async ({ cli, cliEnv, store }, person, { requestId, digest }) => {
  const env = { ...cliEnv, MANDATE_TOKEN: await tokenFor(store, person) };
  const { stdout: text } = await cli.run(['inbox', requestId], { env });
  const despite = /--despite[ =]\S+/.exec(text)?.[0].split(' ') ?? [];
  return {
    text,
    async decide({ verdict = 'approve', reason, edits = {} } = {}) {
      const args = [verdict, requestId, '--digest', digest, '--json', ...(reason ? ['--reason', reason] : [])];
      for (const [name, value] of Object.entries(edits)) args.push('--edit', `${name}=${value}`);
      const { exitCode, stdout } = await cli.run([...args, ...despite], { env });
      return exitCode === 2 ? 'Invalid' : (JSON.parse(stdout) as { outcome: string }).outcome;
    },
  };
};

const signal: Read = async (office, person, item) => {
  const token = await tokenFor(office.store, person);
  const shown = await office.world.client.request(item.requestId);
  const { requestId, workflowId, digest, newDuplicates } = shown;
  const seen = { digest, ...(newDuplicates && { despite: [...newDuplicates] }) };
  const handle = office.world.mandate.client.workflow.getHandle(workflowId);
  return {
    text: JSON.stringify(shown),
    async decide(choice) {
      try {
        const { verdict, ...payload } = proveDecision(token, requestId, { verdict: 'approve', ...seen, ...choice });
        return await readOutcome(office, item, 'approval.refused', () => handle.signal(verdict, payload));
      } catch (error) {
        if (error instanceof WorkflowNotFoundError) return 'no workflow';
        if (error instanceof MandateError) return 'Invalid';
        throw error;
      }
    },
  };
};

const email: Read = async (office, person, item) => {
  const isAbout = await matchMessages(office, person, item);
  const from = `${person}@example.org`;
  const { text = '', messageId } = office.inbox.messages.findLast(({ parsed }) => isAbout(parsed.text))?.parsed ?? {};
  return viewMessage(office, item, text, async ({ verdict, reason }) => {
    const lines = [
      `Authentication-Results: ${AUTHSERV_ID}; spf=pass smtp.mailfrom=${from}`,
      `From: ${from}`,
      `In-Reply-To: ${messageId}`,
      '',
      verdict.toUpperCase() + (reason ? `: ${reason}` : ''),
      '',
      text.replaceAll(/^/gm, '> '),
    ];
    // This stands in for the mailbox, which needs an IMAP server.
    const content = await extractMailEvidence(Buffer.from(lines.join('\r\n')), true);
    const receivedAt = new Date().toISOString();
    const evidence: MailEvidence = { via: 'mail', id: newId(), authservId: AUTHSERV_ID, receivedAt, ...content };
    await office.world.mandate.client.workflow.start('reply', {
      workflowId: replyWorkflowId(evidence.id),
      taskQueue: TASK_QUEUES.worker,
      args: [{ evidence, signature: createMailCodeDeriver(MAIL_SECRET).signEvidence(evidence) }],
    });
  });
};

const slack: Read = async (office, person, item) => {
  const isAbout = await matchMessages(office, person, item);
  const message = office.slack.messages.findLast(isAbout);
  return viewMessage(office, item, JSON.stringify(message ?? ''), async ({ verdict, reason = '', code }) => {
    const action_id = verdict === 'approve' && reason ? BUTTONS.approveWithReason : BUTTONS[verdict];
    const blocks = [
      {
        ...message?.blocks.find(({ type }) => type === 'actions'),
        type: 'actions',
        elements: [{ text: { text: verdict }, action_id, value: code }],
      },
    ];
    await office.slack.press({ ...message!, blocks }, verdict, person);
    if (action_id !== BUTTONS.approve) await office.slack.submit(person, reason);
  });
};

const phone: Read = async (office, person, item) => {
  const isAbout = await matchMessages(office, person, item);
  const text = JSON.stringify(office.ntfy.messages.findLast(isAbout) ?? '');
  return viewMessage(office, item, text, ({ verdict, code }) => office.ntfy.publishAnswer(`${verdict} ${code}`));
};

export const WAYS = { web, terminal, email, slack, phone, signal };
export type Way = keyof typeof WAYS;

/** Answers with the message's code even if it has no such button, because Mandate must check what arrives. */
function viewMessage(
  office: Office,
  item: InboxItem,
  text: string,
  send: (answer: Choice & { readonly verdict: Verdict; readonly code: string }) => Promise<void>,
): View {
  const [code] = findFirstDistinctReplyTokens(text);
  return {
    text,
    async decide(choice) {
      if (code === undefined || choice?.edits !== undefined) return 'not offered';
      return readOutcome(office, item, 'mail.refused', () => send({ verdict: 'approve', code, ...choice }));
    },
  };
}

/** Returns a test for the messages with which a person can answer a request. */
async function matchMessages(office: Office, person: string, item: InboxItem): Promise<(message: unknown) => boolean> {
  await waitForMessages(office, item);
  const hashCodes = (message: unknown): string[] =>
    findFirstDistinctReplyTokens(JSON.stringify(message)).map(hashReplyToken);
  const all = [
    ...office.inbox.messages.map(({ parsed }) => parsed.text),
    ...office.slack.messages,
    ...office.ntfy.messages,
  ];
  const sent = await office.store.mails.findMails([], all.flatMap(hashCodes));
  const own = sent.filter(({ requestId, principal }) => requestId === item.requestId && principal === person);
  return (message) => own.some(({ tokenHash }) => hashCodes(message).includes(tokenHash));
}

async function waitForMessages({ store }: Office, { requestId }: InboxItem): Promise<void> {
  await until('the messages', async () => {
    const notices = await store.notifications.listStoredAbout(requestId);
    return notices.length > 0 && notices.every(({ toldAt }) => toldAt !== null);
  });
}

/** Sends a decision that gets no direct answer, and returns what the ledger records about it. */
async function readOutcome(
  { store }: Office,
  item: InboxItem,
  refusalType: string,
  send: () => Promise<void>,
): Promise<string> {
  const list = async () =>
    (await store.ledger.listEntries({ run: item.runId ?? item.workflowId })).filter(
      ({ type, body }) => ['approval.decision', refusalType].includes(type) && body['requestId'] === item.requestId,
    );
  const { length } = await list();
  await send();
  const { type, body } = await until('the outcome', async () => (await list())[length]);
  if (type === 'approval.decision') return 'accepted';
  return body['why'] === 'not_an_approver' ? 'NotAnApprover' : ((body['why'] ?? body['outcome']) as string);
}
