/**
 * The `allow` values that override pre-flight checks of metrics, for cases where the user knows more than the series
 * show. They may be needed in some runs only.
 */
export const METRIC_ALLOWANCES = {
  /** Accepts a selector whose series and labels only appear with the first failed request. */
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
