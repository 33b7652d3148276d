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

/** Returns the log-likelihood ratio that the canary has fewer responses than a healthy one, whatever the reason. */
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
  const byShare = split === 'requests' ? scoreHangsByShare(windows) : 0;
  const isFromShare = byShare >= Math.max(byTotals, SHORTFALL_LOG_ODDS.likely);
  const { answered, due } = sumResponses(windows);
  return {
    logOdds: isFromShare ? byShare : byTotals,
    isFromShare,
    hasTotalFallen: byTotals >= KNOWN_CAUSE_LOG_ODDS,
    newest,
    missingShare: split === 'sessions' ? 1 - newest.responses / newest.requests : weight * (1 - answered / due),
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
  const requestsPerMinute = (60_000 * newest.requests) / newest.durationMs;
  const logOddsPerMinute = scorePoissonShortfall((1 - missingShare) * requestsPerMinute, requestsPerMinute);
  return isFromShare || logOddsPerMinute / (withoutCanary?.dispersion ?? 1) >= MIN_LOG_ODDS_PER_MINUTE;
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
  const missing =
    split === 'sessions' ? `${formatShare(evidence.missingShare)} of all requests` : formatShare(1 - answered / due);
  return `${state}. The service's total fell too, so about ${missing} seem to get no response`;
};

/**
 * Returns null if the canary has its share, or if its shortfall bypasses the route. Evidence of hangs is a doubt for an
 * experiment. So is a shortfall whose cause the last step has not shown, because no higher weight follows.
 */
export const answerShortfall = (counts: ShortfallCounts, progress: StepProgress): MetricVerdict | null => {
  const shortfall = measureShortfall(counts);
  const evidence = shortfall < SHORTFALL_LOG_ODDS.suspect ? null : weighHangs(counts);
  if (evidence === null || evidence.logOdds <= -KNOWN_CAUSE_LOG_ODDS) return null;

  const explanation = describeShortfall(counts, evidence);
  const doubt = { ...buildFailure('unanswered', explanation), recheckCause: toHangDoubt(evidence.newest) };
  const isMeasured = isWeightMeasured(counts, evidence);
  const canDecideAtWeight = shortfall >= SHORTFALL_LOG_ODDS.likely && canWeightShowHangs(counts, evidence);

  // Enough evidence of hangs needs no further step.
  const evidenceScore = HANG_EVIDENCE_WEIGHT * Math.exp(Math.min(MAX_LOG_ODDS, evidence.logOdds));
  if (canDecideAtWeight && isMeasured && evidenceScore >= progress.rollbackOdds) return { ...doubt, evidenceScore };

  // Otherwise a clear shortfall gets a control at the end of the last step, which is held until then.
  const needsControl = progress.isLastStep && counts.split === 'requests' && counts.canRunControl;
  if (needsControl && progress.isOver && isMeasured && shortfall >= SHORTFALL_LOG_ODDS.clear) return doubt;

  // A recheck would end the canary's sticky sessions, so only a fall of the total may hold their weight.
  const isSuspect = canDecideAtWeight && (counts.split !== 'sessions' || evidence.hasTotalFallen);
  return isSuspect || needsControl ? holdForEvidence(explanation, progress) : null;
};
