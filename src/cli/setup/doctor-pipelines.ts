import { isTrustedNamespace, type Config } from '../../config/config.ts';
import type { Principal } from '../../contract/approval/principal.ts';
import type { NamedPipeline } from '../../contract/run/named-pipeline.ts';
import { isSharedPlace } from '../../notifications/audience.ts';
import { explainUnknownChannels, openChannels } from '../../notifications/channels.ts';
import { readNamedPipelines } from '../../pipeline/named-pipelines.ts';
import { isAmong } from '../../policy/roles.ts';
import { listFreeInputs } from '../../policy/run/free-text.ts';
import { listAllStages } from '../../policy/run/stage-paths.ts';
import type { SavedPipeline } from '../../contract/run/pipeline-version.ts';
import { hasAccessToWorkersStore, withOptionalStore } from '../access/store.ts';
import { passedCheck, warningWithFix, type CheckOutcome, type Diagnosis } from './diagnosis.ts';

/** What the workers' database says. */
interface Known {
  readonly active: readonly Principal[];
  readonly isTrusted: boolean;
  readonly saved: readonly SavedPipeline[];
}

/** Checks the configuration's `pipelines` for `mandate doctor`. Load the kinds first. */
export async function checkNamedPipelines(config: Config, isDatabaseUp: boolean): Promise<Diagnosis[]> {
  if (config.pipelines.length === 0) return [];
  const known = isDatabaseUp ? await readKnown(config) : undefined;
  const warnings = await listWarnings(config, known);
  const names = config.pipelines.map(({ name }) => name).join(', ');
  return (warnings.length > 0 ? warnings : [passedCheck(names)]).map((each) => ({ check: 'pipelines', ...each }));
}

/** Does the same for `mandate check`. */
export async function listNamedPipelineWarnings(config: Config): Promise<string[]> {
  if (config.pipelines.length === 0) return [];
  const warnings = await listWarnings(config, await readKnown(config));
  return warnings.map(({ detail, todo }) => `${detail}\n  To fix it, ${todo}`);
}

async function readKnown(config: Config): Promise<Known | undefined> {
  if (!hasAccessToWorkersStore(config)) return undefined;
  const reading = withOptionalStore(config, async ({ accessSettings, principals }) => ({
    active: (await principals.list()).filter(({ disabledAt }) => disabledAt === null),
    isTrusted: isTrustedNamespace(config, process.env, await accessSettings.get()),
    saved: (await accessSettings.getLimits())?.pipelines ?? [],
  }));
  // The files can be checked without a database, whose problems another check reports.
  return reading.catch(() => undefined);
}

async function listWarnings(config: Config, known: Known | undefined): Promise<CheckOutcome[]> {
  const disabled: CheckOutcome[] = [];
  const onDisabled = (name: string, cause: string): void => {
    const isKept = known?.saved.some((each) => each.name === name && each.pipeline !== undefined) === true;
    const detail = `the pipeline ${name} is invalid${isKept ? ', so new runs use its last valid version' : ''}: ${cause}`;
    disabled.push(warningWithFix(detail, 'correct the file, or correct the setting and restart Mandate'));
  };
  const pipelines = await readNamedPipelines(config, onDisabled, (names) =>
    explainUnknownChannels(names, config.notifications),
  );
  const ofDatabase =
    known === undefined
      ? []
      : pipelines.flatMap((each) => [...warnOfStaleCopy(each, known), ...warnOfUnknownStarters(each, known)]);
  return [
    ...disabled,
    ...ofDatabase,
    ...pipelines.flatMap(warnOfUnwatchedText),
    ...pipelines.flatMap((each) => warnOfRoutedChannels(each, config)),
  ];
}

function warnOfRoutedChannels({ name, notify = [] }: NamedPipeline, { notifications }: Config): CheckOutcome[] {
  const { defaults, approvals, routes } = notifications;
  const routed = [defaults, approvals.notify, ...Object.values(routes)].flat();
  const channels = { byName: openChannels(notifications) };
  return notify
    .filter((channel) => routed.includes(channel) && isSharedPlace(channel, { channels }))
    .map((channel) =>
      warningWithFix(
        `the channel ${channel} belongs to the pipeline ${name}, so the other jobs' messages that are routed to it aren't sent there`,
        'use another channel in alerts, approvals.notify and routes',
      ),
    );
}

function warnOfStaleCopy({ name, pipeline }: NamedPipeline, { saved }: Known): CheckOutcome[] {
  const copy = saved.find((each) => each.name === name);
  if (pipeline === undefined || copy === undefined) return [];
  if (copy.pipeline !== undefined && copy.fault === undefined) return [];
  const detail = `the pipeline ${name} is valid here, but wasn't when the worker last read it`;
  return [warningWithFix(detail, "check that the worker is running and has this file, and read the worker's log")];
}

function warnOfUnknownStarters({ name, starters = [] }: NamedPipeline, { active, isTrusted }: Known): CheckOutcome[] {
  return starters.flatMap((starter) => {
    // A trusted namespace accepts any name.
    if (('id' in starter && isTrusted) || active.some((each) => isAmong(each, [starter]))) return [];
    const who =
      'id' in starter
        ? `${starter.id}, who is unknown or deactivated`
        : `the group ${starter.group}, which has no active members`;
    return warningWithFix(`the starters of the pipeline ${name} include ${who}`, 'check the name with: mandate people');
  });
}

function warnOfUnwatchedText({ name, pipeline, starters = [] }: NamedPipeline): CheckOutcome[] {
  if (pipeline === undefined || starters.length === 0) return [];
  const inputs = listFreeInputs(pipeline);
  const skipsApproval = listAllStages(pipeline, 1).some(
    ({ stage }) => stage.kind === 'agent' && stage.plan?.runIfAllowed === true,
  );
  if (inputs.length === 0 || !skipsApproval) return [];
  const detail = `the pipeline ${name} has runIfAllowed and takes free text (${inputs.join(', ')}), so a starter can steer its agent to do anything that the rules allow, without approval`;
  return [warningWithFix(detail, 'use only numbers and inputs with choices, or remove runIfAllowed')];
}
