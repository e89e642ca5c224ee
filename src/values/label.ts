const ACRONYM =
  /(?<=^| )(api|cpu|crm|csv|db|dns|html|https?|id|ip|json|mr|pdf|pr|sha|sku|sms|ssh|uri|url|uuid|vm|xml|yaml)(s?)(?= |$)/gi;

/** Returns `Paid with` for `paidWith` and `paid_with`. Other names stay as they are. */
export function toLabel(name: string): string {
  if (!/^[a-z][a-z\d]*(?:_[a-z\d]+|[A-Z][a-z\d]+)*$/.test(name)) return name;
  const words = name.split(/_|(?=[A-Z])/).map((word) => word.toLowerCase());
  const text = words.map((word) => (/^(?:id|url|sql|iban)$/.test(word) ? word.toUpperCase() : word)).join(' ');
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Returns `Create payout` and `billing` for `billing/create_payout`. */
export function labelTool(tool: string): { readonly label: string; readonly server: string | undefined } {
  const [, server, name = tool] = /^(?:mcp__)?(.+?)(?:__|\/)(.+)$/s.exec(tool) ?? [];
  return { label: toLabel(name), server };
}

/** Returns `Create payout 25.50 in billing` for `billing/create_payout`. */
export function nameToolInWords(tool: string, amount?: string): string {
  const { server } = labelTool(tool);
  return [nameToolAlone(tool), amount, server && `in ${server}`].filter((part) => part !== undefined).join(' ');
}

/** Returns `Merge PR` for `gitea/merge_pr`. */
export function nameToolAlone(tool: string): string {
  const { label } = labelTool(tool);
  // Notion's tools have names such as `API-post-page`.
  const [, hyphenated] = /^(?:API-)?([a-z\d]+(?:-[a-z\d]+)+)$/.exec(label) ?? [];
  const words = hyphenated === undefined ? label : toLabel(hyphenated.replaceAll('-', '_'));
  return capitalizeAcronyms(words);
}

/** Returns `Merge PRs` for `Merge prs`. `toLabel` knows fewer, because stored titles are found by rendering them again. */
export function capitalizeAcronyms(words: string): string {
  return words.replace(ACRONYM, (_, acronym: string, plural: string) => acronym.toUpperCase() + plural);
}
