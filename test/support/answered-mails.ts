import { newId } from '../../src/lib/new-id.ts';
import type { IncomingDecision } from '../../src/contract/approval/decision.ts';
import type { Mandate } from './mandate.ts';

/** Adds a person with an e-mail address. */
export async function addMailed({ store }: Pick<Mandate, 'store'>, id: string): Promise<void> {
  const by = { by: 'root', time: new Date().toISOString() };
  await store.principals.add({ id, kind: 'person', groups: [], email: `${id}@example.org` }, by);
}

/** Returns the id and proof of a genuine reply by mail that was received at a given time. */
export async function answeredByMail(
  { store }: Pick<Mandate, 'store'>,
  principal: string,
  { requestId, digest }: { readonly requestId: string; readonly digest: string },
  receivedAt = new Date().toISOString(),
): Promise<Pick<IncomingDecision, 'decisionId' | 'proof'>> {
  const name = newId();
  const messageId = `<${name}@mandate.example>`;
  const decisionId = `mail-${Buffer.from(name).toString('hex').padEnd(64, '0').slice(0, 64)}`;
  await store.mails.saveMail({
    messageId,
    notificationId: name,
    requestId,
    run: 'run',
    principal,
    address: `${principal}@example.org`,
    subject: 's',
    digest,
    tokenHash: 'f'.repeat(64),
    sentAt: receivedAt,
  });
  await store.mails.saveDecision(
    { decisionId, messageId, requestId, principal, verdict: 'approve', digest, receivedAt },
    receivedAt,
  );
  return { decisionId, proof: `mail.${decisionId}` };
}
