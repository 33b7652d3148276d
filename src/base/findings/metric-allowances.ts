/**
 * The values of the `allow` input that override pre-flight checks of metrics. Users set them if a metric is correct
 * although its current data looks wrong. A workflow may need them in some runs only.
 */
export const METRIC_ALLOWANCES = {
  /**
   * Accepts a metric whose selector matches no series yet, because the series or its labels only appear with the first
   * failed request.
   */
  unseen: 'unseen-series',
  /** Accepts a stable version that really fails most requests, so that a fix can be released. */
  failing: 'failing-stable',
  /** Accepts a series as a counter although it looks like a gauge or a recorded rate. */
  gauge: 'not-a-counter',
  /**
   * Accepts a metric's threshold although stable's value suggests a wrong unit, swapped `min` and `max`, or a wrong
   * selector.
   */
  gate: 'unusual-gate',
} as const;
