import { z } from 'zod';
import { flagSchema, type Infer, pollIntervalSchema, textSchema } from './schema.ts';

/**
 * The checks that a preset runs in addition to comparing error rate and latency. Each is a key of the preset, and
 * setting it to `false` disables the check.
 */
export const SIGNALS = ['client-errors', 'unanswered', 'per-route', 'overload', 'exclude-probes'] as const;
export type Signal = (typeof SIGNALS)[number];

/** The checks that also apply to the team's own queries and counters. The others would overrule what these count. */
export const QUERY_SIGNALS: readonly Signal[] = ['unanswered', 'overload', 'exclude-probes'];

export const listChecksOffForOwnMetric = (turnedOff: readonly Signal[] = []): Signal[] =>
  SIGNALS.filter((signal) => !QUERY_SIGNALS.includes(signal) || turnedOff.includes(signal));

/** The reasons why a metric can fail a rollout, other than the overall error rate or latency. */
export const PRESET_FAILURE_CAUSES = [
  'client-errors',
  'unanswered',
  'no-users',
  'not-scraped',
  'shared-counters',
  'per-route',
  'overload',
  'breaks-stable',
] as const;
export type PresetFailureCause = (typeof PRESET_FAILURE_CAUSES)[number];

const countedProbeSchema = z.object({
  /** The HTTP route under which the kubelet probe is counted together with user requests, or null if it is unknown. */
  route: textSchema.nullable(),
  intervalMs: pollIntervalSchema,
  /** True for a startup probe, which stops once the pod has started. */
  isStartup: z.boolean(),
  /** True if the probe may not have begun when the pod becomes ready. */
  isDelayed: flagSchema,
  /** True if only stable's history, and not the pod template, shows that the probe sends this request. */
  isInferred: z.boolean().exactOptional(),
});
export type CountedProbe = Infer<typeof countedProbeSchema>;

export const signalsSchema = z.object({
  /** The preset's additional checks, such as `client-errors` or `per-route`, that are turned off. */
  disabledChecks: z.array(z.enum(SIGNALS)).max(SIGNALS.length),
  /** The label that holds the HTTP status, or null if the series have none. */
  statusLabel: textSchema.nullable(),
  /** The label that holds the gRPC code in an RPC metric. */
  grpcStatusLabel: textSchema.exactOptional(),
  /**
   * The label that holds the name of the application's pod. It is null if a router counts the requests, and not the
   * application. Linkerd's inbound proxy counts as the application.
   */
  podLabel: textSchema.nullable(),
  /** True if the router deletes all series of a Service at once. Others let an idle series expire by itself. */
  deletesSeriesByService: flagSchema,
  /** The labels whose values identify an HTTP route. The list is empty if the series have none. */
  routeLabels: z.array(textSchema).max(10),
  /** The HTTP routes on which stable serves the most requests, busiest first. Health check routes are left out. */
  busiestRoutes: z.array(textSchema).max(100),
  /**
   * The kubelet probes that the request counters include, and that no HTTP route label distinguishes from user
   * requests.
   */
  probes: z.array(countedProbeSchema).max(100),
  /**
   * Whether the application's request counters also count the scrapes of its metrics endpoint. `maybe` means that there
   * was no data from before the rollout to decide it. `not-counted` is also used if that data is inconclusive, or if a
   * route label separates the scrapes from user requests.
   */
  scrapeCounting: z.enum(['counted', 'not-counted', 'maybe']),
  /** True if `scrapeCounting` is `counted` only because the app was too busy for its history to show it. */
  areScrapesAssumed: flagSchema,
  /** True if stable was too busy to show whether it counts the `probes` without a route. The canary can disprove it. */
  areProbesAssumed: flagSchema,
  /** With `areProbesAssumed`, true if the app has a readiness probe, and all its probes request that same path. */
  hasOnlyReadinessPath: flagSchema,
  /**
   * Set if the app counts Prometheus's scrapes, and its pods are also scraped directly. `scrapeCounting` then says
   * whether it counts the direct scrapes too, which may use another port.
   */
  directScrape: z
    .object({ prometheusMs: z.number().positive(), scrapeCounting: z.enum(['not-counted', 'maybe']) })
    .exactOptional(),
  /**
   * Stable's usual ratio of failed requests before the rollout: the higher of the ratios over its whole history and
   * over the last two minutes. For a latency metric, it is the ratio of slow requests at each analysed histogram bucket
   * boundary. The list is empty if there was no earlier data.
   */
  baselineFailureRatios: z.array(z.number().min(0).max(1)).max(50),
});
/** Describes how to interpret the series of a preset's metric. It is fixed before the canary gets its first request. */
export type Signals = Infer<typeof signalsSchema>;

export const isPresetCheckEnabled = (signals: Signals | undefined, signal: Signal): signals is Signals =>
  signals !== undefined && !signals.disabledChecks.includes(signal);
