import { isObject, type Fields } from './values.ts';

// A program can have several copies of this package: Jest and bundlers load one for `import`, and one for `require`.

/** Returns the value that all copies use under this name. A value that changes its shape needs a new name. */
export function share<Value>(name: string, first: Value): Value {
  const everywhere = globalThis as Fields;
  const key = Symbol.for(`mandate-tools.${name}`);
  everywhere[key] ??= first;
  return everywhere[key] as Value;
}

/** Makes `instanceof` true for the instances of the same class in another copy. */
export function shareClass(name: string, shared: { readonly prototype: object }): void {
  const mark = Symbol.for(`mandate-tools.is${name}`);
  Object.defineProperty(shared.prototype, mark, { value: true });
  Object.defineProperty(shared, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A subclass inherits this method, and must not match its siblings.
      if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, value);
      return isObject(value) && mark in value;
    },
  });
}
