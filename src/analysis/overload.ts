// A version that overloads something which both versions share makes both worse alike, and no comparison shows that. Both are
// therefore also held against stable before the rollout. An outside incident looks the same, but passes.

import { countsCohort } from '../rollout/model/cohort.ts';
import type { MetricState, Rollout, Tally } from '../rollout/model/rollout.ts';
import { isOn } from '../rollout/model/signals.ts';
import type { Arm, Ms } from '../util/units.ts';
import { tallyOf } from './counting.ts';
import { addTallies, divergence, failureRatio } from './evidence.ts';
import { msPerUnit } from './slowdown.ts';
import { calibrationOf, type EvidenceSpec } from './verdict.ts';

/** For so long the weight is held. */
export const DEGRADED_MS: Ms = 4 * 60_000;
/** Degraded is so many times the usual ratio, and so much more than it: of failed and of slow requests. */
const DEGRADED = { times: 3, failed: 0.01, slow: 0.1 } as const;
/** A latency below this harms nobody. */
const LEAST_BOUND_MS = 100;
/** The logarithm of the odds from which it is no chance. */
const CERTAIN = Math.log(20);
const FEWEST = 5;

/** What was usual for a stream; null: not known. Without history it is stable's first step. */
export const baselineOf = ({ steps }: Rollout, spec: EvidenceSpec, index: number): number | null => {
  const first = steps.length > 1 && index === 0 ? steps[0]?.metrics.find(({ name }) => name === spec.name) : undefined;
  return spec.signals?.baseline[index] ?? first?.stable ?? null;
};

const thresholdOf = (spec: EvidenceSpec, bound: number | null, baseline: number): number | null => {
  if (spec.kind === 'counted') return Math.max(DEGRADED.times * baseline, baseline + DEGRADED.failed, spec.floor ?? 0);
  const matters = spec.bound === null ? (bound ?? 0) * (msPerUnit(spec) ?? 0) >= LEAST_BOUND_MS : bound === spec.bound;
  return matters ? Math.max(DEGRADED.times * baseline, baseline + DEGRADED.slow) : null;
};

/** Notes since when both arms of a preset's metric are degraded. */
export const withDegraded = (rollout: Rollout, spec: EvidenceSpec, metric: MetricState): MetricState => {
  const { recent, degraded } = metric;
  const applies = metric.subject === 'canary' && rollout.phase !== 'rolling-back' && !countsCohort(rollout);
  if (!applies || recent === undefined || !isOn(spec.signals, 'overload')) return metric;
  const at = Math.max(recent.readings.canary.at(-1)?.to ?? 0, recent.readings.stable.at(-1)?.to ?? 0);
  if (at === 0) return metric;
  const windowMs = Math.max(30_000, 1.25 * rollout.plan.timings.counterMs);
  const { phi } = calibrationOf(rollout.plan.judgement, spec.name);
  const found = metric.streams.flatMap(({ bound }, index) => {
    const baseline = baselineOf(rollout, spec, index);
    const threshold = baseline === null ? null : thresholdOf(spec, bound, baseline);
    if (baseline === null || threshold === null) return [];
    const lately = (arm: Arm): Tally =>
      tallyOf(
        recent.readings[arm].filter(({ to }) => to > at - windowMs),
        index,
      );
    const [canary, stable] = [lately('canary'), lately('stable')];
    const both = addTallies(canary, stable);
    const ratio = failureRatio(both);
    if (ratio <= threshold) return [];
    // One arm alone is the comparison's matter: a canary that fixes a failing stable must not wait.
    const areBoth = [canary, stable].every(
      (arm) => failureRatio(arm) >= Math.max((baseline + threshold) / 2, ratio / 4),
    );
    const isCertain = both.failures >= FEWEST && (both.requests * divergence(ratio, threshold)) / phi >= CERTAIN;
    const lasts = degraded?.index === index && (failureRatio(canary) > baseline || canary.requests < 1 / ratio);
    return lasts || (areBoth && isCertain) ? [{ index, ratio }] : [];
  });
  const worst = found.find(({ index }) => index === degraded?.index) ?? found[0];
  return { ...metric, degraded: worst && { ...worst, since: degraded?.since ?? at, at } };
};
