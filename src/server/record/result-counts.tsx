import type { AgentActivity } from '../../contract/agent/roster.ts';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon, type ResultKind } from '../frame/result.tsx';

export type ResultCount = readonly [kind: ResultKind, count: number, label: string];

/** Shows one line such as "Calls: 12 allowed, 1 denied". Leaves out results that did not occur. */
export function ResultCounts({ of, counts }: { of: string; counts: readonly ResultCount[] }): Html {
  const shown = counts.filter(([, count]) => count > 0);
  if (shown.length === 0) return <></>;
  return (
    <p class="result-counts small">
      <span>{of}</span>{' '}
      {shown.map(([kind, count, label]) => (
        <span>
          <ResultIcon kind={kind} />
          <b>{count.toLocaleString('en')}</b> {label}{' '}
        </span>
      ))}
    </p>
  );
}

export function listCallCounts({ allowed, asked, denied }: AgentActivity['calls']): ResultCount[] {
  return [
    ['done', allowed, 'allowed'],
    ['open', asked, 'needed approval'],
    ['rejected', denied, 'denied'],
  ];
}
