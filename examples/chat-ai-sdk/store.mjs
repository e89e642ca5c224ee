// Each message is its own row, so saving one never overwrites another.
import { DatabaseSync } from 'node:sqlite';

const database = new DatabaseSync('chats.db');
database.exec(`
  CREATE TABLE IF NOT EXISTS chats (id TEXT PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS messages (
    position INTEGER PRIMARY KEY,
    id TEXT NOT NULL UNIQUE,
    chat TEXT NOT NULL REFERENCES chats ON DELETE CASCADE,
    json TEXT NOT NULL
  );
`);

export function createChat() {
  const chatId = crypto.randomUUID();
  database.prepare('INSERT INTO chats VALUES (?)').run(chatId);
  return chatId;
}

export function hasChat(chatId) {
  return database.prepare('SELECT 1 FROM chats WHERE id = ?').get(chatId) !== undefined;
}

export function deleteChat(chatId) {
  database.prepare('DELETE FROM chats WHERE id = ?').run(chatId);
}

export function loadMessages(chatId) {
  const rows = database.prepare('SELECT json FROM messages WHERE chat = ? ORDER BY position').all(chatId);
  return rows.map(({ json }) => JSON.parse(json));
}

/** Does nothing if a message with this ID is already stored. */
export function saveMessage(chatId, message) {
  database
    .prepare('INSERT INTO messages (id, chat, json) VALUES (?, ?, ?) ON CONFLICT (id) DO NOTHING')
    .run(message.id, chatId, JSON.stringify(message));
}
