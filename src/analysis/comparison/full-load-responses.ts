// Detects a canary that stops responding at full load. An app never counts a request that hangs, and a router counts it
// only when the client gives up. Until then, the only sign is that responses are missing.
import type { StepTraffic } from '../../model/metric.ts';
import { REQUESTS_KEY } from '../../model/readings.ts';
import type { MetricState, MetricVerdict, Rollout } from '../../model/rollout.ts';
import { hasStageFlag } from '../../model/stage-flags.ts';
import { formatNumber } from '../../util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import { computeScrapedPodShare } from '../counting/step-traffic.ts';
import { canRecheck, findExplainingRecheck } from '../recheck/doubt.ts';
import { computeObservedMs, computeServiceRequestRate } from '../recheck/symptom.ts';
import { scoreHigherRate, scorePoissonShortfall } from './poisson.ts';
import { getMetricCalibration } from './verdict.ts';

/** The first scrapes at full load are suspect if they have clearly less than this share of the expected responses. */
const MIN_SHARE_OF_EXPECTED_RESPONSES = 0.9;
const MIN_LOG_ODDS_TO_WAIT = Math.log(10);
/** The last step may have had this multiple of the responses at full load, because traffic drifts. */
const MAX_DRIFT_FACTOR = 1.5;
const MIN_LOG_ODDS_TO_RECHECK = Math.log(1000);

const findLastStepTraffic = ({ stage }: Rollout, { traffic, isPartial }: MetricState): StepTraffic | undefined =>
  hasStageFlag(stage, 'isFullLoad') && isPartial !== true ? traffic?.steps.at(-1) : undefined;

/** True if the canary's scrapes since the start of full load have fewer responses than the last step predicts. */
export const areResponsesMissingAtFullLoad = (rollout: Rollout, metric: MetricState, since: Ms): boolean => {
  const lastStep = findLastStepTraffic(rollout, metric);
  if (lastStep === undefined) return false;
  const weight = (rollout.plan.steps[lastStep.step]?.weight ?? ALL_TRAFFIC) / ALL_TRAFFIC;
  const scrapes = metric.recent?.readings.canary ?? [];
  const targets = new Set(scrapes.map(({ pod }) => pod)).size / computeScrapedPodShare(rollout, metric, 'canary');
  const ratePerTarget = lastStep.canary / lastStep.ms / weight / targets;
  let [responses, expected] = [0, 0];
  for (const { from, to, requests } of scrapes.filter((scrape) => scrape.to > since)) {
    responses += requests;
    expected += ratePerTarget * (to - from - (1 - weight) * Math.max(0, since - from));
  }
  return scorePoissonShortfall(responses, MIN_SHARE_OF_EXPECTED_RESPONSES * expected) >= MIN_LOG_ODDS_TO_WAIT;
};

/** Asks for a recheck if whole scrapes at full load show far fewer responses than the last step. Otherwise returns null. */
export const checkResponsesAtFullLoad = (rollout: Rollout, metric: MetricState): MetricVerdict | null => {
  const { plan, stage, steps } = rollout;
  const lastStep = findLastStepTraffic(rollout, metric);
  if (lastStep === undefined || stage.verifiedAt === null || !canRecheck(rollout)) return null;
  const recheck = findExplainingRecheck(rollout, metric.name, 'unanswered');
  const hasTrafficFallen = recheck !== undefined && recheck.since >= (steps.at(-1)?.endedAt ?? 0);
  if (hasTrafficFallen || computeScrapedPodShare(rollout, metric, 'canary') < 1) return null;

  const observedMs = computeObservedMs(metric, stage.verifiedAt, plan.timings.counterMs);
  const rate = computeServiceRequestRate(metric, stage.verifiedAt);
  const before = { events: lastStep.canary + lastStep.stable, exposure: lastStep.ms };
  const logOdds = scoreHigherRate(before, { events: rate * observedMs, exposure: observedMs }, MAX_DRIFT_FACTOR);
  const dispersion = getMetricCalibration(plan.judgement, metric.name).traffic?.dispersion ?? 1;
  if (logOdds / dispersion < MIN_LOG_ODDS_TO_RECHECK) return null;

  const healthy = before.events / before.exposure;
  // With a level of 0, any response at weight 0 would count as a recovery.
  const degraded = Math.max(rate, healthy / 20);
  return {
    kind: 'failed',
    odds: null,
    cause: 'unanswered',
    explanation: `the service answered ${formatNumber(1_000 * rate, 'requests/s')}, down from ${formatNumber(1_000 * healthy, 'requests/s')} in the last step`,
    doubt: { signal: 'unanswered', countName: REQUESTS_KEY, route: null, degraded, healthy },
  };
};
