import { readFileSync } from 'node:fs';
import { serve } from '@hono/node-server';
import { createUIMessageStream, createUIMessageStreamResponse, generateId } from 'ai';
import { Hono } from 'hono';
import { listWaiting, withdraw } from 'mandate-tools';
import { runTurn } from './agent.mjs';
import { withChatLock } from './lock.mjs';
import { pollApproved } from './outcomes.mjs';
import { createChat, deleteChat, hasChat, loadMessages, saveMessage } from './store.mjs';

const PAGE = readFileSync(new URL('page.html', import.meta.url), 'utf8');
const app = new Hono();

app.get('/', (c) => c.redirect(`/chats/${createChat()}`));
app.get('/chats/:id', (c) => c.html(PAGE));

// A real application also checks that the chat belongs to the signed-in customer.
app.use('/api/chats/:id', async (c, next) => (hasChat(c.req.param('id')) ? next() : c.notFound()));

app.get('/api/chats/:id', async (c) => {
  const chatId = c.req.param('id');
  // While Mandate is down, the chat loads without its waiting calls.
  const waiting = await listWaiting({ session: chatId, retrySeconds: 1 }).catch(() => null);
  return c.json({ messages: loadMessages(chatId), waiting });
});

app.post('/api/chats/:id', async (c) => {
  const chatId = c.req.param('id');
  const { text } = await c.req.json();
  if (typeof text !== 'string' || text === '') return c.text('Send a JSON object with a text.', 400);

  const execute = ({ writer }) =>
    withChatLock(chatId, async () => {
      saveMessage(chatId, { id: generateId(), role: 'user', parts: [{ type: 'text', text }] });
      await runTurn(chatId, (chunk) => writer.write(chunk));
    });
  return createUIMessageStreamResponse({ stream: createUIMessageStream({ execute }) });
});

app.delete('/api/chats/:id', (c) => {
  const chatId = c.req.param('id');
  return withChatLock(chatId, async () => {
    // If Mandate is down, this throws and the chat stays, so that no request outlives its chat.
    const { tooLate } = await withdraw({ session: chatId, reason: 'The customer deleted the chat.' });
    deleteChat(chatId);
    return c.json({ tooLate });
  });
});

const address = { hostname: '127.0.0.1', port: Number(process.env.PORT ?? 3000) };
serve({ ...address, fetch: app.fetch }, ({ port }) => console.log(`Open http://127.0.0.1:${port}`));
await pollApproved();
