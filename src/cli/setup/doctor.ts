import type { Command } from 'commander';
import { EXIT } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { checkSetUp } from './doctor-checks.ts';
import { formatFindings } from './doctor-text.ts';

export function addDoctorCommand(program: Command): void {
  program
    .command('doctor')
    .description('check the configuration and suggest fixes')
    .option('--all', 'print the details of every check')
    .option('--json', 'print one JSON document: [{check, status, detail, todo?, unused?, skipped?}]')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate doctor\n  mandate doctor --all\n\nExit codes: 0 no problems or only warnings, 1 at least one problem',
    )
    .action(async ({ all = false, json = false }: { all?: boolean; json?: boolean }) => {
      const findings = await checkSetUp(process.env);
      printAnswer(json, findings, () => formatFindings(findings, all));
      process.exitCode = findings.some(({ status }) => status === 'fail') ? EXIT.failed : EXIT.ok;
    });
}
