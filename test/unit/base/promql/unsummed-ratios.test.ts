import { expect, test } from 'vitest';
import { recogniseQuery } from '../../../../src/base/promql/recognise.ts';
import { sumUnsummedRatios } from '../../../../src/base/promql/unsummed-ratios.ts';

/** Expands `<r{…}>` to a template in which `@` stands for that selector's rate. */
const expand = (query: string, term = '@') =>
  query.replace(/<([^ ][^>]*)>/g, (_, selector) => term.replace('@', `rate(${selector}[1m])`));

const RATIOS = [
  '<r{code!~"5.."}> / <r>',
  '<r{a="b", code=~"5.."}> / <r{a="b"}>',
  '100 * <r{code="200"}> / (<r> > 0)',
  '(<r{code="500"}> or on() vector(0)) / clamp_min(<r>, 1e-9)',
  '(<r> - <r{code=~"5.."}>) / <r>',
  '<r{code=~"5.."}> / (<r{code=~"5.."}> + <r{code=~"2.."}>)',
  '<d_bucket{le="0.5"}> / <d_count>',
];
const NEUTRAL_WRAPPERS = [
  '@',
  'min(@)',
  'MAX(@)',
  'avg(@)',
  'sum(@)',
  'scalar(@)',
  '(@) or vector(1)',
  'clamp_min(@, 0)',
  'clamp_max(@, 100)',
  'clamp(@, 0, 100)',
];
const OTHER_WRAPPERS = [
  '100 * (@)',
  '1 - (@)',
  'topk(1, @)',
  'round(@, 0.01)',
  'min_over_time((@)[5m:])',
  'min by (pod) (@)',
  '(@) > bool 0.5',
  'up * (@)',
];
const wrap = (wrapper: string, query: string): string => wrapper.replace('@', () => query);

test.each(RATIOS)('sums each side of %s in any two wrappers', (ratio) => {
  const wrappers = [...NEUTRAL_WRAPPERS, ...OTHER_WRAPPERS];
  for (const query of wrappers.flatMap((outer) => wrappers.map((inner) => wrap(outer, wrap(inner, ratio)))))
    for (const term of ['@', 'sum by (code, le) (@)', 'sum(@) without (pod)', 'sum(@)'])
      expect(sumUnsummedRatios(expand(query, term))).toBe(expand(query, 'sum(@)'));
});

test.each(RATIOS)('recognises %s as the summed ratio in any two wrappers that keep its value', (ratio) => {
  const summed = recogniseQuery(expand(ratio, 'sum(@)'));

  expect(summed).not.toBeNull();
  for (const outer of NEUTRAL_WRAPPERS)
    for (const inner of NEUTRAL_WRAPPERS)
      expect(recogniseQuery(expand(wrap(outer, wrap(inner, ratio))))).toEqual(summed);
});

test('divides a bucket by the count instead of by all buckets', () => {
  expect(sumUnsummedRatios(expand('<d_bucket{le="1"}> / <d_bucket>'))).toBe(
    expand('<d_bucket{le="1"}> / <d_count>', 'sum(@)'),
  );
});

test.each([
  'max(<errors_total> / <requests_total>)',
  'max(<d_sum> / <d_count>)',
  'min(<d_bucket{le="1"}> / ignoring(le) <d_count>)',
  'max(<r{code="500"}> / on(pod) group_left sum by (pod) (<r>))',
  'max(sum by (pod) (<r{code="500"}>) / sum by (pod) (<r>))',
  'max(sum without (code) (<r{code="500"}>) / sum without (code) (<r>))',
  'max(<r{code="500"}> / scalar(sum(<r>)))',
  'max(<r{code="500"}> / rate(r[1h]))',
  'max(<r{code="500"}> / rate(r[1m] offset 1h))',
  'max(<r{code="500"}> / 60)',
  'max(pool{state="used"} / pool)',
  'count(<r{code="500"}> / <r>)',
  '<r{code="500"}> / <r> default 0',
])('leaves %s as it is', (query) => {
  expect(sumUnsummedRatios(expand(query))).toBe(expand(query));
});
