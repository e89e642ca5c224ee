// Forwards connections to HOST PORT, and holds what a client sends for a millisecond. Prints its own port.
import { connect, createServer } from 'node:net';

const [host, port] = process.argv.slice(2);
const proxy = createServer({ noDelay: true }, (client) => {
  const server = connect({ host, port: Number(port), noDelay: true });
  client.on('data', (bytes) => setTimeout(() => server.write(bytes), 1));
  server.pipe(client);
  for (const event of ['error', 'close']) {
    client.on(event, () => server.destroy());
    server.on(event, () => client.destroy());
  }
});
proxy.listen(0, '127.0.0.1', () => process.stdout.write(`${proxy.address().port}\n`));
// Also ends when the benchmark was killed.
process.stdin.on('end', () => process.exit()).resume();
