import { z } from 'zod';
import { Instant } from '../dispatch/draft.ts';

/** Only people can decide; agents never can. */
export const PrincipalKind = z.enum(['person', 'agent']);
export type PrincipalKind = z.infer<typeof PrincipalKind>;

const ONE_LINE = /^[^\s\p{C}](?:[^\p{C}]*[^\s\p{C}])?$/u;

const A_LINE = 'a name must be one line of 1 to 200 characters';

/** The id of a principal in requests, decisions and the ledger. */
export const KnownId = z.string().max(200, A_LINE).regex(ONE_LINE, A_LINE);

/**
 * A group name, in Mandate or from an identity provider. Keycloak writes `/audit` for its group `audit`, so a leading
 * slash is dropped.
 */
export const GroupName = z
  .string()
  .overwrite((name) => name.replace(/^\//, ''))
  .max(200, A_LINE)
  .regex(ONE_LINE, A_LINE);

/** A bare e-mail address without a display name, since it is compared with the sender of replies. */
export const EmailAddress = z
  .email({ error: 'an email address must have the form ana@example.org' })
  .max(254, 'an email address must have at most 254 characters');

/** `signedUpWith` of a person whom `mandate people invite` has added. */
export const INVITATION = 'invitation';

/** The label of the token in the link of an invitation. */
export const INVITATION_LABEL = 'invitation to the page';

/** A person or an agent in the database. */
export const Principal = z.strictObject({
  id: KnownId,
  kind: PrincipalKind,
  groups: z.array(GroupName).max(100),
  email: EmailAddress.nullable(),
  createdAt: Instant,
  /** When the principal was deactivated. Past decisions are kept. */
  disabledAt: Instant.nullable(),
  /** The identity provider that created this person at sign-in, `invitation`, or null if an operator added them. */
  signedUpWith: z.string().nullable(),
});
export type Principal = z.infer<typeof Principal>;

/** A personal token in lists. The token itself is shown once and never stored. */
export interface TokenRecord {
  readonly id: string;
  readonly principal: string;
  readonly label: string;
  readonly createdAt: string;
  readonly expiresAt: string;
  readonly revokedAt: string | null;
  readonly isStartKey?: true;
}
