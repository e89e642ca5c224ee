import { expect, it } from 'vitest';
import { decodeTextFile } from '../../src/files/decode-text.ts';
import { parseYaml } from '../../src/files/yaml.ts';

const read = (text: string): unknown => parseYaml('f', text).value;

const TEXT = 'name: größe\ntags: [a, b]\n';
const VALUE = { name: 'größe', tags: ['a', 'b'] };

it.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16 little-endian', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 big-endian', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
  ['UTF-16 without a mark', Buffer.from(TEXT, 'utf16le')],
  ['Windows line ends', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
  ['old Mac line ends', Buffer.from(TEXT.replaceAll('\n', '\r'))],
])('reads a file in %s', (_, bytes) => {
  expect(read(decodeTextFile(bytes))).toEqual(VALUE);
});

it('names the first line in an encoding that it would have to guess', () => {
  const bytes = Buffer.from(`title: x\n${TEXT}`, 'latin1');

  expect(() => decodeTextFile(bytes)).toThrow('line 2 is not in UTF-8; save the file in UTF-8');
});

it('keeps names unchanged, and merges the mappings that << refers to', () => {
  expect(read('1.10: a\non: b\n0x1: c\n')).toEqual({ '1.10': 'a', on: 'b', '0x1': 'c' });
  expect(read('base: &base { x: 1, y: 1 }\nall: { <<: *base, y: 2 }\n')).toMatchObject({ all: { x: 1, y: 2 } });
});

it.each([
  ['a: 1\n```yaml\nb: 2\n```', 'f:2:1: the line is a Markdown fence; remove the fences at the start and at the end'],
  ['a:\n  b: 1\n\tc: 2', 'f:3:2: the line is indented with a tab; YAML needs spaces'],
  ['a: 1\nb:\u00A02', /^f:2:1: the line has a no-break space/],
  ['- b:\u00A02', /^f:1:3: the line has a no-break space/],
  ['title: {{inputs.product}}', /^f:1:1: quote a value that begins with {{/],
  ['title: {{inputs.product}} is ready', /^f:1:1: quote a value that begins with {{/],
  ['command: [node, {{inputs.file}}]', /^f:1:1: quote a value that begins with {{/],
  ['title: Release: now?', /^f:1:8: quote a value that contains a colon and a space/],
  ['path: "C:\\Users"', /^f:1:\d+: a backslash within double quotes .* single quotes/],
  ['title: *now*', /^f:1:8: there is no anchor .*; quote a value that begins with \*$/],
  ['title: @home', /^f:1:8: .*@; quote the text$/],
  [
    'id: 12345678901234567890',
    'f:1:5: 12345678901234567890 is too large for a number, and would become 12345678901234567000; write it as text: "12345678901234567890"',
  ],
  ['id: 9007199254740993', /would become 9007199254740992/],
  ['name:x\nb: 1', /^f:1:1: the name of a field needs a space after its colon$/],
  ['a:\n  -b: 1\n   c: 2', /^f:2:3: a list item needs a space after its hyphen$/],
  ['a: 1\n  b: 2', /^f:2:3: the line continues the text of the previous line; indent the line like the field above$/],
  ['a: "x\nb: 1', 'f:1:4: the opening quote has no closing quote; add the closing quote'],
  ["title: 'It's out'", /^f:1:12: there is text after the closing quote; .* 'It''s'$/],
  ['title: “Release: now”', /^f:1:8: the line has typographic quotes/],
  ['a: { b: {{inputs.b}} }', /^f:1:1: quote a value that begins with {{/],
  ['a: 1\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> x', /^f:2:1: the line is a Git conflict marker/],
  ['// mine\na: 1', /^f:1:1: a comment begins with #/],
  ['a: 1\n\u200Bb: 2', /^f:2:1: the line has a no-break space or a similar character/],
  ['a:\n\u00A0\u00A0- b: 1', /^f:2:1: the line has a no-break space/],
  ['title: Fix #12 today', /^f:1:8: the text after # would be a comment; quote the whole text/],
  ['- Fix #12', /^f:1:3: the text after #/],
  ['a: { title: Fix #12, b: 1 }', /^f:1:1: the text after #/],
  ['channel: #general', /^f:1:\d+: the text after #/],
  ['path: "C:\\new"', /^f:1:7: a backslash within double quotes/],
])('says what to correct in %j', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

it('ignores comments, and code within a text, where another line is wrong', () => {
  expect(read('a: b # 12\nc: d #todo\ne: # all\n  f: true #1\n')).toEqual({ a: 'b', c: 'd', e: { f: true } });
  expect(() => read('a: |\n  // code\n  -b: 1\nc: @home')).toThrow(/^f:4:4: .*@; quote the text$/);
});

it('keeps texts that only resemble a mistake', () => {
  expect(read('a: |\n  \tx\n  {{y}}\n  ```\nb: "{{y}}"\nc: Preis:\u00A05\n')).toEqual({
    a: '\tx\n{{y}}\n```\n',
    b: '{{y}}',
    c: 'Preis:\u00A05',
  });
});
