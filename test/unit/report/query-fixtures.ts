// Report fixtures for releases that a team's own queries decide.

import type { MetricState } from '../../../src/base/model/metric.ts';
import type {
  PlannedErrors,
  PlannedLatency,
  PlannedMetric,
  PlannedQuery,
} from '../../../src/base/model/planned-metric.ts';
import type { RecognisedGate } from '../../../src/base/model/query-gate.ts';
import { computeQueryValue, describeQueryFlaw } from '../../../src/base/model/query-value.ts';
import { addRouteCounts } from '../../../src/base/model/readings.ts';
import type { Reason } from '../../../src/base/model/reason.ts';
import type { Rollout, StepMetric } from '../../../src/base/model/rollout.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import type { VersionRole } from '../../../src/base/util/units.ts';
import { createMetricState } from '../../../src/core/analysis/counting/metric-state.ts';
import { QUERY_ROLE, RECOGNISED_QUERY_ROLE } from '../../fakes/metric-roles.ts';
import {
  promotedRollout,
  REPORT_FIXTURES,
  type ReportFixture,
  rolledBackRollout,
} from '../../fakes/report-fixtures.ts';
import { buildTestPlan } from '../../fakes/rollout.ts';
import { toFinishedReportFixture } from './open-rollouts.ts';

const COMMON = { onNoData: 'wait', dryRun: false, replicaLabels: [], ceiling: null, floor: null, slo: null } as const;
const NO_LIMITS = {
  min: null,
  max: null,
  maxIncrease: null,
  unit: null,
  failureLimit: 0,
  failedChecks: null,
  intervalMs: 10_000,
};
const REQUESTS = 'http_requests_total{pod=~"{{pods}}"}';
const FAILURES = 'http_requests_total{pod=~"{{pods}}",code=~"5.."}';
const BUCKETS = 'http_request_duration_seconds_bucket{pod=~"{{pods}}"}';
const RATIO = `sum(rate(${FAILURES}[1m])) / sum(rate(${REQUESTS}[1m]))`;

const buildRatioSpec = (name: string, gate: Partial<RecognisedGate>): PlannedErrors => ({
  ...COMMON,
  ...RECOGNISED_QUERY_ROLE,
  kind: 'counted',
  name,
  requests: REQUESTS,
  failures: FAILURES,
  gate: {
    ...NO_LIMITS,
    query: RATIO,
    valueUnit: 'ratio',
    formula: { statistic: 'failure-ratio', offset: 0, factor: 1, rangeMs: 60_000 },
    ...gate,
  },
});

const buildP99Spec = (gate: Partial<RecognisedGate>): PlannedLatency => ({
  ...COMMON,
  ...RECOGNISED_QUERY_ROLE,
  questions: ['speed', 'share'],
  judge: gate.flaw === undefined ? 'thresholds' : 'both',
  kind: 'latency',
  name: 'p99',
  histogram: BUCKETS,
  bound: null,
  unit: 's',
  gate: {
    ...NO_LIMITS,
    query: `histogram_quantile(0.99, sum by (le) (rate(${BUCKETS}[1m])))`,
    valueUnit: 'seconds',
    formula: { statistic: 'quantile', rank: 0.99, offset: 0, factor: 1, rangeMs: 60_000 },
    ...gate,
  },
});

const ERRORS = buildRatioSpec('error rate', { max: 0.01, thresholdsWithUnits: { max: '1%' } });
const SUCCESSES = buildRatioSpec('success rate', {
  query: `1 - ${RATIO}`,
  min: 0.99,
  formula: { statistic: 'failure-ratio', offset: 1, factor: -1, rangeMs: 60_000 },
});
const P99 = buildP99Spec({ max: 0.5 });
const UNREACHABLE_P99 = buildP99Spec({ max: 500, flaw: { kind: 'cannot-fail', correction: 'max: 500ms' } });
const MEMORY: PlannedQuery = {
  ...COMMON,
  ...NO_LIMITS,
  ...QUERY_ROLE,
  kind: 'measured',
  name: 'memory',
  query: 'max(container_memory_working_set_bytes{pod=~"{{pods}}"})',
  valueUnit: 'bytes',
  max: 2 ** 29,
};
const CACHE: PlannedQuery = {
  ...MEMORY,
  name: 'cache size',
  query: 'sum(redis_memory_used_bytes)',
  isSameForBothVersions: true,
};

const perVersion = <T>(get: (version: VersionRole) => T) => ({ canary: get('canary'), stable: get('stable') });

/** `harm` gives the canary's failed and slow requests in the step that fails. */
const buildRelease = (
  specs: readonly PlannedMetric[],
  failure?: Omit<Reason, 'code'>,
  harm: Readonly<Record<string, number>> = {},
): Rollout => {
  const base = failure === undefined ? promotedRollout : rolledBackRollout;
  const steps = base.record.steps.map((step, index) => {
    const counts = perVersion((version) => {
      const requests = version === 'canary' ? step.weight : 10_000 - step.weight;
      const healthy = {
        'requests ': requests,
        'failed ': requests / 500 - (index % 2),
        '>0.025 ': requests / (2 + 3 * index),
        '>0.05 ': 0,
        '>0.5 ': 0,
        '>1 ': 0,
      };
      return version === 'canary' && step.verdict === 'failed' ? { ...healthy, ...harm } : healthy;
    });
    const getValue = (spec: PlannedMetric, version: VersionRole): number | null => {
      if (spec.kind !== 'measured')
        return spec.judge !== 'comparison' ? computeQueryValue(spec.gate.formula, counts[version]) : null;
      if (version === 'stable') return (200 + index) * 2 ** 20;
      return spec.isSameForBothVersions ? null : (180 + 30 * (index % 3)) * 2 ** 20;
    };
    const metrics = specs.map((spec): StepMetric => {
      const hasFailed = step.verdict === 'failed' && spec.name === failure?.metric;
      return {
        ...perVersion((version) => getValue(spec, version)),
        name: spec.name,
        verdict: hasFailed ? 'failed' : 'pass',
        unit: null,
        requests: spec.kind === 'measured' ? null : perVersion((version) => counts[version]['requests ']),
        failures: spec.kind === 'counted' ? perVersion((version) => counts[version]['failed ']) : null,
        odds: null,
        explanation: hasFailed ? failure.text : 'within its thresholds',
      };
    });
    return { ...step, metrics, counts };
  });
  const counts = perVersion((version) => addRouteCounts(steps.map((step) => step.counts[version])));
  const total = perVersion((version) => ({
    requests: counts[version]['requests '] ?? 0,
    failures: counts[version]['failed '] ?? 0,
  }));
  const states = specs.map(({ name }, index): MetricState => {
    const slots = perVersion((version) =>
      steps.flatMap(({ startedAt, endedAt, metrics }) => {
        const sum = metrics[index]?.[version];
        return sum == null ? [] : [{ from: startedAt, to: endedAt ?? 0, count: 1, failures: 0, sum }];
      }),
    );
    return {
      ...createMetricState(name, name === 'p99' ? [0.05] : []),
      counts,
      total,
      timeline: { slotMs: 60_000, slots },
    };
  });
  const weightChanges = steps.map(({ startedAt, weight }) => ({ at: startedAt, weight }));
  if (base.traffic.rollbackDoneAt !== null) weightChanges.push({ at: base.traffic.rollbackDoneAt, weight: 0 });
  const warnings = specs
    .flatMap((spec) => describeQueryFlaw(spec) ?? [])
    .map(({ message, advice }) => `${message} ${advice}`);
  const calibration = { dispersion: 1, tolerance: 1.1, latencyBounds: [0.05], evidenceWeight: 1, history: null };
  return updateRollout(base, {
    plan: buildTestPlan({ metrics: specs, analysis: { ...base.plan.analysis, calibrations: { p99: calibration } } }),
    record: { steps, weightChanges, warnings },
    analysis: { metrics: states },
    ...(failure && { reason: { code: 'metric-failed', ...failure } }),
  });
};

const SLOW = { '>0.025 ': 2_000, '>0.05 ': 2_000, '>0.5 ': 40 };
const SLOW_FAILURE = { metric: 'p99', text: 'canary value 750 ms exceeds the threshold of 500 ms' };

export const QUERY_RELEASES = {
  'query-promoted': buildRelease([SUCCESSES, P99]),
  'query-errors': buildRelease(
    [ERRORS, P99],
    { metric: 'error rate', text: 'canary value 21.2% exceeds the threshold of 1%' },
    { 'failed ': 424 },
  ),
  'query-fifth-fails': buildRelease([ERRORS, MEMORY, CACHE, SUCCESSES, P99], SLOW_FAILURE, SLOW),
  'query-latency-hangs': buildRelease(
    [P99],
    { metric: 'p99', cause: 'unanswered', text: 'the canary served 100 requests instead of about 2,000' },
    { 'requests ': 100, '>0.025 ': 20 },
  ),
  'query-weak-gates': buildRelease([UNREACHABLE_P99, CACHE]),
  'query-fails-at-full-load': updateRollout(buildRelease([P99]), {
    phase: 'rolled-back',
    promotion: { committedAt: null, hadAllTraffic: true },
    reason: { code: 'metric-failed', ...SLOW_FAILURE },
  }),
};

const planned = REPORT_FIXTURES['planned'];
if (planned?.situation.kind !== 'planned') throw new Error('The fixture "planned" is not a plan');
const details = {
  ...planned.situation.details,
  findings: [],
  plan: buildTestPlan({ metrics: [ERRORS, UNREACHABLE_P99] }),
};

export const QUERY_FIXTURES: Readonly<Record<string, ReportFixture>> = {
  ...Object.fromEntries(
    Object.entries(QUERY_RELEASES).map(([name, rollout]) => [name, toFinishedReportFixture(rollout)]),
  ),
  'query-planned': { ...planned, situation: { ...planned.situation, details } },
};
