// Answers whether some of the canary's requests get no response. An app counts a request when it ends, so a version
// that hangs shows no failures, only fewer responses than its weight should yield.

import type { MetricVerdict } from '../../../../base/model/metric.ts';
import { formatCount, formatRatio } from '../../../../base/util/format.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { scorePoissonShortfall } from '../../statistics/poisson.ts';
import { MIN_ANSWERED_SHARE } from '../../statistics/tolerances.ts';
import { buildFailure, holdForEvidence, pickWorstAnswer, type StepProgress } from '../answer.ts';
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

/** How much of a shortfall is taken to hang. The rest bypasses the route, or stays on stable for a sticky session. */
type HangExtent = 'all' | 'part';

/** If only a part of a shortfall may hang, each of these parts is tried. */
const HANGS_PER_RESPONSE = [0.25, 0.5, 1, 2, 4, Infinity];

/** Returns the service's totals with the number of hangs that fits them best. */
const fitServiceTotals = ({ windows, withoutCanary }: ShortfallCounts, extent: HangExtent): readonly ServiceTotal[] => {
  const limits = extent === 'part' ? HANGS_PER_RESPONSE : [Infinity];
  const candidates = limits.map((limit) => windows.map((window) => toServiceTotal(window, limit)));
  const score = (totals: readonly ServiceTotal[]): number => scoreHangsByTotals(totals, withoutCanary);
  return candidates.sort((a, b) => score(b) - score(a))[0] ?? [];
};

/** How strongly a shortfall points to hangs, and not to requests that bypass the route. */
interface HangEvidence {
  /** The log-likelihood ratio, which is positive for hangs and negative for a bypass. */
  readonly logOdds: number;
  /** True if the evidence comes from the rise of the canary's share, which no drift of the traffic can explain. */
  readonly isFromShare: boolean;
  readonly hasTotalFallen: boolean;
  readonly extent: HangExtent;
  readonly newest: ServiceTotal;
}

/**
 * Weighs hangs against a bypass, by the service's totals or by the canary's share. Both tests use the same counts, so
 * only one counts, and the share only if it is strong. Returns null without a shortfall at the newest weight, because
 * an experiment would have nothing to observe.
 */
const weighHangs = (counts: ShortfallCounts, extent: HangExtent): HangEvidence | null => {
  const { split, windows, withoutCanary } = counts;
  const totals = fitServiceTotals(counts, extent);
  const newest = totals.at(-1);
  if (newest === undefined || newest.responses === 0 || newest.requests === newest.responses) return null;

  const byTotals = scoreHangsByTotals(totals, withoutCanary);
  // The share follows the weight only if single requests are split.
  const byShare = split === 'requests' ? scoreHangsByShare(windows) : 0;
  const isFromShare = byShare >= Math.max(byTotals, SHORTFALL_LOG_ODDS.likely);
  const hasTotalFallen = byTotals >= KNOWN_CAUSE_LOG_ODDS;
  return { logOdds: isFromShare ? byShare : byTotals, isFromShare, hasTotalFallen, extent, newest };
};

/** Returns the share of all requests that would hang: 10% if the canary misses half of its responses at 20% weight. */
const estimateMissingShare = ({ windows, weight }: ShortfallCounts, { extent, newest }: HangEvidence): number => {
  if (extent === 'part') return 1 - newest.responses / newest.requests;
  const { answered, due } = sumResponses(windows);
  return weight * (1 - answered / due);
};

/** A smaller fall of the service's total could be a drift of the traffic. */
const MIN_MISSING_SHARE = 0.06;
/** A weight that yields less evidence than this is not worth holding. */
const MIN_LOG_ODDS_PER_MINUTE = 3;

/** True if a minute at this weight would give enough evidence of hangs. If not, a higher weight shows them sooner. */
const canWeightShowHangs = (counts: ShortfallCounts, evidence: HangEvidence): boolean => {
  const { windows, withoutCanary } = counts;
  const { newest, isFromShare } = evidence;
  const missingShare = estimateMissingShare(counts, evidence);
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
const describeShortfall = (counts: ShortfallCounts, evidence: HangEvidence): string => {
  const { answered, due } = sumResponses(counts.windows);
  const state = `the canary served ${formatCount(answered)} of about ${formatCount(due)} requests`;
  if (!evidence.hasTotalFallen) return `${state}. The others may get no response`;
  const formatShare = (share: number): string => formatRatio(Number(share.toFixed(2)));
  // If only a part hangs, the canary's own number of requests is unknown, so the share is that of the whole service.
  const missing =
    evidence.extent === 'part'
      ? `${formatShare(estimateMissingShare(counts, evidence))} of all requests`
      : formatShare(1 - answered / due);
  return `${state}. The service's total fell too, so about ${missing} seem to get no response`;
};

const isKnownBypass = ({ logOdds }: HangEvidence): boolean => logOdds <= -KNOWN_CAUSE_LOG_ODDS;

/** Turns the log-likelihood ratio for hangs into a score that can be compared with the rollback threshold. */
const toEvidenceScore = ({ logOdds }: HangEvidence): number =>
  HANG_EVIDENCE_WEIGHT * Math.exp(Math.min(MAX_LOG_ODDS, logOdds));

interface Shortfall {
  readonly counts: ShortfallCounts;
  /** The log-likelihood ratio that responses are missing, whatever the cause. */
  readonly logOdds: number;
  readonly hangs: HangEvidence;
}

const buildHangFailure = (counts: ShortfallCounts, hangs: HangEvidence): MetricVerdict => ({
  ...buildFailure('unanswered', describeShortfall(counts, hangs)),
  recheckCause: toHangDoubt(hangs.newest),
});

/** Fails the canary if hangs are evident at this weight, and holds while it may yet show them. Otherwise null. */
const answerByWeight = ({ counts, logOdds, hangs }: Shortfall, progress: StepProgress): MetricVerdict | null => {
  const canWeightDecide = logOdds >= SHORTFALL_LOG_ODDS.likely && canWeightShowHangs(counts, hangs);
  if (!canWeightDecide) return null;
  const evidenceScore = toEvidenceScore(hangs);
  const areHangsEvident = isWeightMeasured(counts, hangs) && evidenceScore >= progress.rollbackOdds;
  if (areHangsEvident) return { ...buildHangFailure(counts, hangs), evidenceScore };
  // With sticky sessions a good canary has a shortfall too, so only a fall of the total is worth a hold.
  if (counts.split === 'sessions' && !hangs.hasTotalFallen) return null;
  return holdForEvidence(describeShortfall(counts, hangs), progress);
};

/** Holds the last step, which no higher weight follows, and then asks for a control. Null if none could decide. */
const answerInLastStep = ({ counts, logOdds, hangs }: Shortfall, progress: StepProgress): MetricVerdict | null => {
  // A control's share only follows from the weight if single requests are split.
  if (counts.split !== 'requests' || !counts.canRunControl) return null;
  const isControlDue = progress.isOver && isWeightMeasured(counts, hangs) && logOdds >= SHORTFALL_LOG_ODDS.clear;
  return isControlDue ? buildHangFailure(counts, hangs) : holdForEvidence(describeShortfall(counts, hangs), progress);
};

/**
 * A bypass that explains most of a shortfall can hide hangs, which still lower the service's total. A drift of the
 * traffic looks the same, so only a clear fall at the end of the last step gets a control. Otherwise returns null.
 */
const answerBesideBypass = (counts: ShortfallCounts, logOdds: number, progress: StepProgress): MetricVerdict | null => {
  const hangs = progress.isLastStep && progress.isOver ? weighHangs(counts, 'part') : null;
  if (hangs === null || hangs.logOdds < SHORTFALL_LOG_ODDS.clear) return null;
  return answerInLastStep({ counts, logOdds, hangs }, progress);
};

/**
 * Answers whether some of the canary's requests hang. A failure has a doubt, which an experiment settles. Returns null
 * if the canary has its share, if the shortfall bypasses the route, or if nothing can show its cause now.
 */
export const answerShortfall = (counts: ShortfallCounts, progress: StepProgress): MetricVerdict | null => {
  const logOdds = measureShortfall(counts);
  if (logOdds < SHORTFALL_LOG_ODDS.suspect) return null;
  // With sticky sessions, a good canary has a shortfall too.
  const hangs = weighHangs(counts, counts.split === 'sessions' ? 'part' : 'all');
  if (hangs === null) return null;
  if (isKnownBypass(hangs)) return answerBesideBypass(counts, logOdds, progress);
  const shortfall = { counts, logOdds, hangs };
  const byWeight = answerByWeight(shortfall, progress);
  return progress.isLastStep ? pickWorstAnswer(byWeight, answerInLastStep(shortfall, progress)) : byWeight;
};
