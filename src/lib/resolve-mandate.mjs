// Makes imports of `mandate` find the package of this file. Plain JavaScript, because agents' programs preload it.
import * as nodeModule from 'node:module';

const IN_THREAD = '?thread';

export function resolve(specifier, context, next) {
  const isMandate = specifier === 'mandate' || specifier.startsWith('mandate/');
  return next(specifier, isMandate ? { ...context, parentURL: import.meta.url } : context);
}

// Before Node 22.15, hooks run only in a thread, which loads this file again.
if (nodeModule.registerHooks !== undefined) nodeModule.registerHooks({ resolve });
else if (!import.meta.url.endsWith(IN_THREAD)) nodeModule.register(import.meta.url + IN_THREAD);
