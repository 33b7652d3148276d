import { subjectOf } from '../../analysis/metric-state.ts';
import type { Arm, Ms } from '../../util/units.ts';
import type { MetricState, Rollout, StepMetric, StepRecord } from '../model/rollout.ts';
import type { VerificationLevel } from '../model/traffic.ts';
import { observedShare } from './step-gate.ts';

/** Brings the record of the step that runs up to date: what the report shows of it. */
export const refreshRecord = (rollout: Rollout, now: Ms, verdict: StepRecord['verdict'] = 'running'): Rollout => {
  const record = rollout.steps.at(-1);
  if (record === undefined || record.endedAt !== null || subjectOf(rollout) === 'stable') return rollout;
  // Copies are no share of the requests.
  const share = rollout.traffic.wanted.mirror > 0 ? null : observedShare(rollout);
  const refreshed: StepRecord = {
    ...record,
    verifiedAt: record.verifiedAt ?? rollout.stage.verifiedAt,
    heldMs: rollout.stage.name === 'bake' ? rollout.stage.heldMs : record.heldMs,
    verification: share !== null && record.verifiedAt !== null ? 'V3' : verificationLevelOf(rollout, record),
    observedShare: share?.share ?? null,
    verdict,
    endedAt: verdict === 'running' ? null : now,
    metrics: rollout.metrics.map((metric) => stepMetric(rollout, metric)),
  };
  return { ...rollout, steps: [...rollout.steps.slice(0, -1), refreshed] };
};

/**
 * True for a step that ended without a verdict from any metric, as with too little traffic or `on-no-data: ignore`. Its saved
 * verdict is `passed`, because the rollout went on, but no report may show it as passed. A step under `load` was analysed by that.
 */
export const passedWithoutData = ({ load }: Rollout, { verdict, metrics }: StepRecord): boolean =>
  verdict === 'passed' && load?.answeredAt == null && metrics.length > 0 && !metrics.some(hasVerdict);

const hasVerdict = ({ verdict, requests }: StepMetric): boolean =>
  verdict !== 'pending' && verdict !== 'ignored' && requests?.canary !== 0;

const verificationLevelOf = (rollout: Rollout, record: StepRecord): VerificationLevel | null =>
  rollout.stage.verifiedAt === null ? record.verification : rollout.traffic.rung;

const stepMetric = (rollout: Rollout, metric: MetricState): StepMetric => {
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  const common = {
    name: metric.name,
    verdict: metric.verdict.kind,
    odds: metric.verdict.odds,
    explanation: metric.verdict.explanation,
  };
  if (spec === undefined || spec.kind === 'measured') {
    return {
      ...common,
      canary: metric.value.canary,
      stable: metric.value.stable,
      unit: spec?.unit ?? null,
      requests: null,
      failures: null,
    };
  }
  const { canary, stable } = metric.step;
  const ratio = (arm: Arm): number | null =>
    metric.step[arm].requests === 0 ? null : metric.step[arm].failures / metric.step[arm].requests;
  return {
    ...common,
    canary: ratio('canary'),
    stable: ratio('stable'),
    unit: null,
    requests: { canary: canary.requests, stable: stable.requests },
    failures: { canary: canary.failures, stable: stable.failures },
  };
};
