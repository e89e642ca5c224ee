import { z } from 'zod';
import { EventAnswer, WorkflowProposalEvent } from './workflow-protocol.ts';

export const MAX_PROPOSALS_PER_EVENT = 50;

/** Adds several steps to a turn's plan. Only a workflow can send it, in a turn with `listsTogether`. */
export const ProposalsEvent = z.strictObject({
  type: z.literal('proposals'),
  proposals: z
    .array(WorkflowProposalEvent.partial({ type: true }))
    .min(1)
    .max(MAX_PROPOSALS_PER_EVENT),
  lastId: WorkflowProposalEvent.shape.id
    .optional()
    .describe("if the calls of one reply take several events: the ID of the reply's last proposal"),
});
export type ProposalsEvent = z.infer<typeof ProposalsEvent>;

export const ProposalsAnswer = EventAnswer.extend({
  answers: z
    .array(EventAnswer)
    .optional()
    .describe('one for each proposal, in their order; missing if the whole event is refused'),
});
export type ProposalsAnswer = z.infer<typeof ProposalsAnswer>;
