import { Readable } from 'node:stream';
import type { Context } from 'hono';
import { createPlanSheet, STEPS_FILE } from '../../display/plan/plan-sheet.ts';
import { showPlan, type ShownPlan } from '../../display/plan/show-plan.ts';
import { showDryRun } from '../../display/run/show-dry-run.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { toAudience } from '../frame/clock.ts';
import { sendNotFound } from '../frame/message.tsx';
import { streamCsvFile, type CsvCell } from '../record/csv.ts';
import type { Page, PageEnv } from '../routes.ts';
import { findApprovalRequest } from './requests.tsx';
import { readPlanForm, showEditedPlan, showRequest } from './show-request.tsx';

/** The routes read through the viewer's store, so they find exactly the plans whose pages that person can open. */
export function addPlanDownloadRoutes(app: Page): void {
  app.get(`/requests/:id/${STEPS_FILE}`, async (context) => {
    const { store } = context.get('options');
    const { clock } = context.get('viewer');
    const found = await findApprovalRequest(store, context.req.param('id'), clock);
    return sendSteps(context, found && (await showPlan(found.item, store, toAudience(clock))));
  });
  // The decision's form has the ticks and edits that the viewer hasn't sent yet.
  app.post(`/requests/:id/${STEPS_FILE}`, async (context) => {
    const options = context.get('options');
    const found = await findApprovalRequest(options.store, context.req.param('id'), context.get('viewer').clock);
    if (found === undefined) return sendSteps(context, undefined);
    const form = await context.req.parseBody();
    const typed = await readPlanForm(context, found, form);
    // The file would have the old value in place of one that can't be read.
    if (typeof typed?.problem === 'object')
      return showRequest(context, options, found.item.requestId, { error: typed.problem, status: 400, entered: form });
    return sendSteps(context, await showEditedPlan(context, found, typed));
  });
  app.get(`/runs/:id/plan/${STEPS_FILE}`, async (context) => {
    const audience = toAudience(context.get('viewer').clock);
    const shown = await showDryRun(context.req.param('id'), context.get('options').store, audience);
    return sendSteps(context, shown?.list?.plan);
  });
}

function sendSteps(context: Context<PageEnv>, plan: ShownPlan | undefined): Response | Promise<Response> {
  if (plan === undefined) return sendNotFound(context, 'Plan not found. Check the address, or search the inbox.');
  const { head, rows } = createPlanSheet(plan.steps, plan.skip);
  const escape = (cell: CsvCell): CsvCell => (typeof cell === 'string' ? escapeControls(cell) : cell);
  return streamCsvFile(context, head.map(escapeControls), Readable.from(rows.map((row) => row.map(escape))));
}
