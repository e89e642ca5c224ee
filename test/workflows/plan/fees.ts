import { AuditedOffboarding } from '../../operations/plan/world.ts';
import { tool } from '../workflow-agent/model.ts';
import { ANA, type Setup, type World } from '../workflow-agent/world.ts';

const KINDS = ['charge_fee', 'send_email'];
const RULES = `
version: 2
approvers: [ana, fay]
deny:
  - { tool: charge_fee, when: input.amount > 10000, because: a fee is at most 100 euros }
ask:
  - tool: charge_fee
    editable: [amount]
    title: Charge {{ input.customer }} {{ input.amount }}
    show: { Amount: { money: input.amount, currency: EUR, cents: true } }
  - { tool: send_email, editable: [body, to] }
`;

export const BOTH_APPROVE = { approvers: [{ id: 'ana' }, { id: 'fay' }], rule: { quorum: 2 } };

export const charge = (customer: string, amount = 3000) =>
  tool('charge_fee', { target: { customer }, payload: { amount } });
export const remind = (customer: string, body = 'We have added a fee of 30.00 EUR.') =>
  tool('send_email', { target: { customer }, payload: { body, to: ['books@example.org'] } });

/** An agent that charges late fees and writes to the customers. Approvers may correct amounts, texts and recipients. */
export class Fees extends AuditedOffboarding {
  protected override readonly kinds = { names: KINDS, module: new URL('fixtures/fee-kinds.mjs', import.meta.url) };

  override open({ config, ...options }: Parameters<World['open']>[0] = {}): Promise<void> {
    const rules = { kinds: KINDS, file: 'rules.yaml' };
    return super.open({ ...options, files: { 'rules.yaml': RULES }, config: { ...config, rules } });
  }

  override start({ approval = ANA }: Setup = {}) {
    const actions = KINDS.map((kind) => ({ kind, approval: 'rules' as const }));
    const plan = { agent: true, exact: true, approval } as NonNullable<Setup['stage']>['plan'];
    return super.start({ agent: { objective: 'Charge the late fees.' }, stage: { plan, actions } });
  }
}
