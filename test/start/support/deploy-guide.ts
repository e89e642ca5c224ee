import { readFileSync } from 'node:fs';

const GUIDE = readFileSync(new URL('../../../docs/operations/deploy.md', import.meta.url), 'utf8');

/** Returns the first code block of the deployment guide that contains `text`. */
export function quoteGuide(text: string): string {
  const blocks = Array.from(GUIDE.matchAll(/^( *)```\w+\n(.*?)^ *```$/gms), ([, indent, code = '']) =>
    code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  );
  const found = blocks.find((code) => code.includes(text));
  if (found === undefined) throw new Error(`No code block in deploy.md contains "${text}".`);
  return found;
}
