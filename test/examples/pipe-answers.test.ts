import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';

const { pipeAnswers } = await import(new URL('../../examples/demo/pipe-answers.mjs', import.meta.url).href);

it.each(['closed', 'silent'])("rejects the demo's change if the input is %s", async (state) => {
  const input = new PassThrough();
  const taskInput = new PassThrough();
  const lines = new EventEmitter();
  pipeAnswers(input, taskInput, lines, 1);

  if (state === 'closed') input.end();
  else lines.emit('line', 'Type approve, or reject because REASON');

  expect(await text(taskInput)).toMatch(/^\nreject because .*no answer was piped in\n$/);
});
