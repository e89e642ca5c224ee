// Runs a plug-in in a thread. Plain JavaScript, because a thread cannot load TypeScript.
import { parentPort, workerData } from 'node:worker_threads';
import { importModule } from '../../lib/import-module.cjs';

const { module, asked } = workerData;

try {
  const { handle } = await importModule(module);
  if (typeof handle !== 'function') throw new TypeError('it exports no function called handle');
  tell({ loaded: true });
  if (asked !== undefined) {
    // Copies only known fields, since the result may contain values that cannot be sent.
    const { intervention, note, reason, substitute, approval } = await handle(asked);
    tell({ given: { intervention, note, reason, substitute, approval } });
  }
} catch (error) {
  tell({ fault: textOf(error) });
}

function tell(message) {
  // The rule is about windows.
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  parentPort.postMessage(message);
}

function textOf(error) {
  try {
    return String(error instanceof Error ? error.message : error);
  } catch {
    return 'it threw a value without a message';
  }
}
