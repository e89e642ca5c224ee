import { EDITOR_VALUE } from '../../integrations/adapters/shared/editor-mcp.ts';
import { omitOwnSecrets } from '../../config/mcp/environment.ts';
import { getLoginFile } from '../../config/mcp/logins.ts';
import { listReferences, resolveServer, type WrappedServer } from '../../config/mcp/wrapped.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { isReadingTool } from '../../integrations/mcp/judgement.ts';
import { Unanswered } from '../../integrations/mcp/link.ts';
import { probeServer } from '../../integrations/mcp/probe.ts';
import { abbreviateNameList } from '../output.ts';
import { signInToServer } from './login.ts';
import { print, printFailure } from './report.ts';

/** Starts each server, and pins its tools. Returns the changing tools of those that work behind Mandate. */
export async function probeAll(
  servers: readonly WrappedServer[],
  { project, dataFolder }: { readonly project: string; readonly dataFolder: string },
): Promise<Map<WrappedServer, readonly string[]>> {
  const baseEnv = omitOwnSecrets(process.env, dataFolder);
  // A person signs in to one server at a time.
  let signedIn: Promise<unknown> = Promise.resolve();
  const logins = new Set<string>();
  const probe = async (server: McpServer): Promise<readonly string[]> => {
    const tools = await probeServer(server, project, dataFolder).catch(async (error: unknown) => {
      if (!(error instanceof Unanswered && error.failure.needsLogin)) throw error;
      // Another client's entry for the same server may have signed in meanwhile.
      const signIn = async (): Promise<void> => {
        const login = getLoginFile(dataFolder, server);
        if (!logins.has(login)) await signInToServer(server, dataFolder);
        logins.add(login);
      };
      await (signedIn = signedIn.then(signIn, signIn));
      return probeServer(server, project, dataFolder);
    });
    const changing = tools.filter((tool) => !isReadingTool(tool)).map(({ name }) => name);
    print(
      `${server.name}: ${tools.length - changing.length} of ${tools.length} tools are read-only.${changing.length > 0 ? ` These can make changes: ${abbreviateNameList(changing)}` : ''}`,
    );
    return changing;
  };
  const probed = new Map<string, Promise<readonly string[]>>();
  const probeOnce = (wrapped: WrappedServer): Promise<readonly string[]> | [] => {
    if (listReferences(wrapped.launch).some((name) => name.startsWith(EDITOR_VALUE))) {
      print(
        `${wrapped.name} was not started, because it needs a value from your editor. Mandate will list its tools on first use.`,
      );
      return [];
    }
    const server = { ...resolveServer(wrapped, project, process.env), baseEnv };
    const key = JSON.stringify(server);
    const tools = probed.get(key) ?? probe(server);
    probed.set(key, tools);
    return tools;
  };
  const working = await Promise.all(
    servers.map(async (wrapped) => {
      try {
        return [[wrapped, await probeOnce(wrapped)] as const];
      } catch (error) {
        printFailure(`${wrapped.name} was not wrapped. ${errorMessage(error)}`);
        return [];
      }
    }),
  );
  return new Map(working.flat());
}
