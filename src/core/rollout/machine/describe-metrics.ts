import { isSecondaryMetric } from '../../../base/model/main-metrics.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { getMetricTitle } from '../../../base/model/metric-label.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { findQueryGate } from '../../../base/model/planned-metric.ts';
import type { QueryGate } from '../../../base/model/query-gate.ts';
import { formatQueryValue, getQueryScope } from '../../../base/model/query-value.ts';
import { computeAssumedProbeShare, toReportedCounts } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { formatNumber, formatRate } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { formatLatencyQuantile, getReportedLatencyCounts, hasOnlyMeanLatency } from '../../analysis/figures.ts';
import { getVersionUnderTest } from '../../analysis/samples.ts';
import { describeStepLogErrors } from './logs.ts';
import { describeLoadErrorRates } from './phases/load.ts';
import { toStepMetric } from './steps.ts';

/** Summarises all metrics at the current weight for one log line. Returns '' if there are no metrics. */
export const describeAllMetrics = (rollout: Rollout, now: Ms): string =>
  [
    ...rollout.analysis.metrics
      .filter(({ name }) => !isSecondaryMetric(rollout, name))
      .map((state) => describeMetricState(rollout, state, now)),
    describeLoadErrorRates(rollout),
    describeStepLogErrors(rollout),
  ]
    .filter(Boolean)
    .join(' · ');

/** Summarises one metric for the log, as in `errors: canary 2.7% (4/150), stable 0% (0/3,238)`. */
export const describeMetricState = (rollout: Rollout, state: MetricState, now: Ms): string => {
  const spec = rollout.plan.metrics.find(({ name }) => name === state.name);
  const title = getMetricTitle(rollout.plan.metrics, state.name);
  if (spec === undefined) return `${title}: no data`;
  const gate = findQueryGate(spec);
  if (gate !== null) return `${title}: ${formatQueryValues(rollout, spec, gate, state)}`;
  const p99Text = formatP99Latencies(rollout, spec, state);
  if (p99Text !== null) return `${title} p99 so far: ${p99Text}`;
  const bound = state.streams[0]?.latencyBound ?? null;
  const hasRates = state.noDataSince === null && state.step.canary.requests + state.step.stable.requests > 0;
  const boundText =
    spec.kind === 'latency' && bound !== null && hasRates ? ` > ${formatNumber(bound, spec.unit ?? '')}` : '';
  return `${title}${boundText}: ${formatMetricValues(rollout, spec, state, now)}`;
};

/** Returns null without current data. The counts behind a quantile end when stable is updated. */
const formatP99Latencies = (rollout: Rollout, spec: PlannedMetric, state: MetricState): string | null => {
  const { noDataSince, step } = state;
  const counts = getReportedLatencyCounts(state);
  const isCurrent = noDataSince === null && step.canary.requests > 0 && getVersionUnderTest(rollout) === 'canary';
  if (spec.kind !== 'latency' || counts === undefined || !isCurrent) return null;
  const canary = formatLatencyQuantile(spec, counts.canary, 0.99);
  const stable = formatLatencyQuantile(spec, counts.stable, 0.99);
  return canary === null || stable === null ? null : `canary ${canary}, stable ${stable}`;
};

const formatQueryValues = (rollout: Rollout, spec: PlannedMetric, gate: QueryGate, state: MetricState): string => {
  if (state.noDataSince !== null) return state.noDataReason ?? 'no data';
  const subject = getVersionUnderTest(rollout);
  const values: string[] = [];
  for (const version of [subject, getOtherVersion(subject)]) {
    const value = state.lastValues[version];
    if (value === null) continue;
    if (getQueryScope(spec, state) !== 'per-version') return formatQueryValue(gate, value);
    values.push(`${version} ${formatQueryValue(gate, value)}`);
  }
  return values.length === 0 ? 'no value yet' : values.join(', ');
};

const formatMetricValues = (rollout: Rollout, spec: PlannedMetric, state: MetricState, now: Ms): string => {
  if (state.noDataSince !== null) return state.noDataReason ?? 'no data';
  const versions: readonly VersionRole[] =
    getVersionUnderTest(rollout) === 'canary' ? ['canary', 'stable'] : ['stable', 'canary'];
  if (hasOnlyMeanLatency(spec, state)) {
    const stepMetric = toStepMetric(rollout, state);
    const values: string[] = [];
    for (const version of versions) {
      const value = stepMetric[version];
      if (value !== null) values.push(`${version} ${formatNumber(value, stepMetric.unit ?? '')}`);
    }
    return values.length === 0 ? 'no value yet' : values.join(', ');
  }
  const missingText = describeZeroRequestCount(rollout, spec, state, now);
  if (versions.every((version) => state.step[version].requests === 0)) return missingText;
  const slowSuffix = spec.kind === 'latency' ? ' slow' : '';
  const rates: string[] = [];
  for (const version of versions) {
    const { requests, failures } = toReportedCounts(state.step[version]);
    const atLeast = state.lacksLatencyBound && version === state.versionUnderTest ? 'at least ' : '';
    if (requests > 0) rates.push(`${version} ${atLeast}${formatRate(failures, requests)}${slowSuffix}`);
    else if (isVersionRouted(rollout, version)) rates.push(`${version} ${missingText}`);
  }
  return rates.join(', ');
};

/**
 * Explains a request count of zero. There may still be traffic, because a counter's increase takes two scrapes, and a
 * new pod must first be discovered.
 */
const describeZeroRequestCount = (
  { stage, plan }: Rollout,
  spec: PlannedMetric,
  { step }: MetricState,
  now: Ms,
): string => {
  if (spec.kind !== 'measured' && spec.provider !== undefined) return 'waiting for the metrics provider';
  if (Object.values(step).some((counts) => computeAssumedProbeShare(counts) === 1))
    return 'requests do not exceed the expected probes';
  const isEarly = now < (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs;
  return isEarly ? 'waiting for the next scrape' : 'request counters have not increased';
};

const isVersionRouted = ({ traffic: { desired } }: Rollout, version: VersionRole): boolean =>
  version === 'stable'
    ? desired.canary < ALL_TRAFFIC
    : desired.canary > 0 || desired.mirror > 0 || desired.headerRouting !== null;
