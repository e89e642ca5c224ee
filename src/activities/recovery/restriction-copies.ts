import { createHmac, timingSafeEqual } from 'node:crypto';
import {
  ActivityExecutionAlreadyStartedError,
  ActivityNotFoundError,
  type Client,
  type WorkflowClient,
} from '@temporalio/client';
import { z } from 'zod';
import { CALLS_QUEUE, RESTRICTION_COPY, restrictionActivityPrefix } from '../../contract/ids.ts';
import { listSecrets } from '../../../packages/tools/shared/rotated-secret.ts';
import type { RestrictionChange } from '../../policy/restriction.ts';
import type { Store } from '../../store/open.ts';
import { toClient } from './lost-calls.ts';

// Temporal keeps a copy of each restriction as a standalone activity that no worker executes, as it does for claims.
// Every client of the namespace can start one, and applied rules can also allow. So a copy is signed with a secret of
// the database, which its backups have too.

interface CopyDeps {
  readonly workflows: WorkflowClient;
  readonly store: Pick<Store, 'ledger' | 'recovery'>;
}

/** The input of the activity. It has a signature for each entry of a secret that is being replaced. */
const SignedCopy = z.object({ change: z.string(), signatures: z.array(z.string().regex(/^[0-9a-f]{64}$/)) });

// A person waits for the answer, and the restriction already holds.
const COPY_WITHIN_MS = 5_000;

/** Lets each restriction of this process wait for its copy. */
export function copyRestrictionsWhenMade(deps: CopyDeps): void {
  deps.store.recovery.setRestrictionCopier((change) => copyRestriction(change, deps));
}

/** Makes the copies that an outage or a killed process has left out. */
export async function copyRemainingRestrictions(deps: CopyDeps): Promise<void> {
  const { recovery } = deps.store;
  for (let page = await recovery.listUncopied(); page.length > 0; page = await recovery.listUncopied()) {
    for (const change of page) {
      await copyRestriction(change, deps);
      await recovery.markCopied(change);
    }
  }
}

/** Safe to repeat. */
export async function copyRestriction(change: RestrictionChange, { workflows, store }: CopyDeps): Promise<void> {
  const origin = (await store.ledger.getFirstEntry())?.hash ?? '';
  const text = JSON.stringify(change);
  const signatures = sign(text, origin, await store.recovery.getSigningSecret());
  // The id lets a comparison skip known copies unread. Its end keeps others from using it first.
  const id = `${restrictionActivityPrefix(origin)}${change.key}/${change.changedAt}/${signatures[0]?.slice(0, 16)}`;
  const client = toClient(workflows);
  try {
    await client.withDeadline(Date.now() + COPY_WITHIN_MS, () =>
      client.activity.start(RESTRICTION_COPY, {
        id,
        args: [{ change: text, signatures }],
        taskQueue: CALLS_QUEUE,
        // It times out at once, and stays for the namespace's retention.
        scheduleToCloseTimeout: '1 second',
        retry: { maximumAttempts: 1 },
        idReusePolicy: 'REJECT_DUPLICATE',
        idConflictPolicy: 'FAIL',
      }),
    );
  } catch (error) {
    if (!(error instanceof ActivityExecutionAlreadyStartedError)) throw error;
  }
}

interface ComparedCopies {
  /** The time of the latest copy, by the server's clock. */
  readonly lastMs: number;
  /** The time of the first copy that the database may lack, and that cannot be read or verified. */
  readonly unverifiedAt: string | undefined;
}

/** Makes the restrictions again that Temporal has copied since a time and that the database lacks. */
export async function restoreLostRestrictions(
  { origin, since }: { readonly origin: string; readonly since: string },
  { workflows, store: { recovery } }: CopyDeps,
): Promise<ComparedCopies> {
  const [client, prefix] = [toClient(workflows), restrictionActivityPrefix(origin)];
  const listed: { id: string; key: string; changedAt: string; time: Date }[] = [];
  let lastMs = 0;
  const query = `ActivityType = "${RESTRICTION_COPY}" AND StartTime > "${since}"`;
  for await (const { activityId: id, scheduleTime: time = new Date(since) } of client.activity.list(query)) {
    lastMs = Math.max(lastMs, time.getTime());
    const [, key, changedAt] = /^([0-9a-f]+)\/([^/]+)\//.exec(id.slice(prefix.length)) ?? [];
    if (id.startsWith(prefix) && key !== undefined && changedAt !== undefined)
      listed.push({ id, key, changedAt, time });
  }
  const known = await recovery.mapChangeTimes(listed.map(({ key }) => key));
  const lost: RestrictionChange[] = [];
  const unverified: string[] = [];
  let secret: string | undefined;
  for (const { id, key, changedAt, time } of listed) {
    if (changedAt <= (known.get(key) ?? '')) continue;
    secret ??= await recovery.getSigningSecret();
    const change = await readSignedCopy(client, id, origin, secret);
    if (change === undefined) unverified.push(time.toISOString());
    else lost.push(change);
  }
  if (lost.length > 0) await recovery.restoreRestrictions(lost);
  return { lastMs, unverifiedAt: unverified.toSorted()[0] };
}

/** Returns undefined for a copy that is forged, signed or encrypted with an unknown key, or just deleted. */
async function readSignedCopy(
  client: Client,
  id: string,
  origin: string,
  secret: string,
): Promise<RestrictionChange | undefined> {
  const described = await client.activity
    .getHandle(id)
    .describe({ includeInput: true })
    .catch((error: unknown) => {
      if (!(error instanceof ActivityNotFoundError)) throw error;
    });
  const input = await described?.getInput<unknown[]>().catch(() => undefined);
  const { data } = SignedCopy.safeParse(input?.[0]);
  if (data === undefined) return undefined;
  const isSigned = sign(data.change, origin, secret).some((right) =>
    data.signatures.some((given) => timingSafeEqual(Buffer.from(given), Buffer.from(right))),
  );
  return isSigned ? (JSON.parse(data.change) as RestrictionChange) : undefined;
}

function sign(text: string, origin: string, secret: string): string[] {
  return listSecrets(secret).map((key) =>
    createHmac('sha256', Buffer.from(key, 'base64')).update(`restriction\n${origin}\n${text}`).digest('hex'),
  );
}
