import { readPatches } from '../../activities/review/read-patches.ts';
import { getRequestArtifacts, listRequestFiles } from '../approval/files.tsx';
import { sendMissingFile } from '../frame/missing-file.tsx';
import type { Page, ServerOptions } from '../routes.ts';

/** Adds the download of the files that agents have made. */
export function addArtifactRoute(app: Page): void {
  app.get('/artifacts/:digest{sha256:[0-9a-f]{64}}', async (context) => {
    const options = context.get('options');
    const digest = context.req.param('digest');
    const isVisible = await maySeeArtifact(digest, context.req.query('request'), options);
    const bytes = isVisible ? await options.artifacts?.read(digest) : undefined;
    if (bytes === undefined) {
      return sendMissingFile(context, digest);
    }
    // Files of agents are only downloaded: a browser must not run them as part of this site.
    return context.body(new Uint8Array(bytes), 200, {
      'Content-Type': 'application/octet-stream',
      'Content-Disposition': 'attachment',
    });
  });
}

/** A file belongs to the runs that made it, and to the runs' requests that name it. */
async function maySeeArtifact(digest: string, requestId: string | undefined, options: ServerOptions): Promise<boolean> {
  const { store } = options;
  if (store.visibility === undefined || (await store.outputs.hasArtifact(digest))) return true;
  const request = requestId === undefined ? undefined : await store.requests.get(requestId);
  const question = request?.state.question;
  const artifacts = getRequestArtifacts(question?.subject.run, options);
  if (question === undefined || artifacts === undefined) return false;
  const { action } = question.approval;
  const files = [...(await listRequestFiles(action, artifacts)), ...(await readPatches(action, artifacts))];
  return files.some((file) => file.digest === digest);
}
