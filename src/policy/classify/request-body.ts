/** An object somewhere in the body of a request. */
export interface BodyPart {
  readonly members: Readonly<Record<string, unknown>>;
  /** The payment verb that names the object or an outer one: `transfer` in `{"transfer": {"amount": {"value": 5}}}`. */
  readonly verb: string | undefined;
}

/**
 * Returns every object in a body, the outer ones first. Parses texts that contain JSON, because receivers do so too.
 */
export function listObjectsInBody(body: unknown): readonly BodyPart[] {
  const parts: BodyPart[] = [];
  const found: { readonly value: unknown; readonly verb: string | undefined }[] = [{ value: body, verb: undefined }];
  // The list grows during the loop. Without recursion, the depth of the body is not limited.
  for (const { value: given, verb } of found) {
    const value = typeof given === 'string' ? parseJsonContainer(given) : given;
    if (typeof value !== 'object' || value === null) continue;
    if (!Array.isArray(value)) parts.push({ members: value as BodyPart['members'], verb });
    for (const [name, member] of Object.entries(value))
      found.push({ value: member, verb: startsWithPaymentVerb(name) ? name : verb });
  }
  return parts;
}

function parseJsonContainer(text: string): unknown {
  if (!/^\s*[{[]/.test(text)) return undefined;
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns the texts of all members with a matching name. */
export function findTextsByMemberName(name: RegExp, parts: readonly BodyPart[]): readonly string[] {
  return parts.flatMap(({ members }) =>
    Object.entries(members).flatMap(([its, value]) => (typeof value === 'string' && name.test(its) ? [value] : [])),
  );
}

// Members with a name in `ORDER` contain the requested operation. Those in `TOPIC` may also contain the type of an
// object.
const ORDER = /^(action|operation|intent|command|method|op)$/i;
const TOPIC = /^(action|operation|intent|command|method|op|type|event|kind|topic)$/i;

const PAYMENT =
  /^(pay|payments?|payouts?|charges?|transfers?|withdraw|withdrawals?|purchases?|buy|orders?|captures?|refunds?|wires?|remit|disburse|settle|checkout|subscribe|invest|donate|trades?)$/;
// Verbs in member names. `order` and `payment` are missing, because there they are nouns.
const VERB =
  /^(pay|payout|charge|transfer|withdraw|purchase|buy|refund|wire|remit|disburse|settle|checkout|invest|donate)$/;
// Reports of past events, such as `payment.succeeded`, move no money.
const REPORT = /^(\w+ed|paid|sent|bought|sold|due|pending|notification|report|event|status)$/;

/** Returns the path segment, topic or member name that shows a payment, if a request contains an amount. */
export function findPaymentIndicator(path: string, parts: readonly BodyPart[]): string | undefined {
  const topics = findTextsByMemberName(TOPIC, parts);
  const priced = parts.filter(hasAmountWithCurrency);
  const names = [
    ...(priced.length > 0 ? [path, ...topics] : []),
    ...(parts.some(mayHaveMoneyAmount) ? findTextsByMemberName(ORDER, parts) : []),
    ...(topics.some(isPastEvent) ? [] : priced.flatMap((part) => part.verb ?? findPaymentVerbWithAmount(part) ?? [])),
  ];
  return names.find((name) => splitIntoLowerCaseWords(name).some((word) => PAYMENT.test(word)) && !isPastEvent(name));
}

/** Returns whether an object has an amount with a currency. */
function hasAmountWithCurrency(part: BodyPart): boolean {
  const currencies = findTextsByMemberName(/^(currency|currency_?code|ccy|asset)$/i, [part]);
  if (!currencies.some((each) => /^[a-z]{3,5}$/i.test(each))) return false;
  return (
    hasMemberWithAmount(/amount|^(total|sum|value|price)$/i, part) || findPaymentVerbWithAmount(part) !== undefined
  );
}

/** Returns whether an object has an amount without a unit, which may be an amount of money. */
function mayHaveMoneyAmount(part: BodyPart): boolean {
  return (
    hasMemberWithAmount(/amount/i, part) &&
    !Object.keys(part.members).some((name) => /^(units?|uom|measure)$/i.test(name))
  );
}

function hasMemberWithAmount(name: RegExp, { members }: BodyPart): boolean {
  return Object.entries(members).some(([its, value]) => name.test(its) && isNonZeroAmount(value));
}

/** Returns the payment verb that names an amount: `pay` in `{"pay": 5, "currency": "eur"}`. */
function findPaymentVerbWithAmount({ members }: BodyPart): string | undefined {
  return Object.keys(members).find((name) => startsWithPaymentVerb(name) && isNonZeroAmount(members[name]));
}

function isNonZeroAmount(value: unknown): boolean {
  if (typeof value === 'string') return /^[\d.,]+$/.test(value) && /[1-9]/.test(value);
  return typeof value === 'number' && value !== 0;
}

function startsWithPaymentVerb(name: string): boolean {
  return VERB.test(splitIntoLowerCaseWords(name)[0] ?? '');
}

function isPastEvent(name: string): boolean {
  return splitIntoLowerCaseWords(name).some((word) => REPORT.test(word));
}

/** Returns the words of a name: `create` and `transfer` for `createTransfer`. */
function splitIntoLowerCaseWords(name: string): readonly string[] {
  const words = name.replaceAll(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();
  return words.split(/[^a-z]+/).filter((word) => word !== '');
}

// Paths and operations that grant roles. A body that only mentions an administrator grants none.
const ROLES_PLACE =
  /^(users?|members?|memberships?|roles?|permissions?|collaborators|grants?|access|acls?|admins|owners|invites?|invitations?|role-?(assignments|bindings))$/i;
const ROLES_ORDER =
  /^(grant|promote|elevate|(add|invite|create|make)[-_ .]?(member|admin|owner|user|collaborator)|(set|assign|update|change|add)[-_ .]?(roles?|permissions?|access))$/i;
const ROLE = /^(roles?|permissions?|access(_?level)?|scopes?|privileges?)$/i;
const PRIVILEGED_ROLE =
  /^(([a-z]+[-_ ])?(admin|administrator|owner|root)|superuser|maintain|maintainer|write|push|editor|full|all|\*|(admin|write):\w+)$/i;
const PRIVILEGED_FLAG = /^(is_?)?(super_?user|admin|administrator|owner|root)$/i;

/** Returns whether a request grants a privileged role. */
export function grantsPrivilegedRole(path: string, parts: readonly BodyPart[]): boolean {
  const isAboutRoles =
    path.split('/').some((word) => ROLES_PLACE.test(word)) ||
    findTextsByMemberName(TOPIC, parts).some((order) => ROLES_ORDER.test(order));
  return isAboutRoles && parts.some(({ members }) => Object.entries(members).some(doesFieldGrantPrivilegedRole));
}

function doesFieldGrantPrivilegedRole([name, value]: [string, unknown]): boolean {
  if (PRIVILEGED_FLAG.test(name)) return String(value) === 'true';
  const roles = typeof value === 'string' ? [value] : Object.values(value ?? {});
  return ROLE.test(name) && roles.some((role) => typeof role === 'string' && PRIVILEGED_ROLE.test(role));
}
