import { createPrometheusProvider } from '../../../../src/adapters/providers/prometheus/index.ts';
import type { Http } from '../../../../src/base/ports/http.ts';
import type { MetricsProvider } from '../../../../src/base/ports/metrics-provider.ts';
import { evaluatePromql } from '../../../sandbox/prometheus/promql.ts';
import { appendSample, type SeriesStore } from '../../../sandbox/prometheus/samples.ts';
import type { PromqlValue } from '../../../sandbox/prometheus/values.ts';
import { SCRAPE_START_TIME } from './pods.ts';

/** Matches a line of the Prometheus text format, such as `http_requests_total{code="200"} 12`. */
const SAMPLE_LINE_PATTERN = /^(\w[\w:]*)(?:\{(.*)\})? (\S+)$/;
const LABEL_PATTERN = /(\w+)="([^"]*)"/g;

const MINUTE = 60_000;

/** Builds two recent points for each series in `exposition`. The series in `endedExposition` ended five hours ago. */
export const buildSamplesFromExposition = (exposition: string, endedExposition = ''): SeriesStore => {
  const samples: SeriesStore = new Map();
  const add = (text: string, at: number): void => {
    for (const line of text.split('\n')) {
      const [, name = '', labels = '', value = ''] = SAMPLE_LINE_PATTERN.exec(line.trim()) ?? [];
      if (name === '') continue;
      const parsedLabels = Object.fromEntries(
        [...labels.matchAll(LABEL_PATTERN)].map(([, label = '', labelValue = '']) => [label, labelValue]),
      );
      for (const before of [MINUTE, 0])
        appendSample(samples, { __name__: name, ...parsedLabels }, at - before, Number(value));
    }
  };
  add(endedExposition, SCRAPE_START_TIME - 5 * 60 * MINUTE);
  add(exposition, SCRAPE_START_TIME - MINUTE);
  return samples;
};

const toQueryResult = (value: PromqlValue): readonly unknown[] => {
  const at = SCRAPE_START_TIME / 1000;
  if (value.kind === 'matrix')
    return value.series.map(({ labels, points }) => ({
      metric: labels,
      values: points.map(([ms, count]) => [ms / 1000, String(count)]),
    }));
  if (value.kind === 'vector')
    return value.samples.map((sample) => ({ metric: sample.labels, value: [at, String(sample.value)] }));
  return [at, String(value.value)];
};

const formatQueryResponse = (value: PromqlValue): string =>
  JSON.stringify({ status: 'success', data: { resultType: value.kind, result: toQueryResult(value) } });

export interface InMemoryPrometheus {
  readonly source: MetricsProvider;
  /** The queries so far, except for the count of series that precedes each read of a selector. */
  readonly asked: string[];
}

/**
 * Creates a Prometheus provider that evaluates queries against these samples. `intercept` can override a query's
 * response.
 */
export const createInMemoryPrometheus = (
  samples: SeriesStore,
  intercept?: (query: string) => ReturnType<Http['get']> | null,
): InMemoryPrometheus => {
  const queries: string[] = [];
  const source = createPrometheusProvider({
    spec: { address: { kind: 'url', url: 'http://store.example' }, headers: [], ca: null },
    http: {
      get: async (url) => {
        const query = new URL(url).searchParams.get('query') ?? '';
        if (!query.startsWith('count by (k8s_pod_name')) queries.push(query);
        const intercepted = intercept?.(query) ?? null;
        if (intercepted !== null) return intercepted;
        return {
          kind: 'answer',
          status: 200,
          body: formatQueryResponse(evaluatePromql(query, samples, SCRAPE_START_TIME)),
          retryAfterMs: null,
        };
      },
    },
    cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
  });
  return { source, asked: queries };
};
