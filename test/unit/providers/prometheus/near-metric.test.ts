import { expect, test } from 'vitest';
import { createListRef, POD } from '../../../../src/kube/objects/objects.ts';
import { explainEmptySelector } from '../../../../src/providers/prometheus/findings.ts';
import type { RunQuery } from '../../../../src/providers/prometheus/response.ts';

const QUERY = {
  arm: 'stable',
  replicaLabels: [],
  pods: createListRef(POD, 'shop', 'app=checkout'),
  metric: 'errors',
  kind: 'measured',
  query: '',
} as const;

/** A store with these metrics and a series of each, which answers by the names that a selector asks for. */
const storeWith =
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

const adviceOn = async (metric: string, store: RunQuery): Promise<string> => {
  const missing = await explainEmptySelector(
    store,
    QUERY,
    { text: metric, metric, labels: [] },
    AbortSignal.timeout(1_000),
  );
  return missing.advice;
};

test.each([
  ['with another word', 'https_requests_total'],
  ['with a letter too few', 'http_request_total'],
  ['without its end', 'http_requests'],
  ['without its beginning', 'requests_total'],
])('a metric %s is told the one that was probably meant', async (_, written) => {
  const store = storeWith('http_requests_total', 'http_response_size_bytes', 'up');

  expect(await adviceOn(written, store)).toContain('"http_requests_total"');
});

test('a metric that is like no other is told to be looked for', async () => {
  expect(await adviceOn('queue_length', storeWith('http_requests_total'))).not.toContain('http_requests_total');
});
