import { applyOrder } from '../../src/activities/order/apply-order.ts';
import { newId } from '../../src/lib/new-id.ts';
import type { Mandate } from '../../src/client.ts';
import { MandateError } from '../../src/client/error.ts';
import type { IncomingDecision } from '../../src/contract/approval/decision.ts';
import type { DispatchRequest } from '../../src/contract/dispatch/dispatch.ts';
import type { GrantRequest } from '../../src/contract/standing-approval.ts';
import { actionWorkflowId } from '../../src/contract/ids.ts';
import type { DecisionRecord } from '../../src/contract/run/run.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { createApp } from '../../src/server/app.tsx';
import type { PageEvent } from '../../src/server/log.ts';
import type { Page, ServerOptions } from '../../src/server/routes.ts';
import { createOneTimeSignInToken } from '../../src/server/sign-in/session.ts';
import type { Store } from '../../src/store/open.ts';
import { aDispatch } from './dispatches.ts';
import { openOn, RequestOnStore } from './requests.ts';

/** The page over a store. Requests are judged without a Temporal server. */
export class PageWorld {
  readonly app: Page;
  readonly store: Store;
  /** Events that the page logged. */
  readonly events: PageEvent[] = [];
  /** Standing approvals that the page requested. They are never granted. */
  readonly grants: GrantRequest[] = [];
  private readonly requests = new Map<string, RequestOnStore>();

  constructor(store: Store, options: Partial<ServerOptions> = {}) {
    this.store = store;
    const mandate = {
      decide: async (id: string, decision: IncomingDecision) => {
        const answer = await this.requests.get(id)?.decide(decision);
        if (answer === undefined) throw new Error(`There is no request ${id}.`);
        return answer;
      },
      askAgain: (order: unknown) =>
        applyOrder('askAgain', order, { store, trustNamespace: false, operators: undefined }),
      grant: (request: GrantRequest) => {
        this.grants.push(request);
        return Promise.reject(new MandateError('NoWorker', 'no worker is running'));
      },
    } as Pick<Mandate, 'askAgain' | 'decide' | 'grant'> as Mandate;
    const log = (event: PageEvent): void => void this.events.push(event);
    this.app = createApp({
      store,
      mandate,
      cancelStandingApproval: () => Promise.resolve(undefined),
      operators: undefined,
      log,
      ...options,
    });
  }

  async people(...ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      const person = { id, kind: 'person' as const, groups: [], email: null };
      await this.store.principals.add(person, { by: 'root', time: new Date().toISOString() });
    }
  }

  async ask(overrides: Partial<ApprovalRequestInput>, workflowId?: string): Promise<string> {
    const request = await openOn(this.store, overrides, { trustNamespace: false }, workflowId);
    this.requests.set(request.requestId, request);
    return request.requestId;
  }

  /** Proposes an action as an agent. */
  async propose(overrides: Partial<DispatchRequest>): Promise<string> {
    const request = new RequestOnStore(this.store, { trustNamespace: false }, actionWorkflowId(newId()));
    const given = aDispatch('https://example.org', { draftId: request.requestId, ...overrides });
    const { workflowId } = request;
    await this.store.requesters.saveRequester({ workflowId, request: given, person: given.requester });
    await request.open(given, 'action');
    this.requests.set(request.requestId, request);
    return request.requestId;
  }

  /** Returns the decisions about a request. */
  async votesOn(id: string): Promise<readonly DecisionRecord[]> {
    return (await this.requests.get(id)?.item())?.votes ?? [];
  }

  /** Signs a person in and returns the browser's cookie. */
  async signIn(person: string): Promise<string> {
    const token = await createOneTimeSignInToken(person, this.store);
    const answer = await this.send('/sign-in', { token });
    return answer.headers.get('set-cookie')?.split(';')[0] ?? '';
  }

  get(path: string, cookie = ''): Promise<Response> {
    return Promise.resolve(this.app.request(path, { headers: { cookie } }));
  }

  /** Submits a form like a browser on the page. */
  send(path: string, fields: Readonly<Record<string, string | readonly string[]>>, cookie = ''): Promise<Response> {
    const headers = { cookie, 'sec-fetch-site': 'same-origin', origin: 'http://localhost' };
    const body = new URLSearchParams();
    for (const [name, value] of Object.entries(fields)) for (const each of [value].flat()) body.append(name, each);
    return Promise.resolve(this.app.request(path, { method: 'POST', headers, body }));
  }
}
