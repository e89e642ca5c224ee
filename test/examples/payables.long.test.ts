import { cpSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openCli } from '../cli/support/mandate-cli.ts';

it('pays the invoices as the guide says, and nothing in a second run', async () => {
  const cli = await openCli();
  onTestFinished(() => cli.remove());
  const project = join(cli.folder, 'payables');
  cpSync('examples/payables', project, { recursive: true, filter: (file) => !file.endsWith('.log') });
  symlinkSync(resolve('node_modules'), join(project, 'node_modules'));
  const mandate = (...args: string[]) => {
    const running = cli.start(args, { MANDATE_CONFIG: 'mandate.yaml' }, project);
    onTestFinished(() => running.kill());
    return running;
  };

  expect(await mandate('rules').ended()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/1 test pass/) });
  const first = mandate('run', 'pipeline.yaml', '--json');
  const [, id = ''] = await first.sees(/approve ([\w-]{20,})/);
  expect(await mandate('approve', id, '--as', 'lea', '--edit', 'amount=50000').ended()).toMatchObject({ exitCode: 3 });
  expect(await mandate('approve', id, '--as', 'lea').ended()).toMatchObject({ exitCode: 0 });

  expect(JSON.parse((await first.ended()).stdout.split('\n').at(-1)!)).toMatchObject({
    effects: [
      { status: 'completed' },
      { status: 'completed' },
      { errorCause: { code: 'denied' } },
      { errorCause: { code: 'key_used' } },
    ],
  });
  expect(await mandate('run', 'pipeline.yaml').ended()).toMatchObject({ exitCode: 0 });
  expect(readFileSync(join(project, 'bank.log'), 'utf8')).toBe(
    'Paid 180 to acme for R-1041\nPaid 1200 to acme for R-1042\n',
  );
  expect(await mandate('ledger', 'verify').ended()).toMatchObject({ exitCode: 0 });
});
