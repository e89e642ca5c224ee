import { CLOSER } from './customers/plan.ts';
import { CLERK, PAY_INVOICE } from './invoices/plan.ts';
import { WORKFLOW } from './runs/plan.ts';
import { PAY_WAGE, PAYROLL } from './wages/plan.ts';

/** Some drafts go past everybody. */
export const RULES = `workflows: ${JSON.stringify([WORKFLOW, CLERK, CLOSER, PAYROLL])}
kinds: ${JSON.stringify([PAY_INVOICE, PAY_WAGE])}
rules: { kinds: [${PAY_INVOICE.name}] }
approvals:
  rules:
    irreversible: { allowNone: true, veto: false }
`;

/** The limits in force in a part of the run: tight enough to be hit, loose enough to let drafts through again. */
export const LIMITS = `${RULES}alerts: [log]
hardening:
  cooldown: { seconds: 1 }
  hourlyCap: null
  breaker: { threshold: 3, recoverySeconds: 3, probeLeaseSeconds: 10 }
  thermal: { max: 6, windowSeconds: 10, pauseSeconds: 3 }
  perAgent:
    cooldown: null
    hourlyCap: null
    breaker: { threshold: 2, recoverySeconds: 2, probeLeaseSeconds: 10 }
    thermal: null
`;
