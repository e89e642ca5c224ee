// Merges the Python package `mandate_tools` into one file, for projects that copy it instead of installing it.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const DOCSTRING = /^""".*?"""\n/s;
const OWN_IMPORT = /^from (\.+)([\w.]+) import (?:\([^)]*\)|.*)\n/gm;
const MODULE_IMPORT = /^import [\w.]+\n/gm;
const NAMES_IMPORT = /^from ([\w.]+) import (.*)\n/gm;
const DEFINITION = /^(?:(?:async )?def |class )?(\w+)(?=[([:]| =)/gm;

/** Returns what `__init__.py` imports as one module, in which each file comes after those that it imports. */
export function mergePythonPackage(folder) {
  const entry = join(folder, '__init__.py');
  const [modules, names, bodies] = [new Set(), new Map(), new Map()];
  const take = (text, pattern, keep) => text.replaceAll(pattern, (...found) => (keep(...found), ''));
  const add = (file) => {
    if (bodies.has(file)) return;
    let text = readSource(file).replace(DOCSTRING, '');
    text = take(text, OWN_IMPORT, (_, dots, module) =>
      add(`${join(dirname(file), '../'.repeat(dots.length - 1), ...module.split('.'))}.py`),
    );
    text = take(text, MODULE_IMPORT, (line) => modules.add(line));
    text = take(text, NAMES_IMPORT, (_, module, list) =>
      names.set(module, new Set([...(names.get(module) ?? []), ...list.split(', ')])),
    );
    bodies.set(file, text.trim());
  };
  add(entry);
  const body = [...bodies.values()].join('\n\n\n');
  const defined = [...body.matchAll(DEFINITION)]
    .filter(({ index }) => !isOverload(body, index))
    .map(([, name]) => name);
  const twice = defined.find((name, index) => defined.indexOf(name) !== index);
  if (twice !== undefined) throw new Error(`Two files of mandate_tools define ${twice}. Rename one.`);
  const sorted = (values) => [...values].sort((a, b) => (a < b ? -1 : 1));
  const others = sorted(names.keys()).map(
    (module) => `from ${module} import ${sorted(names.get(module)).join(', ')}\n`,
  );
  const [docstring] = DOCSTRING.exec(readSource(entry));
  return [docstring, [...sorted(modules), ...others].join(''), `\n${body}\n`].join('\n');
}

function readSource(file) {
  return readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
}

function isOverload(text, index) {
  return text.endsWith('@overload\n', index);
}
