// A check looks at one metric for a fault that the comparison of the versions' rates can miss.

import type { MetricVerdict } from '../../../base/model/metric.ts';
import type { PresetFailureCause } from '../../../base/model/signals.ts';

/** Builds a verdict that does not rest on an evidence score. */
export const buildVerdict = (kind: MetricVerdict['kind'], explanation: string): MetricVerdict => ({
  kind,
  evidenceScore: null,
  explanation,
});

export const buildFailure = (cause: PresetFailureCause, explanation: string): MetricVerdict => ({
  ...buildVerdict('failed', explanation),
  cause,
});

/** A step with too little traffic moves on without a pass, so `ignored` does not wait for what is `pending`. */
const VERDICTS_WORST_FIRST: readonly MetricVerdict['kind'][] = ['failed', 'held', 'ignored', 'pending', 'pass'];

/** Returns the first verdict unless the second is worse. */
export const pickWorseVerdict = (first: MetricVerdict, second: MetricVerdict | null): MetricVerdict =>
  second !== null && VERDICTS_WORST_FIRST.indexOf(second.kind) < VERDICTS_WORST_FIRST.indexOf(first.kind)
    ? second
    : first;
