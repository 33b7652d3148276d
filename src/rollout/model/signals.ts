import { z } from 'zod';
import { type Infer, pace, text } from './schema.ts';

/** What a preset does beyond comparing error rate and latency. Each is a key of the preset, and `false` turns it off. */
export const SIGNALS = ['client-errors', 'unanswered', 'per-route', 'overload', 'exclude-probes'] as const;
export type Signal = (typeof SIGNALS)[number];

/** Why a preset failed, where it was not the overall error rate or latency. */
export const CAUSES = ['client-errors', 'unanswered', 'no-users', 'per-route', 'overload'] as const;
export type Cause = (typeof CAUSES)[number];

const probe = z.object({
  /** The route that it shares with users; null: not known. */
  route: text.nullable(),
  everyMs: pace,
  /** It ends when the pod has started. */
  isStartup: z.boolean(),
});
export type Probe = Infer<typeof probe>;

export const signalsSchema = z.object({
  off: z.array(z.enum(SIGNALS)).max(SIGNALS.length),
  /** The label with the HTTP status; null: there is none. */
  statusLabel: text.nullable(),
  /** The label with the name of the app's pod; null: a router counts, not the app. */
  podLabel: text.nullable(),
  /** The labels whose values name a route; []: there are none. */
  routeLabels: z.array(text).max(10),
  /** Stable's busiest routes. */
  routes: z.array(text).max(100),
  /** Probes that the counters include, and that no route label separates from users. */
  probes: z.array(probe).max(100),
  /** The same for scrapes. `maybe`: there was no history to tell. */
  scrapes: z.enum(['counted', 'not-counted', 'maybe']),
  /** By stream: the ratio of failed or slow requests that was normal for stable before the rollout; []: no history. */
  baseline: z.array(z.number().min(0).max(1)).max(50),
});
/** How the series of a preset's metric are read. Fixed before the first request. */
export type Signals = Infer<typeof signalsSchema>;

export const isOn = (signals: Signals | undefined, signal: Signal): signals is Signals =>
  signals !== undefined && !signals.off.includes(signal);
