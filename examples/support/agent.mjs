// A support chat. Its stand-in for a model cancels each order that the customer names.
import { toolsOf, userOf } from './tools.mjs';

const chatId = `chat-${Date.now()}`;
const { cancel } = toolsOf(chatId);

function reply(error) {
  return error.status === 'waiting' ? 'A colleague will check this.' : `Sorry. ${error.message}`;
}

for (const order of ['A-1', 'B-1', 'A-2', 'A-3', 'A-4']) {
  console.log(`${userOf(chatId).id}: Please cancel ${order}.`);
  console.log(`agent: ${await cancel({ order }).catch(reply)}`);
}
