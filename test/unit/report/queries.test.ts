import { describe, expect, test } from 'vitest';
import type { PlannedMetric } from '../../../src/base/model/planned-metric.ts';
import type { Target } from '../../../src/base/model/target.ts';
import { hasSyntaxError, parseSyntaxTree } from '../../../src/base/promql/tree.ts';
import { buildPastableQueries } from '../../../src/report/queries.ts';
import { buildTestPlan } from '../../fakes/rollout.ts';

const { target, metrics } = buildTestPlan();

const extractPodPatterns = (deployment: string): readonly RegExp[] => {
  const renamed: Target = { ...target, deployment, canaryDeployment: `${deployment}-canary` };
  return metrics
    .slice(0, 1)
    .flatMap((metric) => buildPastableQueries(metric, renamed))
    .map((query) => new RegExp(`^(?:${/pod=~"([^"]+)"/.exec(query)?.[1]})$`));
};

/** Builds a pod name as the API server generates it, with the prefix cut to 58 characters. */
const buildPodName = (deployment: string): string => `${`${deployment}-7d9f8b6c5d-`.slice(0, 58)}x2kqv`;

describe('the queries printed in a report', () => {
  test.each(metrics)('prints valid PromQL without placeholders for $name', (metric) => {
    const queries = buildPastableQueries(metric, target);

    expect(queries).toHaveLength(2);
    expect(queries.filter((query) => query.includes('{{') || hasSyntaxError(parseSyntaxTree(query)))).toEqual([]);
  });

  test.each([
    [{ kind: 'latency', form: 'summary', histogram: 'd_count' }, 'sum(rate(d_sum[2m]))\n/ sum(rate(d_count[2m]))'],
    [
      { kind: 'latency', form: 'native', histogram: 'd' },
      'sum(histogram_sum(rate(d[2m])))\n/ sum(histogram_count(rate(d[2m])))',
    ],
    [
      { kind: 'counted', requests: 'histogram_count(d)', failures: 'histogram_count(e)' },
      '(sum(histogram_count(rate(e[2m]))) or vector(0))\n/ sum(histogram_count(rate(d[2m])))',
    ],
  ])('prints a query that works without classic buckets for %j', (spec, query) => {
    expect(buildPastableQueries({ ...metrics[0], ...spec } as PlannedMetric, target)).toEqual([query]);
  });

  test.each(['checkout', 'api.v2', 'a'.repeat(40), 'a'.repeat(47), 'a'.repeat(52)])(
    'each printed query selects the pods of only one version of %s',
    (name) => {
      const pods = [buildPodName(`${name}-canary`), buildPodName(name)];

      expect(extractPodPatterns(name).map((pattern) => pods.filter((pod) => pattern.test(pod)))).toEqual([
        [pods[0]],
        [pods[1]],
      ]);
    },
  );
});
