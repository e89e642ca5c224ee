import { expect, it } from 'vitest';
import { createFailure } from '../../src/failures.ts';
import { redactingInterceptor } from '../../src/worker/interceptors.ts';
import { createActivityEnvironment } from '../support/activity-environment.ts';

const SECRET = `ghp_${'0'.repeat(36)}`;

it.each([
  ['an error', () => new Error(`${SECRET} was refused`)],
  ['the cause of a failure', () => createFailure('NothingStarted', 'It was not begun.', new Error(`said ${SECRET}`))],
  ['an error whose message cannot be set', () => new DOMException(`aborted ${SECRET}`, 'AbortError')],
])('a credential leaves no activity in %s', async (_, make) => {
  const environment = createActivityEnvironment({}, { interceptors: [redactingInterceptor] });
  const thrown = make();

  const error = await environment.run(() => Promise.reject(thrown)).catch((caught: unknown) => caught);

  expect(error).toBe(thrown);
  for (let each: unknown = error; each instanceof Error; each = each.cause) {
    expect(`${each.message} ${each.stack}`).not.toContain(SECRET);
  }
});
