import { hasContent } from '../../contract/text.ts';
import { Notice, type PageNotice } from './message.tsx';

/** Returns the answer to a form whose required reason is blank. Without a script, a browser accepts spaces. */
export function refuseBlankReason(reason: unknown): PageNotice | undefined {
  if (typeof reason !== 'string' || hasContent(reason)) return undefined;
  return { notice: <Notice isBad>Nothing was changed. Enter a reason, and try again.</Notice>, status: 400 };
}
