// Proposes every invoice that it's given. Yours would have a model read them first.
import { readFile } from 'node:fs/promises';
import { done, propose } from 'mandate/agent';

const invoices = JSON.parse(await readFile(process.argv[2], 'utf8'));
const lines = [];
for (const { amount, ...target } of invoices) {
  const { outcome, reason = outcome } = await propose({ action: { kind: 'pay_invoice', target, payload: { amount } } });
  lines.push(`${target.invoice}: ${outcome === 'completed' ? 'paid' : reason}`);
}
done(lines.join('\n'));
