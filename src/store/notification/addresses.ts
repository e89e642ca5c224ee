import { randomBytes } from 'node:crypto';
import type { Transaction } from 'kysely';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';
import { createPrincipalFact, findPrincipal, type Changer } from '../approval/principals.ts';

/** An address that a person linked to a channel, such as a phone. */
export interface LinkedAddress {
  readonly channel: string;
  readonly person: string;
  /** A secret, because its holder can read the messages. */
  readonly address: string;
  /** Whether answers from this address may also decide irreversible actions. */
  readonly mayDecideIrreversible: boolean;
}

const SECRET_NAME = 'answers';

export function createAddresses(database: Database) {
  const readAddressesOfActivePeople = async (channel: string, person?: string): Promise<LinkedAddress[]> => {
    const rows = await database.read((db) =>
      db
        .selectFrom('addresses')
        .innerJoin('principals', 'principals.id', 'addresses.person')
        .select(['channel', 'person', 'address', 'irreversible'])
        .where('channel', '=', channel)
        .where('disabledAt', 'is', null)
        .$if(person !== undefined, (query) => query.where('person', '=', person ?? ''))
        .orderBy('person')
        .execute(),
    );
    return rows.map(toLinkedAddress);
  };

  const recordEnd = (tx: Transaction<Tables>, channel: string, id: string, { by, time }: Changer): Promise<void> =>
    database.recordRestriction(tx, { subject: { kind: 'address', id, channel }, by, time });

  return {
    /** Links an address to a person and replaces an earlier one. The ledger records the link without the address. */
    setForActivePerson: (
      { mayDecideIrreversible, ...address }: LinkedAddress,
      changer: Changer,
    ): Promise<'linked' | 'unknown_person'> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const principal = await findPrincipal(tx, address.person);
        if (principal?.kind !== 'person' || principal.disabledAt !== null) return 'unknown_person';
        const row = { ...address, irreversible: toFlag(mayDecideIrreversible), linkedAt: changer.time };
        await tx
          .insertInto('addresses')
          .values(row)
          .onConflict((conflict) => conflict.columns(['channel', 'person']).doUpdateSet(row))
          .execute();
        const details = { channel: address.channel, mayDecideIrreversible };
        await appendFacts(database, tx, [createPrincipalFact(principal, 'linked', changer, details)]);
        // The new address replaces that of a backup.
        await recordEnd(tx, address.channel, address.person, changer);
        return 'linked';
      }),

    /** Removes a link. Codes in messages to this address become invalid. Returns false if there was no link. */
    unlinkAddress: (channel: string, person: string, changer: Changer): Promise<boolean> =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const removed = await tx
          .deleteFrom('addresses')
          .where('channel', '=', channel)
          .where('person', '=', person)
          .returning('person')
          .execute();
        const principal = await findPrincipal(tx, person);
        if (removed.length === 0 || principal === undefined) return false;
        await appendFacts(database, tx, [createPrincipalFact(principal, 'unlinked', changer, { channel })]);
        await recordEnd(tx, channel, person, changer);
        return true;
      }),

    /** Returns the address of an active person. */
    getActive: async (channel: string, person: string): Promise<LinkedAddress | undefined> =>
      (await readAddressesOfActivePeople(channel, person))[0],

    listForActivePeople: (channel: string): Promise<LinkedAddress[]> => readAddressesOfActivePeople(channel),

    /** Returns the secret that signs codes and answers, created at the first call. 32 bytes in base64. */
    ensureSigningSecret: (): Promise<string> =>
      database.write(async (tx) => {
        const secret = randomBytes(32).toString('base64');
        await tx
          .insertInto('channel_secrets')
          .values({ name: SECRET_NAME, secret })
          .onConflict((conflict) => conflict.column('name').doNothing())
          .execute();
        const row = await tx
          .selectFrom('channel_secrets')
          .select('secret')
          .where('name', '=', SECRET_NAME)
          .executeTakeFirstOrThrow();
        return row.secret;
      }),
  };
}

function toLinkedAddress({ irreversible, ...address }: Omit<Tables['addresses'], 'linkedAt'>): LinkedAddress {
  return { ...address, mayDecideIrreversible: irreversible === 'yes' };
}

function toFlag(value: boolean): 'yes' | 'no' {
  return value ? 'yes' : 'no';
}
