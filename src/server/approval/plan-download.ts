import { Readable } from 'node:stream';
import type { Context } from 'hono';
import { createPlanSheet } from '../../display/plan/plan-sheet.ts';
import { showPlan, type ShownPlan } from '../../display/plan/show-plan.ts';
import { showDryRun } from '../../display/run/show-dry-run.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { toAudience } from '../frame/clock.ts';
import { sendNotFound } from '../frame/message.tsx';
import { streamCsvFile, type CsvCell } from '../record/csv.ts';
import type { Page, PageEnv } from '../routes.ts';
import { parseStepNumbers } from './plan-ticks.ts';
import { findApprovalRequest } from './requests.tsx';

export const STEPS_FILE = 'steps.csv';

/** Both routes read through the viewer's store, so they find exactly the plans whose pages that person can open. */
export function addPlanDownloadRoutes(app: Page): void {
  app.get(`/requests/:id/${STEPS_FILE}`, async (context) => {
    const { store } = context.get('options');
    const { clock } = context.get('viewer');
    const found = await findApprovalRequest(store, context.req.param('id'), clock);
    return sendSteps(context, found && (await showPlan(found.item, store, toAudience(clock))));
  });
  app.get(`/runs/:id/plan/${STEPS_FILE}`, async (context) => {
    const audience = toAudience(context.get('viewer').clock);
    const shown = await showDryRun(context.req.param('id'), context.get('options').store, audience);
    return sendSteps(context, shown?.list?.plan);
  });
}

function sendSteps(context: Context<PageEnv>, plan: ShownPlan | undefined): Response | Promise<Response> {
  if (plan === undefined) return sendNotFound(context, 'Plan not found. Check the address, or search the inbox.');
  // The page's script adds the ticks that the viewer hasn't sent yet.
  const ticks = context.req.query('skip');
  const { head, rows } = createPlanSheet(plan.steps, ticks === undefined ? plan.skip : parseStepNumbers(ticks));
  const escape = (cell: CsvCell): CsvCell => (typeof cell === 'string' ? escapeControls(cell) : cell);
  return streamCsvFile(context, head.map(escapeControls), Readable.from(rows.map((row) => row.map(escape))));
}
