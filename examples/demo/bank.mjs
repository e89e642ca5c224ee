// A pretend bank: POST makes a payment, and GET lists them. It doesn't detect duplicates, so a retry would pay twice.
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

/** @typedef {{ reference: string, order: string, amount: number }} Payment */

/**
 * @param {string} file Stores the payments, one per line.
 * @returns {Promise<{ url: string, firstPayment: Promise<Payment>, readStatement: () => Payment[] }>}
 */
export async function startBank(file) {
  writeFileSync(file, '');

  function readStatement() {
    const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
    return lines.map((line) => JSON.parse(line));
  }

  /** @param {unknown} payment */
  function pay(payment) {
    appendFileSync(file, `${JSON.stringify(payment)}\n`);
    server.emit('paid', payment);
  }

  const server = createServer((request, response) => {
    // A payment never gets a response, which gives the demo time to kill its sender.
    if (request.method === 'POST') json(request).then(pay, () => response.writeHead(400).end());
    else response.end(JSON.stringify(readStatement()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  const firstPayment = once(server, 'paid').then(([payment]) => payment);
  return { url: `http://127.0.0.1:${port}/payments`, firstPayment, readStatement };
}
