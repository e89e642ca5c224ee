import { fileURLToPath } from 'node:url';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import type { ToolCall } from '../workflow-agent/fixtures/activities.ts';
import { tool } from '../workflow-agent/model.ts';
import { ANA, World, type Setup } from '../workflow-agent/world.ts';

const RULED = ['delete_mailbox', 'pay_expenses'];
const KINDS = ['transfer_files', 'revoke_access', 'archive_mailbox', ...RULED];
const SYSTEMS = 'Slack GitHub Payroll Jira Figma Notion Zoom Salesforce AWS VPN Okta Badges'.split(' ');

const call = (kind: string, target: object = {}, payload: object = {}) =>
  tool(kind, { target: { employee: 'Jonas', ...target }, payload });

export const transfer = () => call('transfer_files', {}, { to: 'Mira' });
/** The system `Broken` fails, and `Unreachable` loses its answer. */
export const revoke = (system: string, reason?: string) => call('revoke_access', { system }, { reason });
export const archive = (employee = 'Jonas') => call('archive_mailbox', { employee });
export const deleteMailbox = (employee = 'Jonas') => call('delete_mailbox', { employee });
export const payExpenses = (claim: string, amount: number) => call('pay_expenses', {}, { claim, amount });

export const fourteenActions = () => [transfer(), ...SYSTEMS.map((system) => revoke(system)), deleteMailbox()];

/** A stage whose agent plans again. */
export const REPLAN = { stage: { plan: { agent: true, exact: true, replan: true, approval: ANA } } } satisfies Setup;

/** An agent that offboards an employee with an exact plan, which Ana approves. */
export class Offboarding extends World {
  protected override readonly kinds = { names: KINDS, module: new URL('fixtures/kinds.mjs', import.meta.url) };

  override open({ config, ...options }: Parameters<World['open']>[0] = {}): Promise<void> {
    const file = fileURLToPath(new URL('fixtures/mandate.rules.yaml', import.meta.url));
    return super.open({ config: { rules: { kinds: RULED, file }, ...config }, ...options });
  }

  /** `approval` is for the kinds that the rules don't govern. */
  override start({ approval = 'none', agent, stage, ...setup }: Setup = {}) {
    return super.start({
      agent: { objective: 'Offboard Jonas, who leaves on Friday.', ...agent },
      stage: {
        plan: { agent: true, exact: true, approval: ANA },
        actions: KINDS.map((kind) => ({ kind, approval: RULED.includes(kind) ? 'rules' : approval })),
        ...stage,
      },
      ...setup,
    });
  }

  /** Starts a run whose model plans these calls, and waits for the plan's request. */
  async plan(calls: readonly ToolCall[], setup?: Setup) {
    const run = await this.start(setup);
    const planned = await (await run.next()).step(...calls);
    planned.finish('His files go to Mira, and then he loses all access.');
    const planId = await run.request();
    const list = readExactPlan((await run.state(planId))?.question?.approval.action)!;
    return { run, planId, list, answers: planned.results };
  }
}
