// How much worse than stable a good version may be. Every source is held to these limits.

/**
 * A slowdown matters if latency is multiplied by at least `factor` and also rises by at least `ms` milliseconds. A
 * slowdown by a factor of `gross` or more does not wait for new pods, unless they are getting faster.
 */
export const RELEVANT_SLOWDOWN = { factor: 1.3, ms: 25, gross: 4 } as const;

/** If stable fails this share of a route, its mean there says nothing about how long a success takes. */
export const MIN_SHARE_OF_BROKEN_ROUTE = 0.5;
