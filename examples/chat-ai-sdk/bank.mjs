// A stand-in for the bank. Stop it to see what an outage does to an approved refund.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

async function pay(request, response) {
  console.log(`The bank pays ${await text(request)}`);
  response.end();
}

createServer((request, response) => void pay(request, response)).listen(3001, '127.0.0.1');
