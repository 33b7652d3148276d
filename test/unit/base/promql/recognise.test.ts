import { expect, test } from 'vitest';
import { recogniseQuery } from '../../../../src/base/promql/recognise.ts';

/** Expands `<r{…}>` to the sum of that selector's rate. */
const expand = (query: string) => query.replace(/<([^ ][^>]*)>/g, 'sum(rate($1[1m]))');

test.each([
  ['<r{code=~"5.."}> / <r>', 'r{code=~"5.."}', 0, 1],
  ['100 * <r{code=~"5.."}> / (<r> > 0)', 'r{code=~"5.."}', 0, 100],
  ['(<r{code="500"}> or on() vector(0)) / clamp_min(<r>, 1e-9)', 'r{code="500"}', 0, 1],
  ['(<r{code="500"}> or 0 * <r>) / (<r> + 0.0001)', 'r{code="500"}', 0, 1],
  ['<r{code!~"5.*"}> / <r> * 100', 'r{code=~"5.*"}', 100, -100],
  ['100 - <r{code!="404"}> / <r> * 100', 'r{code="404"}', 0, 100],
  ['(<r{code=~"2.."}> / <r> >= 0) or vector(1)', 'r{code!~"2.."}', 1, -1],
  ['<r{code!~"4..", code!~"5.."}> / <r>', 'r{code=~"4..|5.."}', 1, -1],
  ['(<r> - <r{code=~"5.."}>) / <r>', 'r{code=~"5.."}', 1, -1],
  ['<r{grpc_code="OK"}> / <r>', 'r{grpc_code!="OK"}', 1, -1],
  ['<r{code=~"5.."}> / (<r{code=~"5.."}> + <r{code=~"2.."}>)', 'r{code=~"5..", code=~"5..|2.."}', 0, 1],
  ['<r_responses{status=~"5.."}> / <r_requests>', 'r_responses{status=~"5.."}', 0, 1],
  ['<r_responses_failed> / <r_requests>', 'r_responses_failed{}', 0, 1],
  ['<r{success="true"}> / <r>', 'r{success!="true"}', 1, -1],
  ['<r_errors{a="b"}> / <r{a="b"}>', 'r_errors{a="b"}', 0, 1],
])('recognises %s as a ratio of the failures %s', (query, failures, offset, factor) => {
  expect(recogniseQuery(expand(query))).toMatchObject({
    failures,
    formula: { statistic: 'failure-ratio', offset: expect.closeTo(offset), factor, rangeMs: 60_000 },
  });
});

test.each([
  [
    'histogram_quantile(0.99, sum by (le) (irate(d_bucket{pod=~"{{pods}}"}[{{window}}]))) * 1000',
    'd_bucket{pod=~"{{pods}}"}',
    { statistic: 'quantile', rank: 0.99, factor: 1000, rangeMs: null },
  ],
  [
    'histogram_quantile(0.5, <d_bucket> without (pod)) or vector(0)',
    'd_bucket{}',
    { statistic: 'quantile', rank: 0.5 },
  ],
  ['<d_sum{a="b"}> / <d_count{a="b"}>', 'd_count{a="b"}', { statistic: 'mean', factor: 1 }],
  ['<d_bucket{le="0.5"}> / <d_count>', 'd_bucket{}', { statistic: 'slow-ratio', bound: 0.5, offset: 1, factor: -1 }],
])('recognises %s as a latency', (query, requests, formula) => {
  expect(recogniseQuery(expand(query))).toMatchObject({ requests, formula });
});

test.each([
  '<r{code=~"5.."}>',
  '<r> / <r>',
  '<r{path="/cart"}> / <r>',
  '<cpu_seconds_total> / <r>',
  '<r{code=~"5.."}> / <r{path="/cart"}>',
  '<r{code=~"5..", pod=~"{{pods}}"}> / <r>',
  '<r{code=~"5.."}> / sum(rate(r[5m]))',
  '<r{code=~"5.."}> / sum(increase(r[1m]))',
  '<r{code=~"5.."}> / sum(rate(r[1m] offset 1h))',
  'clamp_max(<r{code=~"5.."}> / <r>, 0.5)',
  '<r{code=~"5.."}> / <r> > bool 0',
  '<r{code=~"5.."}> / <r> > 0.01',
  '<r{code=~"5.."}> / (<r> + 1)',
  'max(<r{code=~"5.."}> by (pod) / <r> by (pod))',
  '<d_sum{a="b"}> / <d_count>',
  'histogram_quantile(0.99, <d>)',
  'histogram_quantile(0.99, <d_bucket>)',
  'histogram_quantile(99, <d_bucket> by (le))',
])('leaves %s to Prometheus', (query) => {
  expect(recogniseQuery(expand(query))).toBeNull();
});
