import type { ShownCall } from '../../contract/call/shown-call.ts';
import { escapeCommandTitle, escapeMisleadingCharacters, escapeNonAscii } from './escape-text.tsx';
import type { Html } from './icon.tsx';

/** Shows a call's name, in a heading or a sentence. */
export function CallName({ call: { name, namedBy } }: { call: ShownCall }): Html {
  switch (namedBy) {
    case 'title':
      return escapeMisleadingCharacters(name);
    case 'tool':
      return escapeNonAscii(name);
    case 'command':
      return escapeCommandTitle(name);
  }
}

/** Shows a call in a list. Without a title, its name is followed by its first arguments. */
export function CallTitle({ call }: { call: ShownCall }): Html {
  const name = <CallName call={call} />;
  const isShellCommand = call.namedBy === 'command' && call.values.some(({ path }) => path === 'command');
  if (isShellCommand) return <code class="title-text">{name}</code>;
  if (call.preview.length === 0) return <span class="title-text">{name}</span>;
  return (
    <span class="title-call">
      <b>{name}</b>{' '}
      <span class="arguments">
        {call.preview.map(({ label, text }) => (
          <>
            <span>
              {escapeMisleadingCharacters(label)} <b>{escapeMisleadingCharacters(text)}</b>
            </span>{' '}
          </>
        ))}
        {call.hasMore && '…'}
      </span>
    </span>
  );
}
