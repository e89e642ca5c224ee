import { tool } from 'ai';
import { CallError, govern, NothingHappened, withdraw } from 'mandate-tools';
import { z } from 'zod';

const BANK_URL = process.env.BANK_URL ?? 'http://127.0.0.1:3001';

async function pay({ order, amount }) {
  try {
    const response = await fetch(BANK_URL, { method: 'POST', body: JSON.stringify({ order, amount }) });
    if (!response.ok) throw new Error(`The bank responded with HTTP ${response.status}.`);
    return { status: 'done', order, amount };
  } catch (error) {
    // A refused connection sent nothing. After a timeout or a reset, the bank may have paid.
    if (error.cause?.code !== 'ECONNREFUSED') throw error;
    throw new NothingHappened('The bank is unavailable.', { temporary: true, cause: error });
  }
}

const refund = tool({
  description: 'Refunds an amount for an order.',
  inputSchema: z.object({ order: z.string(), amount: z.number().positive() }),
  execute: pay,
});

export function toolsOf(chatId) {
  const governed = govern({ refund }, { session: chatId, later: true });
  return { refund: withStatus(governed.refund), withdrawRequest: createWithdrawTool(chatId) };
}

/** Turns "waiting", "denied" and the like into results, which the browser can tell from a broken tool. */
function withStatus(governedTool) {
  async function execute(input, options) {
    try {
      return await governedTool.execute(input, options);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      return { status: error.status, message: error.message };
    }
  }
  return { ...governedTool, execute };
}

function createWithdrawTool(chatId) {
  return tool({
    description: 'Withdraws a waiting refund. To correct a refund, withdraw it and read the result first.',
    inputSchema: z.object({ id: z.string().describe('The ID of the waiting call') }),
    async execute({ id }) {
      // The session never comes from the model, so it can't reach another customer's request.
      const { message } = await withdraw({ session: chatId, actionId: id, reason: 'The customer took it back.' });
      return message;
    },
  });
}
