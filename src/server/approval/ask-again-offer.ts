import type { InboxItem } from '../../contract/approval/request.ts';
import { listRejecters } from '../../policy/approval/earlier-rejection.ts';
import { listUntickedDigests } from '../../policy/plan/unticked.ts';
import type { Store } from '../../store/open.ts';
import type { Viewer } from '../frame/frame.tsx';
import type { RequestProps } from './request-props.ts';
import { isPlan } from './request-summary.ts';

type Offer = Pick<RequestProps, 'mayAskAgain' | 'hasRunEnded'>;

/** Only offers to lift a rejection of the viewer's that can still keep an agent from asking. */
export async function readAskAgainOffer(item: InboxItem, viewer: Viewer, store: Store): Promise<Offer> {
  const { status, digests, runId } = item;
  // A plan that was sent back is revised anyway, and a rejected one has ended its stage.
  const refused = status === 'rejected' && !isPlan(item) ? digests : listUntickedDigests(item);
  if (viewer.isAuditor || runId === undefined || refused.length === 0) return { mayAskAgain: false };
  const rejected = await store.rejections.findRejections(runId, refused);
  if (!rejected.some(({ request }) => listRejecters(request).includes(viewer.person))) return { mayAskAgain: false };

  // A run that didn't complete passes its rejections on to the one that continues it.
  const run = await store.runs.get(runId);
  return { mayAskAgain: run?.status !== 'completed', hasRunEnded: run?.endedAt !== undefined };
}
