import { finding } from '../../findings/finding.ts';
import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import { errorOf } from './samples.ts';

/** For a job that goes on with a rollout, and was given less than its release. */
const absent = (inputs: string): MetricsProvider => {
  const lack = { code: 'metrics-unreachable', message: `it needs ${inputs}, which this job was not given` } as const;
  const answer = async (queries: readonly BoundQuery[]): Promise<readonly Sample[]> =>
    queries.map((query) => errorOf(query, lack));
  return {
    check: async (queries) => ({
      findings: queries.map(({ metric }) =>
        finding('metrics-provider-missing', whereOf({ metric }), lack.message, null, { code: lack.code }),
      ),
      scrapeIntervalMs: null,
      paceMs: 5_000,
    }),
    sample: answer,
    history: answer,
  };
};

/** Queries in a store's language go to it, and to nobody else; all others to the rest. */
export const withVendor = (rest: MetricsProvider | null, store: MetricsProvider | null): MetricsProvider | null => {
  if (rest === null && store === null) return null;
  const [others, own] = [rest ?? absent('`prometheus` or `scrape`'), store ?? absent('`store`')];
  const split = (queries: readonly BoundQuery[]): readonly [readonly BoundQuery[], readonly BoundQuery[]] => [
    queries.filter((query) => query.store === undefined),
    queries.filter((query) => query.store !== undefined),
  ];
  const both =
    (verb: 'sample' | 'history'): MetricsProvider['sample'] =>
    async (queries, ...when) => {
      const [theirs, its] = split(queries);
      if (its.length === 0) return others[verb](theirs, ...when);
      return (
        await Promise.all([theirs.length === 0 ? [] : others[verb](theirs, ...when), own[verb](its, ...when)])
      ).flat();
    };
  return {
    ...others,
    sample: both('sample'),
    history: both('history'),
    check: async (queries, signal) => {
      const [theirs, its] = split(queries);
      if (its.length === 0) return others.check(theirs, signal);
      if (theirs.length === 0) return own.check(its, signal);
      // The times of a plan are those of the rest: a metric of the store carries its own.
      const [first, second] = await Promise.all([others.check(theirs, signal), own.check(its, signal)]);
      return { ...first, findings: [...first.findings, ...second.findings] };
    },
  };
};
