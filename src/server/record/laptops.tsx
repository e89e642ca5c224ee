import { shortenVersion } from '../../policy/rule-source.ts';
import { Empty } from '../frame/empty.tsx';
import { escapeNonAscii } from '../frame/escape-text.tsx';
import { Frame, ShowMoreLink, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultBadge, ResultIcon, type ResultKind } from '../frame/result.tsx';
import { RowAge } from '../frame/row-age.tsx';
import { agentPath, AgentTabs } from './agents.tsx';
import type { RulesState, ShownLaptop } from './laptop-state.ts';

interface LaptopsProps {
  readonly viewer: Viewer;
  readonly laptops: readonly ShownLaptop[];
  readonly next: string | undefined;
}

const LOOKS: Readonly<Record<RulesState, readonly [ResultKind, string]>> = {
  current: ['done', 'Current rules'],
  outdated: ['open', 'Outdated rules'],
  faulty: ['unknown', 'Invalid rules'],
  none: ['idle', 'No team rules'],
};

const PLAIN_STATES: Readonly<Record<RulesState, string>> = {
  current: "It uses the team's latest rules.",
  outdated: 'It updates its rules on its next call.',
  faulty: "It keeps its current rules until the team's rules are fixed.",
  none: "It only uses its projects' rules.",
};

/** Lists the machines whose hooks use this server, with the rules that each had when it was last seen. */
export function LaptopsPage({ viewer, laptops, next }: LaptopsProps): Html {
  return (
    <Frame title="Laptops" place="Agents" viewer={viewer} top={<h1>Agents</h1>}>
      <AgentTabs current="/laptops" hasLaptops />
      <div>
        {laptops.length === 0 ? (
          <Empty icon="agent" title="No laptops yet">
            Laptops appear here once they connect to this server.
            {viewer.isOperator && (
              <>
                {' '}
                To connect one, run <code>mandate init</code> on it with this server's address and an agent key.
              </>
            )}
          </Empty>
        ) : (
          <ul class="rows">
            {laptops.map((laptop) => (
              <LaptopRow laptop={laptop} viewer={viewer} />
            ))}
          </ul>
        )}
      </div>
      {laptops.length > 0 && (
        <p class="hint small">A laptop contacts this server only while a coding agent works on it.</p>
      )}
      <ShowMoreLink next={next} />
    </Frame>
  );
}

interface LaptopProps {
  readonly laptop: ShownLaptop;
  readonly viewer: Viewer;
}

function LaptopRow({ laptop, viewer: { clock, isOperator } }: LaptopProps): Html {
  const { agent, seenAt, state } = laptop;
  const [kind, label] = LOOKS[state];
  const barred = describeBar(laptop);
  return (
    <li class="row agent-row laptop-row">
      <ResultIcon kind={barred === undefined ? kind : 'failed'} />
      <p class="row-title">
        <a href={agentPath(agent)}>{escapeNonAscii(agent)}</a>{' '}
        {barred !== undefined && <span class="badge is-failed">{barred}</span>}
      </p>
      <div class="agent-now">
        <p class={`is-${kind}`}>
          <b>{label}</b> {explainRules(laptop, isOperator)}
        </p>
      </div>
      <RowAge label="Last seen" at={seenAt} clock={clock} />
    </li>
  );
}

/** Shows the same on the page of the laptop's agent. */
export function LaptopSection({ laptop, viewer: { clock, isOperator } }: LaptopProps): Html {
  const [kind, label] = LOOKS[laptop.state];
  return (
    <section>
      <h2>
        Laptop <a href="/laptops">All laptops</a>
      </h2>
      <div class="card">
        <p>
          <ResultBadge kind={kind}>{label}</ResultBadge> Last seen {clock.formatAge(laptop.seenAt)}
        </p>
        <p class="small">{explainRules(laptop, isOperator)}</p>
      </div>
    </section>
  );
}

function describeBar({ isRevoked, hasValidKey }: ShownLaptop): string | undefined {
  if (isRevoked) return 'Revoked';
  return hasValidKey ? undefined : 'No valid key';
}

function explainRules({ state, rulesVersion, currentVersion }: ShownLaptop, isOperator: boolean): string {
  if (!isOperator) return PLAIN_STATES[state];
  // A laptop whose copy is damaged reports a version that no file has.
  const has = /^\w+$/.test(rulesVersion ?? '') ? `version ${shortenVersion(rulesVersion ?? '')}` : 'none';
  const gets = currentVersion === '' ? 'drops it' : `gets ${shortenVersion(currentVersion)}`;
  return {
    current: `Has ${has}.`,
    outdated: `Has ${has}, and ${gets} with its next call.`,
    faulty: `Keeps ${has} until the file is corrected.`,
    none: 'It only uses its projects’ rules, because the team has none for it.',
  }[state];
}
