// Adds the sources that nobody asked for. Without `metrics`, that is every source that the run can reach. A team's list
// gets what it lacks to stop a canary that fails or drops requests. An added source never causes a finding.

import type { EvidenceSpec, MetricSource, PresetSpec } from '../../base/model/metric-spec.ts';
import { DEFAULT_REPLICA_LABELS } from '../../base/model/metric-spec.ts';
import type { PlannedCounter, PlannedMetric } from '../../base/model/planned-metric.ts';
import { canAnswer, isDetectingHangs } from '../../base/model/planned-metric.ts';
import { findFailureLimit } from '../../base/model/query-gate.ts';
import { countsOnlySomeRequests } from '../../base/model/query-value.ts';
import type { Signal } from '../../base/model/signals.ts';
import type { Spec } from '../../base/model/spec.ts';
import { hasStickySessions } from '../../base/model/sticky.ts';
import type { Target } from '../../base/model/target.ts';
import type { ProviderCheckResult } from '../../base/ports/metrics-provider.ts';
import { parseAggregatedRatio } from '../../base/promql/counter-ratios.ts';
import {
  hasVersionPlaceholder,
  listExpressionSelectors,
  parsePromql,
  type SelectorExpression,
} from '../../base/promql/expression.ts';
import { isStatusLabel } from '../../base/promql/statuses.ts';
import { ALL_TRAFFIC } from '../../base/util/units.ts';
import { classifyWork } from '../queries/counted-work.ts';
import { AUTO_PRESET } from './preset-findings.ts';
import { resolvePresetMetric } from './resolve-metrics.ts';

/** The metrics of one source, with the provider's intervals for them. */
export interface FoundSource {
  readonly drafts: readonly EvidenceSpec[];
  readonly check: ProviderCheckResult;
}

export interface SourceSearch {
  readonly spec: Spec;
  readonly target: Target;
  /** The team's metrics that can be used. */
  readonly listed: readonly PlannedMetric[];
  /** The team's metrics whose counters several workers share. */
  readonly unusable: readonly PlannedMetric[];
  /** Returns a source's metrics with these settings, or null if it has no usable counts of stable's requests. */
  readonly findSource: (source: AddedSource, settings: PresetSpec) => Promise<FoundSource | null>;
}

export type AddedSource = Extract<MetricSource, 'router' | 'app' | 'pods' | 'access-log'>;

/** True if `metrics` has an entry. `preset: logs` and `preset: pods` are kept with the analysis settings. */
export const hasMetricsList = ({ metrics, analysis }: Spec): boolean =>
  metrics.length > 0 || analysis.logs !== undefined || analysis.podsMode !== undefined;

const findAutoPreset = ({ metrics }: Spec): PresetSpec | undefined =>
  metrics.filter((metric) => metric.kind === 'preset').find(({ preset, dryRun }) => preset === AUTO_PRESET && !dryRun);

/** False if there is nothing to compare, or if the team only tries its metrics out. */
export const canAddSources = ({ spec, target }: SourceSearch): boolean => {
  const firstWeight = spec.steps.find(({ weight }) => weight > 0)?.weight;
  const hasReference = firstWeight !== ALL_TRAFFIC || target.selectors !== undefined;
  const isTryingOut = spec.metrics.length > 0 && spec.metrics.every(({ dryRun }) => dryRun);
  return target.service !== null && hasReference && !isTryingOut && !spec.skipsAnalysis;
};

/** Returns the counters behind a metric, if they cover all of the service's requests or jobs. */
const findWholeCounter = (metric: PlannedMetric): PlannedCounter | null => {
  const counter = metric.kind === 'measured' ? metric.replacement : metric;
  if (counter === undefined || counter.dryRun || countsOnlySomeRequests(counter)) return null;
  return counter.work !== 'other' || counter.source === 'vendor' || counter.source === 'endpoint' ? counter : null;
};

/** Labels that say whose series they are. Any other label may select a route or a dependency. */
const OWNER_LABEL_PATTERN = /^(?:(?:kubernetes_|exported_)?namespace|job|app|service|container|cluster|reporter)$/;

const selectsAllRequests = ({ text, matchers }: SelectorExpression, target: Target): boolean =>
  classifyWork(text, [], target) === 'requests' &&
  matchers.every(
    (matcher) =>
      matcher.operator.startsWith('!') ||
      hasVersionPlaceholder(matcher) ||
      isStatusLabel(matcher.label) ||
      OWNER_LABEL_PATTERN.test(matcher.label),
  );

/** Returns the share of all the service's requests that a query lets fail, if its provider computes that ratio. */
const findAcceptedFailureRatio = (metric: PlannedMetric, target: Target): number | null => {
  if (metric.kind !== 'measured' || metric.dryRun || !canAnswer(metric, 'success')) return null;
  const expression = parsePromql(metric.query);
  if (!listExpressionSelectors(expression).every((selector) => selectsAllRequests(selector, target))) return null;
  const ratio = parseAggregatedRatio(expression);
  if (ratio?.numeratorOutcome == null) return null;
  const [none, all] = ratio.valueRange;
  const [healthy, broken] = ratio.numeratorOutcome === 'failures' ? [none, all] : [all, none];
  return findFailureLimit({ offset: healthy, factor: broken - healthy }, metric);
};

type ErrorLimits = Pick<PresetSpec, 'ceiling' | 'floor' | 'slo'>;

/** A query's threshold is both limits: the team accepts any rate below it, and none above it. */
const findErrorLimits = (metrics: readonly PlannedMetric[], target: Target): ErrorLimits | null => {
  for (const counter of metrics.map(findWholeCounter)) {
    if (counter?.kind !== 'counted' || counter.work !== 'requests') continue;
    if (counter.judge === 'comparison') return { ceiling: counter.ceiling, floor: counter.floor, slo: counter.slo };
    const { formula } = counter.gate;
    const limit = formula.statistic === 'failure-ratio' ? findFailureLimit(formula, counter.gate) : null;
    if (limit !== null) return { ceiling: limit, floor: limit, slo: null };
  }
  // Another query may be about the worst pod, so its threshold is no ceiling for the whole service.
  const floors = metrics.flatMap((metric) => findAcceptedFailureRatio(metric, target) ?? []);
  return floors.length === 0 ? null : { ceiling: null, floor: Math.min(...floors), slo: null };
};

/** An added source obeys the team's opt-outs, and does not overrule what the team counts as a failure. */
const listDisabledChecks = ({ spec, target, listed, unusable }: SourceSearch): readonly Signal[] => {
  const entries = spec.metrics.filter(({ dryRun }) => !dryRun);
  const disabled = new Set(entries.flatMap(({ disabledChecks = [] }) => disabledChecks));
  // Hangs stay checked while any of the team's metrics checks them.
  const metrics = [...listed, ...unusable];
  if (metrics.some((metric) => isDetectingHangs(findWholeCounter(metric) ?? metric) && !metric.dryRun))
    disabled.delete('unanswered');
  if (entries.length === 0 || entries.some(({ kind }) => kind === 'preset')) return [...disabled];

  if (metrics.some((metric) => canAnswer(metric, 'success'))) disabled.add('client-errors');
  // One impatient client may stay on the canary with sticky sessions.
  if (hasStickySessions(target)) disabled.add('unanswered');
  return [...disabled];
};

const buildSettings = (search: SourceSearch): PresetSpec => ({
  kind: 'preset',
  preset: AUTO_PRESET,
  name: AUTO_PRESET,
  onNoData: 'ignore',
  dryRun: false,
  replicaLabels: search.spec.metrics[0]?.replicaLabels ?? DEFAULT_REPLICA_LABELS,
  disabledChecks: listDisabledChecks(search),
  bound: null,
  ...(findErrorLimits([...search.listed, ...search.unusable], search.target) ?? {
    ceiling: null,
    floor: null,
    slo: null,
  }),
});

/** True if the list stops a canary that fails requests, and one that drops them unless the team has turned that off. */
const doesListCoverFailures = ({ listed }: SourceSearch, { disabledChecks = [] }: PresetSpec): boolean => {
  const whole = listed.filter((metric) => findWholeCounter(metric) !== null);
  const queries = listed.filter(({ kind, dryRun }) => kind === 'measured' && !dryRun);
  const hasShare = whole.some((metric) => canAnswer(findWholeCounter(metric) ?? metric, 'share'));
  const hasSuccess = [...whole, ...queries].some((metric) => canAnswer(metric, 'success'));
  return hasSuccess && (hasShare || disabledChecks.includes('unanswered'));
};

/** A preset names its source even as a dry run, which is how a team keeps that source from deciding. */
const isSourceListed = ({ listed }: SourceSearch, source: MetricSource): boolean =>
  listed.some(
    (metric) =>
      metric.source === source &&
      canAnswer(metric, 'success') &&
      (metric.origin === 'preset' || findWholeCounter(metric) !== null),
  );

/** Returns the sources to add, the most complete first. */
const findSources = async (search: SourceSearch, settings: PresetSpec): Promise<readonly FoundSource[]> => {
  const { spec } = search;
  const sources: FoundSource[] = [];
  const add = async (source: AddedSource): Promise<boolean> => {
    const found = isSourceListed(search, source) ? null : await search.findSource(source, settings);
    if (found !== null) sources.push(found);
    return found !== null;
  };
  const lacksFailures = (): boolean => sources.length === 0 && !doesListCoverFailures(search, settings);

  const hasRouter = (await add('router')) || isSourceListed(search, 'router');
  if (!hasMetricsList(spec) || findAutoPreset(spec) !== undefined || lacksFailures()) {
    const hasApp = (await add('app')) || isSourceListed(search, 'app') || search.unusable.length > 0;
    if (!hasApp) await add('pods');
  }
  // A young stable does not show yet whether its workers share the counters, so those need a reserve.
  const needsReserve = !hasRouter && (isSourceListed(search, 'app') || isSourceListed(search, 'pods'));
  const asksForLogs = !hasMetricsList(spec) || spec.analysis.logs?.dryRun === false;
  if (asksForLogs || needsReserve || lacksFailures()) await add('access-log');
  return sources;
};

export interface AddedSources {
  readonly metrics: readonly PlannedCounter[];
  readonly checks: readonly ProviderCheckResult[];
}

/**
 * Returns the metrics of the added sources. The first source takes the place of the team's unusable request metrics,
 * and then needs data as they did.
 */
export const addSources = async (search: SourceSearch): Promise<AddedSources> => {
  const { spec, listed, unusable } = search;
  if (!canAddSources(search)) return { metrics: [], checks: [] };
  const settings = buildSettings(search);
  const sources = await findSources(search, settings);

  const auto = findAutoPreset(spec);
  const replaced = unusable.filter(({ dryRun }) => !dryRun);
  const needsStandIn = replaced.length > 0 && !doesListCoverFailures(search, settings);
  const metrics: PlannedCounter[] = [];
  for (const [index, { drafts }] of sources.entries()) {
    const isStandIn = needsStandIn && index === 0;
    // With `bound`, the team has said which requests are too slow, and another histogram may lack that bucket.
    const hasLatency =
      !hasMetricsList(spec) || auto?.bound === null || (isStandIn && replaced.some(({ kind }) => kind !== 'counted'));
    for (const draft of drafts) {
      const isTaken = [...listed, ...metrics].some(({ name }) => name === draft.name);
      if (isTaken || (draft.kind === 'latency' && !hasLatency)) continue;
      if (isStandIn)
        metrics.push(resolvePresetMetric({ ...draft, onNoData: replaced[0]?.onNoData ?? 'wait' }, 'preset'));
      else metrics.push(resolvePresetMetric(draft, 'added'));
    }
  }
  return { metrics, checks: sources.map(({ check }) => check) };
};

/** The team chose its ceiling for other counts. Where stable is near it in these, only the comparison decides. */
export const withoutCeilingNearStable = (metric: PlannedCounter): PlannedCounter => {
  const [stableRatio = 1] = metric.signals?.baselineFailureRatios ?? [];
  const isNear = metric.origin === 'added' && metric.ceiling !== null && 2 * stableRatio > metric.ceiling;
  return isNear ? { ...metric, ceiling: null, slo: null } : metric;
};
