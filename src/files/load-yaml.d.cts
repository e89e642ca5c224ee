import type { parseDocument } from 'yaml';

export function loadYaml(): { readonly parseDocument: typeof parseDocument };
