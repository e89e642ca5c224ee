// More proposals than this would only flood approvers.
export const MAX_PROPOSALS = 200;

export const TOO_MANY_PROPOSALS = `A stage allows at most ${MAX_PROPOSALS} proposals. Divide the work into more stages.`;
