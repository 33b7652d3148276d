import type { Clock } from '../../ports/clock.ts';
import type { Ms } from '../../util/units.ts';
import { DeliveryError } from './outbox.ts';

/** Delivers to one receiver, one thing at a time; what is newer takes the place of what still waits. */
export interface DeliveryQueue {
  /** `until`: the job ends then, and nothing is tried later. */
  hand(deliver: () => Promise<void>, until: Ms | null): void;
  /** Never rejects. */
  idle(): Promise<void>;
  /** Why something is still to be delivered; null: nothing is. */
  behind(): string | null;
}

/** Slack takes one message a second in a channel. */
const PACE_MS: Ms = 1_000;
/** The last holds for as long as the job runs: a call for an approval must arrive although nothing follows it. */
const PAUSES_MS: readonly Ms[] = [1_000, 2_000, 8_000, 30_000, 60_000];
const QUIET_TRIES = 3;

interface State {
  next: (() => Promise<void>) | null;
  until: Ms | null;
  /** Our own pause, which the end of the job cuts short, and the receiver's, which nothing does. */
  pausedUntil: Ms;
  barredUntil: Ms;
  failures: number;
  why: string | null;
  wake: AbortController;
  running: Promise<void> | null;
}

const attempt = async (
  state: State,
  deliver: () => Promise<void>,
  clock: Clock,
  complain: (why: string) => void,
): Promise<void> => {
  state.next = null;
  try {
    await deliver();
    state.failures = 0;
    state.why = null;
    state.pausedUntil = state.until === null ? clock.now() + PACE_MS : 0;
  } catch (error) {
    if (!(error instanceof DeliveryError)) return complain('its message could not be made; please report it');
    if (error.trouble === 'refused') return complain(error.message);
    state.next ??= deliver;
    state.why = error.message;
    state.barredUntil = clock.now() + error.retryAfterMs;
    state.pausedUntil = clock.now() + (PAUSES_MS[Math.min(state.failures, PAUSES_MS.length - 1)] ?? 0);
    state.failures += 1;
    if (state.failures > QUIET_TRIES) complain(error.message);
  }
};

export const createDeliveryQueue = (
  clock: Clock,
  stopped: AbortSignal,
  complain: (why: string) => void,
): DeliveryQueue => {
  const wake = new AbortController();
  const state: State = {
    next: null,
    until: null,
    pausedUntil: 0,
    barredUntil: 0,
    failures: 0,
    why: null,
    wake,
    running: null,
  };
  const run = async (): Promise<void> => {
    while (state.next !== null && !stopped.aborted) {
      const at = Math.max(state.pausedUntil, state.barredUntil);
      if (state.until !== null && at >= state.until) break;
      state.wake = new AbortController();
      if (at <= clock.now()) await attempt(state, state.next, clock, complain);
      else await clock.sleepUntil(at, AbortSignal.any([stopped, state.wake.signal])).catch(() => undefined);
    }
    state.running = null;
  };
  return {
    hand: (deliver, until) => {
      if (until !== null && state.until === null) Object.assign(state, { pausedUntil: 0, failures: 0 });
      state.next = deliver;
      state.until = until;
      state.wake.abort();
      state.running ??= Promise.resolve().then(run);
    },
    idle: async () => state.running ?? undefined,
    behind: () =>
      state.next === null && state.running === null ? null : (state.why ?? 'no answer before the job ended'),
  };
};
