import { expect, test } from 'vitest';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { parsePromql } from '../../../../src/base/promql/expression.ts';
import { classifyTotal, computeReferenceScale } from '../../../../src/core/analysis/thresholds/totals.ts';

const CPU = 'rate(cpu_total{pod=~"{{pods}}"}[1m])';

test.each([
  [`1000 * sum(${CPU})`, 'total'],
  [`sum(${CPU}) + sum(${CPU})`, 'total'],
  [`sum(max by (pod, container) (${CPU}))`, 'total'],
  [`sum(${CPU} * on(pod) group_left(node) kube_pod_info)`, 'total'],
  ['sum(avg_over_time(memory_bytes{pod=~"{{pods}}"}[1m]))', 'total'],
  [`avg(${CPU})`, 'rate-per-pod'],
  [`sum(max by (container) (${CPU}))`, null],
  [`sum(${CPU}) / sum(${CPU})`, null],
  ['sum(avg_over_time(p99{service="{{service}}"}[1m]))', null],
  ['avg(memory_bytes)', null],
])('classifies %s as %s', (query, kind) => {
  expect(classifyTotal(parsePromql(query))).toBe(kind);
});

test.each([
  ['the current weight', undefined, 1],
  ["the first weight under Flagger, because the query's range may reach back to it", { kind: 'flagger' }, 1 / 9],
])("scales a total's lower limit to %s", (_, controller, lowest) => {
  const rollout = {
    plan: { controller, steps: [{ weight: 1_000 }, { weight: 5_000 }] },
    traffic: { desired: { canary: 5_000 } },
    observation: { canary: { ready: 2 }, stable: { ready: 2 } },
    promotion: { committedAt: null },
    record: { steps: [] },
    phase: 'progressing',
    stage: { name: 'hold' },
  } as unknown as Rollout;

  expect(computeReferenceScale(rollout, 'orders', parsePromql(`sum(${CPU})`), 1, 1)[0]).toBeCloseTo(lowest);
});
