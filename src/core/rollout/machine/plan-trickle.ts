// Decides whether the first step begins with a trickle, and at which weight.

import type { Plan } from '../../../base/model/plan.ts';
import type { PlannedCounter, PlannedMetric } from '../../../base/model/planned-metric.ts';
import { isCountingResponses } from '../../../base/model/planned-metric.ts';
import { selectsSomeRoutes } from '../../../base/model/query-value.ts';
import { PROBES_PER_POD_PER_SECOND } from '../../../base/model/trickle.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { getMetricCalibration } from '../../analysis/verdicts.ts';

/** A broken canary keeps its trickle for about one scrape interval, which at 30 s then harms fewer than 30 requests. */
const REQUESTS_PER_SECOND = 0.8;
/** Health probes that may pass for users must be few, or they would hide that every user's request hangs. */
const REQUESTS_PER_PROBE = { aim: 3, min: 2 } as const;
/** A trickle is skipped unless the first weight sends the canary at least this multiple of its requests. */
const MIN_GAIN = 2;
/** A higher rate in the last scrape may be a burst, after which the trickle would be too thin to show a hang. */
const MAX_RISE_ABOVE_MEAN = 5;
/** A shorter step has no room for both a trickle and its own weight. */
const MIN_INTERVAL_MS: Ms = 20_000;

const canShowResponses = (spec: PlannedMetric): spec is PlannedCounter =>
  spec.kind !== 'measured' &&
  isCountingResponses(spec) &&
  spec.work === 'requests' &&
  !spec.dryRun &&
  // A trickle waits for data, which this team has allowed to be missing.
  (spec.onNoData !== 'ignore' || spec.origin === 'added') &&
  !selectsSomeRoutes(spec);

const canTrickleWork = ({ target, capabilities, analysis, load }: Plan): boolean =>
  capabilities.splitUnit === 'requests' &&
  // A session that begins on stable during the trickle would never reach the canary.
  target.sticky === undefined &&
  target.routeAffinity === undefined &&
  analysis.mode === 'decide' &&
  // The trickle would use up the warm-up time without warming the pods up.
  analysis.ignoreFirstMs === 0 &&
  // Generated load has already shown that the canary answers.
  load === undefined;

/** Returns the weight that sends the canary about one request a second, or null if a trickle would gain little. */
export const planTrickle = (plan: Plan): NonNullable<Plan['trickle']> | null => {
  const [first] = plan.steps;
  const candidates = plan.metrics.filter(canShowResponses);
  // A router counts no probes, and also counts the requests that hang.
  const errorMetrics = candidates.filter(({ kind }) => kind === 'counted');
  const metric = errorMetrics.find(({ source }) => source === 'router') ?? errorMetrics[0] ?? candidates[0];
  if (first === undefined || first.intervalMs < MIN_INTERVAL_MS || metric === undefined) return null;
  const { history } = getMetricCalibration(plan.analysis, metric.name);
  // Right after a release, the mean includes the time in which that release's canary had the traffic.
  const { requestsPerSecond: mean = 0, latestRequestsPerSecond: latest = 0 } = history ?? {};
  const requestsPerSecond = Math.max(mean, Math.min(latest, MAX_RISE_ABOVE_MEAN * mean));
  const routedPerSecond = requestsPerSecond * (plan.serviceProfile?.routedShare ?? 1);
  const mayCountProbes = metric.signals?.probes.some(({ route }) => route === null) ?? true;
  const probesPerSecond = mayCountProbes ? PROBES_PER_POD_PER_SECOND * first.canaryReplicas : 0;
  const { weightGranularity } = plan.capabilities;
  const toWeightUnits = (perSecond: number): number => (ALL_TRAFFIC * perSecond) / routedPerSecond / weightGranularity;
  const minUnits = Math.max(1, Math.ceil(toWeightUnits(REQUESTS_PER_PROBE.min * probesPerSecond)));
  const aimPerSecond = Math.max(REQUESTS_PER_SECOND, REQUESTS_PER_PROBE.aim * probesPerSecond);
  const weight = weightGranularity * Math.max(minUnits, Math.floor(toWeightUnits(aimPerSecond)));
  return canTrickleWork(plan) && MIN_GAIN * weight <= first.weight ? { weight, metric: metric.name } : null;
};
