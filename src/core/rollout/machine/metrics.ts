import type { SickPod } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { getMetricTitle } from '../../../base/model/metric-label.ts';
import type { Observation } from '../../../base/model/observation.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { isComparedWithStable } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { updateMetrics, updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { formatCount, formatRatio } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { findControlBeforePods } from '../../analysis/control.ts';
import { POD_NAME_PATTERN } from '../../analysis/figures.ts';
import { expireBaselines } from '../../analysis/recheck.ts';
import {
  excludeEarlierCanarySamples,
  getVersionUnderTest,
  isRelativeTotal,
  type MetricUpdate,
  meetsProratedMinimum,
  preferShortenedRangeSample,
  recordContainers,
  recordQueryMeasurement,
  type SampleLookup,
  trackUncountedServerErrors,
  updateCounterMetric,
  withLearnedDispersion,
  withMeasuredServiceProfile,
  withoutOtherVersionPods,
} from '../../analysis/samples.ts';
import { getDirectScrapeInterval } from '../../analysis/timing.ts';
import { getMetricCalibration, withMetricVerdicts } from '../../analysis/verdicts.ts';
import { withBrokenStableConcern } from './broken-stable.ts';
import { recordDelayedSamples, withProviderLagWarning } from './delayed-providers.ts';
import { recordOutageOfOpenFinding } from './open-finding.ts';
import { isAwaitingQueryScope, recordQueryScopes, recordScopePoll } from './query-scope.ts';

/** Records the samples of one query in the state of their metrics, and updates the verdicts. */
export const recordMetricSamples = (
  before: Rollout,
  names: readonly string[],
  samples: readonly Sample[],
  now: Ms,
  queriedAt: Ms = now,
): Rollout => {
  const rollout = recordQueryScopes(before, samples);
  const ownPodSamples = samples.map((sample) => withoutOtherVersionPods(sample, rollout.plan.target));
  const results = rollout.analysis.metrics.map((metric, index): MetricUpdate => {
    const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
    // The samples of a query that has just been replaced are not those of its replacement.
    if (spec === undefined || !names.includes(metric.name) || !before.plan.metrics.includes(spec))
      return { metric, podsWithCounterDrop: [] };
    if (isAwaitingQueryScope(before, spec, before.analysis.metrics[index] ?? metric))
      return { metric: recordScopePoll(rollout, metric, now), podsWithCounterDrop: [] };
    const { metric: current, answers: getSample } = excludeEarlierCanarySamples(rollout, metric, spec, (version) =>
      ownPodSamples.find((sample) => sample.metric === metric.name && sample.version === version),
    );
    const rescheduledMetric: MetricState = {
      ...current,
      nextQueryAt: computeNextQueryTime(getQueryIntervalMs(rollout, spec, now), queriedAt, now),
    };
    const recordSamples = (getSample: SampleLookup): MetricUpdate =>
      spec.kind === 'measured'
        ? { metric: recordQueryMeasurement(rollout, rescheduledMetric, spec, getSample, now), podsWithCounterDrop: [] }
        : updateCounterMetric(rollout, rescheduledMetric, spec, getSample, now);
    if (spec.provider !== undefined)
      return recordDelayedSamples(rollout, rescheduledMetric, spec.provider, {
        getSample,
        queriedAt,
        now,
        recordSamples,
      });
    const { metric: next, podsWithCounterDrop } = recordSamples(getSample);
    return {
      metric: {
        ...trackUncountedServerErrors(rollout, next, spec, getSample),
        nextQueryAt: Math.max(next.nextQueryAt, now + getRetryAfterMs(samples)),
      },
      podsWithCounterDrop,
    };
  });

  const measuredSamples = samples.filter((sample) =>
    results.some(({ metric }) => metric.name === sample.metric && metric.sampledAt === now),
  );
  let updatedRollout = withQueryAssumptionWarnings(withProviderLagWarning(rollout), measuredSamples, now);
  updatedRollout = updateRollout(updatedRollout, { analysis: { metrics: results.map(({ metric }) => metric) } });
  updatedRollout = withFasterDirectScrapes(updatedRollout, samples, queriedAt, now);
  const podsWithDecreasedCounters = results.flatMap(({ podsWithCounterDrop }) => podsWithCounterDrop);
  updatedRollout = withCounterDecreaseWarning(updatedRollout, podsWithDecreasedCounters);
  if (!isWithdrawingCanary(rollout)) updatedRollout = recordOutageOfOpenFinding(expireBaselines(updatedRollout), now);
  const metrics = withMetricVerdicts(updatedRollout).map((metric) => recordDryRunFailure(updatedRollout, metric, now));
  updatedRollout = withBrokenStableConcern(updateRollout(updatedRollout, { analysis: { metrics } }));
  return withMeasuredServiceProfile(withSickPodWarnings(withLargeFailureBurstWarnings(updatedRollout)));
};

const listComparedMetrics = ({ plan, analysis }: Rollout): readonly MetricState[] =>
  analysis.metrics.filter(({ name }) => plan.metrics.some((spec) => spec.name === name && isComparedWithStable(spec)));

/**
 * The number of failures per burst from which a warning is shown. With bursts of this size, a regression needs ten
 * times as many failures to be detected.
 */
const MIN_LARGE_BURST_SIZE = 10;

/**
 * Warns once for each metric whose failures come in large bursts. The burst size comes from stable's history, or is
 * learnt during the steps.
 */
const withLargeFailureBurstWarnings = (rollout: Rollout): Rollout => {
  // While stable is tested, the bursts are the canary's, and no step is left to lengthen.
  if (getVersionUnderTest(rollout) === 'stable') return rollout;
  let updated = rollout;
  for (const { name, streams, hasWarnedOfBursts } of listComparedMetrics(rollout)) {
    const errors = streams.find(({ latencyBound }) => latencyBound === null);
    if (errors === undefined || hasWarnedOfBursts) continue;
    const { dispersion } = withLearnedDispersion(getMetricCalibration(rollout.plan.analysis, name), errors);
    if (dispersion < MIN_LARGE_BURST_SIZE) continue;
    updated = updateMetrics(updated, [name], (metric) => ({ ...metric, hasWarnedOfBursts: true }));
    const warning = `${getMetricTitle(rollout.plan.metrics, name)}: stable's failures come in bursts of about ${formatCount(dispersion)}, so a small regression needs that many times more failures to be detected. An obvious failure is still rolled back. Lengthen \`interval\` to detect smaller regressions`;
    updated = withWarnings(updated, warning);
  }
  return updated;
};

const withSickPodWarnings = (rollout: Rollout): Rollout => {
  const texts = listComparedMetrics(rollout).flatMap(({ sickPod }) =>
    sickPod === undefined ? [] : describeSickPod(sickPod),
  );
  const newWarnings = [...new Set(texts)].filter((text) => !rollout.record.warnings.includes(text));
  return newWarnings.length === 0 ? rollout : withWarnings(rollout, ...newWarnings);
};

const describeSickPod = ({ name, symptom, level, othersLevel }: SickPod): string => {
  const subject = POD_NAME_PATTERN.test(name) ? `Stable's pod ${name}` : "One of stable's pods";
  const finding =
    symptom === 'slowness'
      ? `has ${(level / othersLevel).toFixed(1)}x the latency of the other pods`
      : `fails ${formatRatio(level)} of its requests, and the other pods ${formatRatio(othersLevel)}`;
  return `${subject} ${finding}. The canary is now compared with the other pods, although stable's figures may include this one`;
};

const SHORTENED_RANGE_NOTE =
  'its range overlaps an earlier canary, so only data since the start of this rollout is used';
const PRORATED_MIN_NOTE = 'the canary has had traffic for only part of the `rate` range, so `min` is prorated';

const listAssumptionsBehindQueryValue = (rollout: Rollout, sample: Sample, now: Ms): readonly string[] => {
  const usedSample = sample.version === 'canary' ? preferShortenedRangeSample(sample) : sample;
  if (usedSample?.kind !== 'value') return [];
  const isRangeShortened = usedSample !== sample;
  const assumptions: string[] = [];
  const spec = rollout.plan.metrics.find(({ name }) => name === sample.metric);
  if (isRangeShortened && !(spec?.kind === 'measured' && isRelativeTotal(spec))) assumptions.push(SHORTENED_RANGE_NOTE);
  if (usedSample.assumption !== undefined) assumptions.push(usedSample.assumption);
  const isMinProrated =
    sample.version === 'canary' &&
    spec?.kind === 'measured' &&
    meetsProratedMinimum(rollout, spec, usedSample.value, isRangeShortened, now);
  if (isMinProrated) assumptions.push(PRORATED_MIN_NOTE);
  return assumptions;
};

/**
 * Adds a warning for each assumption that a `query` metric's value depends on. Each warning appears once per metric.
 */
const withQueryAssumptionWarnings = (rollout: Rollout, samples: readonly Sample[], now: Ms): Rollout => {
  const texts = samples
    .filter(({ version }) => version === getVersionUnderTest(rollout))
    .flatMap((sample) =>
      listAssumptionsBehindQueryValue(rollout, sample, now).map((text) => `Metric "${sample.metric}": ${text}`),
    );
  const newWarnings = texts.filter((text) => !rollout.record.warnings.includes(text));
  return newWarnings.length === 0 ? rollout : withWarnings(rollout, ...newWarnings);
};

/**
 * Warns that a pod's counters decreased without a restart. The warning appears only once, because other pods would
 * repeat it.
 */
const withCounterDecreaseWarning = (rollout: Rollout, [pod]: readonly string[]): Rollout => {
  if (pod === undefined || rollout.analysis.hasWarnedOfCounterDrop) return rollout;
  const sourceText = POD_NAME_PATTERN.test(pod) ? `pod ${pod}` : 'series without a known pod';
  const text = `Counters decreased without a container restart (${sourceText}). Several worker processes may share one metrics port, two Prometheus replicas may disagree, or a process in the pod restarted. The counts are therefore unreliable, and may not show that the canary hangs`;
  return updateRollout(rollout, {
    analysis: { hasWarnedOfCounterDrop: true },
    record: { warnings: [...rollout.record.warnings, text] },
  });
};

/** Uses a poll of the pods to detect which of them restarted and so reset their counters. */
export const recordPodRestarts = (
  metrics: readonly MetricState[],
  { stable, canary }: Observation,
): readonly MetricState[] =>
  metrics.map((metric) =>
    recordContainers(
      recordContainers(metric, 'stable', stable?.restartFingerprints ?? null),
      'canary',
      canary?.restartFingerprints ?? null,
    ),
  );

/**
 * Returns when to query the metrics provider next. The interval is counted from the previous request, but a slow
 * provider gets a break of at least half the interval after its response.
 */
const computeNextQueryTime = (intervalMs: Ms, queriedAt: Ms, now: Ms): Ms =>
  Math.max(queriedAt + intervalMs, now + intervalMs / 2);

/**
 * For this long after a weight change, metrics are queried as often as they are scraped. A bad release does most of its
 * harm before the first data at the new weight is analysed.
 */
const NEW_WEIGHT_PERIOD_MS: Ms = 10_000;
/**
 * The longest regular interval between two counter queries, so that a scrape is analysed soon even if scrapes are rare.
 */
const MAX_QUERY_INTERVAL_MS: Ms = 5_000;
/** A stage that only waits for the next scrape asks for it at least this often. */
const MAX_QUERY_INTERVAL_FOR_SCRAPE_MS: Ms = 2_000;

const getQueryIntervalMs = (rollout: Rollout, spec: PlannedMetric, now: Ms): Ms => {
  if (spec.kind === 'measured') return spec.intervalMs;
  const { counterIntervalMs } = rollout.plan.timings;
  const sampleMs = Math.min(rollout.plan.timings.queryIntervalMs, MAX_QUERY_INTERVAL_MS);
  const isNew = isWeightRecentlySet(rollout, now);
  // The next scrape may end a canary's traffic if it looks worse, or if its first pods were slow.
  const isSuspect =
    rollout.analysis.metrics.some(({ verdict }) => verdict.kind === 'held') ||
    findControlBeforePods(rollout, 'slowness') !== null;
  if (hasStageFlag(rollout.stage, 'awaitsScrape') || isSuspect)
    return Math.min(sampleMs, MAX_QUERY_INTERVAL_FOR_SCRAPE_MS, Math.max(500, counterIntervalMs / 2));
  return rollout.phase === 'progressing' && !isNew ? sampleMs : Math.min(sampleMs, Math.max(1_000, counterIntervalMs));
};

/**
 * Schedules the next query sooner for metrics whose pods the action scraped directly. The samples decide this and not
 * the plan, because pods may stop responding, and a later job may have other RBAC permissions.
 */
const withFasterDirectScrapes = (rollout: Rollout, samples: readonly Sample[], queriedAt: Ms, now: Ms): Rollout => {
  const names = samples.filter(({ hasDirectScrape }) => hasDirectScrape === true).map(({ metric }) => metric);
  if (names.length === 0 || getRetryAfterMs(samples) > 0) return rollout;
  const nextQueryAt = computeNextQueryTime(
    getDirectScrapeInterval(rollout, isWeightRecentlySet(rollout, now)),
    queriedAt,
    now,
  );
  return updateMetrics(rollout, names, (metric) => ({
    ...metric,
    nextQueryAt: Math.min(metric.nextQueryAt, nextQueryAt),
  }));
};

const isWeightRecentlySet = ({ record }: Rollout, now: Ms): boolean =>
  now - (record.steps.at(-1)?.startedAt ?? 0) < NEW_WEIGHT_PERIOD_MS;

/** Returns the longest delay that a rate-limited metrics provider requested in these samples, or 0. */
const getRetryAfterMs = (samples: readonly Sample[]): Ms =>
  Math.max(0, ...samples.map((sample) => (sample.kind === 'error' ? (sample.retryAfterMs ?? 0) : 0)));

/** Records the first time that a dry-run metric would have rolled the release back. */
const recordDryRunFailure = (rollout: Rollout, metric: MetricState, now: Ms): MetricState => {
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  const isDryRun = spec?.dryRun === true || rollout.plan.analysis.mode === 'dry-run';
  if (!isDryRun || metric.dryRunFailure !== null || metric.verdict.kind !== 'failed') return metric;
  return { ...metric, dryRunFailure: { at: now, step: rollout.step, explanation: metric.verdict.explanation } };
};
