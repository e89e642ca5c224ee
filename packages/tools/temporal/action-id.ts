import { Context } from '@temporalio/activity';
import { share } from '../copies.ts';

const actionIds = share('activityActionIds', new WeakMap<object, string>());

export function setActivityActionId(id: string): void {
  actionIds.set(Context.current(), id);
}

/** Returns the id of the running action, an idempotency key. Throws on a worker that does not govern this activity. */
export function getActivityActionId(): string {
  const context = Context.current();
  const id = actionIds.get(context);
  if (id !== undefined) return id;
  throw new Error(`This worker does not govern ${context.info.activityType}. Name it in the worker's MandatePlugin.`);
}
