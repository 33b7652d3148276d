import { subjectOf } from '../../analysis/metric-state.ts';
import { formatNumber, formatRate } from '../../util/format.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../../util/units.ts';
import type { MetricState, Rollout } from '../model/rollout.ts';
import { loadText } from './phases/load.ts';

type Spec = Rollout['plan']['metrics'][number];

/** All metrics at the current weight, for one log line; '' without metrics. */
export const metricsText = (rollout: Rollout, now: Ms): string =>
  [...rollout.metrics.map((state) => metricText(rollout, state, now)), loadText(rollout)].filter(Boolean).join('; ');

/** `errors: canary 2.7% (4/150), stable 0% (0/3,238)` */
export const metricText = (rollout: Rollout, state: MetricState, now: Ms): string => {
  const spec = rollout.plan.metrics.find(({ name }) => name === state.name);
  // A preset's metrics are named `http: latency`.
  return `${state.name.replace(': ', ' ')}: ${spec === undefined ? 'no data' : valuesText(rollout, spec, state, now)}`;
};

const valuesText = (rollout: Rollout, spec: Spec, state: MetricState, now: Ms): string => {
  if (state.noDataSince !== null) return state.noDataWhy ?? 'no data';
  const arms: readonly Arm[] = subjectOf(rollout) === 'canary' ? ['canary', 'stable'] : ['stable', 'canary'];
  if (spec.kind === 'measured') {
    const values = arms.flatMap((arm) => {
      const value = state.value[arm];
      return value === null ? [] : [`${arm} ${formatNumber(value, spec.unit ?? '')}`];
    });
    return values.length === 0 ? 'no value yet' : values.join(', ');
  }
  const missing = uncountedText(rollout, spec, now);
  if (arms.every((arm) => state.step[arm].requests === 0)) return missing;
  const slow = spec.kind === 'latency' ? ' slow' : '';
  return arms
    .flatMap((arm) => {
      const { requests, failures } = state.step[arm];
      if (requests > 0) return [`${arm} ${formatRate(failures, requests)}${slow}`];
      return hasTraffic(rollout, arm) ? [`${arm} ${missing}`] : [];
    })
    .join(', ');
};

/** A count of zero describes the metrics, not the traffic: an increase takes two scrapes, and a new pod has to be discovered. */
const uncountedText = ({ stage, plan }: Rollout, spec: Spec, now: Ms): string => {
  if (spec.kind !== 'measured' && spec.store !== undefined) return 'waiting for the metrics provider';
  const isEarly = now < (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs;
  return isEarly ? 'waiting for the next scrape' : 'request counters have not increased';
};

const hasTraffic = ({ traffic: { wanted } }: Rollout, arm: Arm): boolean =>
  arm === 'stable' ? wanted.canary < ALL_TRAFFIC : wanted.canary > 0 || wanted.mirror > 0 || wanted.cohort !== null;
