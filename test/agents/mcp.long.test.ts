import { describe, expect, it, onTestFinished } from 'vitest';
import { listMcpClients, openMcpWorkplace } from './support/mcp-clients.ts';

describe.each(await listMcpClients())('MCP with $agent.name', (client) => {
  it('starts Mandate, reads without a question, and asks once about each change', async () => {
    const { workplace, attend, use, read, path, approve } = await openMcpWorkplace(client);
    onTestFinished(() => workplace.remove());

    const results = await attend(
      [
        use('files', 'read_text_file', { path: path('a.txt') }),
        use('files', 'write_file', { path: path('b.txt'), content: 'new' }),
        use('mandate', 'request_approval', { action: 'Delete the inactive accounts' }),
      ],
      () => approve('files/write_file').then(() => approve('Delete the inactive accounts')),
    );

    expect(results).toEqual(
      ['old text', 'Successfully wrote', 'Approved by'].map((text) => expect.stringContaining(text)),
    );
    expect(read('b.txt')).toBe('new');
  });
});
