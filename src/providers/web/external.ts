import { listRef } from '../../kube/objects/objects.ts';
import { quantityOf } from '../../kube/objects/quantity.ts';
import type { CallProblem, Cluster } from '../../ports/cluster.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import { formatDuration } from '../../util/format.ts';
import { textOf } from '../../util/shape.ts';
import { type Ms, ok, problem } from '../../util/units.ts';
import { wordsOf } from '../prometheus/error-text.ts';
import { LOOKBACK_MS } from '../prometheus/sample.ts';
import { invalid, onlyNumber, type Reading, TIMEOUT_MS, unreachable } from './reading.ts';

export const EXTERNAL_GROUP = 'external.metrics.k8s.io';

/** k8s.io/metrics v0.36.3, pkg/apis/external_metrics/v1beta1/types.go. Each metric is a resource of its own. */
const VALUES = { apiVersion: `${EXTERNAL_GROUP}/v1beta1`, kind: 'ExternalMetricValue' } as const;

export interface ExternalOptions {
  readonly cluster: Pick<Cluster, 'list'>;
  readonly timeoutMs?: number;
}

const refused = (name: string, trouble: CallProblem): Reading => {
  const words = wordsOf(trouble.message) ?? trouble.kind;
  if (trouble.kind === 'missing') {
    const advice = `\`kubectl get --raw /apis/${VALUES.apiVersion}\` shows whether an adapter is installed, and what it lists.`;
    return problem({ why: 'empty', message: `the cluster has no external metric \`${name}\``, advice });
  }
  if (trouble.kind === 'invalid') return invalid(`the External Metrics API refused the question: ${words}`);
  if (trouble.kind === 'forbidden' || trouble.kind === 'unauthorised')
    return unreachable(
      `the API server refused the credentials, which need \`list\` on \`${name}\` in the group ${EXTERNAL_GROUP}: ${words}`,
    );
  return unreachable(
    `the External Metrics API did not answer: ${words}`,
    trouble.kind === 'throttled' ? trouble.retryAfterMs : null,
  );
};

/** Several series are not added up, as an autoscaler would: a sum of ratios means nothing. */
export const readExternal = async (
  { cluster, timeoutMs = TIMEOUT_MS }: ExternalOptions,
  query: BoundQuery,
  now: Ms,
  signal: AbortSignal,
): Promise<Reading> => {
  if (query.kind !== 'measured' || query.endpoint?.kind !== 'external')
    return invalid('an external metric is one number');
  const { metric, arm, query: name, endpoint, pods } = query;
  const ref = listRef({ ...VALUES, plural: name }, pods.namespace, endpoint.labels);
  const answer = await cluster.list(ref, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]));
  if (answer.kind !== 'ok') return refused(name, answer);
  const what = `the external metric \`${name}\`${endpoint.labels === '' ? '' : ` with \`${endpoint.labels}\``}`;
  const numbers = answer.value.map(({ value }) => quantityOf(value) ?? Number.NaN);
  const found = onlyNumber(numbers, what, 'See that `labels` select one series of each version.');
  if (!found.ok) return found;
  const told = Date.parse(textOf(answer.value[0]?.['timestamp']) ?? '');
  const at = told < now ? told : now;
  if (now - at > LOOKBACK_MS)
    return problem({
      why: 'stale',
      message: `${what} is ${formatDuration(now - at)} old`,
      advice: 'See that the adapter still reaches its store.',
    });
  // `9m` must not be above `max: 0.009`.
  return ok({ metric, arm, kind: 'value', value: Number(found.value.toPrecision(15)), at });
};
