import type { Ms } from '../../util/units.ts';

/** What a preset does beyond comparing error rate and latency. Each is a key of the preset, and `false` turns it off. */
export const SIGNALS = ['client-errors', 'unanswered', 'per-route', 'overload', 'exclude-probes'] as const;
export type Signal = (typeof SIGNALS)[number];

/** Why a preset failed, where it was not the overall error rate or latency. */
export const CAUSES = ['client-errors', 'unanswered', 'no-users', 'per-route', 'overload'] as const;
export type Cause = (typeof CAUSES)[number];

/** How the series of a preset's metric are read. Fixed before the first request. */
export interface Signals {
  readonly off: readonly Signal[];
  /** The label with the HTTP status; null: there is none. */
  readonly statusLabel: string | null;
  /** The label with the name of the app's pod; null: a router counts, not the app. */
  readonly podLabel: string | null;
  /** The labels whose values name a route; []: there are none. */
  readonly routeLabels: readonly string[];
  /** Stable's busiest routes. */
  readonly routes: readonly string[];
  /** Probes that the counters include, and that no route label separates from users. */
  readonly probes: readonly Probe[];
  /** The same for scrapes. `maybe`: there was no history to tell. */
  readonly scrapes: 'counted' | 'not-counted' | 'maybe';
  /** By stream: the ratio of failed or slow requests that was normal for stable before the rollout; []: no history. */
  readonly baseline: readonly number[];
}

export interface Probe {
  /** The route that it shares with users; null: not known. */
  readonly route: string | null;
  readonly everyMs: Ms;
  /** It ends when the pod has started. */
  readonly isStartup: boolean;
}

export const isOn = (signals: Signals | undefined, signal: Signal): signals is Signals =>
  signals !== undefined && !signals.off.includes(signal);
