import { toWellFormed } from './json.ts';
import { isObject, isPlainObject, tryTo, type Fields } from './values.ts';

export function toArguments(input: unknown): Fields {
  return isObject(input) && !Array.isArray(input) ? input : { input };
}

/** Returns a copy, so that no function of the program can change the arguments of another. */
export function applyEdits(input: unknown, edits: Fields | undefined): unknown {
  if (edits === undefined) return copyArguments(input);
  return copyArguments(toArguments(input) === input ? { ...(input as Fields), ...edits } : edits['input']);
}

/**
 * Copies plain data, so that a program that reuses its object cannot change a judged call. Any other object may have
 * private state, and stays shared. If it has changed by the time the call may run, the tool doesn't start.
 */
export function copyArguments(input: unknown): unknown {
  const copies = new Map<object, object>();
  const copy = (value: unknown): unknown => {
    if (typeof value === 'string') return toWellFormed(value);
    if (!isObject(value)) return value;
    const prototype = Object.getPrototypeOf(value) as object | null;
    if (prototype === Date.prototype) return new Date(Number(value));
    if (copies.has(value) || !isPlainData(value)) return copies.get(value) ?? value;
    const made = Object.setPrototypeOf(Array.isArray(value) ? [] : {}, prototype) as object;
    copies.set(value, made);
    for (const name of Reflect.ownKeys(value)) {
      const own = Object.getOwnPropertyDescriptor(value, name) ?? {};
      // JSON shows only these members. Others, such as a hidden connection, stay shared.
      const isShown = typeof name === 'string' && own.enumerable === true;
      const shown = isShown && { value: copy(value[name]), enumerable: true, writable: true, configurable: true };
      Object.defineProperty(made, isShown ? toWellFormed(name) : name, shown || own);
    }
    return made;
  };
  // Arguments that are nested too deeply are refused when they are sent.
  return tryTo(() => copy(input)) ?? input;
}

function isPlainData(value: Fields): boolean {
  if (Array.isArray(value)) return true;
  return isPlainObject(value) && !Object.values(value).some((each) => typeof each === 'function');
}
