import { expect, test } from 'vitest';
import { parsePromql } from '../../../../src/base/promql/expression.ts';
import { classifyTotal } from '../../../../src/core/analysis/thresholds/totals.ts';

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
