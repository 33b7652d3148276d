import { describe, expect, test } from 'vitest';
import type { Target } from '../../../src/model/plan.ts';
import { hasSyntaxError, parseSyntaxTree } from '../../../src/promql/tree.ts';
import { buildPastableQueries } from '../../../src/report/queries.ts';
import { aPlan } from '../../fakes/rollout.ts';

const { target, metrics } = aPlan();

const patternsOf = (deployment: string): readonly RegExp[] => {
  const renamed: Target = { ...target, deployment, canaryDeployment: `${deployment}-canary` };
  return metrics
    .slice(0, 1)
    .flatMap((metric) => buildPastableQueries(metric, renamed))
    .map((query) => new RegExp(`^(?:${/pod=~"([^"]+)"/.exec(query)?.[1]})$`));
};

/** As the API server generates it. */
const podOf = (deployment: string): string => `${`${deployment}-7d9f8b6c5d-`.slice(0, 58)}x2kqv`;

describe('the queries of a report', () => {
  test.each(metrics)('are valid PromQL without placeholders: $name', (metric) => {
    const queries = buildPastableQueries(metric, target);

    expect(queries).toHaveLength(2);
    expect(queries.filter((query) => query.includes('{{') || hasSyntaxError(parseSyntaxTree(query)))).toEqual([]);
  });

  test.each(['checkout', 'api.v2', 'a'.repeat(40), 'a'.repeat(47), 'a'.repeat(52)])(
    'each select the pods of one version of %s',
    (name) => {
      const pods = [podOf(`${name}-canary`), podOf(name)];

      expect(patternsOf(name).map((pattern) => pods.filter((pod) => pattern.test(pod)))).toEqual([
        [pods[0]],
        [pods[1]],
      ]);
    },
  );
});
