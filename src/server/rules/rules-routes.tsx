import type { Context } from 'hono';
import { asText } from '../../values/own-value.ts';
import { toAudience } from '../frame/clock.ts';
import { sendNotFound } from '../frame/message.tsx';
import { parsePeriodQuery } from '../record/period.tsx';
import type { Page, PageEnv } from '../routes.ts';
import { readRulesRecord } from './rule-record.ts';
import { listShownRules } from './rule-sets.ts';
import { RuleSetPage, RulesPage } from './rules.tsx';
import { tryCall } from './try-call.ts';
import type { TrialCall } from './try-rules.ts';
import { hasLocalHooks } from '../frame/first-steps.ts';

/** Adds the list of the rules in force, and a page for each set, where people can try a call. */
export function addRulesRoutes(app: Page): void {
  app.get('/rules', async (context) => {
    const options = context.get('options');
    const all = await listShownRules(options);
    const hasProjects = all.some(({ sort }) => sort === 'project');
    const usesBuiltIn = hasProjects || hasLocalHooks(options) || (await options.store.laptops.hasAny());
    const used = all.filter(({ sort }) => usesBuiltIn || sort !== 'built-in');
    return context.html(<RulesPage viewer={context.get('viewer')} all={used} />);
  });

  app.get('/rules/:sort', (context) => showRules(context));

  // A form with GET would put arguments and facts into logs.
  app.post('/rules/:sort', async (context) => {
    const form = await context.req.parseBody();
    const read = (name: string): string => asText(form[name]) ?? '';
    const caller = { agent: read('agent'), session: read('session'), key: read('key') };
    return showRules(context, { tool: read('tool'), input: read('input'), facts: read('facts'), ...caller });
  });

  async function showRules(context: Context<PageEnv>, trial?: TrialCall): Promise<Response> {
    const options = context.get('options');
    const viewer = context.get('viewer');
    const { id: wanted = '', period: length } = context.req.query();
    const all = await listShownRules(options);
    const shown = all.find(({ sort, id }) => sort === context.req.param('sort') && id === wanted);
    if (shown === undefined) {
      const text = 'Mandate has no rules for this agent or project. It may have been removed.';
      return sendNotFound(context, text);
    }
    const period = parsePeriodQuery({ period: length === 'all' ? '30d' : length }, viewer.clock, '7d');
    const record = await readRulesRecord(shown, period.from ?? '', options, toAudience(viewer.clock));
    const tried = trial && { trial, result: await tryCall(shown, trial, options, viewer.isOperator) };
    const seesAll = options.store.visibility === undefined;
    return context.html(<RuleSetPage {...{ viewer, shown, period, record, tried, seesAll }} />);
  }
}
