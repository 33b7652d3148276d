import { expect, test } from 'vitest';
import { isAlwaysWithin } from '../../../../src/base/promql/value-range.ts';

const WORST_POD = 'max(sum by (pod) (rate(r{code="500"}[1m])) / sum by (pod) (rate(r[1m])))';

test.each([
  [WORST_POD, null, 5, true],
  [WORST_POD, null, 0.99, false],
  [`100 * ${WORST_POD}`, null, 5, false],
  [`1 - ${WORST_POD}`, 0, null, true],
  [`max_over_time(${WORST_POD}[5m:]) or vector(0)`, 0, 1, true],
  [`${WORST_POD} or vector(9)`, null, 5, false],
  [WORST_POD.replace('max', 'sum'), null, 5, false],
  ['max(rate(errors[1m]) / rate(requests[1m]))', null, 1, false],
  ['min(rate(r[1m]) / rate(r[1m]))', 0.99, null, true],
  ['min((sum(rate(r[1m])) or vector(0)) / sum(rate(r[1m])))', 0.99, null, false],
  ['sum(rate(r[1m]))', 0, null, true],
  ['sum(rate(r[1m]))', 0, 10, false],
  ['sum(rate(r[1m]) > 5)', 0, null, false],
  ['sum(rate(a[1m])) - sum(rate(b[1m]))', 0, null, false],
  ['sum(balance)', 0, null, false],
  ['count(ALERTS) or vector(0)', null, 0, false],
  ['count(ALERTS) or vector(0)', 0, null, true],
  ['max(lag) > bool 100', null, 1, true],
  ['clamp_max(max(lag), 10)', null, 10, true],
  ['clamp(max(lag), 0, 11)', 0, 10, false],
  ['vector(1)', 1, 1, true],
  ['not promql', 0, null, false],
])('that %s is always within %s and %s is proven: %s', (query, min, max, isProven) => {
  expect(isAlwaysWithin(query, min, max)).toBe(isProven);
});
