import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from '@temporalio/client';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { REQUIRED_SEARCH_ATTRIBUTES, SEARCH_ATTRIBUTES } from '../contract/ids.ts';
import { errorMessage } from '../contract/text.ts';
import { requireNamespace } from './namespace.ts';
import { GRPC, getGrpcCode } from '../lib/grpc-status.ts';

// The server's numbers for the types (temporal.api.enums.v1.IndexedValueType).
const TYPE_NUMBERS = { Text: 1, Keyword: 2, Int: 3, Double: 4, Bool: 5, Datetime: 6, KeywordList: 7 } as const;
export type SearchAttributeTypeName = keyof typeof TYPE_NUMBERS;
export type SearchAttributeTypes = Readonly<Record<string, SearchAttributeTypeName>>;

/** The services of a client's or worker's connection. */
export type Services = Pick<Connection, 'operatorService' | 'workflowService'>;

// Servers reload changed namespaces every few seconds.
const USABLE_WITHIN_MS = 30_000;
const POLL_MS = 250;

/**
 * Registers Mandate's search attributes. Returns why `MandateStatus` could not be added, if only that is missing,
 * because runs work without it.
 */
export async function prepareSearchAttributes(connection: Services, namespace: string): Promise<string | undefined> {
  try {
    await registerSearchAttributes(connection, namespace, SEARCH_ATTRIBUTES);
    return undefined;
  } catch (error) {
    await registerSearchAttributes(connection, namespace, REQUIRED_SEARCH_ATTRIBUTES).catch(() => {
      // The first error names all that are missing.
      throw error;
    });
    return errorMessage(error);
  }
}

/**
 * Registers the missing search attributes and waits until queries can use them. Several processes can do this at once.
 * Fails if an attribute exists with another type, or if the namespace has no free slot. If the server does not allow
 * the registration, the message contains the commands to run.
 */
export async function registerSearchAttributes(
  connection: Services,
  namespace: string,
  attributes: SearchAttributeTypes,
): Promise<void> {
  const missing = await findMissingSearchAttributes(connection, namespace, attributes);
  if (missing.length > 0) {
    const searchAttributes = Object.fromEntries(missing.map(([name, type]) => [name, TYPE_NUMBERS[type]]));
    try {
      await connection.operatorService.addSearchAttributes({ namespace, searchAttributes });
    } catch (error) {
      if (isUnsupported(error)) throw createRegistrationError(namespace, missing, error);
      // Another process was faster. The types of its attributes are checked below.
      if (getGrpcCode(error) !== GRPC.ALREADY_EXISTS) throw error;
    }
  }
  const giveUpAt = Date.now() + USABLE_WITHIN_MS;
  while (!(await areAttributesUsable(connection, namespace, attributes))) {
    if (Date.now() > giveUpAt) {
      throw new Error(
        `The new search attributes of namespace "${namespace}" are still unusable after ${USABLE_WITHIN_MS / 1000} s. Check the Temporal server, then try again.`,
      );
    }
    await sleep(POLL_MS);
  }
}

/**
 * Returns the attributes that the namespace lacks. Throws if one exists with another type, unless the server does not
 * show types.
 */
export async function findMissingSearchAttributes(
  connection: Services,
  namespace: string,
  attributes: SearchAttributeTypes,
): Promise<[string, SearchAttributeTypeName][]> {
  const wanted = Object.entries(attributes);
  let present: Readonly<Record<string, unknown>>;
  try {
    const listed = connection.operatorService.listSearchAttributes({ namespace });
    present = (await requireNamespace(namespace, listed)).customAttributes ?? {};
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    // Temporal Cloud does not offer this API.
    const missing = [];
    for (const each of wanted)
      if (!(await areAttributesQueryable(connection, namespace, [each[0]]))) missing.push(each);
    return missing;
  }
  return wanted.filter(([name, type]) => {
    const number = present[name];
    if (number === undefined || number === null) return true;
    if (number !== TYPE_NUMBERS[type]) throw createTypeConflictError(namespace, name, Number(number), type);
    return false;
  });
}

function isUnsupported(error: unknown): boolean {
  const code = getGrpcCode(error);
  return code === GRPC.PERMISSION_DENIED || code === GRPC.UNIMPLEMENTED;
}

function createRegistrationError(
  namespace: string,
  missing: readonly (readonly [string, SearchAttributeTypeName])[],
  cause: unknown,
): BadConfiguration {
  const cloud = missing.map(([name, type]) => `--search-attribute ${name}=${type}`).join(' ');
  const own = missing.map(([name, type]) => `--name ${name} --type ${type}`).join(' ');
  return new BadConfiguration(
    [
      `Namespace ${namespace} is missing search attributes, and the server refused to add them. Run one of these commands, then try again.`,
      `On Temporal Cloud: tcld namespace search-attributes add --namespace ${namespace} ${cloud}`,
      `On a self-hosted server: temporal operator search-attribute create --namespace ${namespace} ${own}`,
    ].join('\n'),
    { cause },
  );
}

function createTypeConflictError(
  namespace: string,
  name: string,
  present: number,
  wanted: SearchAttributeTypeName,
): Error {
  const [type = `type ${present}`] = Object.entries(TYPE_NUMBERS).find(([, number]) => number === present) ?? [];
  return new Error(
    `Search attribute "${name}" of namespace "${namespace}" is of type ${type}, but must be ${wanted}. ` +
      `Use another namespace, or remove the attribute with: temporal operator search-attribute remove --namespace ${namespace} --name ${name}`,
  );
}

/** Returns whether workflows can set the attributes. The server lists new ones some seconds earlier. */
export async function areAttributesUsable(
  connection: Services,
  namespace: string,
  attributes: SearchAttributeTypes,
): Promise<boolean> {
  if ((await findMissingSearchAttributes(connection, namespace, attributes)).length > 0) return false;
  return areAttributesQueryable(connection, namespace, Object.keys(attributes));
}

async function areAttributesQueryable(
  connection: Services,
  namespace: string,
  names: readonly string[],
): Promise<boolean> {
  const query = names.map((name) => `\`${name}\` IS NULL`).join(' AND ');
  try {
    await requireNamespace(namespace, connection.workflowService.countWorkflowExecutions({ namespace, query }));
    return true;
  } catch (error) {
    if (getGrpcCode(error) === GRPC.INVALID_ARGUMENT) return false;
    throw error;
  }
}
