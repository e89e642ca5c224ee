import type { PropsWithChildren } from 'hono/jsx';
import type { InboxItem } from '../../contract/approval/request.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import { splitConcern } from '../../policy/approval/agent-call-request.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { parseDiff } from '../../policy/review/diff.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { Diff } from './diff.tsx';

/** Shows findings, missing attestations and failed notifications in a red box. */
export function Warnings({ item }: { item: InboxItem }): Html {
  const { concern, found, nonDelegable } = item.context;
  const findings = [concern, found, item.undelivered].filter((each) => typeof each === 'string');
  const scopes = Array.isArray(nonDelegable) ? nonDelegable.map(String) : [];
  if (findings.length + scopes.length === 0) return <></>;
  return (
    <section class="warnings" aria-label="Warnings">
      <ul>
        {findings.map(splitConcern).map(({ sentence, diff }) => (
          <Warning>
            <p>{escapeMisleadingCharacters(capitalizeFirstLetter(sentence))}</p>
            {diff !== '' && <Diff files={parseDiff(diff)} />}
          </Warning>
        ))}
        {scopes.length > 0 && (
          <Warning>
            <p>
              <b>Approval alone is not enough:</b> {scopes.join(', ').replaceAll('_', ' ')}.
              {isOpen(item) &&
                ' A founder (a person with a key in MANDATE_FOUNDER_KEYS) must sign an exception with this command, or the action is refused:'}
            </p>
            {isOpen(item) &&
              scopes.map((scope) => (
                <p>
                  <code>
                    mandate attest --digest {item.digest} --scope {scope} --evidence ... --key ...
                  </code>
                </p>
              ))}
          </Warning>
        )}
      </ul>
    </section>
  );
}

function Warning({ children }: PropsWithChildren): Html {
  return (
    <li>
      <Icon name="alert" says="Warning:" tone="danger" /> <div>{children}</div>
    </li>
  );
}
