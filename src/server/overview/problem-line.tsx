import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import type { ShownProblem } from './problems.ts';

export function ProblemLine({ text, href, advice }: ShownProblem & { readonly advice?: string }): Html {
  return (
    <p class="health-line is-failed">
      <Icon name="alert" says="Alarm:" tone="danger" />{' '}
      <span>
        <b>{escapeMisleadingCharacters(text)}.</b> {advice}
      </span>{' '}
      {href !== undefined && <a href={href}>Show</a>}
    </p>
  );
}
