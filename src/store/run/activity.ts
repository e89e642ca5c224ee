import type { Kysely } from 'kysely';
import { includesSubject, subjectOf, type Aimed } from '../../contract/dispatch/subject.ts';
import { tryParseJson } from '../../contract/json.ts';
import type { PartTarget } from '../../policy/pause.ts';
import type { Tables } from '../database/tables.ts';

interface WorkingProgram {
  readonly run: string;
  readonly agent: string;
  /** The machine and the process that started the program. */
  readonly where: string;
}

interface BegunEffect {
  readonly run: string;
  readonly agent: string;
  readonly draftId: string;
  readonly kind: string;
}

/** Programs of agents that are running, and effects without an outcome, regardless of pauses. */
export interface UnfinishedWork {
  readonly working: readonly WorkingProgram[];
  readonly begun: readonly BegunEffect[];
  /** Describes the programs and effects that a pause has not stopped. */
  describeWorkNotYetStopped(target: PartTarget | { readonly scope: 'everything' }): string[];
}

export async function readRunningWork(db: Kysely<Tables>): Promise<UnfinishedWork> {
  const programs = await db
    .selectFrom('agents')
    .select(['run', 'agent', 'program'])
    .where('program', 'is not', null)
    .where('isHalted', '=', 0)
    // The program's end is not recorded if the database was unreachable then.
    .where('status', 'not in', ['COMPLETED', 'FAILED', 'REVOKED'])
    .execute();
  const claims = await db
    .selectFrom('effect_claims')
    .select(['run', 'agent', 'draftId', 'kind', 'draft'])
    .where('settledAt', 'is', null)
    .execute();
  const begun = claims.map(({ draft, ...effect }) => ({ ...effect, subject: readSubject(effect.kind, draft) }));
  const working = programs.map(({ program, ...whose }) => ({ ...whose, where: program ?? '' }));
  return {
    working,
    begun,
    describeWorkNotYetStopped: (target) => [
      ...working
        .filter((program) => haltsPrograms(target) && coversWork(target, program))
        .map(({ agent, run, where }) => `agent ${agent} in run ${run} may still be running (${where})`),
      ...begun
        .filter((effect) => coversWork(target, effect))
        .map(
          ({ kind, draftId, run }) =>
            `${kind} in run ${run} has started, and its outcome is not known yet (action ${draftId})`,
        ),
    ],
  };
}

function readSubject(kind: string, draft: string): string {
  const action = tryParseJson(draft) as Partial<Aimed> | null | undefined;
  return subjectOf({ kind, target: action?.target });
}

function haltsPrograms({ scope }: { readonly scope: string }): boolean {
  return scope === 'everything' || scope === 'run' || scope === 'agent';
}

/** Returns whether a pause covers a program or an effect. Missing fields of the pause match everything. */
function coversWork(
  target: {
    readonly scope: string;
    readonly run?: string;
    readonly agent?: string | undefined;
    readonly tool?: string | undefined;
  },
  { run, agent, subject = '' }: { readonly run: string; readonly agent: string; readonly subject?: string },
): boolean {
  const { run: itsRun = run, agent: itsAgent = agent, tool } = target;
  return itsRun === run && itsAgent === agent && (tool === undefined || includesSubject([tool], subject));
}
