// Reads the result of a PromQL function or sum once per scrape, with the scrape's own timestamp.
//
// PromQL stamps a computed value with the time of its evaluation. So a subquery steps through the range, a little
// faster than the scrapes. Each step takes only the samples since the previous step, and `timestamp` gives the time of
// that scrape. Both are in one request, so that they come from the same Prometheus replica.
// https://prometheus.io/docs/prometheus/latest/querying/basics/#subquery

import type { LabelledSeries } from '../../../../base/promql/selectors.ts';
import { type Ms, ok, type Result } from '../../../../base/util/units.ts';
import type { QueryProblem, RunQuery } from '../response.ts';

type Labels = LabelledSeries['labels'];

export interface TimeRange {
  readonly from: Ms;
  readonly to: Ms;
}

export interface SubqueryStep {
  readonly stepMs: Ms;
  /** The `offset` modifier that every selector needs. */
  readonly offsetModifier: string;
}

export interface ScrapeSubquery {
  /**
   * Builds the expressions to read, whose labels must differ. The largest is last, because `or` copies its left side.
   */
  readonly buildExpressions: (step: SubqueryStep) => readonly string[];
  /** The selector whose series are counted in each scrape. */
  readonly selector: string;
  /** The selector whose samples give the time of each scrape. */
  readonly timestampSelector: string;
  readonly targetLabels: readonly string[];
  readonly stepMs: Ms;
}

export interface SubqueryResult {
  readonly series: readonly LabelledSeries[];
  /** For each scrape target, the number of the selector's series in each scrape. */
  readonly seriesCounts: readonly LabelledSeries[];
  /** The labels of the results that lack a point, because `timestampSelector` has no sample in that scrape. */
  readonly labelsWithoutTimestamp: readonly Labels[];
}

/**
 * The labels that can name the pod of a series, best first. A collector puts its own name in `pod`, and the app's in
 * one of the earlier labels.
 */
export const POD_LABELS = ['k8s_pod_name', 'kubernetes_pod_name', 'exported_pod', 'pod_name', 'pod', 'instance'];

/** Lists the labels that tell scrape targets apart. One pod may be scraped through two Services, or by two replicas. */
export const listScrapeTargetLabels = (replicaLabels: readonly string[]): readonly string[] => [
  ...new Set([...POD_LABELS, 'job', 'service', 'kubernetes_name', ...replicaLabels]),
];

export const buildLabelValuesKey = (labels: Labels, names: readonly string[]): string =>
  JSON.stringify(names.map((name) => labels[name] ?? ''));

/** Selects each series' sample in a step, and nothing if it has none. A plain selector would repeat older samples. */
export const selectSampleInStep = (selector: string, { stepMs, offsetModifier }: SubqueryStep): string =>
  `last_over_time(${selector}[${stepMs}ms]${offsetModifier})`;

export const withConstantLabel = (expression: string, label: string, value: string): string =>
  `label_replace(${expression}, "${label}", "${value}", "", "")`;

const PART_LABEL = 'canary_rollout_part';

/** True for a result of the expressions, and false for the size of a scrape. */
export const isExpressionResult = ({ labels }: LabelledSeries): boolean => labels[PART_LABEL] === undefined;

/** True for the size of a target's scrapes, if the last has fewer series than the one before. */
export const isLastScrapeSmaller = (series: LabelledSeries): boolean =>
  !isExpressionResult(series) && (series.points.at(-1)?.[1] ?? 0) < (series.points.at(-2)?.[1] ?? 0);

/**
 * VictoriaMetrics overwrites the last 30 s of a subquery, unless it ends over a step in the future (`adjustLastPoints`
 * in app/vmselect/prometheus/prometheus.go). This margin also allows for a runner whose clock is behind.
 */
const FUTURE_MARGIN_MS: Ms = 30_000;

export const fetchAtScrapeTimes = async (
  runQuery: RunQuery,
  { buildExpressions, selector, timestampSelector, targetLabels, stepMs }: ScrapeSubquery,
  { from, to }: TimeRange,
  signal: AbortSignal,
): Promise<Result<SubqueryResult, QueryProblem>> => {
  // Steps fall on multiples of their length. The offset makes the last one read at `to`, so that all requests of a poll
  // end with the same scrape.
  const end = (Math.ceil((to + FUTURE_MARGIN_MS) / stepMs) + 1) * stepMs;
  const offsetMs = Math.round(end - to);
  const step = { stepMs, offsetModifier: ` offset ${offsetMs}ms` };
  const byTarget = `by (${targetLabels.join(', ')})`;
  const parts = [
    withConstantLabel(`max ${byTarget} (timestamp(${timestampSelector}${step.offsetModifier}))`, PART_LABEL, 'time'),
    withConstantLabel(`count ${byTarget} (${selectSampleInStep(selector, step)})`, PART_LABEL, 'size'),
    ...buildExpressions(step),
  ];
  // VictoriaMetrics counts its steps from the start of the range, so the range is a whole number of them.
  const rangeMs = Math.ceil((to - from) / stepMs) * stepMs;
  const response = await runQuery(`(${parts.join(' or ')})[${rangeMs}ms:${stepMs}ms]`, end, signal);
  if (!response.ok) return response;

  const seriesByPart = Map.groupBy(response.value.series, ({ labels }) => labels[PART_LABEL]);
  const scrapeTimesByTarget = new Map<string, ReadonlyMap<Ms, number>>();
  for (const { labels, points } of seriesByPart.get('time') ?? [])
    scrapeTimesByTarget.set(buildLabelValuesKey(labels, targetLabels), new Map(points));
  const untimed = new Set<Labels>();
  const withScrapeTimes = ({ labels, points }: LabelledSeries): LabelledSeries => {
    const secondsByStep = scrapeTimesByTarget.get(buildLabelValuesKey(labels, targetLabels));
    const scrapes: (readonly [Ms, number])[] = [];
    for (const [stepAt, value] of points) {
      const at = Math.round((secondsByStep?.get(stepAt) ?? Number.NaN) * 1000);
      // A size proves a scrape in this step. `timestamp` returns an older time if its series was missing from it.
      if (Number.isNaN(at) || (labels[PART_LABEL] === 'size' && at < stepAt - offsetMs - stepMs)) untimed.add(labels);
      // Prometheus 2 includes both ends of a range, so a sample at the time of a step is also in the next step.
      else if (at > (scrapes.at(-1)?.[0] ?? from)) scrapes.push([at, value]);
    }
    return { labels, points: scrapes };
  };
  const series = (seriesByPart.get(undefined) ?? []).map(withScrapeTimes);
  const seriesCounts = (seriesByPart.get('size') ?? []).map(withScrapeTimes);
  return ok({ series, seriesCounts, labelsWithoutTimestamp: [...untimed] });
};
