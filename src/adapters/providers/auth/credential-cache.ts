import type { Clock } from '../../../base/ports/clock.ts';
import { type Ms, ok } from '../../../base/util/units.ts';
import type { CloudCredentials, LoginResult } from './credentials.ts';

/** How long to wait after a failed login before trying again. */
const LOGIN_RETRY_DELAY_MS: Ms = 5_000;
/**
 * Credentials younger than this are not replaced when a metrics provider rejects them, because it would reject new ones
 * too.
 */
const MIN_AGE_FOR_REFRESH_MS: Ms = 60_000;
/** Credentials are refreshed at half their lifetime, which leaves the other half to outlast a token service outage. */
const REFRESH_AT_LIFETIME_FRACTION = 0.5;
/** Credentials are not used up to their expiry, because they must still be valid when the request arrives. */
const MAX_USED_LIFETIME_FRACTION = 0.95;

export interface CredentialCache {
  /** Returns the cached credentials. Waits for a login only if there are no valid ones. */
  readonly get: () => Promise<LoginResult>;
  /** Replaces credentials that a provider rejected. Returns the cached ones if a new login would not help. */
  readonly replaceRejected: (rejected: CloudCredentials) => Promise<LoginResult>;
}

/** Caches credentials and refreshes them before they expire. Concurrent callers share one login. */
export const createCredentialCache = (
  login: () => Promise<LoginResult>,
  clock: Pick<Clock, 'now'>,
): CredentialCache => {
  let cached: { readonly credentials: CloudCredentials; readonly since: Ms } | null = null;
  let lastLogin: Promise<LoginResult> | null = null;
  let nextLoginAt: Ms = 0;
  const renew = (): Promise<LoginResult> => {
    const since = clock.now();
    if (lastLogin !== null && since < nextLoginAt) return lastLogin;
    nextLoginAt = Number.POSITIVE_INFINITY;
    lastLogin = login().then((result) => {
      if (result.ok) cached = { credentials: result.value, since };
      nextLoginAt = result.ok ? 0 : clock.now() + LOGIN_RETRY_DELAY_MS;
      return result;
    });
    return lastLogin;
  };
  return {
    get: async () => {
      if (cached === null) return renew();
      const usedFraction = (clock.now() - cached.since) / cached.credentials.lifetimeMs;
      if (usedFraction >= MAX_USED_LIFETIME_FRACTION) return renew();
      if (usedFraction >= REFRESH_AT_LIFETIME_FRACTION) void renew();
      return ok(cached.credentials);
    },
    replaceRejected: async (rejected) => {
      if (cached === null) return renew();
      const isAlreadyReplaced = cached.credentials !== rejected;
      if (isAlreadyReplaced || clock.now() - cached.since < MIN_AGE_FOR_REFRESH_MS) return ok(cached.credentials);
      return renew();
    },
  };
};
