import type { MandateError } from '../../client/error.ts';
import type { StartRefusalCode } from '../../contract/run/start-refusal.ts';
import { unwrapRefusal } from '../start-refusal.ts';
import { isOnlyApprover, type Viewer } from './frame.tsx';
import type { PageRefusal } from './message.tsx';

const RUNS = { href: '/runs', label: 'Show the runs' };

/** Returns the web UI's words for an error of the client, whose own message is written for programs. */
export function explainClientError(thrown: MandateError, viewer: Viewer): PageRefusal {
  const error = unwrapRefusal(thrown);
  return error.code === undefined ? explainType(error, viewer) : explainRefusedStart(error.code, viewer);
}

export function explainMissingPermission({ isOperator, operators }: Viewer): PageRefusal {
  const advice = isOperator ? 'Sign in again, and retry.' : `Ask ${operators}.`;
  return { text: `Nothing was changed, because you don't have permission to do this. ${advice}` };
}

/** Only operators and auditors have the page that says which part is down. */
function linkToStatus(viewer: Viewer): PageRefusal['link'] {
  return isOnlyApprover(viewer) ? undefined : { href: '/status', label: 'Show the status' };
}

function explainType({ type, message: detail }: MandateError, viewer: Viewer): PageRefusal {
  const advice = viewer.isOperator ? 'The details say why.' : `Ask ${viewer.operators}, and send them the details.`;
  switch (type) {
    case 'InvalidInput':
    case 'InvalidRequest':
      return { text: `Mandate couldn't accept this, so nothing was changed. ${advice}`, detail };
    case 'Frozen':
      return {
        text: 'Nothing was started, because an operator has stopped everything. Try again once they have resumed it.',
        link: { href: '/stop', label: 'Show what is stopped' },
      };
    case 'UnknownRun':
      return { text: "Nothing was changed, because Mandate can't find this run.", link: RUNS };
    case 'UnknownRequest':
    case 'UnknownSchedule':
    case 'UnknownSession':
      return { text: "Nothing was changed, because Mandate can't find this any more.", detail };
    case 'NotEnded':
      return { text: "This hasn't ended yet. Try again once it has." };
    case 'RunFailed':
      return { text: `This run didn't start, or its record was lost. ${advice}`, detail };
    case 'RequestFailed':
      return { text: `Mandate couldn't open this request. ${advice}`, detail };
    case 'NotSignedIn':
      return { text: 'You were signed out, so nothing was changed.', link: { href: '/sign-in', label: 'Sign in' } };
    case 'NotAllowed':
      return { ...explainMissingPermission(viewer), detail };
    case 'VersionMismatch':
      return { text: `Nothing was changed, because Mandate is only partly upgraded. ${advice}`, detail };
    case 'NoWorker':
    case 'Unavailable':
      return {
        text: "Mandate isn't responding. Check in a moment whether this has taken effect, and try again if it hasn't.",
        link: linkToStatus(viewer),
        detail,
      };
  }
}

function explainRefusedStart(code: StartRefusalCode, { isOperator, operators }: Viewer): PageRefusal {
  const ask = isOperator ? '' : ` Ask ${operators}.`;
  switch (code) {
    case 'pipeline_disabled':
      return { text: `Not started: this job is disabled until its file is fixed.${ask}` };
    case 'pipeline_full':
      return {
        text: 'Not started: this job has reached its limit of open runs. Try again once one has ended.',
        link: RUNS,
      };
    case 'pipeline_unlisted':
      return { text: `Not started: this job is no longer offered.${ask}` };
    case 'earlier_run_erased':
      return { text: "Not started: this run's inputs have been deleted. Start a new run instead.", link: RUNS };
    case 'earlier_run_finished':
      return { text: 'Not started: this run has nothing left to do. Start a new run instead.', link: RUNS };
    case 'earlier_results_unusable':
      return {
        text: "Not started: this run's earlier results can't be reused, because the job has changed or they're incomplete. Start a new run instead.",
        link: RUNS,
      };
  }
}
