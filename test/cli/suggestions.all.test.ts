import { expect, it } from 'vitest';
import { createProgram } from '../../src/cli/commands.ts';
import { MEANINGS, suggestCommands } from '../../src/cli/suggestions.ts';

it.for([
  ['stop', ['stop-all', 'pause RUN', 'cancel RUN', 'dev --stop']],
  ['Allow', ['approve REQUEST', 'rules']],
  ['ls', ['inbox', 'runs']],
  ['rejct', []],
  ['constructor', []],
] as const)('suggests commands by the meaning of %s', ([word, commands]) => {
  expect(suggestCommands(word).map(([command]) => command)).toEqual(commands);
});

it('suggests only commands and options that exist, for words that are no commands', async () => {
  const program = await createProgram(() => true);
  const words = Object.keys(MEANINGS).flatMap((each) => each.split(' '));
  const unknown = Object.values(MEANINGS)
    .flat()
    .filter(([line]) => {
      let command = program;
      return !line.split(' ').every((word) => {
        const next = command.commands.find((each) => each.name() === word);
        command = next ?? command;
        return next !== undefined || !/^[a-z-]+$/.test(word) || command.options.some(({ long }) => long === word);
      });
    });

  expect(unknown).toEqual([]);
  expect(program.commands.map((each) => each.name()).filter((name) => words.includes(name))).toEqual([]);
  expect(new Set(words).size).toBe(words.length);
});
