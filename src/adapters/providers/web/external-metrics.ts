// Reads metrics from the Kubernetes External Metrics API.

import { parseResourceQuantity } from '../../../base/kube/quantity.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { CallProblem, Cluster } from '../../../base/ports/cluster.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { asString } from '../../../base/util/shape.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import { COUNTER_LOOKBACK_MS } from '../prometheus/counter-reader.ts';
import { extractResponseErrorText } from '../prometheus/error-text.ts';
import {
  createInvalidEndpointProblem,
  ENDPOINT_TIMEOUT_MS,
  requireSingleNumber,
  type SampleResult,
  toUnreachableProblem,
} from './sample-result.ts';

export const EXTERNAL_METRICS_GROUP = 'external.metrics.k8s.io';

/**
 * In the External Metrics API, each metric is a separate resource (k8s.io/metrics v0.36.3,
 * pkg/apis/external_metrics/v1beta1/types.go).
 */
const EXTERNAL_METRIC_VALUE_KIND = {
  apiVersion: `${EXTERNAL_METRICS_GROUP}/v1beta1`,
  kind: 'ExternalMetricValue',
} as const;

export interface ExternalMetricOptions {
  readonly cluster: Pick<Cluster, 'list'>;
  readonly timeoutMs?: number;
}

const classifyExternalMetricError = (name: string, failure: CallProblem): SampleResult => {
  const errorText = extractResponseErrorText(failure.message) ?? failure.kind;
  if (failure.kind === 'missing') {
    const advice = `Run \`kubectl get --raw /apis/${EXTERNAL_METRIC_VALUE_KIND.apiVersion}\` to check that an adapter is installed and lists the metric.`;
    return problem({
      kind: 'no-data',
      why: 'empty',
      message: `the cluster has no external metric \`${name}\``,
      advice,
    });
  }
  if (failure.kind === 'invalid')
    return createInvalidEndpointProblem(`the External Metrics API rejected the request: ${errorText}`);
  if (failure.kind === 'forbidden' || failure.kind === 'unauthorised')
    return toUnreachableProblem(
      `the API server rejected the credentials, which need \`list\` on \`${name}\` in the API group ${EXTERNAL_METRICS_GROUP}: ${errorText}`,
    );
  return toUnreachableProblem(
    `the External Metrics API did not respond: ${errorText}`,
    failure.kind === 'throttled' ? failure.retryAfterMs : null,
  );
};

/**
 * Reads one value from the External Metrics API. Unlike an autoscaler, it does not add up several series, because the
 * metric may be a ratio, and a sum of ratios is meaningless.
 */
export const readExternalMetric = async (
  { cluster, timeoutMs = ENDPOINT_TIMEOUT_MS }: ExternalMetricOptions,
  query: BoundQuery,
  now: Ms,
  signal: AbortSignal,
): Promise<SampleResult> => {
  if (query.kind !== 'measured' || query.metricEndpoint?.kind !== 'external')
    return createInvalidEndpointProblem('an external metric is a single value');
  const { metric, version, query: name, metricEndpoint, podList } = query;
  const ref = createListRef({ ...EXTERNAL_METRIC_VALUE_KIND, plural: name }, podList.namespace, metricEndpoint.labels);
  const response = await cluster.list(ref, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]));
  if (response.kind !== 'ok') return classifyExternalMetricError(name, response);
  const subject = `the external metric \`${name}\`${metricEndpoint.labels === '' ? '' : ` with \`${metricEndpoint.labels}\``}`;
  const numbers = response.value.map(({ value }) => parseResourceQuantity(value) ?? Number.NaN);
  const parsed = requireSingleNumber(numbers, subject, 'Check that `labels` selects one series per version.');
  if (!parsed.ok) return parsed;
  const reportedAt = Date.parse(asString(response.value[0]?.['timestamp']) ?? '');
  const at = reportedAt < now ? reportedAt : now;
  if (now - at > COUNTER_LOOKBACK_MS)
    return problem({
      kind: 'no-data',
      why: 'stale',
      message: `${subject} is ${formatDuration(now - at)} old`,
      advice: 'Check that the adapter can reach its metrics backend.',
    });
  // Floating-point error is rounded away, so that the quantity `9m` does not exceed `max: 0.009`.
  return ok({ metric, version, kind: 'value', value: Number(parsed.value.toPrecision(15)), at });
};
