// A pretend bank: POST makes a payment, and GET lists them. It doesn't detect duplicates, so a retry would pay twice.
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

/** @typedef {{ reference: string, order: string, amount: number, method: 'card' | 'transfer' }} Payment */

const ORDER_WITH_EXPIRED_CARD = 'order-19';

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

  /**
   * @param {Payment} payment
   * @param {import('node:http').ServerResponse} response
   */
  function pay(payment, response) {
    if (payment.method === 'card' && payment.order === ORDER_WITH_EXPIRED_CARD) {
      response.writeHead(402).end('card_expired');
      return;
    }
    appendFileSync(file, `${JSON.stringify(payment)}\n`);
    // The first payment never gets a response, which gives the demo time to kill its sender.
    if (readStatement().length === 1) server.emit('paid', payment);
    else response.end();
  }

  const server = createServer((request, response) => {
    if (request.method !== 'POST') response.end(JSON.stringify(readStatement()));
    else
      json(request)
        .then((body) => pay(/** @type {Payment} */ (body), response))
        .catch(() => response.writeHead(400).end());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  const firstPayment = once(server, 'paid').then(([payment]) => payment);
  return { url: `http://127.0.0.1:${port}/payments`, firstPayment, readStatement };
}
