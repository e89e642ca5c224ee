/** The error type with which a user's worker refuses an activity whose input wasn't encrypted for it. */
export const REFUSED_INPUT = 'MandateRefusedInput';

/** The IDs of the activities behind an activity kind start with these. */
export const EFFECT_ID_PREFIX = 'mandate-action/';
export const FACTS_ID_PREFIX = 'mandate-context/';
