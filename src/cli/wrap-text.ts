const WIDTH = 80;

/** Breaks a text at spaces into lines of 80 columns. The lines after the first are indented as far as its label. */
export function wrapText(label: string, text: string): string {
  return fillLines(label, text.split(' '));
}

/** Like `wrapText` for names that are joined with commas. Keeps each name in one line. */
export function wrapList(label: string, names: readonly string[]): string {
  return fillLines(
    label,
    names.map((name, index) => (index < names.length - 1 ? `${name},` : name)),
  );
}

function fillLines(label: string, pieces: readonly string[]): string {
  const lines: string[] = [];
  for (const piece of pieces) {
    const last = lines.at(-1);
    if (last === undefined || label.length + last.length + piece.length >= WIDTH) lines.push(piece);
    else lines[lines.length - 1] = `${last} ${piece}`;
  }
  return label + lines.join(`\n${' '.repeat(label.length)}`);
}
