import { createMandate } from '../src/client.ts';
import { startPageServer } from '../src/server/server.ts';
import { createOneTimeSignInToken } from '../src/server/sign-in/session.ts';
import { openStore } from '../src/store/open.ts';

// The page in a process of its own, so that its memory is its alone. Nothing is decided, so it needs no Temporal server.
const store = await openStore({ file: process.argv[2] ?? '' });
const mandate = createMandate({ workflow: {} } as Parameters<typeof createMandate>[0]);
const cancelStandingApproval = (): Promise<undefined> => Promise.resolve(undefined);
const options = { store, mandate, cancelStandingApproval, operators: undefined, auditors: undefined };
const server = await startPageServer(options, '127.0.0.1', 0);

process.on('message', () => {
  globalThis.gc?.();
  process.send?.(process.memoryUsage.rss());
});
// Also when the benchmark was killed.
process.on('disconnect', () => process.exit(0));
process.send?.(`http://127.0.0.1:${server.port}/sign-in#${await createOneTimeSignInToken('ana', store)}`);
