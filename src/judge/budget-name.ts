const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|[^\s()]/gs;

/**
 * Returns whether two names of budgets differ only in spelling: spaces, quotes, parentheses, `100.0` for `100`, or
 * `input["to"]` for `input.to`. Uses are stored under the name that their line had at the time.
 */
export function isSameBudget(a: string, b: string): boolean {
  return a === b || normalize(a) === normalize(b);
}

function normalize(name: string): string {
  const plain = name.replaceAll(/\s*\[\s*(["'])([a-z_]\w*)\1\s*\]/gi, '.$2').replaceAll(/\bmcp__(\S+?)__/g, '$1/');
  return (plain.match(TOKEN) ?? [])
    .flatMap((token) => {
      if (/^["']./s.test(token)) return `"${token.slice(1, -1).replaceAll(/\\(["'])/g, '$1')}"`;
      return /^\d+\.\d+$/.test(token) ? String(Number(token)) : token.split(/(\.)/).filter((part) => part !== '');
    })
    .join(' ');
}
