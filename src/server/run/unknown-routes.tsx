import type { Context } from 'hono';
import { proveSettlement } from '../../client/prove-order.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { INCOMPLETE, Notice, runOrderWithNotice } from '../frame/message.tsx';
import type { PageNotice } from '../frame/message.tsx';
import { actionTitle } from '../record/action-title.ts';
import { getRequestOutcome, outcomeText } from '../record/outcome.ts';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { UnknownOutcomesPage } from './unknown.tsx';
import type { OutcomeFormInput } from './unknown.tsx';

const PAGE = 200;

/** Adds the page on which people settle unknown outcomes. */
export function addUnknownOutcomeRoutes(app: Page, { store, mandate }: ServerOptions): void {
  app.get('/unknown', async (context) => {
    // Reads the text from the database, because anyone can write a URL.
    const state = (await store.requests.get(context.req.query('settled') ?? ''))?.state;
    if (state === undefined) return showUnknownOutcomes(context);
    const text = outcomeText(getRequestOutcome(state));
    return showUnknownOutcomes(context, {
      notice: (
        <Notice>
          <>
            Recorded for “{escapeMisleadingCharacters(actionTitle(state))}”: {escapeMisleadingCharacters(text)}.
          </>
        </Notice>
      ),
    });
  });

  app.post('/unknown/:id', async (context) => {
    const id = context.req.param('id');
    const { outcome, reason, url = '' } = await context.req.parseBody();
    if (
      (outcome !== 'happened' && outcome !== 'did_not_happen') ||
      typeof reason !== 'string' ||
      typeof url !== 'string'
    ) {
      return showUnknownOutcomes(context, INCOMPLETE);
    }
    const seenAt = url.trim();
    const result = await runOrderWithNotice(async () => {
      const found = proveSettlement(context.get('session').token, id, {
        outcome,
        reason,
        ...(seenAt !== '' && { url: seenAt }),
      });
      const answer = await mandate.reconcile(id, found);
      return { outcome: answer.outcome, message: 'message' in answer ? answer.message : 'Recorded.' };
    });
    if (result.status === 200) return context.redirect(`/unknown?settled=${encodeURIComponent(id)}`, 303);
    return showUnknownOutcomes(context, result, { id, reason, url });
  });

  async function showUnknownOutcomes(
    context: Context<PageEnv>,
    { notice, status = 200 }: PageNotice = {},
    refused?: OutcomeFormInput,
  ): Promise<Response> {
    const actions = await store.requests.listStates({ openStatus: 'needs_reconciliation', limit: PAGE });
    return context.html(
      <UnknownOutcomesPage {...{ viewer: context.get('viewer'), actions, notice, refused }} />,
      status,
    );
  }
}
