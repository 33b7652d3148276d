import type { Finding } from '../findings/finding.ts';
import type { DirectScrape } from '../model/plan.ts';
import type { BoundQuery, Sample } from '../model/sample.ts';
import type { Ms } from '../util/units.ts';
import type { CredentialExpiry } from './auth.ts';

/**
 * Runs metric queries, and leaves the analysis to the caller. Secrets never appear in its findings, samples or logs.
 */
export interface MetricsProvider {
  /**
   * Runs each query once against stable, as a pre-flight check. It reports separate findings for an unreachable
   * provider, rejected credentials, an unknown metric, multiple series and PromQL errors (with their position).
   */
  check(queries: readonly BoundQuery[], signal: AbortSignal): Promise<ProviderCheckResult>;
  /**
   * Runs the queries at time `to`. A counter or latency query returns raw points, and a `query` metric returns one
   * value. The points may start before `from`, and pod scrapers ignore both times. The promise never rejects. A failure
   * is returned as a sample of kind `no-data` or `error`.
   */
  sample(queries: readonly BoundQuery[], from: Ms, to: Ms, signal: AbortSignal): Promise<readonly Sample[]>;
  /**
   * Returns the raw points of counter and latency queries from before the rollout, as far as the provider retains them.
   * A provider without history returns `no-data`, and other kinds of query get no sample. The promise never rejects.
   */
  readHistory(queries: readonly BoundQuery[], from: Ms, to: Ms, signal: AbortSignal): Promise<readonly Sample[]>;
  /**
   * Uses stable's queries to decide which metrics can be scraped directly from the pods. From then on, those metrics
   * are scraped in addition to being queried from Prometheus. Resolves to null if no query reads Prometheus counters or
   * histograms, or if the inputs configure scraping or turn it off.
   */
  readonly enableDirectScrape?: (
    queries: readonly BoundQuery[],
    signal: AbortSignal,
  ) => Promise<DirectScrapeTrial | null>;
  /**
   * Returns the lines of a container's log, with timestamps, that the provider has read since `from`. Returns null if
   * it has not been following that log. The lines are untrusted, and may hold secrets.
   */
  readonly recallLogLines?: (pod: string, container: string, from: Ms) => readonly string[] | null;
  /** Describes the inputs that the provider is missing to query these metrics. Returns null if none are missing. */
  readonly describeMissingInputs?: (metrics: readonly Pick<BoundQuery, 'metricEndpoint'>[]) => string | null;
  /**
   * Lists the provider's credentials that cannot be refreshed, with their expiry. The list is only known after `check`
   * has run.
   */
  readonly listCredentialExpiries?: () => readonly CredentialExpiry[];
}

export interface ProviderCheckResult {
  readonly findings: readonly Finding[];
  /** Informational findings that are shown only by `command: plan`, because every release would repeat them. */
  readonly planNotes?: readonly Finding[];
  /**
   * The longest time between two raw samples of stable's series. Prometheus derives it from their timestamps. Pod
   * scrapers and web endpoints report their own poll interval, and external metrics their estimated delay. Null if it
   * is unknown, as with a metrics vendor.
   */
  readonly scrapeIntervalMs: Ms | null;
  /**
   * The interval at which the request counters get a new sample. It is set if counters are scraped from pods, or if a
   * web or external metric is slower than the main provider. If unset, `scrapeIntervalMs` applies.
   */
  readonly counterIntervalMs?: Ms;
  /** The minimum time between two polls of the provider's counters. */
  readonly minPollIntervalMs: Ms;
}

export interface DirectScrapeTrial extends DirectScrape {
  /** The directly scraped metrics whose counters were seen to ignore a scrape. A busy app is not tested for that. */
  readonly metricsIgnoringScrapes: readonly string[];
}
