// A support chat. Its stand-in for a model cancels each order that the customer names.
import { govern } from 'mandate/tools';
import { cancel, findOrder, Refusal } from './shop.mjs';

const user = { id: 'mia' };
const options = {
  session: `chat-${Date.now()}`,
  watch: process.argv.includes('--watch-only'),
  context: async (input) => ({ user, order: await findOrder(input.order) }),
  nothingHappened: (error) => error instanceof Refusal,
};
const now = govern(cancel, { ...options, waitSeconds: 0 });
const later = govern(cancel, { ...options, waitSeconds: Infinity });

const say = (text) => console.log(`agent: ${text}`);
const apologize = (error) => say(`Sorry. ${error.message}`);

async function answer(input) {
  try {
    say(await now(input));
  } catch (error) {
    if (error.status !== 'waiting') return apologize(error);
    say('A colleague will check this.');
    // The same call joins the request, and the chat goes on meanwhile.
    later(input).then(say, apologize);
  }
}

for (const order of ['A-1', 'B-1', 'A-2', 'A-3', 'A-4']) {
  console.log(`${user.id}: Please cancel ${order}.`);
  await answer({ order });
}
