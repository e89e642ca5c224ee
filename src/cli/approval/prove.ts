import type { Command } from 'commander';
import type { DecisionRequest } from '../../client.ts';
import { proveDecision } from '../../client/approval/prove-decision.ts';
import { createApiAccessProof } from '../../client/prove-order.ts';
import { signRequest } from '../../client/sign-request.ts';
import { readConfig } from '../../config/config.ts';
import { requestIdOf, TASK_QUEUES } from '../../contract/ids.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toEscapedJson, quoteForShell } from '../../values/plain-text.ts';
import { usageError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { parseEditOptions, addEditOption } from './edits.ts';
import { resolveId } from '../ids.ts';

interface ProveOptions {
  readonly digest: string;
  readonly reason?: string;
  readonly group?: string;
  readonly edit?: readonly string[];
  readonly json?: boolean;
}

export function addProveCommands(program: Command): void {
  const prove = program.command('prove').description("sign a decision, a run's input or an API request offline");
  addEditOption(
    addProveDecisionCommand(prove, 'approve'),
    'a value that is valid JSON is read as JSON, so quote a number to keep it a string',
  )
    .option('--reason <text>', 'show this reason to others, and record it in the ledger (default: none)')
    .addHelpText('after', proveHelpText('approve', ''));
  addProveDecisionCommand(prove, 'reject')
    .requiredOption('--reason <text>', 'show this reason to others, and record it in the ledger')
    .addHelpText('after', proveHelpText('reject', ' --reason "the notes are wrong"'));
  prove
    .command('start')
    .description("sign a run's input to prove that you requested it")
    .argument('<workflow-id>', 'workflow ID that the run will be started with')
    .argument('<file>', 'input for the governedRun workflow, in JSON or YAML; - for standard input')
    .option('--json', 'do not print how to start the run')
    .addHelpText('after', START_HELP)
    .action(printSignedStart);
  prove
    .command('access')
    .description('sign an API request, valid for 15 minutes')
    .addHelpText(
      'after',
      '\nExample:\n  curl -H "Authorization: Bearer $(mandate prove access)" https://mandate.example.org/api/requests',
    )
    .action(() => void process.stdout.write(`${createApiAccessProof(requirePersonalToken())}\n`));
}

const START_HELP = `
Example:
  mandate prove start order-17 input.json > signed.json
  temporal workflow start --type governedRun --task-queue ${TASK_QUEUES.worker} --workflow-id order-17 --input-file signed.json

Your token in MANDATE_TOKEN or MANDATE_TOKEN_FILE signs the input, but is not part of it.
The signature is valid only for this workflow ID and input, and only while your token is valid.`;

function addProveDecisionCommand(prove: Command, verdict: DecisionRequest['verdict']): Command {
  return prove
    .command(verdict)
    .description(`sign the decision to ${verdict} a request`)
    .argument('<id>', 'ID of the request, or of its workflow')
    .requiredOption('--digest <digest>', 'decide on the version of the action with this digest: sha256:...')
    .option('--group <name>', 'vote as a member of this group, if you belong to several (default: your only group)')
    .option('--json', 'do not print how to send the decision')
    .action(async (given: string, options: ProveOptions) =>
      printSignedDecision(await resolveId(requestIdOf(given), 'request', 'change'), verdict, options),
    );
}

function proveHelpText(verdict: string, moreArguments: string): string {
  return `
Example:
  mandate prove ${verdict} 3Vw9hX2bLkqTzYc0dE5fGa --digest sha256:...${moreArguments} > decision.json
  temporal workflow signal --workflow-id approval/3Vw9hX2bLkqTzYc0dE5fGa --name ${verdict} --input-file decision.json

Your token in MANDATE_TOKEN or MANDATE_TOKEN_FILE signs the decision, but is not part of it.
The signed decision can be used once, within 24 hours.`;
}

function requirePersonalToken(): string {
  const { token } = readConfig(process.env);
  if (token !== undefined) return token;
  throw usageError('MANDATE_TOKEN is not set. To sign, set MANDATE_TOKEN or MANDATE_TOKEN_FILE.', {
    field: 'MANDATE_TOKEN',
    hint: 'Operators create personal tokens with: mandate tokens create PERSON',
  });
}

function printSignedDecision(requestId: string, verdict: DecisionRequest['verdict'], options: ProveOptions): void {
  const { digest, reason, group, json = false } = options;
  const edits = parseEditOptions(options.edit);
  // The verdict is the name of the signal, not a part of its payload.
  const { verdict: _verdict, ...payload } = proveDecision(requirePersonalToken(), requestId, {
    verdict,
    digest,
    ...omitUndefined({ reason, group, edits }),
  });
  process.stdout.write(`${toEscapedJson(payload)}\n`);
  if (json) return;
  // The id of a request does not say whether its workflow is approval/ID or action/ID.
  printToStderr(
    `Save this decision as FILE, and send it within 24 hours to the workflow of the run or of the request: temporal workflow signal --workflow-id WORKFLOW_ID --name ${verdict} --input-file FILE`,
  );
}

async function printSignedStart(workflowId: string, file: string, { json = false }: { json?: boolean }): Promise<void> {
  const token = requirePersonalToken();
  // The other commands need no parser of pipelines.
  const { readRunInput } = await import('../run/run-input.ts');
  const input = await readRunInput(workflowId, file);
  process.stdout.write(`${toEscapedJson(signRequest(token, workflowId, input))}\n`);
  if (json) return;
  printToStderr(
    `Save this input as FILE and start the run with: temporal workflow start --type governedRun --task-queue ${TASK_QUEUES.worker} --workflow-id ${quoteForShell(workflowId)} --input-file FILE`,
  );
}
