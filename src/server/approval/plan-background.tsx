import type { AnsweredQuestion } from '../../contract/agent/exact-plan.ts';
import { RESTART_HEADING, type Background, type EarlierLine } from '../../policy/plan/earlier-text.ts';
import { escapeMisleadingCharacters, Paragraphs, Quote } from '../frame/escape-text.tsx';
import { Fold, FoldIf } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { CollapsibleText } from './long-text.tsx';
import { ResultSummary } from './result-summary.tsx';

const MAX_UNFOLDED = 3;

/** The summary links to each group. */
export function GivenUp({ groups }: { groups: Background['givenUp'] }): Html {
  return (
    <>
      {groups.map(({ heading, titles }, index) => (
        <section id={`given-up-${index + 1}`}>
          <h2>{heading}</h2>
          <Lines lines={titles.slice(0, MAX_UNFOLDED).map((text) => ({ text }))} />
          {titles.length > MAX_UNFOLDED && (
            <Fold label="Show the others">
              <Lines lines={titles.slice(MAX_UNFOLDED).map((text) => ({ text }))} />
            </Fold>
          )}
        </section>
      ))}
    </>
  );
}

/** Each text is in a box with its author's name, so that a question can't pass for an answer. */
export function PlanAnswers({ answers, author }: { answers: readonly AnsweredQuestion[]; author: string }): Html {
  if (answers.length === 0) return <></>;
  return (
    <section>
      <h2>The agent's questions</h2>
      {answers.flatMap(({ question, by, answer }) => [
        <Words who={`${author} asked`} text={question} />,
        <Words who={`${by} answered`} text={answer} />,
      ])}
    </section>
  );
}

function Words({ who, text }: { who: string; text: string }): Html {
  return (
    <Quote who={who}>
      <CollapsibleText text={text}>
        <Paragraphs text={text} />
      </CollapsibleText>
    </Quote>
  );
}

export function EarlierSteps({ lines }: { lines: readonly EarlierLine[] }): Html {
  if (lines.length === 0) return <></>;
  return (
    <section>
      <h2>Steps and results of earlier plans</h2>
      <FoldIf when={lines.length > MAX_UNFOLDED} label="Show the steps">
        <Lines lines={lines} />
      </FoldIf>
    </section>
  );
}

/** The summary links to it. */
export function RestartedActions({ lines }: { lines: readonly string[] }): Html {
  return (
    <section id="restarted">
      <h2>{RESTART_HEADING}</h2>
      <FoldIf when={lines.length > MAX_UNFOLDED} label="Show the actions">
        <Lines lines={lines.map((text) => ({ text }))} />
      </FoldIf>
    </section>
  );
}

function Lines({ lines }: { lines: readonly EarlierLine[] }): Html {
  return (
    <ul class="plan-lines">
      {lines.map(({ text, result }) => (
        <li>
          {escapeMisleadingCharacters(text)}
          {result !== undefined && <ResultSummary result={result} />}
        </li>
      ))}
    </ul>
  );
}
