import type { Context } from 'hono';
import type { PropsWithChildren } from 'hono/jsx';
import { NO_REASON } from '../../policy/pause.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { escapeMisleadingCharacters } from './escape-text.tsx';
import { Fold } from './fold.tsx';
import { Document } from './frame.tsx';
import type { Html } from './icon.tsx';

/** What a page says about something that didn't work. */
export interface PageRefusal {
  readonly text: string;
  /** The page where the viewer can do something about it. */
  readonly link?: { readonly href: string; readonly label: string } | undefined;
  /** What programs and the terminal are told, which can quote commands and IDs. */
  readonly detail?: string | undefined;
}

const INBOX = { href: '/inbox', label: 'Go to the inbox' };

export function MessagePage({ title, text, link = INBOX, detail }: PageRefusal & { title: string }): Html {
  return (
    <Document title={title}>
      <main id="main">
        <section class="empty">
          <h1>{title}</h1>
          <p>{text}</p>
          <p>
            <a href={link.href}>{link.label}</a>
          </p>
          {detail !== undefined && <Fold>{escapeMisleadingCharacters(detail)}</Fold>}
        </section>
      </main>
    </Document>
  );
}

export function sendNotFound(context: Context, text: string): Response | Promise<Response> {
  return context.html(<MessagePage title="Not found" text={text} />, 404);
}

interface NoticeProps extends PropsWithChildren {
  readonly isBad?: boolean;
  /** Whether it follows the viewer's decision, after which the page ignores a second tap. */
  readonly isDecision?: boolean;
  /** A form beside the text. */
  readonly action?: Html | false;
}

/** Shows the result of the viewer's last action. */
export function Notice({ children, isBad = false, isDecision = false, action }: NoticeProps): Html {
  return (
    <section class={isDecision ? 'notice notice-decided' : 'notice'} role="status">
      <p class={isBad ? 'danger' : ''}>{children}</p>
      {action}
    </section>
  );
}

export function RefusalNotice({ refusal, isBad = true }: { refusal: PageRefusal; isBad?: boolean }): Html {
  const { text, link, detail } = refusal;
  return (
    <Notice isBad={isBad} action={detail !== undefined && <Fold>{escapeMisleadingCharacters(detail)}</Fold>}>
      {escapeMisleadingCharacters(text)}
      {link && (
        <>
          {' '}
          <a href={link.href}>{link.label}</a>
        </>
      )}
    </Notice>
  );
}

/** Returns the reason in a form as one line. Every order needs one, so an empty field gets a placeholder. */
export function readReason(given: unknown): string {
  return (typeof given === 'string' && given.replaceAll(/\s+/g, ' ').trim()) || NO_REASON;
}

/** Returns the end of a sentence about an order: its reason, or a full stop if the form had none. */
export function endWithReason(reason: string): Html {
  return escapeMisleadingCharacters(reason === NO_REASON ? '.' : `: ${ensureEndPunctuation(reason)}`);
}

/** The notice of a page, and its HTTP status. */
export interface PageNotice {
  readonly notice?: Html | undefined;
  readonly status?: 200 | 400 | 409;
  /** Whether an order has changed something. */
  readonly isAccepted?: boolean;
}

export const INCOMPLETE: PageNotice = {
  notice: <Notice isBad>The form was incomplete, so nothing was changed. Reload the page and try again.</Notice>,
  status: 400,
};
