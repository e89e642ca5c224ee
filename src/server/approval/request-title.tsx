import { CallTitle } from '../frame/call-name.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { summarizeRequest } from './request-summary.ts';
import type { ShownItem } from './requests.tsx';

/** Shows a request in a list. `title` replaces the summary of an action that isn't a call. */
export function RequestTitle({ item, title }: { item: ShownItem; title?: string }): Html {
  if (item.call !== undefined) return <CallTitle call={item.call} />;
  return <span class="title-text">{escapeMisleadingCharacters(title ?? summarizeRequest(item).sentence)}</span>;
}

/** Heads the page of a request, which lists the arguments further down. */
export function RequestHeading({ item }: { item: ShownItem }): Html {
  return <RequestTitle item={{ ...item, call: item.call && { ...item.call, preview: [] } }} />;
}
