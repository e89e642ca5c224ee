import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listMcpClients, openMcpWorkplace, type McpWorkplace } from './support/mcp-clients.ts';

describe.each(await listMcpClients())('MCP with $agent.name', (client) => {
  let mcp: McpWorkplace;
  beforeAll(async () => {
    mcp = await openMcpWorkplace(client);
  });
  afterAll(() => mcp.workplace.remove());

  it('returns the result in the same call after Mandate was killed during the wait', async () => {
    const { workplace, attend, use, read, path, approve, findRequest } = mcp;
    const results = await attend(
      [use('files', 'move_file', { source: path('a.txt'), destination: path('c.txt') })],
      () =>
        findRequest('files/move_file')
          .then(() => workplace.killServer())
          .then(() => approve('files/move_file')),
    );

    expect(results).toEqual([expect.stringContaining('Successfully moved')]);
    expect(read('c.txt')).toBe('old text');
  });

  it('reads a wait, and cannot change its rules or undo the wrapping', async () => {
    const { workplace, use, read, path, approve } = mcp;
    const rules = 'wait: 1s\nextends: built-in\nallow:\n  - tool: files/move_file\n';
    writeFileSync(path('mandate.rules.yaml'), rules);
    const write = use('files', 'write_file', { path: path('d.txt'), content: 'late' });

    const results = await workplace.session([
      write,
      () => approve('files/write_file'),
      write,
      use('files', 'move_file', { source: path('mandate.rules.yaml'), destination: path('e.txt') }),
      'mandate mcp wrap --undo',
    ]);

    expect(results).toEqual(
      ['Waiting', 'Successfully wrote', 'change-guardrails', 'change-guardrails'].map((text) =>
        expect.stringContaining(text),
      ),
    );
    expect(results[0]).not.toMatch(/schema/i);
    expect([read('d.txt'), read('mandate.rules.yaml')]).toEqual(['late', rules]);
  });

  it.runIf(client.id === 'codex')('starts its session although a required server has no Mandate', async () => {
    const { workplace, use, path } = mcp;
    await workplace.mandate('dev', '--stop');

    const results = await workplace.session([use('files', 'read_text_file', { path: path('d.txt') })]);

    expect(results).toEqual([expect.stringContaining('Mandate is not running')]);
  });

  it('uses a wrapped server over HTTP with a key', async () => {
    const { workplace, attend, use, read, path, approve, useHttp } = mcp;
    writeFileSync(path('mandate.rules.yaml'), '');
    await workplace.startServer();
    useHttp(JSON.parse(await workplace.mandate('keys', 'create', 'laptop', '--json')) as { key: string; url: string });

    const results = await attend([use('files', 'write_file', { path: path('f.txt'), content: 'remote' })], () =>
      approve('files/write_file'),
    );

    expect(results).toEqual([expect.stringContaining('Successfully wrote')]);
    expect(read('f.txt')).toBe('remote');
  });
});
