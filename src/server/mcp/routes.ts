import { isIP } from 'node:net';
import type { Context } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { MandateError } from '../../client/error.ts';
import { errorMessage } from '../../contract/text.ts';
import { authenticateAgent } from '../api/agent-key.ts';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import type { McpEntrance } from './entrance.ts';
import { refuseRequest } from './refusal.ts';

const MAX_BODY_BYTES = 4 * 1_024 * 1_024;

interface Checks {
  readonly isOwnOrigin: (origin: string, context: Context) => boolean;
  /** Counts a request without a valid key. Returns a text if there were too many. */
  readonly countFailure: (context: Context<PageEnv>) => Promise<string | undefined>;
}

/** Adds `/mcp` with Mandate's own tools, and `/mcp/NAME` for wrapped servers. Both need an agent key. */
export function addMcpRoutes(app: Page, mcp: McpEntrance, options: ServerOptions, checks: Checks): void {
  const { store } = options;
  const limitBody = bodyLimit({
    maxSize: MAX_BODY_BYTES,
    onError: () => refuseRequest(413, 'The message is larger than 4 MB. Nothing was executed. Send smaller arguments.'),
  });
  app.on(['GET', 'POST', 'DELETE'], '/mcp/:name?', limitBody, async (context) => {
    const { req } = context;
    const origin = req.header('Origin');
    if (
      origin !== undefined &&
      origin !== options.page?.url &&
      !(checks.isOwnOrigin(origin, context) && isFixedHost(origin))
    )
      return refuseRequest(403, 'Cross-origin requests are not allowed.');
    try {
      const { id: agent, keyId } = await authenticateAgent(req.header('Authorization'), store);
      return await (await mcp.load()).answer({ agent, keyId, name: req.param('name'), request: req.raw });
    } catch (error) {
      if (!(error instanceof MandateError && error.type === 'NotSignedIn'))
        return refuseRequest(503, `Mandate cannot answer now, and has executed nothing: ${errorMessage(error)}`);
      const tooMany = await checks.countFailure(context);
      return refuseRequest(tooMany === undefined ? 401 : 429, tooMany ?? error.message);
    }
  });
}

/** Returns false for a name whose owner could point it at this machine. */
function isFixedHost(origin: string): boolean {
  const { hostname } = new URL(origin);
  return hostname === 'localhost' || isIP(hostname.replaceAll(/[[\]]/g, '')) !== 0;
}
