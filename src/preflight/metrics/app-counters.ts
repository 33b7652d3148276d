// Discovers an app's request counters from the metrics provider. Apps name their counters freely, so no list of names
// is complete.

import type { ReportFinding } from '../../base/findings/finding.ts';
import type { MetricSpec } from '../../base/model/metric-spec.ts';
import type { BoundQuery, Series } from '../../base/model/sample.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import type { PresetVariant } from '../../base/ports/preset.ts';
import {
  findGrpcStatusLabel,
  GRPC_ERROR_PATTERNS,
  getHttpStatusClass,
  HTTP_ERROR_PATTERN,
  isStatusLabel,
} from '../../base/promql/statuses.ts';
import type { Ms } from '../../base/util/units.ts';
import { ALL_POD_MATCHERS } from './preset-pod-labels.ts';

/**
 * Returns stable's series that match a selector, with the metric name in each id. The result is empty if the search
 * fails.
 */
export type SeriesBrowser = (selector: string) => Promise<readonly Series[]>;

const DEFAULT_METRIC_OPTIONS = {
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
} as const;

export const createSeriesLookupBySelector =
  (
    source: Pick<MetricsProvider, 'sample'>,
    bind: (metrics: readonly MetricSpec[]) => readonly BoundQuery[],
    { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
    report: ReportFinding = () => {},
  ): SeriesBrowser =>
  async (selector) => {
    const queries = bind([
      { kind: 'counted', name: selector, requests: selector, failures: selector, ...DEFAULT_METRIC_OPTIONS },
    ]);
    const namedQueries = queries.map((query) => ({ ...query, named: true as const }));
    const samples = await source.sample(namedQueries, now, now, signal);
    for (const sample of samples) {
      if (sample.kind !== 'error') continue;
      report(sample.code === 'metric-invalid' ? 'query-rejected' : 'metrics-provider-unreachable', {
        where: 'metrics',
        message: `The search for stable's counters failed: ${sample.message}.`,
        advice: 'Name the counter in a metric with `requests` and `failures`.',
      });
    }
    return samples.flatMap((sample) => (sample.kind === 'counters' ? sample.requests : []));
  };

/** A counter of stable's pods that has a label with an HTTP status or a gRPC code. */
interface AppCounter extends PresetVariant {
  /**
   * True if the name shows that the counter counts incoming requests. A counter of outgoing requests might not reveal a
   * bad version.
   */
  readonly countsIncomingRequests: boolean;
}

const REQUEST_COUNTER_NAME_PATTERN = '.*(http|request|response).*_(total|count)|.*([cC]ode|[sS]tatus)(_total)?';
/** Metric and label names are restricted to safe characters, because they are inserted into queries and messages. */
export const SAFE_PROMETHEUS_NAME = /^[A-Za-z_]\w{0,119}$/;
/**
 * Matches the names of counters that cannot serve as an app's request total, because they count outgoing calls,
 * scrapes, sizes, or only failures.
 */
const UNRELATED_COUNTER_NAME =
  /client|outgoing|outbound|egress|upstream|external|promhttp|size|bytes|active|error|fail|exception/i;
const INCOMING_COUNTER_NAME = /^(?:https?_)?(?:requests?|responses?)_|(?:^|_)(?:server|incoming|inbound)_/;

export const discoverAppCounters = async (
  browse: SeriesBrowser,
  deployment: string,
): Promise<readonly AppCounter[]> => {
  for (const pods of ALL_POD_MATCHERS) {
    const counters = extractAppCounters(
      await browse(`{__name__=~"${REQUEST_COUNTER_NAME_PATTERN}", ${pods}}`),
      pods,
      deployment,
    );
    if (counters.length > 0) return counters;
  }
  return [];
};

/** An app may return codes of its own above gRPC's 16. Their meaning is unknown, so they must not count as successes. */
const ANY_GRPC_ERROR_PATTERN = [...Object.values(GRPC_ERROR_PATTERNS), '1[7-9]|[2-9][0-9]|[0-9][0-9][0-9]+'].join('|');

type Labels = Readonly<Record<string, string>>;

const extractAppCounters = (series: readonly Series[], pods: string, deployment: string): readonly AppCounter[] => {
  const labelSets = series.map(({ id }): Labels => Object.fromEntries(JSON.parse(id) as [string, string][]));
  const names = [...new Set(labelSets.map((labels) => labels['__name__'] ?? ''))]
    .filter(
      (name) =>
        SAFE_PROMETHEUS_NAME.test(name) &&
        !UNRELATED_COUNTER_NAME.test(stripDeploymentPrefixFromMetricName(name, deployment)),
    )
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  const counters: AppCounter[] = [];
  for (const name of names) {
    const ownLabelSets = labelSets.filter((labels) => labels['__name__'] === name);
    const httpStatus = findStatusLabelWithSuccesses(ownLabelSets);
    const status =
      httpStatus ??
      findGrpcStatusLabel(
        name,
        ownLabelSets.map((labels) => new Map(Object.entries(labels))),
      );
    if (status === null || !SAFE_PROMETHEUS_NAME.test(status)) continue;
    const errorPattern = httpStatus === undefined ? ANY_GRPC_ERROR_PATTERN : HTTP_ERROR_PATTERN;
    counters.push({
      protocol: httpStatus === undefined ? 'grpc' : 'http',
      requests: `${name}{${pods}, ${status}!=""}`,
      failures: `${name}{${pods}, ${status}=~"${errorPattern}"}`,
      ...findMatchingHistogram(name, names, pods),
      countsIncomingRequests:
        /_(?:total|count)$/.test(name) &&
        INCOMING_COUNTER_NAME.test(stripDeploymentPrefixFromMetricName(name, deployment)),
    });
  }
  return counters;
};

export const stripDeploymentPrefixFromMetricName = (name: string, deployment: string): string => {
  const prefix = `${deployment.replaceAll(/\W/g, '_')}_`;
  return name.startsWith(prefix) ? name.slice(prefix.length) : name;
};

/** Finds a status label that has a 2xx or 3xx value. A counter without successes does not count all requests. */
const findStatusLabelWithSuccesses = (labelSets: readonly Labels[]): string | undefined =>
  labelSets
    .flatMap((labels) => Object.entries(labels))
    .find(
      ([label, value]) =>
        SAFE_PROMETHEUS_NAME.test(label) && isStatusLabel(label) && [2, 3].includes(getHttpStatusClass(value) ?? 0),
    )?.[0];

/** Finds the latency histogram whose name has the same prefix as the counter. */
const findMatchingHistogram = (
  name: string,
  names: readonly string[],
  pods: string,
): Pick<PresetVariant, 'histogram' | 'latencyUnit'> => {
  const getNamePrefix = (metricName: string): string => metricName.replace(/(?:request|response).*/, '');
  const durationCounter = [name, ...names].find(
    (metricName) =>
      /_(?:s|secs?|seconds|ms|millis|milliseconds)_count$/.test(metricName) &&
      getNamePrefix(metricName) === getNamePrefix(name),
  );
  if (durationCounter === undefined) return { histogram: null, latencyUnit: null };
  return {
    histogram: `${durationCounter.replace(/_count$/, '_bucket')}{${pods}}`,
    latencyUnit: /_s[a-z]*_count$/.test(durationCounter) ? 's' : 'ms',
  };
};
