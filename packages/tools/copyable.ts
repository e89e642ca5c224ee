import { typeOf, type Fields } from './values.ts';

// FOR A RELEASED FORM. Since 0.3.0, an instance of a class among the arguments is copied, so that the program can reuse
// it while the call waits, but one with private state is passed on as it is. JavaScript has no way to ask an object
// whether it has private fields, or is the key of a WeakMap. So this file, and no other, reads the source of methods.

// A method that names a private field, or passes `this` on, may need state that a copy lacks.
const USES_IDENTITY = /\.#|\[native code\]|[(,=]\s*this\s*[,;)]/;

/** Returns false for an object whose copy could behave differently, such as a URL or an entity of a database. */
export function canCopy(value: Fields): boolean {
  if (Array.isArray(value)) return true;
  if (typeOf(value) !== 'Object' || 'toJSON' in value) return false;
  const hasOwnMethod = Object.values(value).some((each) => typeof each === 'function');
  if (hasOwnMethod) return false;
  return !listMethods(value).some((method) => USES_IDENTITY.test(String(method)));
}

/** Returns the methods, getters and setters that an object inherits from its classes. A plain object has none. */
function listMethods(value: object): unknown[] {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return [];
  const { constructor: _, ...members } = Object.getOwnPropertyDescriptors(prototype);
  const parts = Object.values(members).flatMap((member) => Object.values(member) as unknown[]);
  return [...parts.filter((each) => typeof each === 'function'), ...listMethods(prototype)];
}
