import type { Context } from 'hono';
import { readStarterInputs, type StarterInputs } from '../../activities/approval/starter-inputs.ts';
import { isStarterOf } from '../../activities/run/verify-run-order.ts';
import type { ShownReads } from '../../contract/agent/shown-reads.ts';
import type { DryRunPlan } from '../../contract/run/dry-run.ts';
import { showUnsentReads } from '../../display/plan/show-reads.ts';
import { costText } from '../../display/run/cost-text.ts';
import {
  describeRealRun,
  describeRefusedProposal,
  describeVerdicts,
  REFUSED_HEADING,
} from '../../display/run/dry-run-text.ts';
import { showDryRun, type ShownDryRun } from '../../display/run/show-dry-run.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { describeAwaited } from '../../policy/run/waits.ts';
import { toLabel } from '../../values/label.ts';
import { PlanSections } from '../approval/plan.tsx';
import { AgentWords } from '../approval/run-context.tsx';
import { Values } from '../approval/values.tsx';
import { toAudience } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { MessagePage, Notice, RefusalNotice } from '../frame/message.tsx';
import type { PageEnv } from '../routes.ts';
import { showPendingRun } from './pending-run.tsx';
import { runPath } from './run-text.ts';
import { splitFailureReason } from './stage-error.tsx';
import { startPath } from './start-form.tsx';

const RELOAD_SECONDS = 2;

export function dryRunPath(runId: string): string {
  return `${runPath(runId)}/plan`;
}

/** Shows a dry run's plan as its approvers would see it, with nothing to decide. */
export async function showDryRunPage(context: Context<PageEnv>, runId: string): Promise<Response> {
  const options = context.get('options');
  const viewer = context.get('viewer');
  const { store } = options;
  const shown = await showDryRun(runId, store, toAudience(viewer.clock));
  if (shown === undefined) {
    if (!(await store.runs.has(runId))) return showPendingRun(context, runId, options, dryRunPath(runId));
    const link = { href: runPath(runId), label: 'Open the run' };
    return context.html(<MessagePage title="Not found" text="This run isn't a dry run." link={link} />, 404);
  }
  const reads = shown.list && (await showUnsentReads(shown.list.item, viewer.person, options));
  const inputs = await readStarterInputs(runId, store);
  const run = await store.runs.get(runId);
  const form = isStarterOf(viewer.person, run) ? startPath(run?.request.pipeline.name ?? '') : undefined;
  if (isPlanning(shown)) context.header('Refresh', String(RELOAD_SECONDS));
  return context.html(<DryRunPage {...{ viewer, shown, reads, inputs, form }} />);
}

function isPlanning({ result: { status } }: ShownDryRun): boolean {
  return status === 'running' || status === 'paused';
}

interface DryRunProps {
  readonly viewer: Viewer;
  readonly shown: ShownDryRun;
  readonly reads: ShownReads | undefined;
  readonly inputs: StarterInputs | undefined;
  /** The address of the pipeline's form, if the viewer has started this dry run by name. */
  readonly form: string | undefined;
}

function DryRunPage({ viewer, shown, reads, inputs, form }: DryRunProps): Html {
  const { result, agentId = '', list } = shown;
  const { runId, title, explanation, refused, warnings = [], cost } = result;
  const author = nameAgent(agentId);
  return (
    <Frame {...{ title, viewer }} place="Runs" top={<BackLink href={runPath(runId)}>Dry run</BackLink>}>
      <Outcome shown={shown} viewer={viewer} />
      <article class="request-body">
        <header class="request-head">
          <h1>{escapeMisleadingCharacters(title)}</h1>
          {cost !== undefined && <p class="byline">Cost: {costText(cost)}</p>}
        </header>
        {list !== undefined && (
          <PlanSections
            {...list}
            {...{ reads, inputs, title, author }}
            lastPlan={undefined}
            unticked={undefined}
            path={dryRunPath(runId)}
          />
        )}
        {list === undefined && explanation !== '' && (
          <AgentWords who={`${author} planned no actions`} words={explanation} />
        )}
        <Sentences heading="What the rules say" texts={describeVerdicts(result)} />
        <RefusedProposals refused={refused} />
        <Sentences heading="Warnings" texts={warnings.map(({ text }) => text)} />
        {form !== undefined && !isPlanning(shown) && (
          <section class="plan">
            <p>
              <a class="button" href={`${form}?previewed=${encodeURIComponent(runId)}`}>
                Back to the form
              </a>
            </p>
            <p class="small">It keeps your inputs. A real run plans again, so its plan may differ from this one.</p>
          </section>
        )}
      </article>
    </Frame>
  );
}

function Outcome({ shown, viewer }: Pick<DryRunProps, 'shown' | 'viewer'>): Html {
  const { result, wait } = shown;
  if (isPlanning(shown))
    return (
      <Notice>
        {wait === undefined ? 'The agent is planning' : `The dry run is waiting for ${describeAwaited(wait)}`}, and this
        page then shows its plan. Nothing runs, and nobody is asked.{' '}
        <a href={runPath(result.runId)}>Follow or cancel the dry run</a>
      </Notice>
    );
  if (result.error === undefined) return <Notice>{describeRealRun(result)}</Notice>;
  const { reason, details } = splitFailureReason({ error: result.error }, viewer);
  return <RefusalNotice refusal={{ text: `There is no plan. ${reason}`, detail: details || undefined }} />;
}

function RefusedProposals({ refused }: Pick<DryRunPlan, 'refused'>): Html {
  if (refused.length === 0) return <></>;
  return (
    <section class="plan">
      <h2>{REFUSED_HEADING}</h2>
      {refused.map(({ payload, ...refusal }) => (
        <>
          <p class="word">{escapeMisleadingCharacters(describeRefusedProposal(refusal))}</p>
          {payload !== undefined && <Values value={payload} label={toLabel} />}
        </>
      ))}
    </section>
  );
}

function Sentences({ heading, texts }: { heading: string; texts: readonly string[] }): Html {
  if (texts.length === 0) return <></>;
  return (
    <section class="plan">
      <h2>{heading}</h2>
      {texts.map((text) => (
        <p class="word">{escapeMisleadingCharacters(text)}</p>
      ))}
    </section>
  );
}
