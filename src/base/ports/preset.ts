import type { KubeObject } from '../kube/objects.ts';
import type { Target } from '../model/target.ts';
import type { MetricsGap } from './data-plane.ts';

/**
 * Describes the well-known counters and histograms of a router, or of a convention such as OpenTelemetry. A preset
 * contains no analysis logic: the pre-flight checks turn its selectors into the metrics to analyse.
 */
export interface Preset {
  /** The preset's name, as users write it in the configuration. */
  readonly name: string;
  readonly title: string;
  /** Where the requests are counted. A router's counters include failures that never reached the application. */
  readonly kind: 'router' | 'application';
  /**
   * The alternative sets of metric and label names for this preset, in the order in which they are tried. Empty if none
   * of the preset's series distinguishes the canary from stable.
   */
  readonly variants: readonly PresetVariant[];
  /**
   * Returns further sets of selectors for this preset that depend on the route objects, as they are before the rollout
   * changes them. These are tried before `variants`.
   */
  readonly listRouteVariants?: (routes: readonly KubeObject[], target: Target) => readonly PresetVariant[];
  /** A selector for series that exist only once a caller's proxy applies one of the rollout's routes. */
  readonly routeSeries?: string;
  /**
   * A selector for series that count the requests of stable and the canary together. If the metrics provider has only
   * these series, the versions cannot be compared, and `why` explains that to the user.
   */
  readonly bothVersionsSeries: { readonly requests: string; readonly why: string } | null;
  /** Advice for the user on how to get the preset's series into the metrics provider. */
  readonly advice: string;
  /**
   * The limits of these series that affect the rollout's routes. Pre-flight takes them from the router's data plane.
   */
  readonly metricsGaps?: readonly MetricsGap[];
}

/**
 * A preset's PromQL selectors, with placeholders. Each selects one version by its pods, Deployment or Service.
 * Selecting by Service works only if the canary has its own Service.
 *
 * `{{route}}` may expand to several names, so it is used only as a group in a regular expression. A `{{namespace}}`
 * that is the last placeholder before `{{route}}` expands to the route's namespace.
 */
export interface PresetSelectors {
  readonly requests: string;
  readonly failures: string;
  /** The selector for the `_bucket` series of a classic histogram. */
  readonly histogram: string | null;
}

/** One set of metric and label names under which a preset's series may be exported. */
export interface PresetVariant extends PresetSelectors {
  /**
   * The protocol whose failed requests these selectors can detect. For example, HTTP status codes do not show which
   * gRPC calls failed.
   */
  readonly protocol: 'http' | 'grpc' | 'any';
  /**
   * The canary's selectors, if its series have different labels than stable's. If unset, stable's selectors are used,
   * with the canary's names in their placeholders.
   */
  readonly canary?: PresetSelectors;
  /**
   * The status code that the router records when a client disconnects before the response. It counts as a failure in
   * addition to `"5.."`, unless the metric's `off` lists `unanswered`. Unset if the router has no such code.
   */
  readonly unansweredStatus?: string;
  /** Set if the router deletes all series of a Service at once, and never one by itself. */
  readonly deletesSeriesByService?: true;
  /**
   * Failures that another label shows. They get a metric of their own, because a selector cannot match one label or
   * another. With `onlyWith`, that metric is added only if one of stable's series has this label matcher.
   */
  readonly otherFailures?: { readonly title: string; readonly matcher: string; readonly onlyWith?: string };
  /**
   * Set if the callers count these series. Without the preset's `routeSeries`, those callers are not the ones whose
   * traffic is split, so the variant is skipped.
   */
  readonly needsRouteSeries?: true;
  /** Set on a newly added variant. `preset: auto` tries it after all presets, so that workflows keep their preset. */
  readonly isDetectedLast?: true;
  /** The label matcher in `histogram` that leaves out gRPC streams. */
  readonly streamExclusion?: string;
  readonly latencyUnit: 's' | 'ms' | null;
  /** Histograms that are tried first if `bound` is set, because existing workflows name one of their buckets. */
  readonly histogramsForBound?: readonly Pick<PresetVariant, 'histogram' | 'latencyUnit'>[];
}
