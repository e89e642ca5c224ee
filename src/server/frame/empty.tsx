import type { PropsWithChildren } from 'hono/jsx';
import { Icon, type Html, type IconName } from './icon.tsx';

export type CommandHint = readonly [command: string, purpose: string];

interface EmptyProps {
  readonly icon: IconName;
  readonly title: string | Html;
  /** What to type to fill the page, each with its purpose. */
  readonly commands?: readonly CommandHint[] | undefined;
}

/** Shows that a list is empty, and how to fill it. */
export function Empty({ icon, title, commands = [], children }: PropsWithChildren<EmptyProps>): Html {
  return (
    <section class="empty">
      <Icon name={icon} />
      <h2>{title}</h2>
      {children !== undefined && <p>{children}</p>}
      {commands.length > 0 && (
        <ul class="rows commands">
          {commands.map(([command, purpose]) => (
            <li>
              <small>{purpose}</small> <code>{command}</code>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
