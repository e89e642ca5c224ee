import type { PropsWithChildren } from 'hono/jsx';
import { Icon, type Html, type IconName } from './icon.tsx';

interface EmptyProps {
  readonly icon: IconName;
  readonly title: string | Html;
  /** What to type to fill the page, each with its purpose. */
  readonly commands?: readonly (readonly [command: string, purpose: string])[] | undefined;
}

/** The commands with which a new user starts. */
export const FIRST_COMMANDS = [
  ['mandate do "Fix the failing test"', 'Give a coding agent a task'],
  ['mandate init', 'Govern the coding agent that you work with'],
  ['mandate mcp wrap', 'Govern your MCP servers'],
] as const;

/** Shows that a list is empty, and how to fill it. */
export function Empty({ icon, title, commands, children }: PropsWithChildren<EmptyProps>): Html {
  return (
    <section class="empty">
      <Icon name={icon} />
      <h2>{title}</h2>
      {children !== undefined && <p>{children}</p>}
      {commands !== undefined && (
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
