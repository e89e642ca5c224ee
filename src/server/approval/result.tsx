import type { RequestState } from '../../policy/approval/request-state.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { getRequestOutcome, outcomeText } from '../record/outcome.ts';

/** Shows the result of a request: `Executing`, `Done` with a link to the effect, or `Failed` with the reason. */
export function Result({ state, hasIcon = true }: { state: RequestState; hasIcon?: boolean }): Html {
  const outcome = getRequestOutcome(state);
  const { group, text } = outcome;
  const url = state.draft?.receipt?.['url'];
  return (
    <>
      {hasIcon && <ResultIcon kind={group} />} <b class={`verdict is-${group}`}>{text}</b>
      {state.draft?.status === 'executing' && '…'}
      {escapeMisleadingCharacters(outcomeText(outcome).slice(text.length))}
      {typeof url === 'string' && /^https?:\/\//.test(url) && (
        <>
          {' '}
          <a href={url}>See it</a>
        </>
      )}
      {group === 'unknown' && (
        <>
          {' '}
          <a href="/unknown">Record the outcome</a>
        </>
      )}
    </>
  );
}
