/** Escaping is slow and most of a large diff is never shown, so texts are only written when they're needed. */
export type LazyText = () => string;

export interface Difference {
  /** Introduces the changed item. The differences of one item share the same function. */
  readonly heading: LazyText | undefined;
  /** Differences of the same sort are counted and left out together. It completes "500 …", and is safe to show. */
  readonly sort: string;
  /** The key of the new value, if one value has replaced another. */
  readonly newValue?: string;
  readonly describe: LazyText;
}

export const READ_AGAIN = 'Read it again if the plan depends on it.';
