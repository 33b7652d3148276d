import type { KubeObject } from '../kube/objects/objects.ts';
import type { Target } from '../model/plan.ts';

/**
 * Describes the well-known counters and histograms of a router or a metrics convention. A preset is only data, which
 * the pre-flight checks turn into metrics.
 */
export interface Preset {
  /** The preset's name, as users write it in the configuration. */
  readonly name: string;
  readonly title: string;
  /** Where the requests are counted. A router's counters include failures that never reached the application. */
  readonly kind: 'router' | 'application';
  /**
   * The variants in the order in which the metrics provider is queried for them. Empty if none of the preset's series
   * distinguishes the canary from stable.
   */
  readonly variants: readonly PresetVariant[];
  /**
   * Returns variants that can only be derived from the routes, as they are before the rollout changes them. These
   * variants are tried first.
   */
  readonly listRouteVariants?: (routes: readonly KubeObject[], target: Target) => readonly PresetVariant[];
  /**
   * A selector for stable's series that also include the canary's requests. `why` explains that no analysis is possible
   * if the provider has only these series.
   */
  readonly blended: { readonly requests: string; readonly why: string } | null;
  /** Advice on the setup that makes these series appear in the metrics provider. */
  readonly advice: string;
}

/**
 * Plain PromQL selectors with placeholders. Each selects one version by its pods, Deployment or Service. A Service
 * distinguishes the versions only if the canary has its own.
 *
 * `{{route}}` may expand to several names, so it appears only as a group in a regular expression. If `{{namespace}}` is
 * the last placeholder before it, that is the route's namespace.
 */
export interface PresetSelectors {
  readonly requests: string;
  readonly failures: string;
  /** The selector for the `_bucket` series of a classic histogram. */
  readonly histogram: string | null;
}

/** One set of metric and label names under which a preset's series may be exported. */
export interface PresetVariant extends PresetSelectors {
  /** The protocol whose failures this variant's status codes reveal. */
  readonly calls: 'http' | 'grpc' | 'any';
  /**
   * The canary's selectors, if it is identified by different labels than stable. If unset, the canary uses stable's
   * selectors with its own names.
   */
  readonly canary?: PresetSelectors;
  /**
   * The status code that the router records when a client disconnects before the response. It counts as a failure in
   * addition to `"5.."`. Unset if the router has no such code.
   */
  readonly unanswered?: string;
  /** The time unit of the latency histogram. */
  readonly unit: 's' | 'ms' | null;
}
