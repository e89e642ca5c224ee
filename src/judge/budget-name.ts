const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|[^\s()]/gs;

/**
 * Returns the name under which the uses of a budget are stored. It ignores the spelling of the line: spaces, quotes,
 * parentheses, `100.0` for `100`, or `input["to"]` for `input.to`. A change here needs a migration.
 */
export function toBudgetKey(name: string): string {
  const plain = name.replaceAll(/\s*\[\s*(["'])([a-z_]\w*)\1\s*\]/gi, '.$2').replaceAll(/\bmcp__(\S+?)__/g, '$1/');
  return (plain.match(TOKEN) ?? [])
    .flatMap((token) => {
      if (/^["']./s.test(token)) return `"${token.slice(1, -1).replaceAll(/\\(["'])/g, '$1')}"`;
      return /^\d+\.\d+$/.test(token) ? String(Number(token)) : token.split(/(\.)/).filter((part) => part !== '');
    })
    .join(' ');
}
