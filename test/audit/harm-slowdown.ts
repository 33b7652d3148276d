// Finds out whether the new version stayed slower than the old version, beyond the tolerances that
// docs/concepts/canary-analysis.md states.
import {
  groupByPod,
  listReferences,
  MIN_REQUESTS,
  type Requests,
  type RequestsByVersion,
  selectFinalPeriod,
  splitIntoParts,
} from './harm-requests.ts';
import type { RecordedRequest } from './record.ts';

const TOLERATED_FACTOR = 1.3;
const TOLERATED_MS = 25;
/** This share of the requests may be far slower than stable's. */
const TOLERATED_TAIL = 0.005;

/** A mean must exceed its tolerance by this many standard errors. */
const MIN_STANDARD_ERRORS = 3;

/** A pod's trend is taken from this many of its last requests, so that a warm-up long ago excuses nothing. */
const TREND_REQUESTS = 1_500;

/** A pod is still warming up if its mean latency has fallen to this share, or less. */
const MAX_WARMING_RATIO = 0.85;

/** A value for each request, whose mean may exceed the old version's up to a limit. */
interface Measure {
  getValue(request: RecordedRequest): number;
  getLimit(oldMean: number): number;
}

const LATENCY: Measure = {
  getValue: ({ latencyMs }) => latencyMs,
  getLimit: (oldMean) => Math.max(TOLERATED_FACTOR * oldMean, oldMean + TOLERATED_MS),
};

const createTailMeasure = (boundMs: number): Measure => ({
  getValue: ({ latencyMs }) => Number(latencyMs > boundMs),
  getLimit: (oldShare) => oldShare + TOLERATED_TAIL,
});

/** "Far slower" is twice the old version's p99.9. */
const findTailBound = (oldVersion: Requests): number => {
  const latencies = Float64Array.from(oldVersion, ({ latencyMs }) => latencyMs).sort();
  const slowest = latencies[Math.floor(0.999 * latencies.length)] ?? 0;
  return Math.max(2 * slowest, slowest + TOLERATED_MS);
};

const computeMean = (requests: Requests, { getValue }: Measure): number =>
  requests.reduce((sum, request) => sum + getValue(request), 0) / requests.length;

const computeVarianceOfMean = (requests: Requests, measure: Measure): number => {
  const mean = computeMean(requests, measure);
  const squares = requests.reduce((sum, request) => sum + (measure.getValue(request) - mean) ** 2, 0);
  return squares / (requests.length - 1) / requests.length;
};

const exceedsTolerance = (requests: RequestsByVersion, sample: Requests, measure: Measure): boolean => {
  const references = listReferences(requests, sample);
  if (sample.length < MIN_REQUESTS || references.length === 0) return false;
  return references.every((reference) => {
    const excess = computeMean(sample, measure) - measure.getLimit(computeMean(reference, measure));
    const variance = computeVarianceOfMean(sample, measure) + computeVarianceOfMean(reference, measure);
    return excess > MIN_STANDARD_ERRORS * Math.sqrt(variance);
  });
};

/** Returns the last requests of the canary pod that has served the most, among those that served to the end. */
const selectWarmestPod = (canary: Requests): Requests => {
  const finalPods = new Set(selectFinalPeriod(canary).map(({ pod }) => pod));
  const pods = groupByPod(canary.filter(({ pod }) => finalPods.has(pod)));
  const [warmest = []] = pods.toSorted((a, b) => b.length - a.length);
  return warmest.slice(-TREND_REQUESTS);
};

/** Failing is often faster, and a request without a response has no latency. */
const keepSuccesses = ({ newVersion, canary, oldVersion, history, control }: RequestsByVersion): RequestsByVersion => {
  const isSuccess = ({ code }: RecordedRequest): boolean => code > 0 && code < 300;
  return {
    newVersion: newVersion.filter(isSuccess),
    canary: canary.filter(isSuccess),
    oldVersion: oldVersion.filter(isSuccess),
    history: history.filter(isSuccess),
    control: control.filter(isSuccess),
  };
};

/** Returns null unless the new version stayed slower. */
export const describeSlowdown = (allRequests: RequestsByVersion): string | null => {
  const requests = keepSuccesses(allRequests);
  const warmestPod = selectWarmestPod(requests.canary);
  const [firstThird = [], , lastThird = []] = splitIntoParts(warmestPod, 3);
  const lastMs = computeMean(lastThird, LATENCY);
  if (lastMs <= MAX_WARMING_RATIO * computeMean(firstThird, LATENCY)) return null;

  // The warmest pod alone may be on a slow node, and all pods together include cold ones. So both must be slow.
  const finalPeriod = selectFinalPeriod(requests.newVersion);
  if (exceedsTolerance(requests, lastThird, LATENCY) && exceedsTolerance(requests, finalPeriod, LATENCY)) {
    const oldMs = computeMean(requests.oldVersion, LATENCY);
    return `stayed at a mean latency of ${lastMs.toFixed(0)} ms, and stable had ${oldMs.toFixed(0)} ms`;
  }
  const boundMs = findTailBound(requests.oldVersion);
  const tail = createTailMeasure(boundMs);
  if (exceedsTolerance(requests, warmestPod, tail) && exceedsTolerance(requests, finalPeriod, tail)) {
    const percent = (100 * computeMean(warmestPod, tail)).toFixed(1);
    return `kept taking over ${boundMs.toFixed(0)} ms for ${percent}% of its requests, far beyond stable's slowest`;
  }
  return null;
};
