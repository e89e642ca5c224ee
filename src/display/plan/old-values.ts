// Models copy values between steps, as when an email quotes a fee. A correction only changes one of the copies.
import type { PlanStep, StepWarning } from '../../contract/agent/exact-plan.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { toItemKey } from '../../policy/plan/items.ts';
import { cacheByText } from '../../values/cache-by-text.ts';
import { shortenValue } from '../call/shown-values.ts';

type Step = Pick<PlanStep, 'action' | 'item' | 'proposed' | 'inCents'>;

/** A ticked step that still has a value which was corrected in another, or in another of its own fields. */
export interface QuotedValue {
  readonly number: number;
  readonly correctedIn: number;
  /** As the step has it. */
  readonly text: string;
}

interface Leaf {
  readonly path: string;
  readonly text: string;
  /** The numbers that it states, each as it's written. */
  readonly numbers: ReadonlyMap<number, string>;
}

// Leaves out the parts of dates, times and IDs.
const NUMBER = /(?<![\w.,:/-])\d+(?:[.,]\d+)*(?![\d:/]|[.,-]\d)/g;
// Shorter texts occur by chance.
const MIN_TEXT = 3;
const HTML_END = /<\/[a-z]\w*>|<br\b/i;
// A shorter text that occurs in an HTML body may be its subject.
const MIN_BODY_WORDS = 10;

export function findOldValues(steps: readonly Step[], skip: readonly number[]): QuotedValue[] {
  if (steps.every(({ proposed }) => proposed === undefined)) return [];
  const ticked = steps
    .map((step, index) => ({
      step,
      number: index + 1,
      leaves: listLeaves({ ...step.action.target, ...step.action.payload }, step),
    }))
    .filter(({ number }) => !skip.includes(number));
  return ticked.flatMap((corrected) => {
    const gone = listRemovedValues(corrected);
    if (gone.length === 0) return [];
    const twins = listOldTwins(gone, corrected.leaves).map(({ text }) => text);
    return listRelated(corrected, ticked).flatMap(({ step, number, leaves }): QuotedValue[] => {
      // The same field of a similar step is a value of its own, such as the next customer's fee.
      const isSibling = step.action.kind === corrected.step.action.kind;
      const texts = gone.flatMap((old) =>
        leaves.flatMap((leaf) => (isSibling && leaf.path === old.path ? [] : (findQuote(old, leaf) ?? []))),
      );
      if (number === corrected.number) texts.push(...twins);
      return texts.slice(0, 1).map((text) => ({ number, correctedIn: corrected.number, text }));
    });
  });
}

/** A field of a single action that still has what an edit has changed in another. */
export interface OutdatedField {
  readonly path: string;
  readonly editedPath: string;
  readonly text: string;
}

/** Does for one action what {@link findOldValues} does for a plan. */
export function findOutdatedFields(action: Step['action'], proposed: JsonObject, inCents: string[]): OutdatedField[] {
  const step = { action, proposed, inCents };
  const leaves = listLeaves({ ...action.target, ...action.payload }, step);
  const gone = listRemovedValues({ step, number: 1, leaves });
  const quotes = gone.flatMap((old) =>
    leaves.flatMap((leaf): OutdatedField[] => {
      const text = toColumn(leaf.path) === toColumn(old.path) ? undefined : findQuote(old, leaf);
      // A quantity of 1 and a priority of 1 have nothing to do with each other.
      return text === undefined || text.length === 1 ? [] : [{ path: leaf.path, editedPath: old.path, text }];
    }),
  );
  return [...new Map([...quotes, ...listOldTwins(gone, leaves)].map((each) => [each.path, each])).values()];
}

export function describeOldValue({ number, correctedIn, text }: QuotedValue): string {
  const place = number === correctedIn ? 'another of its fields' : `step ${correctedIn}`;
  return `still has “${shortenValue(text)}”, which was changed in ${place}.`;
}

/** Returns the steps with a warning for each old value that they have. */
export function warnOfOldValues(steps: readonly PlanStep[], skip: readonly number[]): PlanStep[] {
  const found = findOldValues(steps, skip);
  return steps.map((step, index) => {
    const own = found.filter(({ number }) => number === index + 1);
    const added = own.map((each): StepWarning => ({ code: 'old_value', text: `This step ${describeOldValue(each)}` }));
    return added.length === 0 ? step : { ...step, warnings: [...added, ...step.warnings] };
  });
}

interface ReadStep {
  readonly step: Step;
  readonly number: number;
  readonly leaves: readonly Leaf[];
}

/** Returns the old values of the corrected fields, each with the numbers that its new value lacks. */
function listRemovedValues({ step, leaves }: ReadStep): Leaf[] {
  // A list's items move up when one is removed.
  const listColumn = cacheByText((column) => leaves.filter(({ path }) => toColumn(path) === column));
  return listLeaves(step.proposed ?? {}, step).flatMap((old) => {
    const current = listColumn(toColumn(old.path));
    if (current.some(({ text }) => text === old.text)) return [];
    const numbers = [...old.numbers].filter(([number]) => !current.some((leaf) => leaf.numbers.has(number)));
    return { ...old, numbers: new Map(numbers) };
  });
}

/** Of 250 emails that quote the same fee, only the one to the same customer is wrong now. */
function listRelated(corrected: ReadStep, all: readonly ReadStep[]): readonly ReadStep[] {
  const item = toItemKey(corrected.step);
  if (item !== undefined) return all.filter(({ step }) => [item, undefined].includes(toItemKey(step)));

  const siblings = all.filter((each) => each !== corrected && each.step.action.kind === corrected.step.action.kind);
  const mentions = ({ leaves }: ReadStep, name: string): boolean => leaves.some(({ text }) => hasWord(text, name));
  const own = corrected.leaves.filter(({ text }) => !siblings.some((sibling) => mentions(sibling, text)));
  const named = all.filter((each) => each !== corrected && own.some(({ text }) => mentions(each, text)));
  return siblings.length > 0 && named.length > 0 ? [corrected, ...named] : all;
}

function findQuote(old: Leaf, leaf: Leaf): string | undefined {
  const number = [...old.numbers.keys()].find((each) => leaf.numbers.has(each));
  if (number !== undefined) return leaf.numbers.get(number);
  return Number.isNaN(Number(old.text)) && hasWord(leaf.text, old.text) ? old.text : undefined;
}

/** Finds the HTML body of an email whose plain text was edited, and the reverse. */
function listOldTwins(gone: readonly Leaf[], leaves: readonly Leaf[]): OutdatedField[] {
  const unchanged = leaves.filter((leaf) => !gone.some((old) => old.path === leaf.path));
  const isHtml = ({ text }: Leaf): boolean => HTML_END.test(text);
  const unchangedHtml = unchanged.filter(isHtml);
  return gone.flatMap((old) => {
    const twins = isHtml(old)
      ? unchanged.filter((leaf) => !isHtml(leaf) && isSameMessage(leaf.text, old.text))
      : unchangedHtml.filter((leaf) => isSameMessage(old.text, leaf.text));
    return twins.map((leaf) => ({ path: leaf.path, editedPath: old.path, text: isHtml(old) ? leaf.text : old.text }));
  });
}

/** The two seldom have exactly the same words, because of links, entities and footers. */
function isSameMessage(plain: string, html: string): boolean {
  const listWords = (text: string): Set<string> => new Set(text.toLowerCase().match(/[\p{L}\d]+/gu));
  const inPlain = listWords(plain.replaceAll(/https?:\/\/\S+/g, ' '));
  const inHtml = listWords(html.replaceAll(/<[^<>]*>|&#?\w+;/g, ' '));
  const shared = [...inPlain].filter((word) => inHtml.has(word)).length;
  return shared > 0.7 * inPlain.size && (shared > 0.7 * inHtml.size || shared >= MIN_BODY_WORDS);
}

function hasWord(text: string, word: string): boolean {
  if (word.length < MIN_TEXT) return false;
  for (let at = text.indexOf(word); at !== -1; at = text.indexOf(word, at + 1))
    if (!/[\p{L}\d]/u.test(text.charAt(at - 1) + text.charAt(at + word.length))) return true;
  return false;
}

function listLeaves(value: Json, step: Step, path = ''): Leaf[] {
  if (value === null || typeof value === 'boolean') return [];
  if (typeof value === 'object')
    return Object.entries(value).flatMap(([name, member]) => listLeaves(member, step, path ? `${path}.${name}` : name));
  const text = String(value);
  const written = text.match(NUMBER) ?? [];
  const numbers = new Map(written.map((each) => [parseWritten(each), each]));
  if (typeof value === 'number') numbers.set(Math.abs(value), text);
  if (step.inCents?.includes(path)) numbers.set(Math.abs(Number(value)) / 100, (Number(value) / 100).toFixed(2));
  return [{ path, text, numbers }];
}

/** Reads `1,250.00` and `1.250,00` alike. */
function parseWritten(text: string): number {
  const [, whole = text, decimals = ''] = /^(.*)[.,](\d{1,2}|\d{4,})$/.exec(text) ?? [];
  return Number(`${whole.replaceAll(/[.,]/g, '')}.${decimals}0`);
}

function toColumn(path: string): string {
  return path.replaceAll(/\.\d+(?=\.|$)/g, '');
}
