// Determines which of the canary's series began in this rollout. A series appears with its first request, and stays in
// Prometheus after its canary is gone. Names cannot tell old series from new ones. A router's series is named after the
// Service, and an earlier canary with the same image has the same pod name prefix.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import { isStableUpdatedUnderTraffic } from '../../../base/model/serving.ts';
import type { Signals } from '../../../base/model/signals.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { maxBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { getPodFirstSeenTime } from './increments.ts';

/** Lists the series of a sample that count all requests. For a histogram, these are the `+Inf` buckets. */
export const listRequestSeries = (sample: Sample | null | undefined): readonly Series[] => {
  if (sample?.kind === 'counters') return sample.requests;
  return sample?.kind === 'buckets' ? sample.buckets.filter(({ bound }) => !Number.isFinite(bound)) : [];
};

const changeSeriesLists = <AnySample extends Sample>(
  sample: AnySample,
  change: <AnySeries extends Series>(series: readonly AnySeries[]) => readonly AnySeries[],
): AnySample => {
  if (sample.kind === 'counters')
    return { ...sample, requests: change(sample.requests), failures: change(sample.failures) };
  if (sample.kind !== 'buckets') return sample;
  if (sample.sums === undefined) return { ...sample, buckets: change(sample.buckets) };
  return { ...sample, buckets: change(sample.buckets), sums: change(sample.sums) };
};

export const mapSampleSeries = <AnySample extends Sample>(
  sample: AnySample,
  change: <AnySeries extends Series>(series: AnySeries) => AnySeries,
): AnySample => changeSeriesLists(sample, (list) => list.map(change));

export const filterSampleSeries = (sample: Sample, isKept: (series: Series) => boolean): Sample =>
  changeSeriesLists(sample, (list) => list.filter(isKept));

/** Sets each series' `pod` to the app's pod, which collectors and old scrape configs name in another label. */
export const withAppPodNames = (sample: Sample, signals: Pick<Signals, 'podLabel'> | undefined): Sample => {
  const label = signals?.podLabel ?? 'pod';
  return label === 'pod'
    ? sample
    : mapSampleSeries(sample, (series) => ({ ...series, pod: parseSeriesLabels(series.id).get(label) ?? series.pod }));
};

export const getLastPointTime = (series: readonly Series[]): Ms =>
  maxBy(series, ({ points }) => points.at(-1)?.[0] ?? 0);

/** True if any of the series has a point for this pod between the two times. */
export const wasPodScrapedBetween = (series: readonly Series[], pod: string | null, from: Ms, to: Ms): boolean =>
  series.some((candidate) => candidate.pod === pod && candidate.points.some(([at]) => at > from && at < to));

/**
 * True if the first value of a new canary series may hold requests from smoke tests, workflows, generated load or a
 * preview. They begin before the first user, so only the series that appear up to the first step are suspected.
 */
const mayFirstValuesBeTestTraffic = ({ plan, step }: Rollout): boolean => {
  const hasTests = plan.smokeTests !== undefined || plan.workflows !== undefined || plan.load !== undefined;
  // A preview without a pod of its own is served by the canary's pods.
  const servesPreview = plan.target.preview?.pod === null;
  const isPastFirstStep = step > 0;
  return !isPastFirstStep && (hasTests || servesPreview);
};

export interface NewSeriesOptions {
  /** True for a series that began at zero in this rollout. Unset if that is unknown. */
  readonly isNew?: (series: Series) => boolean;
  /** If set, a new series' first value is analysed, as requests that arrived after this time. */
  readonly firstValueSince?: Ms | undefined;
}

/**
 * Returns the options for counting the series of stable's updated pods from zero. Their first scrape would otherwise
 * only give a starting value, and the analysis of the updated stable would take one more scrape interval. The options
 * are empty before stable's update, and if a first value may hold requests from before `since`.
 */
export const buildUpdatedStableSeriesOptions = (
  { plan, promotion: { committedAt } }: Rollout,
  { cursors }: MetricState,
  { since, signals }: { since: Ms; signals: Signals | undefined },
): NewSeriesOptions => {
  // Cursors are not saved, so a job without any cannot know which pods are new, or what they served before `since`.
  const hasReadNoSeries = Object.keys(cursors).length === 0;
  // Pods that served users during the update have counted requests before `since`.
  const mayHaveServedEarlier = isStableUpdatedUnderTraffic(plan) || hasReadNoSeries;
  // A router's series (null) outlive stable's pods, and without `signals` it is not known whose the series are.
  const namesAppPods = signals?.podLabel != null;
  if (committedAt === null || mayHaveServedEarlier || !namesAppPods) return {};
  const isOnUpdatedPod = ({ pod }: Series): boolean => {
    const firstSeenAt = getPodFirstSeenTime(cursors, 'stable', pod);
    return firstSeenAt === null || firstSeenAt > committedAt;
  };
  return { isNew: isOnUpdatedPod, firstValueSince: since };
};

/** True if a canary pod's series must have begun in this rollout if it has no point before `since`. */
const areCanaryPodSeriesNew = (
  { plan }: Rollout,
  { sampledAt, cursors }: MetricState,
  stableSeries: readonly Series[],
  since: Ms,
): boolean => {
  // A provider that has earlier points of stable would also have those of an earlier canary pod.
  const hasEarlierPoints = stableSeries.some(({ points: [first] }) => first !== undefined && first[0] < since);
  // Cursors are not saved, so a metric that has a sample but no cursors was sampled by an earlier job.
  const isResumed = sampledAt !== null && Object.keys(cursors).length === 0;
  // A canary Deployment that belongs to the user, Flagger or Argo Rollouts may have pods that are older than this job.
  const isCanaryOwned = getWorkloadKind(plan.target).canarySource !== 'borrowed' && plan.controller === undefined;
  const didJobCreatePods = isCanaryOwned && !isResumed;
  return hasEarlierPoints || didJobCreatePods;
};

/**
 * True if an earlier scrape of the same router lacked this series. Stable's series show those scrapes. Points that are
 * less than half an interval apart belong to the same scrape.
 */
const isRouterSeriesNew = ({ pod, points }: Series, stableSeries: readonly Series[], scrapeMs: Ms): boolean => {
  const firstAt = points[0]?.[0];
  return firstAt !== undefined && wasPodScrapedBetween(stableSeries, pod, 0, firstAt - scrapeMs / 2);
};

/**
 * Returns the options for counting the canary's series that begin in this rollout. Their first values are not analysed
 * after test traffic, nor without `signals`, because the failing probes of a starting pod cannot be subtracted then.
 */
export const buildNewSeriesOptions = (
  rollout: Rollout,
  metric: MetricState,
  { stable, since, signals }: { stable: Sample | undefined; since: Ms; signals: Signals | undefined },
): NewSeriesOptions => {
  const { target, timings } = rollout.plan;
  const stableSeries = listRequestSeries(stable);
  const arePodSeriesNew = areCanaryPodSeriesNew(rollout, metric, stableSeries, since);
  const isNew = (series: Series): boolean => {
    // `signals` say whether the app or a router (null) counts the requests. Without them, only the pod's name tells.
    const isFromCanaryPod =
      signals === undefined ? series.pod?.startsWith(`${target.canaryDeployment}-`) : signals.podLabel !== null;
    return isFromCanaryPod ? arePodSeriesNew : isRouterSeriesNew(series, stableSeries, timings.counterIntervalMs);
  };
  if (signals === undefined || mayFirstValuesBeTestTraffic(rollout)) return { isNew };
  // A first value's requests came after the canary could first get a user. Until it can, `since` is the only limit.
  return { isNew, firstValueSince: rollout.traffic.firstTrafficAt ?? since };
};
