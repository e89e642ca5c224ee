import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
let file: string;
beforeAll(async () => {
  cli = await openCli();
  file = join(cli.folder, 'pipeline.yaml');
  const agent = '{ id: reader, command: [sh], objective: Read it., minConfidence: 0.8 }';
  await writeFile(file, `name: read\nstages:\n  - { kind: agent, name: read, agent: ${agent} }\n`);
});
afterAll(async () => cli.remove());

it('refuses the command "constructor" like other unknown ones', async () => {
  expect(await cli.run(['constructor'])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining("unknown command 'constructor'") as string,
  });
});

it('refuses a day that the calendar does not have', async () => {
  const { exitCode, stderr } = await cli.run(
    'agents promote bot T2 --reason x --until 2999-02-31T00:00:00Z'.split(' '),
  );

  expect(exitCode).toBe(2);
  expect(stderr).toEqual(expect.stringContaining("date doesn't exist"));
});

it('asks for the zone of a schedule if that of the machine has no name', async () => {
  const { exitCode, stderr } = await cli.run(['schedule', file, '--cron', '0 2 * * *'], { env: { TZ: 'CEST-2' } });

  expect(exitCode).toBe(2);
  expect(stderr).toEqual(expect.stringMatching(/TZ=CEST-2[^]*--time-zone/));
});

it.each(['0 2 * * *', '@every 2h'])('names the missing quotes around %s', async (times) => {
  const { exitCode, stderr } = await cli.run(['schedule', file, '--cron', ...times.split(' ')]);

  expect(exitCode).toBe(2);
  expect(stderr).toEqual(expect.stringContaining('quotes'));
});

it('warns of a minConfidence without an overseer', async () => {
  const { exitCode, stderr } = await cli.run(['check', file]);

  expect(exitCode).toBe(0);
  expect(stderr).toEqual(expect.stringMatching(/minConfidence.*overseer/));
});
