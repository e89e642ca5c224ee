import { randomUUID } from 'node:crypto';
import type { Transaction } from 'kysely';
import { omitUndefined } from '../values/omit-undefined.ts';
import { newId } from '../lib/new-id.ts';
import { NO_REASON } from '../policy/pause.ts';
import { describeRestriction, type RecordedRestriction } from '../policy/restriction.ts';
import { RunLifecycle } from '../policy/run/run-lifecycle.ts';
import { createRules } from './agent/rules.ts';
import { createTrust, endEarlierPromotion } from './agent/trust.ts';
import { createIdentities } from './approval/identities.ts';
import { createPrincipals, toEmailDigest } from './approval/principals.ts';
import { createTokens } from './approval/tokens.ts';
import type { Database } from './database/database.ts';
import { convertRules } from './database/migrations/0063-rules-version.ts';
import type { Tables } from './database/tables.ts';
import { restoreCorrection } from './dispatch/corrections.ts';
import { RESTRICTIONS_RUN } from './gaps.ts';
import { appendFacts } from './ledger.ts';
import { createAddresses } from './notification/addresses.ts';
import type { Notifications } from './notification/notifications.ts';
import { createGlobalStops } from './run/global-stop.ts';
import { createPauses } from './run/pauses.ts';
import { createRuns } from './run/runs.ts';
import { createStandingApprovals } from './standing-approvals.ts';

/** Makes a lost restriction again, and records that if it changes anything. `database` writes in `tx`. */
export async function restoreRestriction(
  database: Database,
  tx: Transaction<Tables>,
  restriction: RecordedRestriction,
  notices: Notifications,
): Promise<void> {
  if (!(await restrictAgain(database, tx, restriction, notices))) return;
  const { by, reason, time: madeAt } = restriction;
  const body = { restriction: describeRestriction(restriction), by, madeAt, ...omitUndefined({ reason }) };
  const [entryId, time] = [`${RESTRICTIONS_RUN}/${randomUUID()}`, new Date().toISOString()];
  await appendFacts(database, tx, [
    { entryId, run: RESTRICTIONS_RUN, agent: null, type: 'restriction.restored', time, body },
  ]);
}

/** Uses the code that made the restriction, so that the ledger gets its usual entry with its author. */
async function restrictAgain(
  database: Database,
  tx: Transaction<Tables>,
  restriction: RecordedRestriction,
  notices: Notifications,
): Promise<boolean> {
  const { subject, reason = NO_REASON, time, rules } = restriction;
  const order = { orderId: `restored/${randomUUID()}`, by: restriction.by ?? 'mandate', reason, time };
  const principals = createPrincipals(database);
  switch (subject.kind) {
    case 'stop':
      await createGlobalStops(database).stopEverything(order);
      return true;
    case 'pause': {
      const [pauses, { target }] = [createPauses(database), subject];
      const paused = await (target.scope === 'run' ? pauses.pauseRun(target.run, order) : pauses.pause(target, order));
      return paused?.first === true;
    }
    case 'runEnd': {
      const runs = createRuns(database);
      const run = await runs.get(subject.run);
      if (run === undefined || run.endedAt !== undefined || run.stopping !== undefined) return false;
      const caller = { id: subject.run, seen: Infinity, call: order.orderId, nowMs: Date.parse(time) };
      await runs.upsert(caller, (current = run) => {
        const changing = new RunLifecycle(current, caller.nowMs, newId);
        changing.beginStoppingRun({ as: subject.as, by: restriction.by, reason });
        return { run: changing.run, facts: changing.facts, answer: null };
      });
      return true;
    }
    case 'agent':
      return createTrust(database).setRevoked({ ...order, agent: subject.agent, order: 'revoke' });
    case 'promotion':
      return endEarlierPromotion(tx, subject.agent, time);
    case 'agentInRun': {
      const { run, agent, stage } = subject;
      // A run that the database has lost cannot go on anyway.
      if (!(await createRuns(database).has(run))) return false;
      // Claims and programs look for this entry.
      const body = { stage, by: restriction.by, reason };
      await appendFacts(database, tx, [{ entryId: order.orderId, run, agent, type: 'agent.revoked', time, body }]);
      return true;
    }
    case 'correction':
      await restoreCorrection(database, notices, subject, restriction);
      return true;
    case 'rules': {
      const [stored, key] = [createRules(database), { owner: subject.owner, kind: 'applied' } as const];
      if (rules === undefined) return (await stored.remove(key, restriction)) !== undefined;
      // The copy may be from before the migration.
      return stored.save({ ...key, ...rules, ...convertRules(rules.text), folder: null, faults: null }, restriction);
    }
    case 'standingApproval':
      // One that was granted after the backup comes back withdrawn.
      return (await createStandingApprovals(database).withdraw({ ...order, id: subject.id }))?.first ?? true;
    case 'token':
      return (await createTokens(database).revokeWithSessions(subject.id, order)).outcome === 'revoked';
    case 'person':
    case 'keyHolder': {
      // A person who was added after the backup could otherwise sign up again.
      const kind = subject.kind === 'person' ? 'person' : 'agent';
      await principals.add({ id: subject.id, kind, groups: [], email: null }, order);
      return (await principals.update(subject.id, { active: false }, order)).outcome === 'changed';
    }
    case 'email': {
      const { email = null } = (await principals.get(subject.id)) ?? {};
      if (toEmailDigest(email) === restriction.emailDigest) return false;
      return (await principals.update(subject.id, { email: null }, order)).outcome === 'changed';
    }
    case 'group':
      return (await principals.update(subject.id, { leave: [subject.group] }, order)).outcome === 'changed';
    case 'account': {
      const account = { issuer: subject.issuer, subject: subject.account };
      return createIdentities(database).unlinkAccount(account, subject.id, order);
    }
    case 'address':
      return createAddresses(database).unlinkAddress(subject.channel, subject.id, order);
  }
}
