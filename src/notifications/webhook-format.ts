import { truncate } from '../contract/text.ts';
import type { Message } from './channel.ts';

/**
 * The format of a chat service's incoming webhooks. To add a service, add a file and an entry in `webhook-setting.ts`.
 */
export interface WebhookFormat {
  /** The prefix in addresses such as `slack+https://...`, for hosts that do not identify the service. */
  readonly name: string;
  readonly isServiceUrl: (url: URL) => boolean;
  /** Returns a message in the service's format, within its limits. Untrusted text must not create links or mentions. */
  readonly createBody: (message: Message) => object;
  /** Query parameters that the service needs. */
  readonly query?: Readonly<Record<string, string>>;
  /** Default: `mandate`. */
  readonly userAgent?: string;
  /** Returns what to do if the service has retired the host of an address. */
  readonly explainRetired?: (url: URL) => string | undefined;
  /** Returns the real status for services that always answer 200. */
  readonly findHttpStatus?: (text: string) => number | undefined;
}

const MORE = '\n… This message was shortened. Read the rest in the web UI.';

/** Truncates a text to the service's limit and refers to the page. */
export function truncateWithNote(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${truncate(text, maxLength - MORE.length)}${MORE}`;
}
