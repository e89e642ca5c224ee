/** Part of the error for values that CEL would order, but wrongly. Hooks recognize it without loading CEL. */
export const UNORDERED = 'cannot be ordered';
