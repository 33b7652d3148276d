import { subjectOf } from '../../analysis/metric-state.ts';
import { cutOf } from '../../analysis/query-range.ts';
import type { ObjectCache } from '../../kube/objects/objects.ts';
import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import type { Workload } from '../../ports/workload.ts';
import { reachOf } from '../../promql/ranges.ts';
import { hasDefaultValue, targetSelectors } from '../../promql/scrape-targets.ts';
import type { Arm, Ms } from '../../util/units.ts';
import { bindEndpoint, bindText } from '../model/endpoint-placeholders.ts';
import { namesOf } from '../model/placeholder-names.ts';
import { bindPlaceholders } from '../model/placeholders.ts';
import type { Target } from '../model/plan.ts';
import type { Rollout } from '../model/rollout.ts';
import type { BoundQuery, Sample } from '../model/sample.ts';
import type { MeasuredSpec, MetricSpec, Placeholder } from '../model/spec.ts';

const ARMS: readonly Arm[] = ['stable', 'canary'];

/** Matches no pod: for an arm that has none, so that it has no data rather than the other's. */
const NO_PODS = 'canary-rollout-none';

const valuesOf = (
  target: Target,
  arm: Arm,
  pods: string | null,
  windowMs: Ms,
): Readonly<Record<Placeholder, string>> => ({
  ...namesOf(target, arm),
  pods: pods ?? NO_PODS,
  window: `${Math.max(1, Math.ceil(windowMs / 1000))}s`,
});

/** What is asked of a measured metric instead of its value. */
type Raw = 'counters' | 'points' | null;

type Common = Pick<BoundQuery, 'metric' | 'arm' | 'replicaLabels' | 'pods'>;

const boundQuery = (spec: MetricSpec, common: Common, bind: (text: string) => string, raw: Raw): BoundQuery => {
  const isCanary = common.arm === 'canary';
  switch (spec.kind) {
    case 'counted': {
      const { requests, failures } = (isCanary ? spec.canary : null) ?? spec;
      return { ...common, kind: 'counted', requests: bind(requests), failures: bind(failures) };
    }
    case 'latency': {
      const histogram = (isCanary ? spec.canaryHistogram : null) ?? spec.histogram;
      return { ...common, kind: 'latency', histogram: bind(histogram), bound: spec.bound };
    }
    case 'measured':
      return { ...common, kind: 'measured', query: bind(spec.query), ...(raw !== null && { [raw]: true }) };
  }
};

/** The rollout that values are asked for, and when. */
interface During {
  readonly rollout: Rollout;
  readonly now: Ms;
  /** The canary may have had users before the rollout was known: what its ranges hold is its own. */
  readonly isJoined?: boolean;
}

/** Not for a range of the query's own: the scrape interval says nothing about when that is filled. */
const withTargets = (query: BoundQuery, spec: MetricSpec, bind: (text: string) => string): BoundQuery => {
  const targets =
    spec.kind === 'measured' && reachOf(spec.query) !== 'range' ? targetSelectors(spec.query).map(bind) : [];
  return query.kind === 'measured' && targets.length > 0 ? { ...query, targets } : query;
};

/** Prometheus needs up to this long to discover and scrape new pods. Later a version without series may just be idle. */
const DISCOVERY_MS: Ms = 30_000;

const needsTarget = (spec: MeasuredSpec, arm: Arm, { rollout, now }: During): boolean =>
  arm === subjectOf(rollout) &&
  spec.onNoData === 'wait' &&
  now - (rollout.stage.verifiedAt ?? rollout.stage.since) < Math.min(DISCOVERY_MS, rollout.plan.timings.noDataMs / 2) &&
  hasDefaultValue(spec.query);

const toAnalyse = (
  query: BoundQuery,
  spec: MetricSpec,
  bind: (text: string) => string,
  during: During | undefined,
): BoundQuery => {
  if (during === undefined || query.kind !== 'measured' || spec.kind !== 'measured') return query;
  const cut = during.isJoined === true ? null : cutOf(during.rollout, spec, query.arm, during.now);
  return {
    ...query,
    ...(cut !== null && { cut: { ...cut, query: bind(cut.query), earlier: cut.earlier.map(bind) } }),
    ...(needsTarget(spec, query.arm, during) && { needsTarget: true }),
    ...((spec.min ?? 0) > 0 && { failsAtZero: true }),
  };
};

/** Each metric once per arm, with the placeholders bound to that arm. */
export const bindQueries = (
  metrics: readonly MetricSpec[],
  workload: Workload,
  seen: ObjectCache,
  target: Target,
  options: { readonly windowMs: Ms; readonly arms?: readonly Arm[]; readonly raw?: Raw; readonly during?: During },
): readonly BoundQuery[] => {
  const pods = workload.podsExpression(seen, target);
  return metrics.flatMap((spec) =>
    (options.arms ?? ARMS).map((arm) => {
      const values = valuesOf(target, arm, pods[arm], options.windowMs);
      const common = {
        metric: spec.name,
        arm,
        replicaLabels: spec.replicaLabels,
        pods: workload.podsOf(seen, target, arm),
      };
      const endpoint = spec.endpoint && bindEndpoint(spec.endpoint, values);
      if (endpoint !== undefined)
        return {
          ...boundQuery(spec, common, (text) => bindText(endpoint, text, values), options.raw ?? null),
          endpoint,
        };
      if (spec.store !== undefined)
        return { ...boundQuery(spec, common, (text) => text, options.raw ?? null), store: { ...spec.store, values } };
      const bind = (text: string): string => bindPlaceholders(text, values);
      const query = withTargets(boundQuery(spec, common, bind, options.raw ?? null), spec, bind);
      return toAnalyse(query, spec, bind, options.during);
    }),
  );
};

/** An arm that sleeps has counted nothing since: where a counter is missing, no request is. */
export const counted = (sample: Sample, metrics: readonly MetricSpec[], isAsleep: boolean): Sample => {
  const { metric, arm } = sample;
  const kind = metrics.find(({ name }) => name === metric)?.kind;
  if (!isAsleep || sample.kind !== 'no-data' || kind === undefined || kind === 'measured') return sample;
  return kind === 'latency'
    ? { metric, arm, kind: 'buckets', buckets: [] }
    : { metric, arm, kind: 'counters', requests: [], failures: [] };
};

/** The inputs that this job lacks to ask these metrics, in words; null: none. */
export const lackingInputs = (source: MetricsProvider | null, metrics: readonly MetricSpec[]): string | null =>
  source === null && metrics.length > 0 ? '`prometheus` or `scrape`' : (source?.lacks?.(metrics) ?? null);
