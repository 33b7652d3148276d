// A metric's queries in a form that can be pasted into Prometheus.
import { rangeOf } from '../promql/selectors.ts';
import { namesOf } from '../rollout/model/placeholder-names.ts';
import { bindPlaceholders } from '../rollout/model/placeholders.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import type { Arm } from '../util/units.ts';
import { markdownFence } from './escape.ts';

const ARMS: readonly Arm[] = ['canary', 'stable'];

/** Holds two samples at Prometheus's default scrape interval of one minute. */
const WINDOW = '2m';

/** The API server cuts a generated name to this length before it appends five characters. */
const NAME_BASE_LIMIT = 58;
const LONGEST_HASH = 10;

/** The canary's pods are gone when the report is read, so they are matched by name. Stable's pattern excludes them. */
const podsPattern = (target: Target, arm: Arm): string => {
  const name = arm === 'canary' ? target.canaryDeployment : (target.succeeds?.stable ?? target.deployment);
  // A Knative revision's Deployment is `NAME-deployment`.
  const base = `${name}${target.succeeds === undefined ? '' : '-deployment'}-`;
  const prefix = base.slice(0, NAME_BASE_LIMIT).replaceAll('.', '[.]');
  // A cut name may have lost the dash after its hash. Hashes and suffixes have no vowels, unlike `canary`.
  return base.length + LONGEST_HASH < NAME_BASE_LIMIT ? `${prefix}[a-z0-9]+-[a-z0-9]{5}` : `${prefix}[^aeiou]+`;
};

export const isPromql = ({ store, endpoint }: MetricSpec): boolean => store === undefined && endpoint === undefined;

/** The queries as they are configured, by their key. */
export const queriesOf = (metric: MetricSpec, arm: Arm): Readonly<Record<string, string>> => {
  if (metric.kind === 'measured') return { query: metric.query };
  if (metric.kind === 'latency') return { histogram: (arm === 'canary' && metric.canaryHistogram) || metric.histogram };
  const { requests, failures } = (arm === 'canary' && metric.canary) || metric;
  return { requests, failures };
};

const rate = (selector: string): string => `rate(${rangeOf(selector, WINDOW)})`;

const expression = (metric: MetricSpec, arm: Arm, bind: (query: string) => string): string => {
  const { query = '', histogram = '', requests = '', failures = '' } = queriesOf(metric, arm);
  switch (metric.kind) {
    case 'measured':
      return bind(query);
    case 'latency':
      return `histogram_quantile(0.99, sum by (le) (${rate(bind(histogram))}))`;
    case 'counted':
      // A counter of failures usually has no series before the first failure.
      return `(sum(${rate(bind(failures))}) or vector(0))\n/ sum(${rate(bind(requests))})`;
  }
};

const TITLES: Readonly<Record<MetricSpec['kind'], string>> = {
  counted: 'error rate',
  latency: 'p99 latency',
  measured: 'value',
};

/** One query for each version; one in all where both are the same. */
export const pastableQueries = (metric: MetricSpec, target: Target): readonly string[] => {
  const [canary, stable] = ARMS.map((arm) => {
    const values = { ...namesOf(target, arm), pods: podsPattern(target, arm), window: WINDOW };
    return expression(metric, arm, (query) => bindPlaceholders(query, values));
  });
  const title = TITLES[metric.kind];
  return canary === stable ? [`${canary}`] : [`# canary ${title}\n${canary}`, `# stable ${title}\n${stable}`];
};

const configured = (metric: MetricSpec): string =>
  [...new Set(ARMS.flatMap((arm) => Object.values(queriesOf(metric, arm))))].join('\n');

/** Each query has its own block, and so its own copy button. Queries of other providers keep their placeholders. */
export const queryBlocks = (metric: MetricSpec, target: Target): readonly string[] => {
  if (!isPromql(metric)) return [markdownFence(configured(metric), 'text')];
  try {
    return pastableQueries(metric, target).map((query) => markdownFence(query, 'promql'));
  } catch {
    // A name that is unsafe at its place in the query. The report is still written.
    return [markdownFence(configured(metric), 'promql')];
  }
};
