import { expect, test } from 'vitest';
import { explainEmptySelector } from '../../../../../src/adapters/providers/prometheus/findings.ts';
import type { RunQuery } from '../../../../../src/adapters/providers/prometheus/response.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';

const QUERY = {
  version: 'stable',
  replicaLabels: [],
  podList: createListRef(POD, 'shop', 'app=checkout'),
  metric: 'errors',
  kind: 'measured',
  query: '',
} as const;

/** Creates a query runner with one series for each of these metrics. It matches selectors only by metric name. */
const createQueryRunnerWithMetrics =
  (...names: readonly string[]): RunQuery =>
  async (query) => {
    const [, operator, pattern = ''] = /\{__name__=(~?)"(.*)"\}/.exec(query) ?? [];
    const matching = names.filter((name) =>
      operator === '~' ? new RegExp(`^(?:${pattern})$`).test(name) : name === pattern,
    );
    return {
      ok: true,
      value: { type: 'vector', series: matching.map((name) => ({ labels: { __name__: name }, points: [[0, 1]] })) },
    };
  };

const getMissingMetricAdvice = async (metric: string, runQuery: RunQuery): Promise<string> => {
  const finding = await explainEmptySelector(
    runQuery,
    QUERY,
    { text: metric, metric, labels: [] },
    AbortSignal.timeout(1_000),
  );
  return finding.advice;
};

test.each([
  ['with a wrong word', 'https_requests_total'],
  ['with a missing letter', 'http_request_total'],
  ['without its suffix', 'http_requests'],
  ['without its prefix', 'requests_total'],
])('suggests the intended metric for a name %s', async (_, misspeltName) => {
  const runQuery = createQueryRunnerWithMetrics('http_requests_total', 'http_response_size_bytes', 'up');

  expect(await getMissingMetricAdvice(misspeltName, runQuery)).toContain('"http_requests_total"');
});

test('suggests no metric for a name that resembles none', async () => {
  expect(
    await getMissingMetricAdvice('queue_length', createQueryRunnerWithMetrics('http_requests_total')),
  ).not.toContain('http_requests_total');
});
