import { sha256Hex } from '../../contract/canonical.ts';
import { MARK_ID } from './marked-data.ts';

const MARK = new RegExp(String.raw`<(untrusted-[a-z-]{0,30}?)(${MARK_ID})>`);

/**
 * Gives the marks an ID that follows from the first `length` characters, so that equal data has an equal text. Those
 * characters can't contain their own digest, so they still can't close the marks.
 */
export function stabilizeMarks(text: string, length: number): string {
  const [, name, id] = MARK.exec(text) ?? [];
  if (id === undefined || !text.includes(`/${name}${id}>`)) return text;
  const mask = id.replaceAll(/\w/g, '0');
  const digest = sha256Hex(text.replaceAll(id, mask).slice(0, length).toWellFormed());
  return text.replaceAll(id, digest.replace(/(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5'));
}
