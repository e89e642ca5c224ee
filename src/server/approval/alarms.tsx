import type { PropsWithChildren } from 'hono/jsx';
import type { AgentTrust } from '../../contract/agent/trust.ts';
import { listKindNames } from '../../contract/dispatch/kinds.ts';
import type { LimitView } from '../../contract/dispatch/limits.ts';
import type { Gap } from '../../contract/global-stop.ts';
import type { PauseView } from '../../contract/pause.ts';
import { countText } from '../../values/count-text.ts';
import { nameToolInWords } from '../../values/label.ts';
import { CLOSE_GAP } from '../../policy/dispatch/gap.ts';
import { nameAgent } from '../../policy/display-names.ts';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { type Viewer, isOnlyApprover } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { agentPath } from '../record/agents.tsx';
import type { ServerOptions } from '../routes.ts';
import { namePause } from '../run/pause-list.tsx';
import { requestPath, summarizeRequest } from './request-summary.ts';
import { findApprovalRequest, type FoundRequest } from './requests.tsx';

/** Problems that concern more than one request. */
export interface Alarms {
  readonly gap: Gap | undefined;
  readonly pauses: readonly PauseView[];
  readonly breakers: readonly LimitView[];
  /** Agents and sessions that were revoked in the last day. */
  readonly revoked: readonly AgentTrust[];
  /** Open requests whose approvers no notification has reached. */
  readonly undelivered: readonly FoundRequest[];
}

const MAX_SHOWN = 3;
// A revocation lasts, but it is news only at first.
const REVOKED_MS = 86_400_000;

export async function loadAlarmsExceptGlobalStop(
  { store, limits }: Pick<ServerOptions, 'store' | 'limits'>,
  viewer: Viewer,
): Promise<Alarms> {
  const now = new Date().toISOString();
  const [gap, pauses, layers, revoked, ids] = await Promise.all([
    store.gaps.get(),
    store.pauses.list(),
    store.limits.listActiveLimits({ limits, perAgent: limits?.perAgent, tools: listKindNames(), now }),
    store.overview.listRevoked(new Date(Date.parse(now) - REVOKED_MS).toISOString()),
    // Loads more than are shown, because another channel may have reached the approvers of some requests.
    isOnlyApprover(viewer) ? [] : store.requestPages.listUnnotifiedIds(MAX_SHOWN * 3),
  ]);
  const found = await Promise.all(ids.map((id) => findApprovalRequest(store, id, viewer.clock)));
  return {
    gap,
    // Every page already shows a global stop.
    pauses: pauses.filter(({ scope }) => scope !== 'everything'),
    breakers: layers.filter(({ layer, state }) => layer === 'breaker' && ['open', 'probing'].includes(state)),
    revoked,
    undelivered: found.flatMap((each) => (each?.item.undelivered === undefined ? [] : [each])),
  };
}

export function countAlarms({ gap, pauses, breakers, revoked, undelivered }: Alarms): number {
  return Number(gap !== undefined) + pauses.length + breakers.length + revoked.length + undelivered.length;
}

export function AlarmList({ alarms, viewer }: { alarms: Alarms; viewer: Viewer }): Html {
  const { gap, pauses, breakers, revoked, undelivered } = alarms;
  return (
    <div class="alarms">
      {countAlarms(alarms) > 0 && (
        <section class="warnings" aria-label="Alarms">
          <ul>
            {gap !== undefined && (
              <Alarm>
                <b>
                  No record from {viewer.clock.formatDateTime(gap.from)} to {viewer.clock.formatDateTime(gap.until)}.
                </b>{' '}
                Mandate was restored from a backup, so every call and action needs approval for now.{' '}
                {viewer.isOperator ? (
                  <>
                    Check what agents did in that time, then run <code>{CLOSE_GAP}</code>
                  </>
                ) : (
                  <>Ask {escapeMisleadingCharacters(viewer.operators)} to check what agents did in that time.</>
                )}
              </Alarm>
            )}
            {pauses.slice(0, MAX_SHOWN).map((pause) => (
              <Alarm>
                <b>Paused: {escapeMisleadingCharacters(namePause(pause, viewer))}</b>, by {escapeNonAscii(pause.by)}{' '}
                since {viewer.clock.formatDateTime(pause.since)}. <a href="/stop">Show</a>
              </Alarm>
            ))}
            <MoreAlarms all={pauses} noun="more pause" href="/stop" />
            {breakers.slice(0, MAX_SHOWN).map(({ tool }) => (
              <Alarm>
                <b>
                  On hold:{' '}
                  {escapeMisleadingCharacters(tool ? nameToolInWords(tool.replace(/^tool:/, '')) : 'all tools')}
                </b>
                , after repeated failures. <a href="/limits">Show</a>
              </Alarm>
            ))}
            <MoreAlarms all={breakers} noun="more hold" href="/limits" />
            {revoked.slice(0, MAX_SHOWN).map(({ agent, revocation }) => (
              <Alarm>
                <b>Revoked: {escapeNonAscii(nameAgent(agent))}</b>
                {revocation?.by && <>, by {escapeNonAscii(revocation.by)}</>}. <a href={agentPath(agent)}>Show</a>
              </Alarm>
            ))}
            <MoreAlarms all={revoked} noun="more revoked agent" href="/agents" />
            {undelivered.slice(0, MAX_SHOWN).map(({ item }) => (
              <Alarm>
                <b>Not every approver could be notified:</b>{' '}
                <a href={requestPath(item.requestId)}>{escapeMisleadingCharacters(summarizeRequest(item).sentence)}</a>
              </Alarm>
            ))}
            {undelivered.length > MAX_SHOWN && <Alarm>The same goes for other requests, whose pages say so.</Alarm>}
          </ul>
        </section>
      )}
    </div>
  );
}

function MoreAlarms({ all, noun, href }: { all: readonly unknown[]; noun: string; href: string }): Html {
  if (all.length <= MAX_SHOWN) return <></>;
  return (
    <Alarm>
      <a href={href}>{countText(all.length - MAX_SHOWN, noun)}</a>
    </Alarm>
  );
}

function Alarm({ children }: PropsWithChildren): Html {
  return (
    <li>
      <Icon name="alert" says="Alarm:" tone="danger" /> <p>{children}</p>
    </li>
  );
}
