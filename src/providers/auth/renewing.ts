import type { Clock } from '../../ports/clock.ts';
import { type Ms, ok } from '../../util/units.ts';
import type { Credentials, Obtained } from './credentials.ts';

/** After a login that failed. */
const PAUSE_MS: Ms = 5_000;
/** If a provider rejects credentials this fresh, it would reject new ones too. */
const YOUNG_MS: Ms = 60_000;
/** Refresh at half the lifetime, which leaves the other half for a token service outage. */
const RENEWED_AT = 0.5;
/** They must still hold when the request arrives. */
const USED_UNTIL = 0.95;

export interface Renewing {
  /** Waits for a login only while there are none that hold. */
  readonly current: () => Promise<Obtained>;
  /** Replaces rejected credentials. Returns the same ones if a refresh would not help. */
  readonly instead: (refused: Credentials) => Promise<Obtained>;
}

/** Concurrent callers share one login. */
export const renewing = (obtain: () => Promise<Obtained>, clock: Pick<Clock, 'now'>): Renewing => {
  let held: { readonly credentials: Credentials; readonly since: Ms } | null = null;
  let last: Promise<Obtained> | null = null;
  let nextAt: Ms = 0;
  const renew = (): Promise<Obtained> => {
    const since = clock.now();
    if (last !== null && since < nextAt) return last;
    nextAt = Number.POSITIVE_INFINITY;
    last = obtain().then((got) => {
      if (got.ok) held = { credentials: got.value, since };
      nextAt = got.ok ? 0 : clock.now() + PAUSE_MS;
      return got;
    });
    return last;
  };
  return {
    current: async () => {
      if (held === null) return renew();
      const spent = (clock.now() - held.since) / held.credentials.lastsMs;
      if (spent >= USED_UNTIL) return renew();
      if (spent >= RENEWED_AT) void renew();
      return ok(held.credentials);
    },
    instead: async (refused) =>
      held !== null && (held.credentials !== refused || clock.now() - held.since < YOUNG_MS)
        ? ok(held.credentials)
        : renew(),
  };
};
