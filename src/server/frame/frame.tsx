import { raw } from 'hono/html';
import type { PropsWithChildren } from 'hono/jsx';
import type { StopStanding } from '../../display/operations/stop-standing.ts';
import { ICONS } from '../assets.ts';
import type { Clock } from './clock.ts';
import { Icon, type Html, type IconName } from './icon.tsx';

/** The person who views a page, and the data of its frame. */
export interface Viewer {
  readonly person: string;
  /** Whether the person may give orders to runs, and change settings. */
  readonly isOperator: boolean;
  /** Whether the person may only read. */
  readonly isAuditor: boolean;
  /** Whom other people can ask, for example `ana` or `an operator`. */
  readonly operators: string;
  /** Part of every form, as a protection against forms of other sites. */
  readonly formToken: string;
  readonly clock: Clock;
  /** The numbers of requests that this person can decide, of all open requests, and of unknown outcomes. */
  readonly counts: { readonly requests: number; readonly all: number; readonly unknown: number };
  /** The IDs of the unknown outcomes in the pipelines that this person owns. */
  readonly ownedUnknowns: readonly string[];
  /** Entries without content, which the navigation leaves out. */
  readonly emptyPlaces: readonly MenuItem[];
  /** Set until the last step of a global stop has been resumed. */
  readonly stop?: StopStanding | undefined;
  /** On the pages of a request, the search in the inbox that led there. It always has a query. */
  readonly searchPath?: string | undefined;
  /** On an answer that loading its address again wouldn't repeat, the page that live updates load instead. */
  readonly replyTo?: string | undefined;
}

/** Operators and auditors work with IDs, errors and the state of the servers. Approvers don't. */
export function isOnlyApprover({ isOperator, isAuditor }: Viewer): boolean {
  return !isOperator && !isAuditor;
}

/** Returns whether the viewer may record the outcome of this action, or without an ID, of any. */
export function mayReconcile({ isOperator, ownedUnknowns }: Viewer, actionId?: string): boolean {
  return isOperator || (actionId === undefined ? ownedUnknowns.length > 0 : ownedUnknowns.includes(actionId));
}

export type MenuItem =
  'Overview' | 'Inbox' | 'Runs' | 'Agents' | 'Rules' | 'Standing approvals' | 'Limits' | 'Ledger' | 'Status';

interface FrameProps {
  readonly title: string;
  readonly place?: MenuItem;
  readonly viewer: Viewer;
  /** The content of the top bar. Default: the title. */
  readonly top?: Html;
  readonly notice?: Html | undefined;
  /** Set if the page itself is about the global stop, and so needs no banner. */
  readonly explainsStop?: boolean;
}

/** Shows a page with its navigation. */
export function Frame({
  title,
  place,
  viewer,
  top,
  notice,
  explainsStop,
  children,
}: PropsWithChildren<FrameProps>): Html {
  const { person, counts, stop } = viewer;
  const link = (name: MenuItem, href: string, icon: IconName, count = 0): Html | false =>
    (name === place || !viewer.emptyPlaces.includes(name)) && (
      <a href={href} aria-current={place === name ? 'page' : undefined}>
        <Icon name={icon} /> {name} {count > 0 && <span class="count">{count}</span>}
      </a>
    );
  return (
    <Document title={title} viewer={viewer}>
      <nav class="nav" id="menu" popover="auto" aria-label="Main" data-waiting={counts.requests}>
        <a class="nav-brand" href="/">
          <Icon name="shield" /> Mandate
        </a>
        <button class="nav-close" type="button" popovertarget="menu">
          Close
        </button>
        {link('Overview', '/overview', 'chart')}
        {link('Inbox', '/inbox', 'inbox', counts.requests)}
        {link('Agents', '/agents', 'agent')}
        {link('Rules', '/rules', 'rules')}
        {link('Runs', '/runs', 'play')}
        {link('Standing approvals', '/mandates', 'item')}
        {!isOnlyApprover(viewer) && link('Limits', '/limits', 'gauge')}
        {link('Ledger', '/ledger', 'ledger')}
        {!isOnlyApprover(viewer) && link('Status', '/status', 'pulse')}
        <hr />
        {viewer.isOperator && (
          <a class="nav-stop" href="/stop">
            <Icon name="stop" /> {stop?.label ?? 'Stop everything'}
          </a>
        )}
        <button class="nav-keys" type="button" popovertarget="keys">
          <Icon name="keys" /> Shortcuts <kbd>?</kbd>
        </button>
        <a href="/me">
          <Icon name="person" /> {person}
        </a>
      </nav>
      <main id="main">
        {stop !== undefined && !explainsStop && (
          <section class="notice notice-stop" role="status">
            <p>
              <b class="danger">{stop.label}.</b> {stop.held} {stop.goesOn}
            </p>
            <a class="button" href="/stop">
              Show
            </a>
          </section>
        )}
        <header class="top">
          {top ?? <h1>{title}</h1>}
          <button class="top-button" type="button" popovertarget="menu" aria-label="Menu">
            <Icon name="menu" />
          </button>
        </header>
        {notice}
        {children}
      </main>
      <KeyboardShortcuts canDecide={!viewer.isAuditor} />
    </Document>
  );
}

/** Returns the HTML document of a page, also without a session. With a viewer, the page keeps itself up to date. */
export function Document({ title, viewer, children }: PropsWithChildren<{ title: string; viewer?: Viewer }>): Html {
  return (
    <>
      {raw('<!doctype html>')}
      <html lang="en">
        <head>
          <meta charset="utf-8" />
          <meta name="viewport" content="width=device-width, initial-scale=1" />
          <title>{title} · Mandate</title>
          <link rel="stylesheet" href="/assets/style.css" />
          <script src="/assets/page.js" defer></script>
        </head>
        <body data-viewer={viewer?.person} data-reply-to={viewer?.replyTo}>
          <a class="skip" href="#main">
            Skip to the content
          </a>
          {children}
          {raw(ICONS)}
        </body>
      </html>
    </>
  );
}

export function BackLink({ href, children }: PropsWithChildren<{ href: string }>): Html {
  return (
    <a class="top-back" href={href}>
      <Icon name="left" /> {children}
    </a>
  );
}

/** Shows a link to the next page of a list, if there is one. */
export function ShowMoreLink({ next }: { next: string | undefined }): Html {
  if (next === undefined) return <></>;
  return (
    <p class="hint">
      <ShowMoreButton next={next} />
    </p>
  );
}

export function ShowMoreButton({ next }: { next: string | undefined }): Html {
  if (next === undefined) return <></>;
  return (
    <a class="button" href={next}>
      Show more
    </a>
  );
}

type Shortcut = readonly [keys: readonly string[], purpose: string];

const DECISION_SHORTCUTS: readonly Shortcut[] = [
  [['a'], 'Select Approve, then confirm with Enter'],
  [['r'], 'Reject, with a reason'],
  [['↑', '↓'], 'Select a line of a diff, then comment with Enter'],
];

function KeyboardShortcuts({ canDecide }: { canDecide: boolean }): Html {
  const keys: readonly Shortcut[] = [
    [['j', 'k'], 'Next or previous request'],
    [['Enter'], 'Open the selected request'],
    ...(canDecide ? DECISION_SHORTCUTS : []),
    [['/'], 'Search'],
    [['Esc'], 'Turn shortcuts back on after typing'],
    [['?'], 'Show this list'],
  ];
  return (
    <section class="sheet" id="keys" popover="auto" aria-labelledby="keys-title">
      <h2 id="keys-title">Keyboard shortcuts</h2>
      <dl class="keys">
        {keys.map(([names, does]) => (
          <>
            <dt>
              {names.map((name) => (
                <>
                  <kbd>{name}</kbd>{' '}
                </>
              ))}
            </dt>
            <dd>{does}</dd>
          </>
        ))}
      </dl>
    </section>
  );
}
