// Answers whether the canary does any work at all. A canary that does nothing has no failures, so its error rate alone
// would pass.

import type { MetricVerdict } from '../../../../base/model/metric.ts';
import { formatCount, formatDuration, formatWeight } from '../../../../base/util/format.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms } from '../../../../base/util/units.ts';
import { scoreHigherRate, scorePoissonShortfall } from '../../statistics/poisson.ts';
import { buildFailure, buildVerdict, holdAtEndOfStep, type StepProgress } from '../answer.ts';
import { toHangDoubt, toServiceTotal } from './hang-or-bypass.ts';
import {
  MIN_EXPECTED_REQUESTS,
  measureShareOfWork,
  type ShareWindow,
  type Split,
  sumResponses,
} from './share-counts.ts';

/** The time since the canary last did any work, apart from stray requests such as probes. */
export interface Silence {
  readonly ms: Ms;
  readonly expectedRequests: number;
  readonly answered: number;
}

export interface SilentPeriod {
  readonly ms: Ms;
  readonly expectedRequests: number;
  /** True if the canary did work before this period. */
  readonly hasAnswered: boolean;
}

/** A silence must miss this many requests for each subtracted probe. A higher margin finds a silence later. */
const MARGIN_PER_PROBE = 2;

/**
 * Returns the silence if too many requests are missing for chance, and otherwise null. `probesPerMs` were subtracted
 * from the canary's requests. If the app does not count its probes, that removed as many users instead.
 */
export const findSilentPeriod = (
  windows: readonly ShareWindow[],
  silence: Silence,
  probesPerMs: number,
): SilentPeriod | null => {
  const { answered, due } = sumResponses(windows);
  const hasAnswered = answered - silence.answered >= MIN_EXPECTED_REQUESTS;
  // If some requests bypass the route, the canary had only a part of its share before the silence too. With 50 of
  // 100 due responses until then, only half as many are expected in the silence.
  const dueBeforeSilence = Math.max(1, due - silence.expectedRequests);
  const earlierPart = hasAnswered ? Math.min(1, answered / dueBeforeSilence) : 1;
  const expectedRequests = silence.expectedRequests * earlierPart;
  const marginForProbes = MARGIN_PER_PROBE * probesPerMs * silence.ms;
  if (expectedRequests < MIN_EXPECTED_REQUESTS + marginForProbes) return null;
  return { ms: silence.ms, expectedRequests, hasAnswered };
};

const IDLE_CAUSES: Readonly<Record<Split, string>> = {
  requests: 'It may hang, or fail before it counts a request. Users may also bypass the route or stay on stable',
  connections: 'Either it hangs, or keep-alive connections stay on stable',
  sessions: 'Either it hangs, or all clients are pinned to stable',
  queue: 'Either it is stuck, or the queue gives it no jobs',
};

/** The text reads "the canary served no user requests for 45s, although about 90 were expected", and then a cause. */
const buildIdleFailure = (split: Split, { ms, expectedRequests, hasAnswered }: SilentPeriod): MetricVerdict => {
  const nothing = split === 'queue' ? 'finished no jobs' : 'served no user requests';
  const state = `the canary ${nothing} for ${formatDuration(ms)}, although about ${formatCount(expectedRequests)} were expected`;
  if (!hasAnswered) return buildFailure('no-users', `${state}. ${IDLE_CAUSES[split]}`);
  const cause =
    split === 'queue'
      ? 'It finished jobs earlier, so it has got stuck'
      : 'It served requests earlier, so it has started to hang';
  return buildFailure('unanswered', `${state}. ${cause}`);
};

export interface IdleLimits {
  /** A shorter period may come from scrapes of the two versions that lie on either side of a burst. */
  readonly suspectMs: Ms;
  readonly maxMs: Ms;
}

/** Fails a canary that has been idle for `maxMs`. From `suspectMs` on, it only keeps the step from ending. */
export const answerSilentPeriod = (
  split: Split,
  idle: SilentPeriod,
  limits: IdleLimits,
  progress: StepProgress,
): MetricVerdict | null => {
  if (idle.ms >= limits.maxMs) return buildIdleFailure(split, idle);
  return idle.ms >= limits.suspectMs ? holdAtEndOfStep(buildIdleFailure(split, idle), progress) : null;
};

/** A recheck could not tell a smaller rise of the service's total from chance. A higher weight makes it larger. */
const MIN_RISE_AT_WEIGHT_0 = 1.25;

/**
 * Returns a doubt for a recheck, or null. Without a router, clients that keep their connections also leave a canary
 * idle. They are then served by stable, so the service's total only rises at weight 0 if the canary hangs.
 */
export const doubtIdleConnections = (idle: SilentPeriod, windows: readonly ShareWindow[]): MetricVerdict | null => {
  const reachesIntoSilence = (index: number): boolean => sumBy(windows.slice(index + 1), ({ ms }) => ms) < idle.ms;
  const idleTotals = windows.filter((_, index) => reachesIntoSilence(index)).map((window) => toServiceTotal(window));
  const total = {
    durationMs: sumBy(idleTotals, ({ durationMs }) => durationMs),
    responses: sumBy(idleTotals, ({ responses }) => responses),
    requests: sumBy(idleTotals, ({ requests }) => requests),
  };
  if (total.requests < MIN_RISE_AT_WEIGHT_0 * total.responses) return null;
  const { explanation } = buildIdleFailure('connections', idle);
  return { ...buildFailure('unanswered', explanation), recheckCause: toHangDoubt(total) };
};

/**
 * Holds an idle canary with sticky sessions for all of `timeoutMs` before it fails, because only new clients reach it.
 * `msAtWeight` is the time for which it has had a weight that should bring it clients.
 */
export const answerIdleSessions = (idle: SilentPeriod, msAtWeight: Ms, timeoutMs: Ms): MetricVerdict => {
  const text = `the canary served no user requests for ${formatDuration(idle.ms)}. ${IDLE_CAUSES.sessions}`;
  return Math.min(idle.ms, msAtWeight) < timeoutMs ? buildVerdict('held', text) : buildFailure('no-users', text);
};

/** Probes, scrapes and a load balancer's health checks together send a pod at most this many requests a minute. */
const MAX_PROBES_PER_MINUTE = 120;
/** A pod's count has not risen if it stays within this factor, and this many requests for the ends of the period. */
const FLAT_COUNT = { factor: 1.1, extraRequests: 2 } as const;
/** Each pod's part of the weight must have risen, and its share of the counts fallen behind, by this factor. */
const MIN_FALL_BEHIND_WEIGHT = 1.5;
/** With less than this part of its share, a count that may be only probes does not show that the canary has users. */
const MIN_PART_OF_SHARE = 1 / 3;
const MIN_LOG_ODDS = Math.log(1_000);

type PodCounts = Pick<ShareWindow, 'canary' | 'canaryPodMs'>;

const countPerPodMinute = ({ canary, canaryPodMs }: PodCounts): number => (60_000 * canary) / canaryPodMs;

export const mayBeOnlyProbes = (window: PodCounts): boolean => countPerPodMinute(window) <= MAX_PROBES_PER_MINUTE;

const isCountPerPodFlat = (first: ShareWindow, last: ShareWindow): boolean => {
  const countAtFirstRate = (first.canary * last.canaryPodMs) / first.canaryPodMs;
  const pods = last.canaryPodMs / last.ms;
  return last.canary <= FLAT_COUNT.factor * countAtFirstRate + FLAT_COUNT.extraRequests * pods;
};

/** True if each pod got more of the weight between two windows, and the canary's part of its due work clearly fell. */
const hasFallenBehindWeight = (first: ShareWindow, last: ShareWindow): boolean => {
  const getWeightPerPod = ({ weight, ms, canaryPodMs }: ShareWindow): number => (weight * ms) / canaryPodMs;
  if (getWeightPerPod(last) < MIN_FALL_BEHIND_WEIGHT * getWeightPerPod(first)) return false;
  return (
    scoreHigherRate(measureShareOfWork([first]), measureShareOfWork([last]), MIN_FALL_BEHIND_WEIGHT) >= MIN_LOG_ODDS
  );
};

const hasSmallPartOfShare = (windows: readonly ShareWindow[]): boolean => {
  const { events, exposure } = measureShareOfWork(windows);
  return events < MIN_PART_OF_SHARE * exposure && scorePoissonShortfall(events, exposure) >= MIN_LOG_ODDS;
};

/**
 * Fails a canary whose count stayed the same on each pod while its weight rose, as only probes do. At the end of the
 * last step, a flat count far below its share is enough. Health checks that nobody declared would otherwise hide that
 * it has no users.
 */
export const answerOnlyProbes = (windows: readonly ShareWindow[], progress: StepProgress): MetricVerdict | null => {
  const [first, last] = [windows[0], windows.at(-1)];
  // The test needs two steps, and series that name the pods.
  if (!first?.canaryPodMs || !last?.canaryPodMs || first === last) return null;
  if (!mayBeOnlyProbes(first) || !isCountPerPodFlat(first, last)) return null;
  const isLastChance = progress.isLastStep && progress.isOver;
  if (!hasFallenBehindWeight(first, last) && !(isLastChance && hasSmallPartOfShare(windows))) return null;

  const format = (window: ShareWindow): string =>
    `${formatCount(countPerPodMinute(window))} at ${formatWeight(Math.round(window.weight * ALL_TRAFFIC))}`;
  const state = `the canary served only what looks like health probes, because its requests per pod and minute did not rise with its weight (${format(first)}, ${format(last)})`;
  return buildFailure('no-users', `${state}. ${IDLE_CAUSES.requests}`);
};
