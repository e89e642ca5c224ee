// A chat that does not wait for you. With --timer, it is the process that runs approved calls.
import { setTimeout as sleep } from 'node:timers/promises';
import { govern, runApproved } from 'mandate/tools';

function refund({ order, amount }) {
  console.log(`  the bank pays ${amount} for order ${order}`);
  return { refunded: amount };
}

const toolsOf = (chatId) => govern({ refund }, { session: chatId, later: true });
const onOutcome = ({ message }) => console.log(`  the chat reads: ${message}`);

if (process.argv[2] === '--timer') {
  // A real timer goes on. This one ends after the first outcome.
  for (;;) {
    try {
      const { delivered } = await runApproved({ tools: toolsOf, onOutcome });
      if (delivered.length > 0) break;
    } catch (error) {
      // If Mandate is down, the next pass tries again.
      if (error.status !== 'unreachable') throw error;
    }
    await sleep(1_000);
  }
} else {
  const tools = toolsOf(process.argv[2] ?? 'chat-1');
  const answer = await tools.refund({ order: 'A-4', amount: 300 }).then(JSON.stringify, (error) => error.message);
  console.log(`  the model reads: ${answer}`);
}
