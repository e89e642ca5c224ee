import type { RunAction } from '../../activities/approval/run-actions.ts';
import type { RunContext } from '../../activities/approval/run-context.ts';
import type { JsonObject } from '../../contract/json.ts';
import { valuesText } from '../../policy/review/values-text.ts';
import { toLabel } from '../../values/label.ts';
import { escapeMisleadingCharacters, Paragraphs, Quote } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { explainStoredError } from '../record/outcome-reason.ts';
import { outcomeText, type OutcomeGroup } from '../record/outcome.ts';
import { CollapsibleText } from './long-text.tsx';
import { Markdown } from './markdown.tsx';
import { requestPath } from './request-summary.ts';
import { Values } from './values.tsx';

const MAX_UNFOLDED = 3;

/** Counts the earlier actions that failed or have an unknown outcome. Usually, someone chose to stop the others. */
export function countFailures(job: RunContext | undefined): number {
  return job?.actions.filter(({ problem }) => problem === 'failed' || problem === 'unknown').length ?? 0;
}

/** Lists the earlier actions that didn't run, because the request may rely on them. */
export function EarlierProblems({ job }: { job: RunContext | undefined }): Html {
  if (job?.problemNotice === undefined) return <></>;
  return (
    <section class={job.isUrgent ? 'warnings' : 'run-note'}>
      <b>{job.problemNotice}</b>
      <RunActions actions={job.actions.filter(({ problem }) => problem !== undefined)} />
    </section>
  );
}

export function RunNotices({ job }: { job: RunContext }): Html {
  const notice = job.stepNotice ?? job.textPlanNotice;
  const unticked = job.actions.filter(({ isUnticked }) => isUnticked);
  return (
    <div class="notices" hidden={(notice ?? job.problemNotice) === undefined}>
      <EarlierProblems job={job} />
      {notice !== undefined && (
        <div class={job.stepNotice === undefined ? 'run-note' : undefined}>
          <p>{escapeMisleadingCharacters(notice)}</p>
          {unticked.length > 0 && <RunActions actions={unticked} />}
        </div>
      )}
    </div>
  );
}

/** Shows nothing if the page's title already has the whole objective. */
export function Objective({ text = '', title }: { text: string | undefined; title: string }): Html {
  if (title.includes(text.trim())) return <></>;
  return (
    <section>
      <h2>Objective</h2>
      <CollapsibleText text={text}>
        <Paragraphs text={text} />
      </CollapsibleText>
    </section>
  );
}

/** Never Markdown, so that a starter can't add links or headings. */
export function InputsSection({ inputs }: Pick<RunContext, 'inputs'>): Html {
  if (inputs === undefined) return <></>;
  return (
    <section>
      <h2>Inputs</h2>
      <Quote who={`${inputs.starter} chose these inputs`}>
        <Values value={inputs.values} label={toLabel} />
      </Quote>
    </section>
  );
}

/** Shows the run's plan, and the actions that `RunNotices` doesn't. */
export function RunSoFar({ job: { plan, planId, actions }, author }: { job: RunContext; author: string }): Html {
  const others = actions.filter(({ problem, isUnticked }) => problem === undefined && !isUnticked);
  return (
    <>
      {plan !== undefined && (
        <section>
          <h2>The plan</h2>
          <AgentWords who={author} words={plan} />
          {planId !== undefined && (
            <p>
              <a href={requestPath(planId)}>Show the approved list</a>
            </p>
          )}
        </section>
      )}
      <section hidden={others.length === 0}>
        <h2>
          Other actions <small>latest first</small>
        </h2>
        <RunActions actions={others} />
      </section>
    </>
  );
}

interface WordsProps {
  readonly who: string;
  readonly words: string | JsonObject;
  readonly isLeadIn?: boolean;
}

export function AgentWords({ who, words, isLeadIn }: WordsProps): Html {
  if (words === '') return <></>;
  return (
    <Quote who={who}>
      {typeof words === 'string' ? (
        <CollapsibleText text={words} isLeadIn={isLeadIn}>
          <Markdown text={words} />
        </CollapsibleText>
      ) : (
        <CollapsibleText text={valuesText(words)} isLeadIn={isLeadIn}>
          <Values value={words} label={toLabel} />
        </CollapsibleText>
      )}
    </Quote>
  );
}

function RunActions({ actions }: { actions: readonly RunAction[] }): Html {
  const rest = actions.slice(MAX_UNFOLDED);
  return (
    <>
      <ul class="run-actions">{actions.slice(0, MAX_UNFOLDED).map(toListItem)}</ul>
      {rest.length > 0 && (
        <Fold label={`${rest.length} more`}>
          <ul class="run-actions">{rest.map(toListItem)}</ul>
        </Fold>
      )}
    </>
  );
}

function toListItem(action: RunAction): Html {
  const { title, label, error, errorCause } = action;
  const outcome = { group: findGroup(action), text: label, ...(error && explainStoredError(error, errorCause)) };
  return (
    <li>
      <ResultIcon kind={outcome.group} />
      <div>
        <p>
          {escapeMisleadingCharacters(title)} <small>{escapeMisleadingCharacters(outcomeText(outcome))}</small>
        </p>
        {outcome.detail !== undefined && <Fold>{escapeMisleadingCharacters(outcome.detail)}</Fold>}
      </div>
    </li>
  );
}

function findGroup({ problem, isDone, isUnticked, isUrgent, error }: RunAction): OutcomeGroup {
  if (isUnticked === true || (problem === 'failed' && isUrgent === false)) return 'idle';
  if (problem !== undefined) return problem === 'not_run' ? 'rejected' : problem;
  if (isDone === true) return 'done';
  return error === undefined ? 'open' : 'idle';
}
