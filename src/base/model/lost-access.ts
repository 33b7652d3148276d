// A run whose credentials have expired can neither continue nor roll back, so a person must learn of it at once.

import { z } from 'zod';
import type { Ms } from '../util/units.ts';
import { type Infer, instantSchema, textSchema } from './schema.ts';

export const credentialFailureSchema = z.object({ firstAt: instantSchema, lastAt: instantSchema, reason: textSchema });
/** A series of API requests that failed for their credentials, without a successful one in between. */
export type CredentialFailure = Infer<typeof credentialFailureSchema>;

/** A token that is being rotated, or an authentication webhook that restarts, fails for a shorter time. */
const MIN_LOST_ACCESS_MS: Ms = 10_000;

export const findLostAccess = ({
  credentialFailure: failure,
}: {
  readonly credentialFailure?: CredentialFailure;
}): CredentialFailure | null =>
  failure !== undefined && failure.lastAt - failure.firstAt >= MIN_LOST_ACCESS_MS ? failure : null;
