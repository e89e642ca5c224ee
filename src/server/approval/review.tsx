import type { Patch } from '../../activities/review/read-patches.ts';
import type { Evidence, RecordedCheck, Review } from '../../contract/run/evidence.ts';
import { truncate } from '../../contract/text.ts';
import { parseDiff } from '../../policy/review/diff.ts';
import { causeText, checkText, countText, denialText, NOT_SANDBOXED, usageText } from '../../policy/review/phrases.ts';
import { escapeMisleadingCharacters, escapeNonAscii, Quote } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { ResultBadge, ResultIcon } from '../frame/result.tsx';
import { Diff } from './diff.tsx';
import { CollapsibleText } from './long-text.tsx';
import { Markdown } from './markdown.tsx';
import { requestPath } from './request-summary.ts';

// A phone cuts a longer title off.
const SHORT_TITLE = 80;

interface EvidenceProps {
  readonly review: Review;
  readonly title: string;
  /** Whether a diff follows, which must start on the first screen. */
  readonly isBrief: boolean;
}

/** Shows the task, what Mandate has recorded about each stage, and then what its agent says. */
export function EvidenceSections({ review: { stages, leftOut, task }, title, isBrief }: EvidenceProps): Html {
  return (
    <section class="review">
      {task !== undefined && (task.trim() !== title || title.length > SHORT_TITLE) && (
        <details class="strip task">
          <summary>
            <Icon name="right" tone="arrow" /> <b>Task</b>{' '}
            <span class="strip-text">{escapeMisleadingCharacters(truncate(task, 200))}</span>
          </summary>
          <Markdown text={task} />
        </details>
      )}
      {stages.map((evidence) => (
        <>
          <details class="strip" open={evidence.checks.some(({ passed }) => !passed)}>
            <summary>
              <Icon name="right" tone="arrow" />{' '}
              <b>{stages.length === 1 ? 'Evidence' : `Evidence of ${evidence.stage}`}</b>{' '}
              <EvidenceBadges evidence={evidence} />
            </summary>
            <Facts evidence={evidence} />
          </details>
          {evidence.summary !== undefined && (
            <Quote who={`Summary by ${evidence.agent}`}>
              <CollapsibleText text={evidence.summary} isBrief={isBrief}>
                <Markdown text={evidence.summary} />
              </CollapsibleText>
            </Quote>
          )}
        </>
      ))}
      {leftOut > 0 && <p class="small">Not shown: {countText(leftOut, 'earlier stage')}. The run has them all.</p>}
    </section>
  );
}

function EvidenceBadges({ evidence: { checks, deniedCount, isSandboxed } }: { evidence: Evidence }): Html {
  const failed = checks.filter(({ passed }) => !passed).length;
  return (
    <span class="strip-badges">
      {checks.length === 0 ? (
        <span class="badge">No checks</span>
      ) : (
        <ResultBadge kind={failed === 0 ? 'done' : 'failed'}>
          {failed === 0 ? `${countText(checks.length, 'check')} passed` : `${countText(failed, 'check')} failed`}
        </ResultBadge>
      )}{' '}
      {isSandboxed === false && <span class="badge badge-final">Not sandboxed</span>}{' '}
      {deniedCount > 0 && <span class="badge">{deniedCount} denied</span>}
    </span>
  );
}

/** Shows the command that fetches the commit of a review. */
export function TryCommand({ command }: { command: string }): Html {
  return (
    <details class="strip try-command">
      <summary>
        <Icon name="right" tone="arrow" /> Try the change on your machine
      </summary>
      <pre>
        <code>{escapeNonAscii(command)}</code>
      </pre>
      <button class="button" type="button" data-copy={command} hidden>
        Copy
      </button>
    </details>
  );
}

function Facts({
  evidence: { checks, rounds, usage, denied, deniedCount, isSandboxed, notes = [] },
}: {
  evidence: Evidence;
}): Html {
  return (
    <dl class="evidence">
      <dt>Checks</dt>
      <dd>
        {checks.length === 0 ? <b>No checks ran</b> : checks.map((check) => <Check check={check} />)}
        {rounds.length > 0 && (
          <small>
            Round {rounds.length + 1}. Before: {escapeMisleadingCharacters(rounds.map(causeText).join('; '))}
          </small>
        )}
      </dd>
      {usage !== undefined && (
        <>
          <dt>Cost</dt>
          <dd>{usageText(usage)}</dd>
        </>
      )}
      {(deniedCount > 0 || usage !== undefined) && (
        <>
          <dt>Denied calls</dt>
          <dd>
            {deniedCount === 0 && 'None'}
            {deniedCount > denied.length && <p>{countText(deniedCount - denied.length, 'earlier call')}, and:</p>}
            {denied.map((call) => (
              <p>
                <code>{escapeNonAscii(call.title)}</code>
                <small>{escapeMisleadingCharacters(denialText(call))}</small>
              </p>
            ))}
          </dd>
        </>
      )}
      {(isSandboxed === false || notes.length > 0) && (
        <>
          <dt>Sandbox</dt>
          <dd>
            {isSandboxed === false && (
              <p>
                <b class="danger">Not sandboxed</b>
                <small>{NOT_SANDBOXED}</small>
              </p>
            )}
            {notes.map((note) => (
              <p>{escapeMisleadingCharacters(note)}</p>
            ))}
          </dd>
        </>
      )}
    </dl>
  );
}

function Check({ check }: { check: RecordedCheck }): Html {
  const { passed, detail } = check;
  const result = (
    <>
      <ResultIcon kind={passed ? 'done' : 'failed'} /> <b>{escapeMisleadingCharacters(checkText(check))}</b>
    </>
  );
  if (detail === '') return <p>{result}</p>;
  return (
    <details open={!passed}>
      <summary>
        {result} <Icon name="right" tone="arrow" />
      </summary>
      <pre>{escapeMisleadingCharacters(detail)}</pre>
    </details>
  );
}

/** Shows the stored diffs of a request, or why one cannot be shown. */
export function PatchSections({ patches, requestId }: { patches: readonly Patch[]; requestId: string }): Html {
  return (
    <>
      {patches.map(({ name, digest, text = '', problem }) => (
        <section class="review">
          <h2>
            {patches.length === 1 ? 'Changes' : escapeMisleadingCharacters(`Changes in ${name}`)}{' '}
            <small class="comment-hint" hidden>
              Press a line to comment
            </small>
          </h2>
          {problem === undefined ? (
            <>
              <Diff files={parseDiff(text)} path={`${requestPath(requestId)}/diff/${digest}`} />
              <p class="small">
                <a href={`/artifacts/${digest}`} download={name}>
                  Download {escapeMisleadingCharacters(name)}
                </a>
              </p>
            </>
          ) : (
            <p class="warnings">{problem}</p>
          )}
        </section>
      ))}
    </>
  );
}
