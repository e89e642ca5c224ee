import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { readTypedDecision, InputLines } from '../../../src/cli/run/typed-lines.ts';

describe('a typed line', () => {
  it.each([
    ['approve', { verdict: 'approve' }],
    ['  approve  ', { verdict: 'approve' }],
    ['approve because  it is  right ', { verdict: 'approve', reason: 'it is  right' }],
    ['reject because no', { verdict: 'reject', reason: 'no' }],
    ['deploy-eu: approve because EU', { verdict: 'approve', reason: 'EU' }],
  ])('is a decision: %j', (line, decision) => {
    expect(readTypedDecision(line)).toEqual({ ok: true, decision });
  });

  it.each(['Approve', 'approve it', 'deploy: it', 'approve because', 'approve\u0000', 'reject', 'y', ''])(
    'is not a decision: %j',
    (line) => {
      expect(readTypedDecision(line)).toMatchObject({ ok: false });
    },
  );

  it.each([
    ['the controls of a terminal', '\u009b2J\u202eevorppa'],
    ['a very long word', 'x'.repeat(1_000_000)],
    ['many spaces', `approve because ${' '.repeat(1_000_000)}.`],
    ['a very long reason', `approve because ${'x'.repeat(1_000_000)}`],
  ])('is answered with a short, escaped line if it contains %s', (_, line) => {
    const read = readTypedDecision(line);

    const message = read.ok ? '' : read.message;
    expect(message).toMatch(/^Not a decision: /);
    expect(message).not.toMatch(/\p{C}/u);
    expect(message.length).toBeLessThan(250);
  });

  it('is shortened in the answer', () => {
    expect(readTypedDecision(`${'a'.repeat(59)}bcd`)).toEqual({
      ok: false,
      message: `Not a decision: "${'a'.repeat(59)}b...". Type "approve", "approve because REASON" or "reject because REASON".`,
    });
  });
});

it('ignores lines that were typed before the question', async () => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(terminal as unknown as typeof process.stdin);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const strays: string[] = [];
  const lines = new InputLines((line) => strays.push(line));

  lines.startPromptingAtTerminal();
  terminal.write('approve\rapprove\rappr');
  await setImmediate();
  const first = lines.takeLine();
  lines.cancelPrompt();
  terminal.write('appr');
  await setImmediate();
  lines.startPromptingAtTerminal();
  terminal.write('reject because no\r');
  await setImmediate();
  const second = lines.takeLine();
  lines.closeStandardInput();
  vi.restoreAllMocks();

  expect({ first, second, strays }).toEqual({ first: 'approve', second: 'reject because no', strays: ['approve'] });
});
