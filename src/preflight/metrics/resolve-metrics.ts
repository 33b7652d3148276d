// Resolves each metric once: where its counts come from, what judges them, and which questions it can answer.

import type { EvidenceSpec, MeasuredSpec, MetricSource, MetricSpec } from '../../base/model/metric-spec.ts';
import type { PlannedCounter, PlannedMetric, PlannedQuery, Question } from '../../base/model/planned-metric.ts';
import { selectsSomeRoutes } from '../../base/model/query-value.ts';
import { isPresetCheckEnabled, listChecksOffForOwnMetric } from '../../base/model/signals.ts';
import { listExpressionSelectors, parsePromql } from '../../base/promql/expression.ts';
import { classifyStatusMatcher } from '../../base/promql/statuses.ts';
import { computeRequestRate } from '../../core/analysis/history.ts';
import { classifyWork } from '../queries/counted-work.ts';
import type { SeriesLabels, StableIdentity } from '../queries/scope.ts';
import { findStablePodLabel, isSidecarMetric } from '../queries/scope.ts';
import type { StableSamples } from './calibrate-metrics.ts';
import { findMetricSample, listStableSeriesLabels } from './calibrate-metrics.ts';
import { getSelectorMetricName } from './preset-findings.ts';
import { EMPTY_SIGNALS } from './preset-metrics.ts';
import { findPodLabel } from './preset-signals.ts';

export interface ResolveContext extends StableIdentity {
  readonly samples: StableSamples;
  /** The names of the counters and histograms that the routers' presets read. */
  readonly routerMetricNames: ReadonlySet<string>;
  /** True with `load`. The team's own selectors may count its requests, which do not add up like those of users. */
  readonly hasGeneratedLoad: boolean;
}

export const getMainSelector = (metric: EvidenceSpec): string =>
  metric.kind === 'counted' ? metric.requests : metric.histogram;

/** Resolves a metric that a preset has built. */
export const resolvePresetMetric = (draft: EvidenceSpec, origin: 'preset' | 'added'): PlannedCounter => {
  const questions: Question[] = [draft.kind === 'counted' ? 'success' : 'speed'];
  if (draft.kind === 'counted' && isPresetCheckEnabled(draft.signals, 'unanswered')) questions.push('share');
  const source = draft.source ?? (findPodLabel(getMainSelector(draft)) === null ? 'router' : 'app');
  return { ...draft, origin, source, work: 'requests', questions, judge: 'comparison' };
};

const findExternalSource = ({ provider, metricEndpoint }: MetricSpec): MetricSource | null => {
  if (provider !== undefined) return 'vendor';
  return metricEndpoint === undefined ? null : 'endpoint';
};

const findSeriesSource = (selector: string, series: readonly SeriesLabels[], context: ResolveContext): MetricSource => {
  if (context.routerMetricNames.has(getSelectorMetricName(selector))) return 'router';
  return isSidecarMetric(selector) || findStablePodLabel(series, context) === null ? 'prometheus' : 'app';
};

/** Resolves the team's own counters or histogram, or those behind a recognised query. */
const resolveOwnMetric = (draft: EvidenceSpec, context: ResolveContext): PlannedCounter => {
  const { gate, disabledChecks = [], ...metric } = draft;
  const selector = getMainSelector(draft);
  const series = listStableSeriesLabels(context.samples, draft);
  const source = findExternalSource(draft) ?? findSeriesSource(selector, series, context);
  const questions: Question[] = [draft.kind === 'counted' ? 'success' : 'speed'];
  let work = source === 'vendor' ? 'other' : classifyWork(selector, series, context.target);

  if (gate !== undefined) {
    // A query about some routes counts requests too, which are told from probes.
    if (draft.signals !== undefined) work = 'requests';
    else if (work === 'requests') work = 'other';
    const judge = gate.flaw === undefined ? 'thresholds' : 'both';
    return { ...metric, origin: 'query', source, work, questions, judge, gate };
  }

  if (work === 'requests' && context.hasGeneratedLoad) work = 'other';
  const counters = { ...metric, origin: 'counters', source, work, questions, judge: 'comparison' } as const;
  if (work !== 'requests' || (source !== 'app' && source !== 'router')) return counters;
  const podLabel = source === 'app' ? findStablePodLabel(series, context) : null;
  return {
    ...counters,
    signals: { ...EMPTY_SIGNALS, podLabel, disabledChecks: listChecksOffForOwnMetric(disabledChecks) },
  };
};

const resolveQuery = (draft: MeasuredSpec, context: ResolveContext): PlannedQuery => {
  const { replacement, disabledChecks: _checks, suspectedMistakes: _mistakes, ...query } = draft;
  const source = findExternalSource(draft) ?? 'prometheus';
  const selectors = source === 'prometheus' ? listExpressionSelectors(parsePromql(draft.query)) : [];
  const selectsStatuses = selectors.some(({ matchers }) =>
    matchers.some((each) => classifyStatusMatcher(each) !== null),
  );
  const questions: Question[] = selectsStatuses ? ['success'] : [];
  const resolved = { ...query, origin: 'query', source, work: 'other', questions, judge: 'thresholds' } as const;
  if (replacement === undefined) return resolved;
  // A replacement may never be used, so it is never the only metric that answers for the canary's share.
  const counters = resolveOwnMetric(replacement, context);
  return { ...resolved, replacement: mayAnswerShare(counters, draft) ? withShareQuestion(counters) : counters };
};

/** A good version may do less of a query's other work, such as database queries. */
const mayAnswerShare = (metric: PlannedCounter, { disabledChecks, ...draft }: MetricSpec): boolean => {
  const signals = draft.kind === 'measured' ? undefined : draft.signals;
  const isTurnedOff = [disabledChecks, signals?.disabledChecks].some((checks) => checks?.includes('unanswered'));
  return !isTurnedOff && (metric.origin === 'counters' || metric.work !== 'other');
};

const withShareQuestion = (metric: PlannedCounter): PlannedCounter => ({
  ...metric,
  questions: [...metric.questions, 'share'],
});

/** An error ratio also shows the clients that gave up, so a latency needs this many times its requests to be chosen. */
const ERROR_RATIO_PREFERENCE = 2;

/** Chooses the one own metric whose counts are compared with the weight. A second would repeat each of its rechecks. */
const chooseShareMetric = (candidates: readonly PlannedCounter[], { samples }: ResolveContext) => {
  const rank = (metric: PlannedCounter): number => {
    const rate = computeRequestRate(findMetricSample(samples.history, metric)) ?? 1;
    return rate * (metric.kind === 'counted' ? ERROR_RATIO_PREFERENCE : 1);
  };
  const isOtherWork = ({ work }: PlannedCounter): number => Number(work === 'other');
  return candidates
    .filter((metric) => !metric.dryRun && (metric.origin === 'counters' || !selectsSomeRoutes(metric)))
    .toSorted((a, b) => isOtherWork(a) - isOtherWork(b) || rank(b) - rank(a))[0];
};

/** Resolves the entries of the team's list, once its presets are expanded and its queries are recognised. */
export const resolveListedMetrics = (
  drafts: readonly MetricSpec[],
  context: ResolveContext,
): readonly PlannedMetric[] => {
  const metrics: PlannedMetric[] = [];
  const shareCandidates: PlannedCounter[] = [];
  for (const draft of drafts) {
    if (draft.kind === 'measured') metrics.push(resolveQuery(draft, context));
    else if (draft.gate === undefined && draft.signals !== undefined)
      metrics.push(resolvePresetMetric(draft, 'preset'));
    else {
      const metric = resolveOwnMetric(draft, context);
      metrics.push(metric);
      if (mayAnswerShare(metric, draft)) shareCandidates.push(metric);
    }
  }

  const hasPreset = metrics.some(({ origin, dryRun }) => origin === 'preset' && !dryRun);
  const chosen = hasPreset ? undefined : chooseShareMetric(shareCandidates, context);
  // A query about some routes also notices when the canary stops answering on them.
  const answering = shareCandidates.filter(
    (metric) => metric === chosen || (metric.origin === 'query' && selectsSomeRoutes(metric)),
  );
  return metrics.map((metric) =>
    metric.kind !== 'measured' && answering.includes(metric) ? withShareQuestion(metric) : metric,
  );
};
