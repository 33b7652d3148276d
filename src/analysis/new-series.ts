// Which of the canary's series began in this rollout. A series appears with its first request and outlives its canary: a
// router's has the Service's name, and an earlier canary's pods of the same image have the same prefix.

import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import { labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import type { Signals } from '../rollout/model/signals.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import type { Ms } from '../util/units.ts';
import type { CountingScope } from './counting.ts';

/** The series that count all requests. */
export const requestSeries = (sample: Sample | null | undefined): readonly Series[] => {
  if (sample?.kind === 'counters') return sample.requests;
  return sample?.kind === 'buckets' ? sample.buckets.filter(({ bound }) => !Number.isFinite(bound)) : [];
};

export const mapSeries = (sample: Sample, change: <One extends Series>(series: One) => One): Sample => {
  if (sample.kind === 'counters')
    return { ...sample, requests: sample.requests.map(change), failures: sample.failures.map(change) };
  if (sample.kind !== 'buckets') return sample;
  return { ...sample, buckets: sample.buckets.map(change), ...(sample.sums && { sums: sample.sums.map(change) }) };
};

/** Series by the app's pods, where a collector or an old scrape config names them by another label than `pod`. */
export const byAppPods = (sample: Sample, signals: Pick<Signals, 'podLabel'> | undefined): Sample => {
  const label = signals?.podLabel ?? 'pod';
  return label === 'pod'
    ? sample
    : mapSeries(sample, (one) => ({ ...one, pod: labelsOf(one.id).get(label) ?? one.pod }));
};

/** Whether one of the series has a point of this pod between the two times. */
export const isScraped = (series: readonly Series[], pod: string | null, from: Ms, to: Ms): boolean =>
  series.some((one) => one.pod === pod && one.points.some(([at]) => at > from && at < to));

/** Before its first user the canary had requests of tests, copies or testers. */
const wasTested = ({ plan: { smoke, workflows, load, target }, step }: Rollout): boolean =>
  step <= 0 && ((smoke ?? workflows ?? load) !== undefined || target.preview?.own === null);

/**
 * A hand-written `failures` may select the failing probes of a pod that starts: only presets, which exclude probes, analyse
 * the first scrape.
 */
export const newSeriesScope = (
  rollout: Rollout,
  { sampledAt, cursors }: MetricState,
  { stable, since, signals }: { stable: Sample | undefined; since: Ms; signals: Signals | undefined },
): Pick<CountingScope, 'isNew' | 'firstSince'> => {
  const { target, timings, engine } = rollout.plan;
  const hasHistory = requestSeries(stable).some(({ points }) => (points[0]?.[0] ?? since) < since);
  const isResumed = sampledAt !== null && Object.keys(cursors).length === 0;
  const arePodsNew = hasHistory || (!isResumed && kindOf(target).canary !== 'borrowed' && engine === undefined);
  const isOfCanary = (pod: string | null): boolean =>
    signals === undefined ? pod?.startsWith(`${target.canaryDeployment}-`) === true : signals.podLabel !== null;
  return {
    isNew: ({ pod, points }) =>
      isOfCanary(pod)
        ? arePodsNew
        : isScraped(requestSeries(stable), pod, 0, (points[0]?.[0] ?? 0) - timings.counterMs / 2),
    firstSince: signals === undefined || wasTested(rollout) ? undefined : (rollout.traffic.firstAt ?? since),
  };
};
