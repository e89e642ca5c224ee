import { createHash, randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/**
 * The response to a publication: a status, with the version stored or not (`kept`); or a connection that breaks
 * before the body was read (`cut-early`), after the version was stored (`cut-late`), or within the response (`half`);
 * or no response (`hang`).
 */
export type Fate =
  { status: number; kept: boolean; headers?: Record<string, string> } | 'cut-early' | 'cut-late' | 'half' | 'hang';

/** Of each version that is staged. */
export const STAGE_ID = randomUUID();

/** An npm registry with injected faults that a real one rarely has. */
export interface FakeNpmRegistry {
  readonly url: string;
  /** Number of publications received. */
  readonly publications: number;
  /** Staged versions by package name, which cannot be installed. */
  readonly staged: ReadonlyMap<string, string>;
  /** Adds a package with the version 0.9.0. */
  add(name: string): void;
  fate: Fate;
  /** Responds to all queries for a package with this status. */
  lookStatus: number | undefined;
  close(): Promise<void>;
}

export async function startFakeNpmRegistry(): Promise<FakeNpmRegistry> {
  const packages = new Map<string, string>();
  const server = createServer((request, response) => void serve(request, response));
  const registry = {
    url: '',
    publications: 0,
    staged: new Map<string, string>(),
    add(name: string): void {
      const versions = { '0.9.0': { name, version: '0.9.0', dist: { integrity: 'sha512-older' } } };
      packages.set(name, JSON.stringify({ _id: name, name, 'dist-tags': { latest: '0.9.0' }, versions }));
    },
    fate: { status: 201, kept: true } as Fate,
    lookStatus: undefined as number | undefined,
    close: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = decodeURIComponent(new URL(request.url ?? '', 'http://fake').pathname.slice(1));
    const name = path.replace(/^-\/stage\/package\//, '');
    const isStaged = name !== path && request.method === 'POST';
    if (request.method === 'GET' && path === '-/stage') {
      const items = [...registry.staged].map(([packageName, body]) => describeStaged(packageName, body));
      response.writeHead(200).end(JSON.stringify({ items, page: 0, perPage: 100, total: items.length }));
      return;
    }
    if (request.method === 'GET') {
      const found = packages.get(name);
      response.writeHead(registry.lookStatus ?? (found === undefined ? 404 : 200)).end(found ?? '{}');
      return;
    }
    registry.publications += 1;
    const { fate } = registry;
    if (fate === 'cut-early') {
      request.socket.destroy();
      return;
    }
    const body = await bodyOf(request);
    if (isStaged && (typeof fate === 'string' || fate.kept)) registry.staged.set(name, body);
    else if (!isStaged && (typeof fate === 'string' || fate.kept)) packages.set(name, body);
    if (isStaged && typeof fate === 'object' && fate.status === 201)
      response.writeHead(201).end(JSON.stringify({ stageId: STAGE_ID }));
    else if (typeof fate === 'object')
      response.writeHead(fate.status, fate.headers).end('{"error":"said the registry"}');
    else if (fate === 'cut-late') request.socket.destroy();
    else if (fate === 'half') {
      response.writeHead(201, { 'content-length': '1000' });
      response.write('half');
      setImmediate(() => request.socket.destroy());
    }
  }

  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  registry.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return registry;
}

/** Returns a staged version in the format of `npm stage view`. */
function describeStaged(packageName: string, body: string): Readonly<Record<string, string>> {
  const document = JSON.parse(body) as {
    readonly 'dist-tags': Readonly<Record<string, string>>;
    readonly _attachments: Readonly<Record<string, { readonly data: string }>>;
  };
  const [[tag, version] = ['', '']] = Object.entries(document['dist-tags']);
  const [attachment] = Object.values(document._attachments);
  const bytes = Buffer.from(attachment?.data ?? '', 'base64');
  const shasum = createHash('sha1').update(bytes).digest('hex');
  const createdAt = new Date().toISOString();
  return { id: STAGE_ID, packageName, version, tag, createdAt, actor: 'ci', actorType: 'user', shasum };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of request) chunks.push(chunk as Uint8Array);
  return Buffer.concat(chunks).toString();
}
