import { viewStatus } from './cluster/objects.ts';
import type { PodHttpHandler } from './cluster/proxy.ts';
import type { CountersByPod, ExposedSample } from './counters.ts';
import { exposePodMetrics } from './counters.ts';

/** Sandbox pods serve metrics on their application port, and on the metrics port of the e2e stack's pod farm. */
export const METRICS_PORTS: readonly number[] = [8080, 9102];

/** The labels that the app exports itself. The scraper adds the others. */
const APP_LABELS = new Set(['code', 'status', 'version', 'le']);

const METRIC_FAMILIES: readonly (readonly [family: string, type: string])[] = [
  ['http_requests_total', 'counter'],
  ['http_request_duration_seconds', 'histogram'],
];

const formatSampleLine = ({ labels: { __name__: name, ...labels }, value }: ExposedSample): string => {
  const appLabels = Object.entries(labels).filter(([label]) => APP_LABELS.has(label));
  return `${name}{${appLabels.map(([label, text]) => `${label}=${JSON.stringify(text)}`).join(',')}} ${value}`;
};

/** Serves a pod's request counters at `/metrics`, in Prometheus' text format. */
export const createMetricsEndpoint =
  (counters: CountersByPod): PodHttpHandler =>
  ({ metadata, ...pod }, port, path) => {
    if (!METRICS_PORTS.includes(port)) return null;
    if (!/^\/metrics(\?|$)/.test(path)) return 404;
    const exposed = exposePodMetrics(counters, metadata.uid ?? '');
    const families = METRIC_FAMILIES.map(([family, type]) => [
      `# TYPE ${family} ${type}`,
      ...exposed.filter(({ labels }) => labels['__name__']?.startsWith(family) === true).map(formatSampleLine),
    ]);
    const startSeconds = Date.parse(viewStatus<{ startTime: string }>({ metadata, ...pod }).startTime ?? '') / 1000;
    const process = ['# TYPE process_start_time_seconds gauge', `process_start_time_seconds ${startSeconds}`];
    return [...families.flat(), ...process, ''].join('\n');
  };
