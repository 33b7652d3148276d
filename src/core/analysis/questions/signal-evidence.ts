// Besides errors and slow requests, a preset counts other ways in which a user misses a timely, successful response.
// Each is a signal with its own sequential test, and with a fixed part of its metric's weight in the evidence score.

import { isFromPreset, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Doubt, Symptom } from '../../../base/model/recheck.ts';
import { isPresetCheckEnabled, type PresetFailureCause } from '../../../base/model/signals.ts';

/** The part of an error metric's weight that each signal gets. The overall error rate keeps the rest. */
const SIGNAL_WEIGHTS = { 'per-route': 0.2, 'client-errors': 0.06 } as const;
type WeightedSignal = keyof typeof SIGNAL_WEIGHTS & PresetFailureCause;

export interface SignalEvidence {
  readonly signal: WeightedSignal;
  /** The signal's own evidence score. Its expected value is at most 1 if the versions are equal. */
  readonly evidenceScore: number;
  /** The number of requests that the signal counts against the canary. */
  readonly failures: number;
  readonly explanation: string;
  /** The symptom to assess. A signal that has measured the symptom's levels itself gives a `Doubt`. */
  readonly symptom: Symptom | Doubt;
}

/** Lists a metric's signals with their weights. They are fixed by the configuration, before the first request. */
export const listSignalWeights = (
  spec: PlannedCounter,
): readonly (readonly [cause: WeightedSignal, weight: number])[] => {
  if (spec.kind !== 'counted' || !isFromPreset(spec)) return [];
  const entries = Object.entries(SIGNAL_WEIGHTS) as [WeightedSignal, number][];
  return entries.filter(
    ([cause]) =>
      isPresetCheckEnabled(spec.signals, cause) && (cause !== 'per-route' || spec.signals.routeLabels.length > 0),
  );
};
