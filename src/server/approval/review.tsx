import type { Patch } from '../../activities/review/read-patches.ts';
import type { Evidence, RecordedCheck, Review } from '../../contract/run/evidence.ts';
import { parseDiff } from '../../policy/review/diff.ts';
import { causeText, checkText, countText, denialText, NOT_SANDBOXED, usageText } from '../../policy/review/phrases.ts';
import { escapeMisleadingCharacters, escapeNonAscii, Paragraphs, Quote } from '../frame/escape-text.tsx';
import { Icon } from '../frame/icon.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { Diff } from './diff.tsx';
import { CollapsibleText } from './long-text.tsx';
import { requestPath } from './request-summary.ts';

/** Shows what Mandate has recorded about each stage, and then what its agent says. */
export function EvidenceSections({ review: { stages, leftOut } }: { review: Review }): Html {
  return (
    <>
      {stages.map((evidence) => (
        <section class="review">
          <h2>{stages.length === 1 ? 'Evidence' : `Evidence of ${evidence.stage}`}</h2>
          <Facts evidence={evidence} />
          {evidence.summary !== undefined && (
            <Quote who={`Summary by ${evidence.agent}`}>
              <CollapsibleText text={evidence.summary}>
                <Paragraphs text={evidence.summary} />
              </CollapsibleText>
            </Quote>
          )}
        </section>
      ))}
      {leftOut > 0 && <p class="small">Not shown: {countText(leftOut, 'earlier stage')}. The run has them all.</p>}
    </>
  );
}

function Facts({
  evidence: { checks, rounds, usage, denied, deniedCount, isSandboxed },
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
      {isSandboxed === false && (
        <>
          <dt>Sandbox</dt>
          <dd>
            <b class="danger">Not sandboxed</b>
            <small>{NOT_SANDBOXED}</small>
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
          <h2>{patches.length === 1 ? 'Changes' : escapeMisleadingCharacters(`Changes in ${name}`)}</h2>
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
