// A row of the verdict matrix, and the faults that its metrics must stop.
import { parse } from 'yaml';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import type { StepInputs } from '../harness/shop.ts';

/** The one thing that a bad version breaks. `app.ts` and `sources.ts` say by how much. */
export type Fault = 'errors' | 'latency' | 'hangs' | 'cpu' | 'memory' | 'queue' | 'outcomes' | 'conversion' | 'logs';

export interface Row {
  readonly name: string;
  /** `metrics`, and the inputs that belong to it. */
  readonly inputs: StepInputs & { readonly metrics: string };
  /** Faults to release besides those that follow from the metrics' series. */
  readonly extraFaults?: readonly Fault[];
  readonly app?: Pick<Scenario, 'errorRate' | 'exporter'>;
  /** Returns inputs that are known only once the app runs. They override `inputs`. */
  readonly discoverInputs?: (sandbox: Sandbox) => Promise<StepInputs>;
}

export type MetricEntry = Readonly<Record<string, unknown>>;

/** Accepts the short forms `auto` and `preset: auto` as well as a list. */
export const parseMetrics = (text: string): readonly MetricEntry[] =>
  [parse(text)].flat().map((entry) => (typeof entry === 'string' ? { preset: entry } : entry));

/** The first pattern that matches what a metric reads decides its faults. */
const FAULTS_BY_SERIES: readonly (readonly [RegExp, readonly Fault[]])[] = [
  [/^(auto|http|istio|nginx|traefik)$/, ['errors', 'latency']],
  [/^logs$/, ['logs']],
  [/container_cpu_usage_seconds_total/, ['cpu']],
  [/container_memory_working_set_bytes/, ['memory']],
  [/ALERTS|kafka_consumergroup_lag|queue_oldest_message_seconds|\$\.queues/, ['queue']],
  [/checkouts_total|jobs_total|payment failed/, ['outcomes']],
  [/orders_total/, ['conversion']],
  [/RequestCount - /, ['hangs']],
  [/5\.[.*]|5xx|>= ?500|\.error|error_ratio|Success == false|\$\.healthy/i, ['errors']],
  [/duration|latencies|ResponseTime/i, ['latency']],
];

const getSeries = ({ preset, failures, histogram, query, external }: MetricEntry): string =>
  String(preset ?? failures ?? histogram ?? query ?? external);

const findFaults = (series: string): readonly Fault[] | undefined =>
  FAULTS_BY_SERIES.find(([pattern]) => pattern.test(series))?.[1];

/** A metric with `dry-run` promises to stop nothing, so it gets no bad version. */
const listEnforcedSeries = ({ inputs }: Row): readonly string[] =>
  parseMetrics(inputs.metrics)
    .filter((metric) => metric['dry-run'] !== true)
    .map(getSeries);

export const listFaults = (row: Row): readonly Fault[] => [
  ...new Set([...listEnforcedSeries(row).flatMap((series) => findFaults(series) ?? []), ...(row.extraFaults ?? [])]),
];

export const listSeriesWithoutFault = (row: Row): readonly string[] =>
  listEnforcedSeries(row).filter((series) => findFaults(series) === undefined);
