import { expect, test } from 'vitest';
import { hasSyntaxError, parseSyntaxTree } from '../../../../src/base/promql/tree.ts';

test.each(['http.server.count', 'up{service.name="web"}', 'sum by (service.name) (up)', 'größe'])(
  'the unquoted name in `%s` is a syntax error, as it is before Prometheus 3.17',
  (query) => {
    expect(hasSyntaxError(parseSyntaxTree(query))).toBe(true);
  },
);

test.each(['{"http.server.count", "service.name"="größe.x"}', 'job:up:sum > 0.5'])('`%s` is valid PromQL', (query) => {
  expect(hasSyntaxError(parseSyntaxTree(query))).toBe(false);
});
