import { onTestFinished } from 'vitest';
import { z } from 'zod';
import type { JsonObject } from '../../src/contract/json.ts';
import { defineKind, type Schema } from '../../src/kinds/define-kind.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { aDispatch } from './dispatches.ts';

/** Configures the kind `scale` until the test ends, like a deploy. Returns the payloads that it executes and looks up. */
export function deployScaleKind(payload: Schema<Record<string, unknown>>, target: Schema<unknown> = z.object({})) {
  const received: Record<string, unknown>[] = [];
  const definition = defineKind({
    target,
    payload,
    undo: 'yes',
    summarize: (_target, { count, size }) => ['Add', count, size].join(' '),
    async execute(context) {
      received.push(context.payload);
      if (context.payload['losesAnswer'] === true) throw new Error('The connection was closed.');
      return { happened: {} };
    },
    async lookUp(context) {
      received.push(context.payload);
      return { happened: {} };
    },
  });
  replaceConfiguredKinds([{ name: 'scale', undo: { possible: 'yes', how: '' }, definition }]);
  onTestFinished(() => replaceConfiguredKinds([]));
  return received;
}

export function aScaling(payload: JsonObject) {
  const approval = { approvers: [{ id: 'ben' }], editable: ['count', 'size', 'note', 'lines', 'disk'] };
  return aDispatch('', { action: { kind: 'scale', target: {}, payload }, approval });
}
