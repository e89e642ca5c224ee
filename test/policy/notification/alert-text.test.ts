import { expect, it } from 'vitest';
import type { LedgerFact } from '../../../src/contract/ledger.ts';
import { undeliveredFacts } from '../../../src/notifications/delivery-facts.ts';
import type { Channels } from '../../../src/notifications/channels.ts';
import { operatorAlertMail } from '../../../src/policy/notification/alert-text.ts';
import { createNotificationForFact } from '../../../src/policy/notification/fact-notification.ts';
import { warnOfBudget } from '../../../src/policy/warnings.ts';

const time = '2021-03-01T12:00:00.000Z';
const toAlert = ([fact]: LedgerFact[]) => ({ id: 'n1', ...createNotificationForFact(fact!)! });

it('names an undelivered request without its ID and priority', () => {
  const about = { id: 'n0', run: 'r1', agent: null, subject: 'q1', message: '', details: {} };
  const asked = { ...about, class: 'approval_required', priority: 'P1' } as const;
  const alert = toAlert(
    undeliveredFacts(asked, { over: [], pending: [] }, 2, { hostsByChannel: {} } as Channels, time),
  );

  const { summary } = operatorAlertMail(alert, { requestId: 'q1', name: 'Refund $&5', link: undefined });

  expect(summary).toMatch(/^“Refund \$&5” was delivered over 0 of 2/);
});

it('gives the raw maximum of a budget only in the details', () => {
  const budget = { name: 'b', amount: 14_000, max: 15_000, seconds: 60, text: '15000 of input.amount per 1m' };

  const { subject, summary, text } = operatorAlertMail(toAlert(warnOfBudget({ agent: 'support', time }, budget, 0)));

  expect(subject).toBe('[Mandate] Agent support has used at least 80 % of a budget.');
  expect(summary).not.toContain('15000');
  expect(text).toMatch(/\nbudget +15000 of input\.amount per 1m\n$/);
});
