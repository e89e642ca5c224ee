import { digestOf } from '../../contract/canonical.ts';
import type { Database } from '../database/database.ts';

/** Requesters who signed in to the page or the API. Their requests contain no proof. */
export function createSignedInRequesters(database: Database) {
  return {
    saveRequester: ({
      workflowId,
      request,
      person,
    }: {
      workflowId: string;
      request: object;
      person: string;
    }): Promise<void> =>
      database.write(async (tx) => {
        await tx
          .insertInto('requesters')
          // Serialized like the input of a worker, so that the digests match.
          .values({ workflowId, digest: digestOf(JSON.parse(JSON.stringify(request))), person })
          .onConflict((conflict) => conflict.columns(['workflowId', 'digest']).doUpdateSet({ person }))
          .execute();
      }),

    async hasSent(person: string, workflowId: string): Promise<boolean> {
      const row = await database.read((db) =>
        db
          .selectFrom('requesters')
          .select('person')
          .where('workflowId', '=', workflowId)
          .where('person', '=', person)
          .executeTakeFirst(),
      );
      return row !== undefined;
    },

    /** Returns the person who signed in and sent exactly this request, or undefined. */
    async findSignedInRequester(workflowId: string, request: object): Promise<string | undefined> {
      const row = await database.read((db) =>
        db
          .selectFrom('requesters')
          .select('person')
          .where('workflowId', '=', workflowId)
          .where('digest', '=', digestOf(request))
          .executeTakeFirst(),
      );
      return row?.person;
    },
  };
}
