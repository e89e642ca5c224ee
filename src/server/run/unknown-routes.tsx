import type { Context } from 'hono';
import pLimit from 'p-limit';
import { proveSettlement } from '../../client/prove-order.ts';
import { INCOMPLETE, Notice, readReason, runOrderWithNotice, type PageNotice } from '../frame/message.tsx';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { createSettledNotice, loadBlockingCalls, MAX_UNKNOWNS } from './unknown-calls.tsx';
import { UnknownOutcomesPage, type OutcomeFormInput } from './unknown.tsx';

const PARALLEL_SETTLEMENTS = 8;

/** Adds the page on which people settle unknown outcomes. */
export function addUnknownOutcomeRoutes(app: Page, { store, mandate }: ServerOptions): void {
  app.get('/unknown', async (context) => {
    const notice = await createSettledNotice(context, store);
    return showUnknownOutcomes(context, notice === undefined ? {} : { notice });
  });

  app.post('/unknown', async (context) => {
    const { outcome, reason } = await context.req.parseBody();
    const ids = (await context.req.formData()).getAll('id').filter((id) => typeof id === 'string');
    if ((outcome !== 'happened' && outcome !== 'did_not_happen') || ids.length > MAX_UNKNOWNS)
      return showUnknownOutcomes(context, INCOMPLETE);
    if (ids.length === 0) {
      const notice = <Notice isBad>Select at least one outcome. Nothing was changed.</Notice>;
      return showUnknownOutcomes(context, { notice, status: 400 });
    }
    const found = { outcome, reason: readReason(reason).replaceAll(/\s+/g, ' ') } as const;
    const results = await pLimit(PARALLEL_SETTLEMENTS).map(ids, (id) => settle(context, id, found));
    // The page lists the outcomes that are still unknown.
    const refused = results.find(({ status }) => status !== 200);
    if (refused !== undefined) return showUnknownOutcomes(context, refused);
    const query = new URLSearchParams(ids.map((id): [string, string] => ['settled', id]));
    return context.redirect(`/${context.req.query('back') === 'inbox' ? 'inbox' : 'unknown'}?${query.toString()}`, 303);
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
    const result = await settle(context, id, { outcome, reason, ...(seenAt !== '' && { url: seenAt }) });
    if (result.status === 200) return context.redirect(`/unknown?settled=${encodeURIComponent(id)}`, 303);
    return showUnknownOutcomes(context, result, { id, reason, url });
  });

  function settle(
    context: Context<PageEnv>,
    id: string,
    found: Parameters<typeof proveSettlement>[2],
  ): Promise<PageNotice> {
    return runOrderWithNotice(async () => {
      const answer = await mandate.reconcile(id, proveSettlement(context.get('session').token, id, found));
      return { outcome: answer.outcome, message: 'message' in answer ? answer.message : 'Recorded.' };
    });
  }

  async function showUnknownOutcomes(
    context: Context<PageEnv>,
    { notice, status = 200 }: PageNotice = {},
    refused?: OutcomeFormInput,
  ): Promise<Response> {
    const [blocking, groups] = await Promise.all([
      loadBlockingCalls(store, context.get('viewer').clock),
      store.unknownCalls.listGroups(),
    ]);
    const actions = await store.requests.listStates({ ids: groups.flatMap(({ ids }) => ids), limit: MAX_UNKNOWNS });
    const runs = await store.runs.readNames(actions.flatMap(({ draft }) => draft?.request.run ?? []));
    return context.html(
      <UnknownOutcomesPage {...{ viewer: context.get('viewer'), blocking, groups, actions, runs, notice, refused }} />,
      status,
    );
  }
}
