import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { SeriesIndex } from '../rules/empty-selector.ts';
import type { RunQuery } from './response.ts';

/** The total time allowed for all queries that diagnose a selector. */
const DIAGNOSIS_TIMEOUT_MS: Ms = 8_000;
/**
 * How far back to search for the series of an empty selector. Failure series may exist only after an error, and even a
 * reliable service usually has one within a day.
 */
const HISTORY_RANGE = '1d';
const MAX_LABEL_VALUES = 100;
const MAX_EXAMPLE_SERIES = 3;

/**
 * Looks up a metric's series, labels and values across all workloads. It queries only counts and a few examples, never
 * all series.
 */
export const createPrometheusSeriesIndex = (runQuery: RunQuery, signal: AbortSignal): SeriesIndex => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(DIAGNOSIS_TIMEOUT_MS)]);
  const fetchSeries = async (query: string): Promise<readonly LabelledSeries[] | null> => {
    const response = await runQuery(query, null, deadline);
    // A rejected query may have matched too many series or reached too far back, so its result is unknown rather than
    // empty.
    return response.ok ? response.value.series : null;
  };
  return {
    has: async (metric, matchers) => {
      const selector = buildMetricSelector(metric, matchers);
      const currentSeries = await fetchSeries(`count(${selector})`);
      // If the lookup fails, the series are assumed to exist, so that the user's selector is not reported as wrong
      // without evidence.
      if (currentSeries === null || currentSeries.length > 0) return 'now';
      const pastSeries = await fetchSeries(`count(last_over_time(${selector}[${HISTORY_RANGE}]))`);
      if (pastSeries === null) return 'unknown';
      return pastSeries.length > 0 ? 'past' : 'never';
    },
    sampleLabels: async (metric, matchers) => {
      const series = (await fetchSeries(`topk(${MAX_EXAMPLE_SERIES}, ${buildMetricSelector(metric, matchers)})`)) ?? [];
      return new Map(series.flatMap(({ labels }) => Object.entries(labels)));
    },
    listLabelValues: async (metric, label, matchers) => {
      const countQuery = `count by (${quoteLabelNameIfNeeded(label)}) (${buildMetricSelector(metric, matchers)})`;
      const series = await fetchSeries(`topk(${MAX_LABEL_VALUES}, ${countQuery})`);
      if (series === null || series.length >= MAX_LABEL_VALUES) return null;
      return series.filter(({ labels }) => Object.hasOwn(labels, label)).flatMap(({ labels }) => labels[label] ?? []);
    },
  };
};

const buildMetricSelector = (metric: string, matchers: readonly { readonly text: string }[]): string =>
  `{${[`__name__=${JSON.stringify(metric)}`, ...matchers.map(({ text }) => text)].join(', ')}}`;

/**
 * Quotes a label name that has special characters. Only some metrics providers support quoted names, so ordinary names
 * stay unquoted.
 */
const quoteLabelNameIfNeeded = (label: string): string =>
  /^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label);
