import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { drawQrCode } from '../../../src/cli/approval/qr-code.ts';

const draw = (text: string): string[] => stripVTControlCharacters(drawQrCode(text) ?? '').split('\n');

it('draws dark modules as blocks, inside a light margin', () => {
  const lines = draw('ntfy://ntfy.sh/mdt-abcdefghijklmnop');

  expect(lines[0]?.trim()).toBe('');
  expect(lines.at(-1)?.trim()).toBe('');
  expect(lines[1]).toMatch(/^ {2}█▀▀▀▀▀█ .{13} █▀▀▀▀▀█ {2}$/);
});

it('makes larger codes for longer texts, up to 106 bytes', () => {
  expect([17, 18, 53, 78, 106].map((length) => draw('x'.repeat(length))[0]?.length)).toEqual([25, 29, 33, 37, 41]);
  expect(drawQrCode('x'.repeat(107))).toBeUndefined();
});
