import { getImageTag } from './cluster/behaviour.ts';
import type { KubeObject } from './cluster/objects.ts';

export const LATENCY_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const;

export type Labels = Readonly<Record<string, string>>;

interface StatusTotals {
  count: number;
  sumSeconds: number;
  readonly buckets: number[];
  /**
   * Caches each series' labels by metric name and bucket bound. Series keys are cached by object identity, so every
   * scrape must reuse the same object.
   */
  readonly series: Map<string, Labels>;
}

interface PodCounters {
  readonly labels: Labels;
  readonly byCode: Map<number, StatusTotals>;
}

/** The pods' own metrics, by pod uid. As with client libraries, a series appears with its first request. */
export type CountersByPod = Map<string, PodCounters>;

export interface ExposedSample {
  readonly labels: Labels;
  readonly value: number;
}

const buildPodMetricLabels = (pod: KubeObject, image: string): Labels => {
  const { name, namespace = '', labels = {} } = pod.metadata;
  return {
    namespace,
    pod: name,
    kubernetes_namespace: namespace,
    kubernetes_pod_name: name,
    app: labels['app'] ?? '',
    pod_template_hash: labels['pod-template-hash'] ?? '',
    version: getImageTag(image),
    job: 'pods',
  };
};

const createStatusTotals = (): StatusTotals => ({
  count: 0,
  sumSeconds: 0,
  buckets: LATENCY_BUCKETS.map(() => 0),
  series: new Map(),
});

export const countPodRequest = (
  counters: CountersByPod,
  pod: KubeObject,
  image: string,
  code: number,
  seconds: number,
): void => {
  const uid = pod.metadata.uid ?? '';
  const entry = counters.get(uid) ?? {
    labels: buildPodMetricLabels(pod, image),
    byCode: new Map<number, StatusTotals>(),
  };
  counters.set(uid, entry);
  const totals = entry.byCode.get(code) ?? createStatusTotals();
  entry.byCode.set(code, totals);
  totals.count += 1;
  totals.sumSeconds += seconds;
  LATENCY_BUCKETS.forEach((limit, index) => {
    if (seconds <= limit) totals.buckets[index] = (totals.buckets[index] ?? 0) + 1;
  });
};

/** Returns the samples that a scrape of one pod gets. */
export const exposePodMetrics = (counters: CountersByPod, uid: string): ExposedSample[] => {
  const entry = counters.get(uid);
  if (entry === undefined) return [];
  return [...entry.byCode].flatMap(([code, { count: total, sumSeconds, buckets, series }]) => {
    const baseLabels = { ...entry.labels, code: String(code), status: String(code) };
    const buildSample = (name: string, value: number, extraLabels: Labels = {}): ExposedSample => {
      const key = `${name} ${extraLabels['le']}`;
      const labels = series.get(key) ?? { __name__: name, ...baseLabels, ...extraLabels };
      series.set(key, labels);
      return { labels, value };
    };
    const bucket = 'http_request_duration_seconds_bucket';
    return [
      buildSample('http_requests_total', total),
      ...LATENCY_BUCKETS.map((limit, index) => buildSample(bucket, buckets[index] ?? 0, { le: String(limit) })),
      buildSample(bucket, total, { le: '+Inf' }),
      buildSample('http_request_duration_seconds_sum', sumSeconds),
      buildSample('http_request_duration_seconds_count', total),
    ];
  });
};
