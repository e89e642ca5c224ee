import type { PauseView } from '../../contract/pause.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { describePausedScope } from '../../display/operations/pause-name.ts';
import { nameToolInWords } from '../../values/label.ts';
import { formatRunName, nameAgent, type RunName } from '../../policy/display-names.ts';
import { describeOverdueHold, isOverdueHold } from '../../policy/pause.ts';
import { dropFullStop } from '../../values/plain-text.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import { FoldIf } from '../frame/fold.tsx';
import { isOnlyApprover, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { endWithReason } from '../frame/message.tsx';

interface PauseListProps {
  readonly pauses: readonly PauseView[];
  readonly names: ReadonlyMap<string, RunName>;
  readonly viewer: Viewer;
}

/** Lists all pauses, like `mandate paused`. */
export function PauseList({ pauses, names, viewer }: PauseListProps): Html {
  if (pauses.length === 0) return <></>;
  return (
    <section class="group">
      <h2>
        Paused <span class="count">{pauses.length}</span>
      </h2>
      <ul>
        {pauses.map((pause) => (
          <li class="pause">
            <p>
              <b>{escapeMisleadingCharacters(namePause(pause, viewer, names))}</b>, by {escapeNonAscii(pause.by)} since{' '}
              {viewer.clock.formatDateTime(pause.since)}
              {endWithReason(isOverdueHold(pause) ? describeOverdueHold('a request') : pause.reason)}
            </p>
            {viewer.isOperator && (
              <p class="small">
                Resume with <code>{escapeMisleadingCharacters(pause.resume)}</code>
              </p>
            )}
            {pause.goesOn.length > 0 && (
              <FoldIf when={!viewer.isOperator} label="Some work hasn't stopped yet">
                {pause.goesOn.map((each) => (
                  <p class="small">
                    <b class="danger">Not stopped:</b> {escapeMisleadingCharacters(each)}
                  </p>
                ))}
              </FoldIf>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

export function namePause(pause: PauseView, viewer: Viewer, names: PauseListProps['names'] = new Map()): string {
  if (!isOnlyApprover(viewer)) return describePausedScope(pause);
  const { scope, run = '', tool, agent = '' } = pause;
  switch (scope) {
    case 'everything':
      return capitalizeFirstLetter(describePausedScope(pause));
    case 'executors':
      return 'Approved actions';
    case 'run':
      return dropFullStop(formatRunName(names.get(run) ?? { title: 'A run' }));
    case 'agent':
      return nameAgent(agent);
    case 'tool': {
      const tools = tool === undefined ? 'All tools' : nameToolInWords(tool.replace(/^tool:/, ''));
      return agent === '' ? tools : `${tools} for ${nameAgent(agent)}`;
    }
  }
}
