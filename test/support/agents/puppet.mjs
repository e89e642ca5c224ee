// An agent that passes its messages to and from a test's port. It crashes if the test hangs up.
import { connect } from 'node:net';

const socket = connect({ host: '127.0.0.1', port: Number(process.argv[2]), noDelay: true });
process.stdin.on('end', () => process.exit());
process.stdin.pipe(socket).pipe(process.stdout);
socket.on('error', () => undefined).on('close', () => process.kill(process.pid, 'SIGKILL'));
