import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';
import { COMPLETED, createHome, TYPED } from './cases.ts';

// The line editor of zsh needs a terminal. Each line is typed at its prompt, because a terminal changes earlier input.
const TYPE_INTO_ZSH = String.raw`
zmodload zsh/zpty
zpty shell zsh -d -i
for line in "$@"; do
  zpty -r shell output '*ready>*'
  zpty -w shell "$line"$'\t\C-a>>completed echo '
done
zpty -r shell output '*ready>*'
zpty -d shell
`;

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
});
afterAll(() => cli.remove());

describe.runIf(inject('hasShells'))('completion of commands, options, choices and files', () => {
  it('works in zsh', async () => {
    const home = await createHome(cli, 'zsh');
    const settings = `eval "$(cat script)"\nbindkey -e\nprecmd() { PS1= }\nzle-line-init() { print 'ready>' }\nzle -N zle-line-init\n`;
    await writeFile(join(home.cwd, '.zshrc'), settings);

    await execa('zsh', ['-f', '-c', TYPE_INTO_ZSH, 'zsh', ...TYPED], home);

    expect((await readFile(join(home.cwd, 'completed'), 'utf8')).trimEnd().split('\n')).toEqual(COMPLETED);
  });

  it('works in fish', async () => {
    const home = await createHome(cli, 'fish');
    const script = 'source script; for line in $argv; echo (complete --do-complete $line | string split -f1 \\t); end';

    const { stdout, stderr } = await execa('fish', ['-c', script, ...TYPED], { ...home, stripFinalNewline: false });

    const offered = stdout.split('\n');
    expect(stderr).toBe('');
    // If no word starts with the typed text, fish also searches the descriptions.
    const completed = TYPED.map((line, index) =>
      line.replace(/\S+$/, (word) => (offered[index]?.startsWith(word) ? offered[index] : word)),
    );
    expect(completed).toEqual(COMPLETED);
  });
});
