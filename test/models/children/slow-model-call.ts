// Calls the model in its argument on a clock that this program advances, and prints when the call ended.
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { MockActivityEnvironment } from '@temporalio/testing';
import { ModelSettings } from '../../../src/contract/agent/model.ts';
import { callModel } from '../../../src/integrations/models/call-model.ts';
import { KEY_ENV } from '../support/strict-provider.ts';

let nowMs = 0;
const timers = new Set<{ dueMs: number; fire(): void }>();

// Node's mock timers ignore `refresh`, which drives the timeouts of fetch.
function startTimer(repeats: boolean, callback: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]) {
  const timer = {
    dueMs: 0,
    ref: () => timer,
    unref: () => timer,
    refresh() {
      timer.dueMs = nowMs + delayMs;
      timers.add(timer);
      return timer;
    },
    fire() {
      if (repeats) timer.refresh();
      else timers.delete(timer);
      callback(...args);
    },
  };
  return timer.refresh();
}

const activity = new MockActivityEnvironment();
Object.assign(globalThis, {
  setTimeout: startTimer.bind(undefined, false),
  setInterval: startTimer.bind(undefined, true),
  clearTimeout: timers.delete.bind(timers),
  clearInterval: timers.delete.bind(timers),
});

let ended = {};
const request = {
  version: 1 as const,
  system: 'Work.',
  messages: [{ role: 'user' as const, content: 'Go.' }],
  tools: [],
};
const settings = ModelSettings.parse(JSON.parse(process.argv[2] ?? ''));
void activity.run(async () => {
  const outcome = await callModel(settings, KEY_ENV, request);
  ended = { endedMs: nowMs, ...('failure' in outcome && { failure: outcome.failure }) };
});

// The test writes a line once the request has arrived.
await once(process.stdin, 'data');
while (nowMs < 660_000) {
  nowMs += 100;
  for (const timer of timers) if (timer.dueMs <= nowMs) timer.fire();
  await setImmediate();
}
process.stdout.write(JSON.stringify(ended), () => process.exit());
