// Finds out whether the new version failed clearly more of its requests than the old version.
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

type FailureTest = (request: RecordedRequest) => boolean;

/** The second kind includes the first, so that a 400 in place of a 500 is no new harm. */
const FAILURE_KINDS: Readonly<Record<string, FailureTest>> = {
  'a 5xx or no response': ({ code }) => code >= 500 || code <= 0,
  'no 2xx response': ({ code }) => code >= 300 || code <= 0,
};

/** Equal versions differ this much by chance at most once in a million comparisons. */
const MAX_CHANCE = 1e-6;

/** Requests within a slice of this length meet the same incidents. */
const SLICE_MS = 5_000;

/** Each new pod may fail this many requests (docs/concepts/analysis-limits.md). */
const MAX_START_FAILURES = 10;

/** "Clearly more" is twice the rate and half a percentage point more, or ten points more. */
const isClearlyAbove = (rate: number, reference: number): boolean =>
  rate > Math.min(Math.max(2 * reference, reference + 0.005), reference + 0.1);

const countFailures = (requests: Requests, isFailure: FailureTest): number => requests.filter(isFailure).length;

const computeRate = (requests: Requests, isFailure: FailureTest): number =>
  countFailures(requests, isFailure) / requests.length;

/** Returns the median number of failures in a row. Such a burst, as from a proxy's retries, is one piece of evidence. */
const measureBurstSize = (requests: Requests, isFailure: FailureTest): number => {
  const sizes: number[] = [];
  let size = 0;
  for (const request of requests) {
    if (isFailure(request)) size += 1;
    else if (size > 0) {
      sizes.push(size);
      size = 0;
    }
  }
  return sizes.sort((a, b) => a - b)[Math.floor(sizes.length / 2)] ?? 1;
};

/** Requests of both versions that met the same conditions. */
interface Pair {
  readonly newVersion: Requests;
  readonly oldVersion: Requests;
}

/**
 * If the versions are equal, each gets its share of a pair's failures. This returns the Chernoff bound on the chance
 * that the new version gets at least as many as it did.
 */
const computeChance = (pairs: readonly Pair[], isFailure: FailureTest, burstSize: number): number => {
  let [observed, expected, total] = [0, 0, 0];
  for (const { newVersion, oldVersion } of pairs) {
    const newFailures = countFailures(newVersion, isFailure);
    const failures = newFailures + countFailures(oldVersion, isFailure);
    observed += newFailures;
    expected += (failures * newVersion.length) / (newVersion.length + oldVersion.length);
    total += failures;
  }
  if (observed <= expected) return 1;
  const others = total - observed;
  const newTerm = observed * Math.log(observed / expected);
  const oldTerm = others === 0 ? 0 : others * Math.log(others / (total - expected));
  return Math.exp(-(newTerm + oldTerm) / burstSize);
};

/** Drops the first third of each pod's requests, in which it may be warming up. */
const dropWarmUp = (requests: Requests): Requests =>
  groupByPod(requests)
    .flatMap((podRequests) => podRequests.slice(Math.max(MAX_START_FAILURES, Math.floor(podRequests.length / 3))))
    .sort((a, b) => a.at - b.at);

const pairBySlice = (newVersion: Requests, oldVersion: Requests): readonly Pair[] => {
  const getSlice = ({ at }: RecordedRequest): number => Math.floor(at / SLICE_MS);
  const oldSlices = Map.groupBy(oldVersion, getSlice);
  const pairs: Pair[] = [];
  for (const [slice, requests] of Map.groupBy(newVersion, getSlice)) {
    const oldRequests = oldSlices.get(slice);
    if (oldRequests !== undefined) pairs.push({ newVersion: requests, oldVersion: oldRequests });
  }
  return pairs;
};

/** Returns the new version's requests from the time in which both versions served, if they failed more. */
const findFailuresBesideStable = (requests: RequestsByVersion, isFailure: FailureTest): Requests | null => {
  const pairs = pairBySlice(dropWarmUp(requests.newVersion), requests.oldVersion);
  if (computeChance(pairs, isFailure, measureBurstSize(requests.oldVersion, isFailure)) > MAX_CHANCE) return null;

  const sample = pairs.flatMap(({ newVersion }) => newVersion);
  // Each slice counts as much as it does for the new version, whose share of the traffic changes.
  let oldRate = 0;
  for (const { newVersion, oldVersion } of pairs)
    oldRate += (computeRate(oldVersion, isFailure) * newVersion.length) / sample.length;
  const references = [requests.history, requests.control].filter(({ length }) => length >= MIN_REQUESTS);
  const referenceRates = references.map((reference) => computeRate(reference, isFailure));
  return isClearlyAbove(computeRate(sample, isFailure), Math.max(oldRate, ...referenceRates)) ? sample : null;
};

/**
 * Returns the new version's last requests, if they failed more throughout. While the old version has no traffic, only
 * the end of an incident tells it from a fault.
 */
const findLastingFailures = (requests: RequestsByVersion, isFailure: FailureTest): Requests | null => {
  const { oldVersion } = requests;
  const newVersion = dropWarmUp(requests.newVersion);
  const oldVersionEnd = oldVersion.at(-1)?.at ?? 0;
  const sample = selectFinalPeriod(newVersion).filter(({ at }) => at > oldVersionEnd);
  const references = listReferences(requests, sample);
  if (sample.length < MIN_REQUESTS || references.length === 0) return null;
  const burstSize = measureBurstSize(oldVersion, isFailure);
  if (computeChance([{ newVersion: sample, oldVersion }], isFailure, burstSize) > MAX_CHANCE) return null;

  const referenceRate = Math.max(...references.map((reference) => computeRate(reference, isFailure)));
  const rate = computeRate(sample, isFailure);
  if (!isClearlyAbove(rate, referenceRate)) return null;
  // Each quarter must show a third of the excess, which chance does not give to a quarter without the incident.
  const minRate = referenceRate + (rate - referenceRate) / 3;
  return splitIntoParts(sample, 4).every((part) => computeRate(part, isFailure) >= minRate) ? sample : null;
};

const formatRate = (requests: Requests, isFailure: FailureTest): string => {
  const failures = countFailures(requests, isFailure);
  return `${((100 * failures) / Math.max(1, requests.length)).toFixed(1)}% (${failures}/${requests.length})`;
};

/** Returns null unless the new version failed clearly more. */
export const describeFailures = (requests: RequestsByVersion): string | null => {
  for (const [kind, isFailure] of Object.entries(FAILURE_KINDS)) {
    const sample = findFailuresBesideStable(requests, isFailure) ?? findLastingFailures(requests, isFailure);
    if (sample === null) continue;
    const [newRate, oldRate] = [formatRate(sample, isFailure), formatRate(requests.history, isFailure)];
    return `gave ${kind} to ${newRate}, and stable to ${oldRate} before the release`;
  }
  return null;
};
