import type { z } from 'zod';
import { toModelName } from '../contract/agent/model-names.ts';
import type { RunServers } from '../contract/dispatch/mcp-server.ts';

interface Sections {
  readonly kinds: readonly { readonly name: string }[];
  readonly mcp: z.infer<typeof RunServers>;
}

/** Rejects an MCP tool that a model couldn't tell from another tool or kind, such as `get.user` beside `get_user`. */
export function validateModelNames({ kinds, mcp }: Sections, context: z.RefinementCtx): void {
  const owners = new Map(kinds.map(({ name }) => [name, name]));
  for (const [server, { read, actions }] of Object.entries(mcp)) {
    const lists = { read, actions: actions.map(({ tool }) => tool) };
    for (const [list, tools] of Object.entries(lists)) {
      for (const [index, tool] of tools.entries()) {
        const fullName = `${server}/${tool}`;
        const name = toModelName(fullName);
        const owner = owners.get(name) ?? fullName;
        owners.set(name, owner);
        if (owner === fullName) continue;
        const message = `a model would know both ${fullName} and ${owner} as ${name}; list one of them under a server with another name`;
        context.addIssue({ code: 'custom', path: ['mcp', server, list, index], message, params: { isSentence: true } });
      }
    }
  }
}
