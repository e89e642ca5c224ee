// More proposals than this would only flood approvers. The steps of exact plans don't count.
export const MAX_PROPOSALS = 200;

export const TOO_MANY_PROPOSALS = `A stage allows at most ${MAX_PROPOSALS} proposals. Divide the work into more stages.`;
