import type { Http } from '../../../src/ports/http.ts';
import type { MetricsProvider } from '../../../src/ports/metrics-provider.ts';
import { createPrometheusProvider } from '../../../src/providers/prometheus/index.ts';
import { evaluate } from '../../sandbox/prometheus/promql.ts';
import { append, type Samples } from '../../sandbox/prometheus/samples.ts';
import type { Value } from '../../sandbox/prometheus/values.ts';
import { NOW } from './pods.ts';

/** `http_requests_total{code="200"} 12`: what a page shows, and a store that scrapes it has. */
const LINE = /^(\w[\w:]*)(?:\{(.*)\})? (\S+)$/;
const LABEL = /(\w+)="([^"]*)"/g;

const MINUTE = 60_000;

/** Each series with two points. `past`: series that ended hours ago. */
export const samplesOf = (page: string, past = ''): Samples => {
  const samples: Samples = new Map();
  const add = (text: string, at: number): void => {
    for (const line of text.split('\n')) {
      const [, name = '', labels = '', value = ''] = LINE.exec(line.trim()) ?? [];
      if (name === '') continue;
      const found = Object.fromEntries([...labels.matchAll(LABEL)].map(([, label = '', one = '']) => [label, one]));
      for (const before of [MINUTE, 0]) append(samples, { __name__: name, ...found }, at - before, Number(value));
    }
  };
  add(past, NOW - 5 * 60 * MINUTE);
  add(page, NOW - MINUTE);
  return samples;
};

const bodyOf = (value: Value): string => {
  const at = NOW / 1000;
  const result =
    value.kind === 'matrix'
      ? value.series.map(({ labels, points }) => ({
          metric: labels,
          values: points.map(([ms, count]) => [ms / 1000, String(count)]),
        }))
      : value.kind === 'vector'
        ? value.samples.map((one) => ({ metric: one.labels, value: [at, String(one.value)] }))
        : [at, String(value.value)];
  return JSON.stringify({ status: 'success', data: { resultType: value.kind, result } });
};

export interface StateStore {
  readonly source: MetricsProvider;
  readonly asked: string[];
}

/** A store with these samples. `answer` may take a query over. */
export const storeWith = (samples: Samples, answer?: (query: string) => ReturnType<Http['get']> | null): StateStore => {
  const asked: string[] = [];
  const source = createPrometheusProvider({
    spec: { address: { kind: 'url', url: 'http://store.example' }, headers: [], ca: null },
    http: {
      get: async (url) => {
        const query = new URL(url).searchParams.get('query') ?? '';
        asked.push(query);
        const other = answer?.(query) ?? null;
        if (other !== null) return other;
        return { kind: 'answer', status: 200, body: bodyOf(evaluate(query, samples, NOW)), retryAfterMs: null };
      },
    },
    cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
  });
  return { source, asked };
};
