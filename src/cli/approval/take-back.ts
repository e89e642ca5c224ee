import type { Command } from 'commander';
import type { Config } from '../../config/config.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { withReader } from '../access/reader.ts';
import { readConfigToStop } from '../access/stop-config.ts';
import { fetchDisplay } from '../displayed-calls.ts';
import { resolveId } from '../ids.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';

export function addTakeBackCommand(program: Command): void {
  addOrderOptions(program.command('take-back'))
    .description('take back your unused approval of a tool call')
    .argument('<request>', 'ID of the approved request')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate take-back 3Vw9hX2bLkqTzYc0dE5fGa --reason "wrong customer"\n\nThe agent receives a rejection with your reason.\n\nExit codes: 0 the call will not run, 3 refused',
    )
    .action(async (given: string, { reason, as, json }: OrderOptions) => {
      const config = await readConfigToStop();
      const requestId = await resolveId(given, 'request', 'change', config);
      const order = { requestId, ...omitUndefined({ reason }) };
      const answer = await giveOrder('take-back', as, (orders) => orders.takeBack(order), { config });
      const name = json !== true && answer.outcome === 'accepted' ? await findName(requestId, config) : undefined;
      const message = name === undefined ? answer.message : `Took back your approval of “${name}”. It won't run.`;
      printOrderAnswer(json, { ...answer, message }, { requestId, ...answer });
    });
}

/** The approval is already taken back, so a failed read must not fail the command. */
async function findName(request: string, config: Config): Promise<string | undefined> {
  const reading = withReader((reader) => fetchDisplay(reader, { request }), { prefersStore: true, config });
  return (await reading.catch(() => undefined))?.request?.name;
}
