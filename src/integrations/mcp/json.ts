import { randomUUID } from 'node:crypto';

// `JSON.parse` rounds large integers and keeps only the last of two equal keys. Other parsers do neither.

const MARK = randomUUID();
const MARKED = new RegExp(`"${MARK}([^"]+)"`, 'g');

/** Changes the value of a valid JSON text. Its numbers keep their spelling. */
export function rewriteJson(text: string, change: (value: never) => unknown): string {
  return JSON.stringify(change(parseMarked(text) as never)).replaceAll(MARKED, '$1');
}

/** Returns a value for {@link rewriteJson}, in which texts stand for the numbers that would change. */
export function parseMarked(text: string): unknown {
  return JSON.parse(
    replaceNumbers(text, (number) => (String(Number(number)) === number ? number : `"${MARK}${number}"`)),
  );
}

/** Parses a valid JSON text. Integers that a number cannot hold, such as 1e400, become texts. */
export function parseExactly(text: string): unknown {
  const isLarge = (number: string): boolean =>
    !(/^-?\d{16,}$/.test(number) ? Number.isSafeInteger : Number.isFinite)(Number(number));
  return JSON.parse(replaceNumbers(text, (number) => (isLarge(number) ? `"${number}"` : number)));
}

/** Returns a key that an object of a valid JSON text has twice. */
export function findDuplicateKey(text: string): string | undefined {
  const objects: Set<string>[] = [];
  let last = '';
  for (const [token] of scan(text)) {
    if (token === '{') objects.push(new Set());
    else if (token === '}') objects.pop();
    else if (token === ':') {
      const key = JSON.parse(last) as string;
      if (objects.at(-1)?.has(key)) return key;
      objects.at(-1)?.add(key);
    }
    last = token;
  }
  return undefined;
}

function replaceNumbers(text: string, replace: (number: string) => string): string {
  let [result, copied] = ['', 0];
  for (const [token, index] of scan(text)) {
    const replacement = /^[-\d]/.test(token) ? replace(token) : token;
    if (replacement === token) continue;
    result += text.slice(copied, index) + replacement;
    copied = index + token.length;
  }
  return result + text.slice(copied);
}

/** Yields strings, numbers, braces and colons. A pattern for whole strings would overflow the stack on long ones. */
function* scan(text: string): Generator<[token: string, index: number]> {
  const pattern = /["{}:]|-?\d[\d.e+-]*/gi;
  for (let found; (found = pattern.exec(text)) !== null;) {
    if (found[0] === '"') pattern.lastIndex = findStringEnd(text, found.index);
    yield [text.slice(found.index, pattern.lastIndex), found.index];
  }
}

function findStringEnd(text: string, start: number): number {
  for (let quote = text.indexOf('"', start + 1); quote !== -1; quote = text.indexOf('"', quote + 1)) {
    let before = quote - 1;
    while (text[before] === '\\') before -= 1;
    if ((quote - before) % 2 === 1) return quote + 1;
  }
  return text.length;
}
