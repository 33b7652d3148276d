/**
 * What `allow` takes beside the names of checks: a user knows of a metric what its series cannot tell. They may be needed
 * on some days only.
 */
export const METRIC_ALLOWANCES = {
  /** Series that come with the first failure, under labels that no other series has. */
  unseen: 'unseen-series',
  /** Stable really fails, and its cure is released. */
  failing: 'failing-stable',
  /** It counts, whatever it is called. */
  gauge: 'not-a-counter',
  /** The gate is right, although stable's value suggests another unit, direction or selector. */
  gate: 'unusual-gate',
} as const;
