import { z } from 'zod';
import type { InboxItem } from '../../contract/approval/request.ts';
import { FindingPayload } from '../../policy/approval/finding-text.ts';
import { escapeMisleadingCharacters, Paragraphs, Quote } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { CollapsibleText } from './long-text.tsx';
import { isRunQuestion } from './request-summary.ts';

// These are strict, so that a request with any other field is shown in full.
const Doubt = z.strictObject({ title: z.string(), value: z.number(), minConfidence: z.number() });

/** Returns what an overseer reads before they let an agent continue: a finding, or its low confidence. */
export function readFinding(item: InboxItem): FindingPayload | undefined {
  const { kind, payload } = item.action;
  if (!isRunQuestion(item) || item.editable.length > 0) return undefined;
  if (kind === 'finding') return FindingPayload.safeParse(payload).data;
  const doubt = kind === 'confidence' ? Doubt.safeParse(payload).data : undefined;
  if (doubt === undefined) return undefined;
  const details = `The agent is ${toPercent(doubt.value)} sure, and has to ask below ${toPercent(doubt.minConfidence)}.`;
  return { title: doubt.title, details };
}

function toPercent(share: number): string {
  return share.toLocaleString('en', { style: 'percent', maximumFractionDigits: 2 });
}

interface FindingProps {
  readonly finding: FindingPayload;
  readonly author: string;
  readonly isQuestion: boolean;
}

/** A check can report a finding too, so its text isn't read as Markdown. */
export function FindingSection({ finding, author, isQuestion }: FindingProps): Html {
  const { title, details, recommendation = '' } = finding;
  if (isQuestion)
    return (
      <Quote who={`${author} asks`} look="finding">
        <Paragraphs text={details || title} />
      </Quote>
    );
  return (
    <Quote who={`Reported while ${author} was working`} look="finding">
      <b>{escapeMisleadingCharacters(title)}</b>
      {details !== '' && (
        <CollapsibleText text={details} isUnderReview>
          <Paragraphs text={details} />
        </CollapsibleText>
      )}
      {recommendation !== '' && <p>Recommendation: {escapeMisleadingCharacters(recommendation)}</p>}
    </Quote>
  );
}
