import { govern } from 'mandate-tools';
import { cancel, findOrder, Refusal } from './shop.mjs';

// A real application looks the customer up by the chat.
export const userOf = (_chatId) => ({ id: 'mia' });

/** Returns the governed tools of a chat. The chat and `runApproved` both use them. */
export function toolsOf(chatId) {
  return govern(
    { cancel },
    {
      session: chatId,
      later: true,
      watch: process.argv.includes('--watch-only'),
      context: async (input) => ({ user: userOf(chatId), order: await findOrder(input.order) }),
      nothingHappened: (error) => error instanceof Refusal,
    },
  );
}
