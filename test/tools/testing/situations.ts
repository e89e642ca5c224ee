import type { CallOutcome, ToolCallInput, Withdrawal } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';

// The real server and both fakes go through these situations, and must give equal answers, down to their sentences.
// Each step also names the status that it gets, so that a situation cannot miss its point in all three.

/** A verdict for the calls of a situation. It replaces all earlier ones, unless it has a condition. */
export interface Choice {
  readonly verdict: 'allow' | 'ask' | 'deny';
  /** A path and its value, such as `['context.user', 'ben']`. */
  readonly when?: readonly [string, string | number];
  readonly irreversible?: false;
  readonly show?: readonly string[];
  /** The real server needs a short deadline for the step `expire`. */
  readonly expires?: true;
}

/** `of` counts the actions from 1, in the order of their first answers. Default: that of the last answer. */
export type Decision = { readonly of?: number } & (
  | { readonly approve: JsonObject }
  | { readonly reject: string }
  | { readonly expire: true }
  | { readonly settle: 'happened' | 'did_not_happen' }
);

/** Differences from a refund of 90 for order 7, in session `a`, with a new call id. */
export type Call = Partial<ToolCallInput>;

export type Request = { readonly gets: string; readonly of?: number } & (
  | { readonly call: Call; readonly ends?: CallOutcome['outcome'] | 'unstarted' }
  /** A call without an attempt, which claims nothing. */
  | { readonly ask: Call }
  /** A call that waits while the decision is made. */
  | { readonly wait: Call; readonly during: Decision }
  | { readonly watch: Call; readonly ends?: CallOutcome['outcome'] }
  /** A report by another attempt than the one that has claimed. */
  | { readonly witness: CallOutcome['outcome'] }
  | { readonly withdraw: Withdrawal }
  /** Lists the due calls, and gets their number. */
  | { readonly list: true }
  /** Leases the first call of the last list for a poller, and gets `approved`, `not_due` or the outcome's status. */
  | { readonly lease: string }
  /** Makes the leased call. */
  | { readonly resume: Call; readonly ends?: CallOutcome['outcome'] | 'unstarted' }
  | { readonly release: string; readonly isDelivered: boolean }
);

export type Step = Choice | Decision | Request;

const ALLOW: Step = { verdict: 'allow' };
const ASK: Step = { verdict: 'ask' };
const DENY: Step = { verdict: 'deny' };
const APPROVE: Decision = { approve: {} };
const LOWER: Decision = { approve: { amount: 9 } };
const LOW = { input: { order: 7, amount: 9 } };
const KEY = { key: '7' };
const SAME_ID = { callId: 'call_0' };

const runs = (call: Call = {}): Step => ({ call, gets: 'run', ends: 'happened' });
const gets = (status: string, call: Call = {}): Step => ({ call, gets: status });
const waits = (call: Call = {}): Step => gets('waiting', call);
const throws = (call: Call = {}): Step => ({ call, gets: 'run', ends: 'unknown' });
const worded = (reason: string, call: Call = {}): Call => ({
  input: { order: 7, amount: 90, reason },
  remarks: true,
  ...call,
});
const flight = (number: number, call: Call = {}): Call => ({ input: {}, context: { flight: { number } }, ...call });

const LATER = { later: true };
const NONE_DUE: Step = { list: true, gets: '0' };
const LEASE: Step[] = [
  { list: true, gets: '1' },
  { lease: 'first', gets: 'approved' },
];
const RESUME: Step = { resume: {}, gets: 'run', ends: 'happened' };
const GIVEN_BACK: Step[] = [ASK, waits(LATER), APPROVE, ...LEASE, { resume: {}, gets: 'run', ends: 'unstarted' }];
/** The rest of a pass that has made its call. */
const delivers = (status: string): Step[] => [
  { lease: 'first', gets: status },
  { release: 'first', isDelivered: true, gets: 'released' },
  NONE_DUE,
];
/** A pass that finds only an outcome. */
const finds = (status: string): Step[] => [{ list: true, gets: '1' }, ...delivers(status)];

export const SITUATIONS: Readonly<Record<string, readonly Step[]>> = {
  'an allowed call runs once': [ALLOW, runs(SAME_ID), gets('done', SAME_ID), gets('done'), runs({ session: 'b' })],
  'a result is not stored': [ALLOW, runs({ store: false }), gets('done')],
  'an equal call is running': [ALLOW, gets('run'), waits()],
  'an answer is lost': [ALLOW, gets('run', { attempt: 'a'.repeat(16) }), gets('run', { attempt: 'a'.repeat(16) })],
  'a denial does not last': [DENY, gets('denied'), ALLOW, runs(), DENY, gets('done')],
  'a call that only asks claims nothing': [ALLOW, { ask: {}, gets: 'ready' }, ASK, waits(), APPROVE, runs()],
  'equal calls share a request': [ASK, waits(), ALLOW, waits(), APPROVE, { ask: {}, gets: 'ready' }, runs()],
  'a rejection lasts': [ASK, waits(), { reject: 'too much' }, gets('rejected'), ALLOW, gets('rejected'), runs(LOW)],
  'a denial beats an approval': [ASK, waits(), LOWER, DENY, gets('denied'), ASK, waits()],
  'a waiting call learns of decisions': [
    ASK,
    waits(),
    { wait: {}, during: LOWER, gets: 'ready' },
    waits({ session: 'b' }),
    { wait: { session: 'b' }, during: { reject: 'No!' }, gets: 'rejected' },
  ],
  'a request expires': [
    { verdict: 'ask', expires: true },
    waits(SAME_ID),
    { expire: true },
    gets('failed', SAME_ID),
    ALLOW,
    runs(SAME_ID),
  ],
  'edited arguments run once': [ASK, waits(), LOWER, runs(), gets('done'), gets('done', LOW)],
  'an edit leads to arguments that have run': [ASK, waits(), LOWER, ALLOW, runs(LOW), gets('done')],
  'a claim is given back': [ASK, waits(), LOWER, { call: {}, gets: 'run', ends: 'unstarted' }, runs()],

  'a failed call runs again': [ALLOW, { call: SAME_ID, gets: 'run', ends: 'failed' }, runs(SAME_ID)],
  'a tool is reversible': [{ verdict: 'allow', irreversible: false }, runs()],
  'an unknown effect has happened': [ALLOW, throws(), gets('unknown'), { settle: 'happened' }, gets('done')],
  'an unknown effect has not happened': [
    ALLOW,
    throws(),
    gets('unknown', { repeatable: true }),
    { settle: 'did_not_happen' },
    runs(),
  ],
  'a look-up finds an unknown effect': [
    ALLOW,
    throws(),
    { witness: 'failed', gets: 'refused' },
    { witness: 'happened', gets: 'recorded' },
    gets('done'),
  ],
  'a tool takes too long': [
    ALLOW,
    gets('run', { timeoutSeconds: 1 }),
    gets('unknown', { timeoutSeconds: 1, waitSeconds: 30 }),
  ],

  'a repeatable call runs for each call id': [
    ALLOW,
    runs({ repeatable: true, ...SAME_ID }),
    runs({ repeatable: true }),
    gets('done', { repeatable: true, ...SAME_ID }),
  ],
  'a person decides about a repeat': [
    ALLOW,
    runs({ repeatable: 'ask' }),
    waits({ repeatable: 'ask' }),
    APPROVE,
    runs({ repeatable: 'ask' }),
    waits({ repeatable: 'ask' }),
  ],

  'a key holds across sessions': [
    ALLOW,
    runs(KEY),
    gets('done', { ...KEY, session: 'b' }),
    gets('conflict', { ...KEY, ...LOW }),
    gets('conflict', { ...KEY, ...LOW, session: 'b' }),
  ],
  'a rejection frees a key for other arguments': [
    ASK,
    waits(KEY),
    gets('conflict', { ...KEY, ...LOW }),
    { reject: 'less' },
    gets('rejected', { ...KEY, session: 'b' }),
    waits({ ...KEY, ...LOW }),
  ],
  'a key covers edited arguments': [ASK, waits(KEY), LOWER, runs(KEY), gets('done', { ...KEY, ...LOW })],
  "a key hides another session's action": [
    ALLOW,
    { verdict: 'deny', when: ['context.user', 'ben'] },
    runs({ ...KEY, context: { user: 'ana' } }),
    gets('denied', { ...KEY, session: 'b', context: { user: 'ben' } }),
    gets('conflict', { ...KEY, ...LOW, session: 'b', context: { user: 'eve' } }),
    gets('failed', { ...KEY, session: 'b', contextFailed: true }),
  ],

  'facts are looked up again after a wait': [
    ASK,
    { verdict: 'deny', when: ['context.state', 'shipped'] },
    waits({ context: { state: 'open' } }),
    { wait: { context: { state: 'open' } }, during: APPROVE, gets: 'ready' },
    gets('denied', { context: { state: 'shipped' } }),
  ],
  'facts are looked up for the edited arguments': [
    ASK,
    waits({ context: { user: 'ana' } }),
    LOWER,
    gets('ready', { context: { user: 'ana' } }),
    runs({ context: { user: 'ana' }, edits: { amount: 9 } }),
  ],
  'the facts are missing': [
    ALLOW,
    gets('failed', { contextFailed: true }),
    runs(),
    gets('done', { contextFailed: true }),
  ],

  'a request is withdrawn': [
    ASK,
    waits(SAME_ID),
    { withdraw: { session: 'b' }, gets: 'refused' },
    { withdraw: { session: 'a', reason: 'The run was aborted.' }, gets: 'withdrawn' },
    waits(SAME_ID),
    APPROVE,
    { withdraw: {}, gets: 'withdrawn' },
    ALLOW,
    runs(),
    { withdraw: {}, gets: 'refused' },
  ],

  'calls are watched': [
    DENY,
    { watch: {}, gets: 'deny' },
    ALLOW,
    { watch: {}, ends: 'failed', gets: 'allow' },
    { watch: {}, gets: 'allow' },
    { watch: {}, gets: 'repeat' },
    { watch: { repeatable: 'ask' }, gets: 'ask' },
    { watch: { ...LOW, contextFailed: true }, gets: 'fail' },
    runs(),
  ],
  'a watched call uses up its key': [
    ALLOW,
    { watch: KEY, gets: 'allow' },
    gets('conflict', KEY),
    { watch: { key: '8' }, ends: 'unknown', gets: 'allow' },
    waits({ key: '8' }),
  ],

  'a result may be outdated': [ALLOW, runs(), runs(LOW), gets('done'), gets('done', LOW)],
  'a reworded repeat asks': [
    ALLOW,
    runs(worded('wet box')),
    waits(worded('damaged')),
    { reject: 'paid already' },
    gets('rejected', worded('damaged')),
    waits({ remarks: true }),
    APPROVE,
    runs({ remarks: true }),
    runs(worded('damaged', { session: 'b' })),
  ],
  'a rewording is not compared': [
    ALLOW,
    runs({ input: { amount: 1, reason: 'wet' } }),
    runs({ input: { amount: 1, reason: 'torn' } }),
    runs(worded('wet', { remarks: [] })),
    runs(worded('torn', { repeatable: true })),
    runs(worded('late', KEY)),
    runs(worded('lost')),
  ],
  'arguments are remarks by their names': [
    ALLOW,
    runs({ remarks: true, input: { note: 'a' } }),
    runs({ remarks: true, input: { note: 'b' } }),
    runs({ remarks: true, input: { item: { unitPrice: 1, note: 'a' }, cancel_reason: null } }),
    waits({ remarks: true, input: { item: { unitPrice: 1, note: 'b' } } }),
    runs({ remarks: ['mail.text'], input: { mail: { text: 'a', to: 'lea' } } }),
    waits({ remarks: ['mail.text'], input: { mail: { text: 'b', to: 'lea' } } }),
  ],
  'a rewording has the edited arguments': [
    ASK,
    waits(worded('wet box')),
    LOWER,
    ALLOW,
    throws(worded('wet box')),
    waits({ remarks: true, input: { order: 7, amount: 9, reason: 'damaged' } }),
  ],
  'two rewordings are approved': [
    ASK,
    waits(worded('wet box')),
    waits(worded('damaged')),
    APPROVE,
    { ...APPROVE, of: 1 },
    runs(worded('damaged')),
    waits(worded('wet box')),
    APPROVE,
    runs(worded('wet box')),
  ],

  'the facts of a call without arguments change': [
    ASK,
    waits(flight(1)),
    waits(flight(2)),
    APPROVE,
    waits(flight(3)),
    APPROVE,
    runs(flight(3)),
  ],
  'only shown facts count': [
    { verdict: 'ask', show: ['context.total'] },
    waits({ context: { total: 90, time: 1 } }),
    APPROVE,
    waits({ context: { total: 95, time: 2 } }),
    APPROVE,
    runs({ context: { total: 95, time: 3 } }),
  ],
  'facts beside arguments do not count': [ASK, waits({ context: { n: 1 } }), APPROVE, runs({ context: { n: 2 } })],

  'a later call is approved': [
    ASK,
    waits({ ...LATER, hints: { shape: 'object' } }),
    waits(LATER),
    waits({ session: 'b' }),
    APPROVE,
    NONE_DUE,
    { ...LOWER, of: 1 },
    ...LEASE,
    { lease: 'second', gets: 'not_due' },
    { resume: LOW, gets: 'conflict' },
    RESUME,
    ...delivers('done'),
    { resume: {}, gets: 'failed' },
  ],
  'a later call need not wait': [ALLOW, runs(LATER), DENY, gets('denied', { ...LATER, ...LOW }), NONE_DUE],
  'a later call is rejected, and the first delivery fails': [
    ASK,
    waits(LATER),
    { reject: 'too late' },
    { list: true, gets: '1' },
    { lease: 'second', gets: 'rejected' },
    NONE_DUE,
    { release: 'second', isDelivered: false, gets: 'released' },
    ...finds('rejected'),
  ],
  'a later call expires': [{ verdict: 'ask', expires: true }, waits(LATER), { expire: true }, ...finds('expired')],
  'a later call is withdrawn': [ASK, waits(LATER), { withdraw: {}, gets: 'withdrawn' }, ...finds('failed')],
  'a later call is denied in the end': [
    ASK,
    waits(LATER),
    APPROVE,
    ...LEASE,
    DENY,
    { resume: {}, gets: 'denied' },
    ...delivers('denied'),
  ],
  'a later call has an unknown outcome': [
    ASK,
    waits(LATER),
    APPROVE,
    ...LEASE,
    { resume: {}, gets: 'run', ends: 'unknown' },
    ...delivers('unknown'),
    { settle: 'did_not_happen' },
    ...finds('failed'),
  ],
  'a later call is given back': [
    ASK,
    waits(LATER),
    LOWER,
    ...LEASE,
    { resume: { contextFailed: true }, gets: 'failed' },
    { resume: {}, gets: 'run', ends: 'unstarted' },
    { lease: 'first', gets: 'approved' },
    RESUME,
    ...delivers('done'),
  ],
  'a later call has new facts': [
    ASK,
    waits(flight(1, LATER)),
    APPROVE,
    ...LEASE,
    { resume: flight(2), gets: 'waiting' },
    { lease: 'first', gets: 'not_due' },
    APPROVE,
    ...LEASE,
    { resume: flight(2), gets: 'run', ends: 'happened' },
    ...delivers('done'),
  ],
  'a later call is withdrawn by the id of a request that was replaced': [
    ASK,
    waits(flight(1, LATER)),
    APPROVE,
    ...LEASE,
    { resume: flight(2), gets: 'waiting' },
    { lease: 'first', gets: 'not_due' },
    { withdraw: {}, of: 1, gets: 'withdrawn' },
    ...finds('failed'),
  ],
  'a later call is withdrawn after it was given back': [
    ...GIVEN_BACK,
    { withdraw: {}, gets: 'withdrawn' },
    ...delivers('failed'),
  ],
  'the repeat of a later call is denied after it was given back': [
    ...GIVEN_BACK,
    DENY,
    gets('denied', LATER),
    { lease: 'first', gets: 'not_due' },
  ],
  'the model makes a later call anew with other facts': [
    ASK,
    waits(flight(1, LATER)),
    waits(flight(2, LATER)),
    ...finds('failed'),
    APPROVE,
    ...LEASE,
    { resume: flight(2), gets: 'run', ends: 'happened' },
    ...delivers('done'),
  ],
  'a call gets facts after its approval': [ASK, waits({ input: {} }), APPROVE, waits(flight(1))],
  'two repeatable later calls stay two': [
    ASK,
    waits({ ...LATER, repeatable: true }),
    APPROVE,
    waits({ ...LATER, repeatable: true }),
    APPROVE,
    { list: true, gets: '2' },
  ],
  'a later call is edited into one that fails': [
    ALLOW,
    throws(LOW),
    ASK,
    waits(LATER),
    LOWER,
    ...LEASE,
    { resume: {}, gets: 'unknown' },
    { settle: 'did_not_happen', of: 1 },
    RESUME,
    ...delivers('done'),
  ],
  'the agent repeats a later call itself': [
    ASK,
    waits(LATER),
    APPROVE,
    runs(LATER),
    waits({ ...LATER, ...LOW }),
    { reject: 'no' },
    gets('rejected', { ...LATER, ...LOW }),
    NONE_DUE,
  ],
  'a later call is edited into one that has run': [
    ALLOW,
    runs(LOW),
    ASK,
    waits(LATER),
    LOWER,
    ...LEASE,
    { resume: {}, gets: 'done' },
    ...delivers('done'),
  ],
  'a later call is denied, but not that of the session with its key': [
    ASK,
    waits({ ...KEY, session: 'b' }),
    waits({ ...KEY, ...LATER }),
    APPROVE,
    ...LEASE,
    DENY,
    { resume: KEY, gets: 'denied' },
    ...delivers('denied'),
  ],

  'bad values are refused': [
    ALLOW,
    gets('HTTP 400', { tool: 'two\nlines' }),
    gets('HTTP 400', { key: 'k'.repeat(201) }),
    gets('HTTP 400', { timeoutSeconds: 0.5 }),
  ],
};
