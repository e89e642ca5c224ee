import type { Edits } from '../../contract/approval/terms.ts';
import type { Database } from '../database/database.ts';
import { omitNull } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

/** A message to one person, with the use of its code. */
export type FoundMail = Tables['mails'];
export type SentMail = Omit<Tables['mails'], 'usedAt' | 'usedBy' | 'channel' | 'hidden' | 'duplicates'> & {
  /** Missing for mail. */
  readonly channel?: string;
  readonly hidden?: string;
  readonly duplicates?: string;
};

/** A decision in the answer to a message. */
export interface MailDecision extends Omit<Tables['mail_decisions'], 'edits' | 'reason'> {
  readonly reason?: string;
  readonly edits?: Edits;
}

export function createMails(database: Database) {
  return {
    /** Saves a message. A repeated call changes nothing. */
    async saveMail(mail: SentMail): Promise<void> {
      await database.write((tx) =>
        tx
          .insertInto('mails')
          .values(mail)
          .onConflict((conflict) => conflict.column('messageId').doNothing())
          .execute(),
      );
    },

    async findFirstRequestMailId(requestId: string, principal: string): Promise<string | undefined> {
      const row = await database.read((db) =>
        db
          .selectFrom('mails')
          .select('messageId')
          .where('requestId', '=', requestId)
          .where('principal', '=', principal)
          .where('channel', 'is', null)
          .orderBy('sentAt')
          .orderBy('messageId')
          .executeTakeFirst(),
      );
      return row?.messageId;
    },

    /**
     * Returns the messages with one of these ids or codes. Some services, such as Amazon SES, change the id of a message.
     */
    async findMails(messageIds: readonly string[], tokenHashes: readonly string[] = []): Promise<FoundMail[]> {
      return database.read(async (db) => {
        const findBy = (column: 'messageId' | 'tokenHash', values: readonly string[]): Promise<FoundMail[]> =>
          values.length === 0
            ? Promise.resolve([])
            : db.selectFrom('mails').selectAll().where(column, 'in', values).execute();
        const found = [...(await findBy('messageId', messageIds)), ...(await findBy('tokenHash', tokenHashes))];
        return [...new Map(found.map((mail) => [mail.messageId, mail])).values()];
      });
    },

    /**
     * Saves a decision and uses the code of its message. Returns `used` and saves nothing if another decision has used
     * the code.
     */
    saveDecision: (decision: MailDecision, time: string): Promise<'decided' | 'used'> =>
      database.write(async (tx) => {
        const { messageId, decisionId, edits } = decision;
        const used = await tx
          .updateTable('mails')
          .set({ usedAt: time, usedBy: decisionId })
          .where('messageId', '=', messageId)
          .where('usedBy', 'is', null)
          .returning('messageId')
          .execute();
        if (used.length === 0) {
          const kept = await tx
            .selectFrom('mail_decisions')
            .select('decisionId')
            .where('decisionId', '=', decisionId)
            .where('messageId', '=', messageId)
            .executeTakeFirst();
          return kept === undefined ? 'used' : 'decided';
        }
        await tx
          .insertInto('mail_decisions')
          .values({ ...decision, edits: edits && JSON.stringify(edits) })
          // The decision already exists if its code was released before.
          .onConflict((conflict) => conflict.column('decisionId').doNothing())
          .execute();
        return 'decided';
      }),

    /** Makes the code of a message usable again. */
    async makeMailUsableAgain({
      messageId,
      decisionId,
    }: Pick<MailDecision, 'messageId' | 'decisionId'>): Promise<void> {
      await database.write((tx) =>
        tx
          .updateTable('mails')
          .set({ usedAt: null, usedBy: null })
          .where('messageId', '=', messageId)
          .where('usedBy', '=', decisionId)
          .execute(),
      );
    },

    async getDecision(decisionId: string): Promise<MailDecision | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('mail_decisions').selectAll().where('decisionId', '=', decisionId).executeTakeFirst(),
      );
      if (row === undefined) return undefined;
      const { edits, ...decision } = omitNull(row);
      return { ...decision, ...(edits !== undefined && { edits: JSON.parse(edits) as Edits }) };
    },

    /**
     * Returns whether `address` may be notified that its mail `answeredTo` was not a decision. Each address is notified
     * once for each message. A repeated call for the same mail returns the same result.
     */
    reserveReply: ({
      messageId,
      address,
      answeredTo,
      time,
    }: {
      messageId: string;
      address: string;
      answeredTo: string;
      time: string;
    }): Promise<boolean> =>
      database.write(async (tx) => {
        await tx
          .insertInto('mail_answers')
          .values({ messageId, address, answeredTo, answeredAt: time })
          .onConflict((conflict) => conflict.columns(['messageId', 'address']).doNothing())
          .execute();
        const { answeredTo: told } = await tx
          .selectFrom('mail_answers')
          .select('answeredTo')
          .where('messageId', '=', messageId)
          .where('address', '=', address)
          .executeTakeFirstOrThrow();
        return told === answeredTo;
      }),
  };
}
