// A support agent with one governed tool. A list of calls stands in for its model.
import { CallError, govern } from 'mandate/tools';

const refund = govern(
  function refund({ order, amount }) {
    console.log(`  the bank pays ${amount} for order ${order}`);
    return { refunded: amount };
  },
  { session: process.argv[2] ?? 'chat-1' },
);

const CALLS = [
  { order: 'A-1', amount: 40 },
  // Models repeat themselves, and so do runs that are resumed.
  { order: 'A-1', amount: 40 },
  { order: 'A-2', amount: 9000 },
  { order: 'A-3', amount: 250 },
];

for (const input of CALLS) {
  console.log(`refund ${JSON.stringify(input)}`);
  if (input === CALLS.at(-1))
    console.log(
      '  This call needs your approval. In another terminal, run "mandate inbox", then "mandate approve ID".',
    );
  try {
    console.log(`  the model reads: ${JSON.stringify(await refund(input))}`);
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    console.log(`  the model reads: ${error.message}`);
    if (error.status === 'invalid' || error.status === 'unreachable') process.exit(1);
  }
}
