import { z } from 'zod';

/** Words that must all occur in a row, in any order. Case and accents don't matter. */
export const SearchText = z.string().max(500);
