// A waiting run replays its history with today's code, so each change to a workflow's commands is behind one of these.
// Histories contain the IDs, so never change or remove one. Each comment says what a history without the patch has.
import { patched } from '@temporalio/workflow';

const IDS = {
  /** Waited for the review of an agent's change in an activity. */
  awaitsReview: 'review waits in the workflow',
  /** Failed a turn whose worker was lost, without asking whether it could be recovered. */
  recoversTurn: 'recover-turn',
  /** Started the child of `askPeople` without looking for a worker, if the caller gave a request ID. */
  findsWorker: 'mandate-finds-worker',
  /** Only continued a long run as new after its next message. */
  continuesWhileWaiting: 'continues while it waits',
  /** Ran the later executions of a cron workflow. */
  refusesCronRepeats: 'refuses cron repeats',
  /** Didn't write a run's outcome to its memo and search attributes. */
  showsOutcome: 'shows its outcome',
  /**
   * Read only a message's first argument, and dropped the payload of an unknown signal unless it resembled a rejection.
   * The size of a payload decides which messages share an activity call, so a replay has to drop the same parts.
   */
  readsWholeMessages: 'reads whole messages',
  /** Ignored unknown signals, and `APPROVE` and `REJECT` in a request. They have to stay without effect. */
  takesAllSignals: 'takes all signals',
  /** Didn't write what it waits for to its memo, or tell its run. */
  showsWaiting: 'shows what it waits for',
  /** Left a request on its run's list if the activity couldn't remove it. */
  repeatsFailedRemoval: 'repeats a failed removal',
  /** Listed a closed request again when a late signal about it arrived. */
  ignoresOutdatedRequests: 'ignores outdated requests',
  /** Kept all steps and turns of a workflow agent in one history. */
  continuesAgent: 'continues a long agent',
} as const;

/** Returns false while a history from before the patch is replayed. Call it last in a condition, as it adds an event. */
export function hasPatch(name: keyof typeof IDS): boolean {
  return patched(IDS[name]);
}
