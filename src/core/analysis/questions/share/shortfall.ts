// Answers whether some of the canary's requests get no response. An app counts a request when it ends, so a version
// that hangs shows no failures, only fewer responses than its weight should yield.

import type { MetricVerdict } from '../../../../base/model/metric.ts';
import { formatCount, formatRatio } from '../../../../base/util/format.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { scorePoissonShortfall } from '../../statistics/poisson.ts';
import { MIN_ANSWERED_SHARE } from '../../statistics/tolerances.ts';
import { buildFailure, holdForEvidence, type StepProgress } from '../answer.ts';
import {
  type ServiceTotal,
  scoreHangsByShare,
  scoreHangsByTotals,
  scoreShortfall,
  toHangDoubt,
  toServiceTotal,
} from './hang-or-bypass.ts';
import { type ServiceRate, type ShareWindow, type Split, sumResponses } from './share-counts.ts';

export interface ShortfallCounts {
  readonly split: Exclude<Split, 'queue'>;
  /** One window for each step, oldest first. */
  readonly windows: readonly ShareWindow[];
  readonly withoutCanary: ServiceRate | null;
  /** The current weight, which may have no window yet. */
  readonly weight: number;
  /** The time that the newest window has at the current weight. */
  readonly msAtWeight: Ms;
  /**
   * The scrapes that lie wholly within the current weight, or null. The windows also have the scrapes around a change
   * of the weight, in which a late router looks like a shortfall.
   */
  readonly wholeScrapes: ShareWindow | null;
  readonly scrapeMs: Ms;
  /** The canary's users that may have been subtracted as probes. */
  readonly mistakenForProbes: number;
  /** True if a fresh pod of the old version can still show how many requests take the route. */
  readonly canRunControl: boolean;
}

/**
 * A shortfall is ignored below the log-likelihood ratio `suspect`. From `likely` on, evidence of hangs can decide. From
 * `clear` on, it is worth a control even without that evidence.
 */
const SHORTFALL_LOG_ODDS = { suspect: Math.log(20), likely: Math.log(100), clear: Math.log(1_000) } as const;
/** With this log-likelihood ratio for or against hangs, the cause of a shortfall counts as known. */
const KNOWN_CAUSE_LOG_ODDS = Math.log(20);
/** The part of the rollback threshold that hangs may use up. The error rate and latency have the rest. */
const HANG_EVIDENCE_WEIGHT = 0.05;
/** Keeps the evidence score finite. */
const MAX_LOG_ODDS = 27;

/** Whole scrapes with fewer due responses than this cannot contradict the windows. */
const MIN_DUE_TO_CONTRADICT = 100;

/** True if the whole scrapes are nearer to the canary's full share than to the shortfall that the windows have. */
const doWholeScrapesContradict = ({ windows, wholeScrapes }: ShortfallCounts): boolean => {
  if (wholeScrapes === null) return false;
  const [overall, whole] = [sumResponses(windows), sumResponses([wholeScrapes])];
  return whole.due >= MIN_DUE_TO_CONTRADICT && whole.answered / whole.due > (1 + overall.answered / overall.due) / 2;
};

/**
 * Returns the log-likelihood ratio that the canary has fewer responses than a healthy one, whatever the reason. Users
 * that may have been subtracted as probes are added back once, to the newest window, which errs in the canary's favour.
 */
const measureShortfall = (counts: ShortfallCounts): number => {
  const newest = counts.windows.at(-1);
  if (newest === undefined || doWholeScrapesContradict(counts)) return 0;
  const windows = counts.windows.with(-1, { ...newest, canary: newest.canary + counts.mistakenForProbes });
  return scoreShortfall(windows, MIN_ANSWERED_SHARE);
};

/** With sticky sessions every canary has a shortfall, and only a part of it may hang. Each of these parts is tried. */
const STICKY_HANGS_PER_RESPONSE = [0.25, 0.5, 1, 2, 4, Infinity];

/** Returns the service's totals with the number of hangs that fits them best. */
const fitServiceTotals = ({ split, windows, withoutCanary }: ShortfallCounts): readonly ServiceTotal[] => {
  const limits = split === 'sessions' ? STICKY_HANGS_PER_RESPONSE : [Infinity];
  const candidates = limits.map((limit) => windows.map((window) => toServiceTotal(window, limit)));
  const score = (totals: readonly ServiceTotal[]): number => scoreHangsByTotals(totals, withoutCanary);
  return candidates.sort((a, b) => score(b) - score(a))[0] ?? [];
};

/** How strongly a shortfall points to hangs, and not to requests that bypass the route. */
interface HangEvidence {
  readonly logOdds: number;
  /** True if the evidence comes from the rise of the canary's share, which no drift of the traffic can explain. */
  readonly isFromShare: boolean;
  readonly hasTotalFallen: boolean;
  readonly newest: ServiceTotal;
  /** The share of all requests that hang at the current weight, if the shortfall hangs. */
  readonly missingShare: number;
}

/**
 * Weighs hangs against a bypass, by the service's totals or by the canary's share. Both tests use the same counts, so
 * only one counts, and the share only if it is strong. Returns null without a shortfall at the newest weight, because
 * an experiment would have nothing to observe.
 */
const weighHangs = (counts: ShortfallCounts): HangEvidence | null => {
  const { split, windows, withoutCanary, weight } = counts;
  const totals = fitServiceTotals(counts);
  const newest = totals.at(-1);
  if (newest === undefined || newest.responses === 0 || newest.requests === newest.responses) return null;

  const byTotals = scoreHangsByTotals(totals, withoutCanary);
  // The share follows the weight only if single requests are split.
  const byShare = split === 'requests' ? scoreHangsByShare(windows) : 0;
  const isFromShare = byShare >= Math.max(byTotals, SHORTFALL_LOG_ODDS.likely);
  // With sticky sessions, only a part of the shortfall hangs, which the fitted total has. Otherwise all of it does, and
  // a canary that misses half of its responses at a weight of 20% loses 10% of all requests.
  const { answered, due } = sumResponses(windows);
  const missingShare = split === 'sessions' ? 1 - newest.responses / newest.requests : weight * (1 - answered / due);
  return {
    logOdds: isFromShare ? byShare : byTotals,
    isFromShare,
    hasTotalFallen: byTotals >= KNOWN_CAUSE_LOG_ODDS,
    newest,
    missingShare,
  };
};

/** A smaller fall of the service's total could be a drift of the traffic. */
const MIN_MISSING_SHARE = 0.06;
/** A weight that yields less evidence than this is not worth holding. */
const MIN_LOG_ODDS_PER_MINUTE = 3;

/** True if a minute at this weight would give enough evidence of hangs. If not, a higher weight shows them sooner. */
const canWeightShowHangs = ({ windows, withoutCanary }: ShortfallCounts, evidence: HangEvidence): boolean => {
  const { newest, missingShare, isFromShare } = evidence;
  const hasEarlierTotal = withoutCanary !== null || windows.length > 1;
  if (!hasEarlierTotal || missingShare < MIN_MISSING_SHARE) return false;
  // Evidence from the share is already strong, and does not depend on how precise the total is.
  if (isFromShare) return true;
  const requestsPerMinute = (60_000 * newest.requests) / newest.durationMs;
  const logOddsPerMinute = scorePoissonShortfall((1 - missingShare) * requestsPerMinute, requestsPerMinute);
  // Without a history, the requests are taken to be independent.
  const dispersion = withoutCanary?.dispersion ?? 1;
  return logOddsPerMinute / dispersion >= MIN_LOG_ODDS_PER_MINUTE;
};

/**
 * True once the current weight has lasted for a whole scrape, or for two if the finding rests on the share alone. A
 * scrape that spans two weights is split as if no request bypassed the route, which understates stable's count at the
 * higher weight.
 */
const isWeightMeasured = ({ msAtWeight, scrapeMs }: ShortfallCounts, { hasTotalFallen }: HangEvidence): boolean =>
  msAtWeight >= (hasTotalFallen ? 1 : 2) * scrapeMs;

/** Returns a text such as "the canary served 60 of about 100 requests. The others may get no response". */
const describeShortfall = ({ split, windows }: ShortfallCounts, evidence: HangEvidence): string => {
  const { answered, due } = sumResponses(windows);
  const state = `the canary served ${formatCount(answered)} of about ${formatCount(due)} requests`;
  if (!evidence.hasTotalFallen) return `${state}. The others may get no response`;
  const formatShare = (share: number): string => formatRatio(Number(share.toFixed(2)));
  // With sticky sessions the canary's own number of requests is unknown, so the share is that of the whole service.
  const missing =
    split === 'sessions' ? `${formatShare(evidence.missingShare)} of all requests` : formatShare(1 - answered / due);
  return `${state}. The service's total fell too, so about ${missing} seem to get no response`;
};

const isKnownBypass = ({ logOdds }: HangEvidence): boolean => logOdds <= -KNOWN_CAUSE_LOG_ODDS;

/** Turns the log-likelihood ratio for hangs into a score that can be compared with the rollback threshold. */
const toEvidenceScore = ({ logOdds }: HangEvidence): number =>
  HANG_EVIDENCE_WEIGHT * Math.exp(Math.min(MAX_LOG_ODDS, logOdds));

/**
 * Answers whether some of the canary's requests hang:
 * - `failed`, with a doubt for an experiment, if hangs are evident or the last step ends with a clear shortfall.
 * - `held` while the current weight or a coming control may yet show the cause, until the time for holds is used up.
 * - null if the canary has its share, if the shortfall bypasses the route, or if nothing can show its cause now.
 */
export const answerShortfall = (counts: ShortfallCounts, progress: StepProgress): MetricVerdict | null => {
  const shortfallLogOdds = measureShortfall(counts);
  if (shortfallLogOdds < SHORTFALL_LOG_ODDS.suspect) return null;
  const hangs = weighHangs(counts);
  if (hangs === null || isKnownBypass(hangs)) return null;

  const explanation = describeShortfall(counts, hangs);
  const canWeightDecide = shortfallLogOdds >= SHORTFALL_LOG_ODDS.likely && canWeightShowHangs(counts, hangs);
  // No higher weight follows the last step. A control can decide instead, if its share follows from the weight.
  const canControlDecide = progress.isLastStep && counts.split === 'requests' && counts.canRunControl;

  if (isWeightMeasured(counts, hangs)) {
    const failure = { ...buildFailure('unanswered', explanation), recheckCause: toHangDoubt(hangs.newest) };
    const evidenceScore = toEvidenceScore(hangs);
    if (canWeightDecide && evidenceScore >= progress.rollbackOdds) return { ...failure, evidenceScore };
    if (canControlDecide && progress.isOver && shortfallLogOdds >= SHORTFALL_LOG_ODDS.clear) return failure;
  }

  // With sticky sessions a good canary has a shortfall too, so only a fall of the total is worth a hold.
  const isWorthHolding = canWeightDecide && (counts.split !== 'sessions' || hangs.hasTotalFallen);
  return isWorthHolding || canControlDecide ? holdForEvidence(explanation, progress) : null;
};
