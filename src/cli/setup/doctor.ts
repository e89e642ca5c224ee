import type { Command } from 'commander';
import { escapeControls } from '../../policy/plain-text.ts';
import { EXIT } from '../errors.ts';
import { printAnswer, colors } from '../output.ts';
import { checkSetUp } from './doctor-checks.ts';
import type { Diagnosis } from './diagnosis.ts';

export function addDoctorCommand(program: Command): void {
  program
    .command('doctor')
    .description('check the configuration and suggest fixes')
    .option('--json', 'print one JSON document: [{check, status, detail, todo?}]')
    .addHelpText('after', '\nExample:\n  mandate doctor\n\nExit codes: 0 no problems, 1 at least one problem')
    .action(async ({ json = false }: { json?: boolean }) => {
      const findings = await checkSetUp(process.env);
      printAnswer(json, findings, () => findings.map(findingText).join('\n'));
      process.exitCode = findings.some(({ status }) => status === 'fail') ? EXIT.failed : EXIT.ok;
    });
}

function findingText({ check, status, detail, todo }: Diagnosis): string {
  const mark = { ok: colors.green('ok  '), warn: colors.yellow('warn'), fail: colors.red('fail') }[status];
  return `${mark}  ${check.padEnd(18)}  ${escapeControls(detail)}${todo === undefined ? '' : `; ${escapeControls(todo)}`}`;
}
