const queues = new Map();

/** Runs `work` once the chat's earlier work has ended. With several servers, take a lock in your database instead. */
export async function withChatLock(chatId, work) {
  const previous = queues.get(chatId) ?? Promise.resolve();
  const current = previous.then(work, work);
  queues.set(chatId, current);
  try {
    return await current;
  } finally {
    if (queues.get(chatId) === current) queues.delete(chatId);
  }
}
