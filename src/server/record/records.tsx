import type { PropsWithChildren } from 'hono/jsx';
import type { LimitView } from '../../contract/dispatch/limits.ts';
import type { StandingApprovalRecord } from '../../contract/standing-approval.ts';
import { standingApprovalText } from '../../policy/standing-approval/coverage.ts';
import { permissionNeededToWithdraw } from '../../policy/roles.ts';
import { formatDuration } from '../frame/clock.ts';
import { Frame, ShowMoreLink } from '../frame/frame.tsx';
import type { Place, Viewer } from '../frame/frame.tsx';
import { Icon } from '../frame/icon.tsx';
import type { Html } from '../frame/icon.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';

interface ListProps {
  readonly viewer: Viewer;
  readonly place: Place;
  readonly notice?: Html | undefined;
  readonly next?: string | undefined;
  /** The text for an empty list. */
  readonly none: string;
  readonly isEmpty: boolean;
}

/** A list with a link to the next page. */
function ListPage({ viewer, place, notice, next, none, isEmpty, children }: PropsWithChildren<ListProps>): Html {
  return (
    <Frame title={place} place={place} viewer={viewer} notice={notice}>
      {isEmpty ? (
        <section class="empty">
          <p>{none}</p>
        </section>
      ) : (
        <ul class="rows">{children}</ul>
      )}
      <ShowMoreLink next={next} />
    </Frame>
  );
}

type Shown<Row> = Pick<ListProps, 'viewer' | 'notice' | 'next'> & { readonly rows: readonly Row[] };

/** Lists active standing approvals. */
export function ActiveStandingApprovalsPage({ rows, ...shown }: Shown<StandingApprovalRecord>): Html {
  const { viewer } = shown;
  return (
    <ListPage
      {...shown}
      place="Standing approvals"
      isEmpty={rows.length === 0}
      none="No standing approvals are active. To request a standing approval, see: mandate grant --help"
    >
      {rows.map((standingApproval) => (
        <li class="row">
          <Icon name="plan" />
          <p class="row-title">{escapeMisleadingCharacters(standingApprovalText(standingApproval))}</p>
          <p class="row-meta small">
            <span>
              {standingApproval.uses} of {standingApproval.maxUses} uses, until{' '}
              {viewer.clock.formatDateTime(standingApproval.expiresAt)}
            </span>
          </p>
          {(viewer.isOperator ||
            (!viewer.isAuditor && permissionNeededToWithdraw(viewer.person, standingApproval) === 'decide')) && (
            <form method="post" action="/mandates">
              <input type="hidden" name="form" value={viewer.formToken} />
              <button class="button" name="withdraw" value={standingApproval.id}>
                Withdraw
              </button>
            </form>
          )}
        </li>
      ))}
    </ListPage>
  );
}

const LAYERS: Readonly<Record<LimitView['layer'], string>> = {
  pause: 'Pause by an operator',
  hold: 'Wait requested by a provider',
  cooldown: 'Cooldown between actions of the same kind',
  hourly_cap: 'Actions per hour',
  breaker: 'Circuit breaker for repeated failures',
  thermal: 'Automatic pause after too many actions in a short time',
};

const STATES: Readonly<Record<LimitView['state'], string>> = {
  off: 'Not set',
  ready: 'Actions are allowed',
  closed: 'Actions are allowed',
  waiting: 'Actions wait',
  paused: 'Actions wait',
  open: 'Actions wait',
  half_open: 'Testing one action',
  probing: 'Testing one action',
};

/** Shows rate limits, pauses and circuit breakers. */
export function LimitsPage({ rows, ...shown }: Shown<LimitView>): Html {
  const { viewer } = shown;
  return (
    <ListPage
      {...shown}
      place="Limits"
      isEmpty={rows.length === 0}
      none='No limits are configured, so actions run as often as they are approved. To set limits, add the section "hardening" to the file that MANDATE_CONFIG names.'
    >
      {rows.map(({ scope, layer, tool, state, retryInSeconds, used, of, by, reason }) => (
        <li class="row">
          <Icon name={state === 'paused' || state === 'open' ? 'no' : 'open'} />
          <p class="row-title">
            {LAYERS[layer]} {tool !== null && <small>{tool.replaceAll('_', ' ')}</small>}
          </p>
          <p class="row-meta small">
            <span>
              {STATES[state]}
              {used !== undefined && `, ${used} of ${of ?? 0}`}
              {scope !== 'all' && escapeMisleadingCharacters(`, ${scope.replace('/', ' ')}`)}
              {by !== undefined && escapeMisleadingCharacters(`, by ${by}: ${reason ?? ''}`)}
            </span>
          </p>
          <span class="deadline">
            {retryInSeconds !== null && retryInSeconds > 0 ? formatDuration(retryInSeconds * 1_000) : ''}
          </span>
        </li>
      ))}
      {viewer.isOperator && (
        <li class="hint">
          <form class="buttons" method="post" action="/limits">
            <input type="hidden" name="form" value={viewer.formToken} />
            <button class="button" name="order" value="pause">
              Pause all actions
            </button>
            <button class="button" name="order" value="resume">
              Resume
            </button>
            <button class="button" name="order" value="reset">
              Reset counters
            </button>
          </form>
        </li>
      )}
    </ListPage>
  );
}
