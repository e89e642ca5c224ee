// Makes one governed call and prints its outcome. The bank is a file, which gains a line each time the tool runs.
import { appendFileSync } from 'node:fs';
import { govern } from 'mandate/tools';

const { bank, input, waitSeconds } = JSON.parse(process.argv[2]);

async function pay({ order, amount }) {
  appendFileSync(bank, `${order} ${amount}\n`);
  return { paid: amount };
}

// On a busy machine, a restart takes longer than the default of `retrySeconds`.
const { refund } = govern({ refund: pay }, { session: input.order, waitSeconds, retrySeconds: 120 });
const outcome = await refund(input).catch(({ status, message }) => ({ status, message }));
process.stdout.write(JSON.stringify(outcome));
