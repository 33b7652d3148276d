// How much worse than stable a good version may be. Every source is held to these limits.

/**
 * A slowdown matters if latency is multiplied by at least `factor` and also rises by at least `ms` milliseconds. A
 * slowdown by a factor of `gross` or more does not wait for new pods, unless they are getting faster.
 */
export const RELEVANT_SLOWDOWN = { factor: 1.3, ms: 25, gross: 4 } as const;

/** If stable fails this share of a route, its mean there says nothing about how long a success takes. */
export const MIN_SHARE_OF_BROKEN_ROUTE = 0.5;

/**
 * A healthy canary has at least this part of the responses that its weight should yield, because neither scrapes nor
 * weights are exact. A smaller part needs evidence too, so the shortfall that is forgiven shrinks as the counts grow.
 */
export const MIN_ANSWERED_SHARE = 0.95;
/** A worker does at least this part of its share. A pod with one partition does half as much as a pod with two. */
export const MIN_SHARE_OF_JOBS = 0.5;
