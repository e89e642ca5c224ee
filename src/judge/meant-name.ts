import { findClosestName } from '../values/closest-name.ts';

/** Returns the known name of which an unknown one is probably a typing error. */
export function findMeant(name: string, known: readonly string[]): string | undefined {
  if (known.includes(name)) return undefined;
  const flatten = (text: string): string => text.toLowerCase().replaceAll(/[_-]/g, '');
  // Two edits also lead from `block_user` to `unblock_user`, and one from `get_user` to `set_user`.
  const alike = known.filter((other) => other[0] === name[0] || other.slice(1) === name);
  return (
    known.find((other) => flatten(other) === flatten(name)) ??
    findClosestName(name, alike) ??
    known.find((other) => isSwapped(name, other))
  );
}

/** Two swapped letters count as two edits, which is too many for a short name. */
function isSwapped(name: string, other: string): boolean {
  const at = name.split('').findIndex((letter, index) => letter !== other[index]);
  return at >= 0 && other === `${name.slice(0, at)}${name.charAt(at + 1)}${name.charAt(at)}${name.slice(at + 2)}`;
}
