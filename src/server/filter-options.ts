import { createReadActivities } from '../activities/read-activities.ts';
import { readVisibility } from '../store/read-visibility.ts';
import { createFilteredReader } from '../client/filtered-reader.ts';
import type { Mandate } from '../client/mandate.ts';
import { unknownRun } from '../client/reader.ts';
import { createOrders, toSender } from '../client/orders.ts';
import { unknownSchedule } from '../client/run/schedule.ts';
import type { OrderSender } from '../contract/orders.ts';
import { readDirectly } from '../contract/read-activities.ts';
import type { Role, RoleHolder } from '../policy/roles.ts';
import type { Store } from '../store/open.ts';
import type { ServerOptions } from './routes.ts';

/** Returns the options for one person's request, whose store and client only know what that person may see. */
export async function filterOptions(
  person: Pick<RoleHolder, 'id' | 'groups'>,
  role: Role,
  options: ServerOptions,
): Promise<ServerOptions> {
  const visibility = await readVisibility(person, role, options.store);
  if (visibility === undefined) return options;
  const store = options.store.visibleTo(visibility);
  return { ...options, store, mandate: filterClient(person.id, store, options) };
}

/** Lists each method, so that a new one can't reach someone else's work by default. */
function filterClient(person: string, store: Store, { mandate, limits }: ServerOptions): Mandate {
  const read = readDirectly(createReadActivities({ store, hardening: limits }));
  const reader = createFilteredReader(read, mandate, (workflowId) => store.requesters.hasSent(person, workflowId));
  const requireRequest = async (requestId: string): Promise<void> => {
    if ((await store.requests.get(requestId)) === undefined) await reader.request(requestId);
  };
  const sender = toSender(mandate);
  const orders: OrderSender = {
    async send(name, order) {
      if ('requestId' in order) await requireRequest(order.requestId);
      return sender.send(name, order);
    },
    async operate(runId, order) {
      if (!(await store.runs.has(runId))) await reader.show(runId);
      return sender.operate(runId, order);
    },
  };

  return {
    ...reader,
    ...createOrders(orders),
    start: (...given) => mandate.start(...given),
    ask: (...given) => mandate.ask(...given),
    dispatch: (request) => mandate.dispatch(request),
    grant: (request) => mandate.grant(request),
    promote: (request) => mandate.promote(request),
    async *follow(runId, following) {
      await reader.show(runId);
      yield* mandate.follow(runId, following);
    },
    async result(runId) {
      await reader.show(runId);
      return mandate.result(runId);
    },
    // The server reads transcripts from the store, with `showTranscript`.
    transcript: (runId) => Promise.reject(unknownRun(runId)),
    async decide(requestId, decision) {
      await requireRequest(requestId);
      return mandate.decide(requestId, decision);
    },
    async reconcile(draftId, settlement) {
      await requireRequest(draftId);
      return mandate.reconcile(draftId, settlement);
    },
    // Only operators make schedules, which have the inputs of future runs.
    schedules: {
      list: async () => [],
      show: rejectSchedule,
      set: (_run, { name }) => rejectSchedule(name),
      pause: rejectSchedule,
      resume: rejectSchedule,
      delete: rejectSchedule,
    },
  };
}

function rejectSchedule(name: string): Promise<never> {
  return Promise.reject(unknownSchedule(name));
}
