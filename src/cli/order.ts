import type { Command } from 'commander';
import type { Workers } from '../activities/order/direct-orders.ts';
import { createOrders, toSender, type Orders } from '../client/orders.ts';
import { readConfig, type Config } from '../config/config.ts';
import { isTaken } from '../contract/orders.ts';
import { findEnvironment, hasTemporalDatabase } from '../dev/environment.ts';
import { escapeControls } from '../values/plain-text.ts';
import { createAsOption, currentUser, getTokenRejectingAsConflict } from './access/current-user.ts';
import { readEffectiveAccessSettings, refuseCommand } from './access/operator.ts';
import { withMandate } from './access/connect.ts';
import { createStoreForHooks, hasAccessToWorkersStore, withStore } from './access/store.ts';
import { findTeamPage } from './access/team-laptop.ts';
import { EXIT } from './errors.ts';
import { printAnswer, printToStderr } from './output.ts';
import { localizeTimes } from './times.ts';

export interface OrderOptions {
  readonly reason?: string;
  readonly as?: string;
  readonly json?: boolean;
}

export function addOrderOptions(command: Command): Command {
  return command
    .option('--reason <text>', 'record this reason in the ledger (default: none)')
    .addOption(createAsOption());
}

interface OrderContext {
  readonly config?: Config;
  readonly wholeReason?: string | undefined;
}

/**
 * Gives an order as the owner of the token, or else as this user. Uses the workers' database if this machine has it.
 * The ledger records a refusal under the name `command`.
 */
export async function giveOrder<T>(
  command: string,
  as: string | undefined,
  give: (orders: Orders) => Promise<T>,
  { config = readConfig(process.env), wholeReason }: OrderContext = {},
): Promise<T> {
  const token = getTokenRejectingAsConflict(as, config);
  const signer = token === undefined ? { by: currentUser(as) } : { token };
  const workers = reachWorkers(config);
  await createStoreForHooks(config);
  if (!hasAccessToWorkersStore(config)) {
    return workers.connect((sender) => give(createOrders(sender, signer)));
  }
  const teamPage = findTeamPage(config);
  if (teamPage !== undefined) printToStderr(`This applies only to this machine, not to your team at ${teamPage}`);
  // Loads parts of Temporal, which the reading commands in the same files do not need.
  const { createDirectSender } = await import('../activities/order/direct-orders.ts');
  return withStore(async (store) => {
    const sender = createDirectSender(workers, {
      store,
      wholeReason,
      hasNoWorkflows:
        config.isLocal && !hasTemporalDatabase(config) && (await store.accessSettings.get()) === undefined,
      ...(await readEffectiveAccessSettings(store, config)),
      onRefusal: (refusal) => refuseCommand(command, refusal, store),
    });
    return give(createOrders(sender, signer));
  }, config);
}

function reachWorkers(config: Config): Workers {
  return {
    connect: (work) => withMandate((mandate) => work(toSender(mandate)), undefined, config),

    // A signal needs no worker, and no server is started for it.
    async tellRun({ workflowId }, { order, ...payload }) {
      const environment = await findEnvironment(config, process.env).catch(() => undefined);
      await environment?.client.workflow
        .getHandle(workflowId)
        .signal(order, payload)
        .catch(() => undefined);
      await environment?.close();
    },
  };
}

interface ShownAnswer {
  readonly outcome: string;
  readonly message: string;
  readonly runId?: string;
  readonly status?: string;
  readonly goesOn?: readonly string[];
}

/** Prints the answer to an order, or `document` for a command with its own JSON, and sets the exit code. */
export function printOrderAnswer(json: boolean | undefined, answer: ShownAnswer, document: object = answer): void {
  const { runId, status, message, goesOn = [] } = answer;
  const isStatusMissing = status !== undefined && !message.startsWith(`Run ${runId} `);
  const lines = [
    isStatusMissing ? `Run ${runId} is ${status}. ${message}` : message,
    ...(goesOn.length === 0 ? [] : ['Not stopped yet:', ...goesOn.map((each) => `  ${each}`)]),
  ];
  printAnswer(json ?? false, document, () => lines.map((line) => escapeControls(localizeTimes(line))).join('\n'));
  process.exitCode = isTaken(answer) ? EXIT.ok : EXIT.denied;
}
