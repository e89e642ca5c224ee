import type { LimitView } from '../../contract/dispatch/limits.ts';
import type { StandingApprovalRecord } from '../../contract/standing-approval.ts';
import { nameToolInWords } from '../../values/label.ts';
import { standingApprovalText } from '../../policy/standing-approval/coverage.ts';
import { permissionNeededToWithdraw } from '../../policy/roles.ts';
import { formatRoughDuration } from '../frame/clock.ts';
import { Empty } from '../frame/empty.tsx';
import { Fold } from '../frame/fold.tsx';
import { Frame, type Viewer } from '../frame/frame.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { ResultIcon, type ResultKind } from '../frame/result.tsx';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';

interface ListProps<Row> {
  readonly viewer: Viewer;
  readonly notice?: Html | undefined;
  readonly rows: readonly Row[];
}

/** Lists active standing approvals. */
export function ActiveStandingApprovalsPage({
  viewer,
  notice,
  rows,
}: ListProps<StandingApprovalRecord & { readonly covers: string }>): Html {
  return (
    <Frame title="Standing approvals" place="Standing approvals" viewer={viewer} notice={notice}>
      {rows.length === 0 && (
        <Empty
          icon="item"
          title="No standing approvals are active"
          commands={viewer.isOperator ? [['mandate standing grant --help', 'See how to request one']] : undefined}
        >
          A standing approval approves matching actions in advance, until it expires or is used up.
        </Empty>
      )}
      <ul class="rows">
        {rows.map((standingApproval) => (
          <li class="row">
            <Icon name="item" />
            <p class="row-title">{escapeMisleadingCharacters(standingApproval.covers)}</p>
            <div class="row-meta event-notes small">
              <span>
                {standingApproval.uses} of {standingApproval.maxUses} uses, until{' '}
                {viewer.clock.formatDateTime(standingApproval.expiresAt)}
              </span>
              <Fold>{escapeMisleadingCharacters(standingApprovalText(standingApproval))}</Fold>
            </div>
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
      </ul>
    </Frame>
  );
}

const LAYERS: Readonly<Record<LimitView['layer'], string>> = {
  pause: 'Pause by an operator',
  hold: 'Wait requested by a provider',
  cooldown: 'Minimum time between actions of the same kind',
  hourly_cap: 'Actions per hour',
  breaker: 'Automatic pause after repeated failures',
  thermal: 'Automatic pause after too many actions in a short time',
};

const STATES: Readonly<Record<LimitView['state'], readonly [ResultKind, string]>> = {
  off: ['idle', 'Not set'],
  ready: ['done', 'Actions are allowed'],
  closed: ['done', 'Actions are allowed'],
  waiting: ['open', 'Actions are on hold'],
  paused: ['open', 'Actions are on hold'],
  open: ['failed', 'Actions are on hold'],
  half_open: ['running', 'Testing one action'],
  probing: ['running', 'Testing one action'],
};

/** Shows rate limits, pauses and circuit breakers. */
export function LimitsPage({
  viewer,
  notice,
  rows,
  hasAgentLimits,
}: ListProps<LimitView> & { readonly hasAgentLimits: boolean }): Html {
  return (
    <Frame title="Limits" place="Limits" viewer={viewer} notice={notice}>
      {!hasAgentLimits && rows.every(({ state }) => state === 'off') && (
        <p class="head byline">
          <span>
            No limits are configured, so actions run as often as they are approved.
            {viewer.isOperator && (
              <>
                {' '}
                To set limits, add a <code>hardening</code> section to your <code>MANDATE_CONFIG</code> file.
              </>
            )}
          </span>
        </p>
      )}
      <ul class="rows">
        {rows.map(({ scope, layer, tool, state, retryInSeconds, used, of, by, reason }) => (
          <li class="row">
            <ResultIcon kind={STATES[state][0]} />
            <p class="row-title">
              {LAYERS[layer]} {tool !== null && <small>{escapeNonAscii(nameToolInWords(tool))}</small>}
            </p>
            <p class="row-meta small">
              <span>
                {STATES[state][1]}
                {used !== undefined && `, ${used} of ${of ?? 0}`}
                {scope !== 'all' && escapeMisleadingCharacters(`, ${scope.replace('/', ' ')}`)}
                {by !== undefined && escapeMisleadingCharacters(`, by ${by}: ${reason ?? ''}`)}
              </span>
            </p>
            <span class="deadline">
              {retryInSeconds !== null && retryInSeconds > 0 ? formatRoughDuration(retryInSeconds * 1_000) : ''}
            </span>
          </li>
        ))}
      </ul>
      {viewer.isOperator && (
        <form class="hint buttons" method="post" action="/limits">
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
      )}
    </Frame>
  );
}
