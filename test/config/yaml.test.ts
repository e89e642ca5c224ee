import { expect, it } from 'vitest';
import { decodeTextFile } from '../../src/files/decode-text.ts';
import { parseYaml } from '../../src/files/yaml.ts';

const read = (text: string): unknown => parseYaml('f', text).value;

const TEXT = 'name: größe\ntags: [a, b]\n';
const VALUE = { name: 'größe', tags: ['a', 'b'] };

it.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['Windows line ends', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
  ['old Mac line ends', Buffer.from(TEXT.replaceAll('\n', '\r'))],
])('reads a file in %s', (_, bytes) => {
  expect(read(decodeTextFile('f', bytes))).toEqual(VALUE);
});

it.each([
  ['Latin-1', Buffer.from(TEXT, 'latin1')],
  ['UTF-16 little-endian', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 big-endian', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
  ['UTF-16 without a mark, which is also valid UTF-8', Buffer.from('deny: [git push]\n', 'utf16le')],
])('refuses a file in %s', (_, bytes) => {
  expect(() => decodeTextFile('a.yaml', bytes)).toThrow('a.yaml is not UTF-8 text; save it as UTF-8');
});

it('reads a text that an application has loaded with its byte order mark', () => {
  expect(read(`\uFEFF${TEXT}`)).toEqual(VALUE);
});

it('keeps names unchanged, and merges the mappings that << refers to', () => {
  expect(read('1.10: a\non: b\n0x1: c\n')).toEqual({ '1.10': 'a', on: 'b', '0x1': 'c' });
  expect(read('base: &base { x: 1, y: 1 }\nall: { <<: *base, y: 2 }\n')).toMatchObject({ all: { x: 1, y: 2 } });
});

it.each([
  ['a:\n  b: 1\n\tc: 2', 'f:3:1: the line is indented with a tab; YAML needs spaces'],
  ['a: 1\n```yaml\nb: 2\n```', /^f:2:1: the line is not a field.*Markdown fence/],
  ['// mine\n{ "a": 1 }', /^f:1:1: the line is not a field/],
  ['a: 1\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> x', /^f:2:1: /],
  ['title: {{inputs.product}}', /^f:1:9: .* put it in quotes\)$/],
  ['title: Release: now?', /^f:1:8: .* put it in quotes\)$/],
  ['a: { b: 1, c: 2, b: 3 }', /^f:1:18: this field appears twice/],
  ['a: 1\nb:\u00A02', /^f:2:1: the line has a no-break space/],
  ['- b:\u00A02', /^f:1:3: the line has a no-break space/],
  ['title: *now*', /^f:1:8: there is no anchor .*; quote a value that begins with \*$/],
  ['when: ! input.force', /^f:1:\d+: YAML drops a !/],
  [
    'id: 12345678901234567890',
    'f:1:5: 12345678901234567890 is too large for a number, and would become 12345678901234567000; write it as text: "12345678901234567890"',
  ],
  ['id: 9007199254740993', /would become 9007199254740992/],
  ['a: 1\n\u200Bb: 2', /^f:2:1: the line has a no-break space or a similar character/],
  ['a:\n\u00A0\u00A0- b: 1', /^f:2:1: the line has a no-break space/],
  ['title: Fix #12 today', /^f:1:8: the text after # would be a comment; quote the whole text/],
  ['- Fix #12', /^f:1:3: the text after #/],
  ['a: { title: Fix #12, b: 1 }', /^f:1:13: the text after #/],
  ['channel: #general', /^f:1:\d+: the text after #/],
  ['path: "C:\\new"', /^f:1:7: a backslash within double quotes/],
])('says what to correct in %j', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

it('ignores comments', () => {
  expect(read('a: b # 12\nc: d #todo\ne: # all\n  f: true #1\n')).toEqual({ a: 'b', c: 'd', e: { f: true } });
});

it('reports only the first mistake', () => {
  expect(() => read('a: @home\nb: Fix #12\na: 1')).toThrow(/^f:1:4: [^\n]+$/);
});

it("doesn't repeat the line, which can contain credentials", () => {
  expect(() => read('mail: { password: hunter[1]two }')).toThrow(/^f:1:\d+: (?!.*(?:hunter|two))/s);
});

it('keeps texts that only resemble a mistake', () => {
  expect(read('a: |\n  \tx\n  {{y}}\n  ```\nb: "{{y}}"\nc: Preis:\u00A05\n')).toEqual({
    a: '\tx\n{{y}}\n```\n',
    b: '{{y}}',
    c: 'Preis:\u00A05',
  });
});
