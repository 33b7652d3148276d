import type { LabelledSeries } from '../../promql/selectors.ts';
import type { SeriesIndex } from '../../rules/metrics/empty-selector.ts';
import type { Ms } from '../../util/units.ts';
import type { RunQuery } from './response.ts';

/** For all questions about one selector together: who answers slowly is not waited for. */
const TIMEOUT_MS: Ms = 8_000;
/** Long enough for a service that seldom fails to have failed. */
const PAST = '1d';
const MOST_VALUES = 100;
const EXAMPLES = 3;

/** What the store has of a metric, whosever it is. Asks for counts and a few examples, never for all series. */
export const seriesIndexOf = (run: RunQuery, signal: AbortSignal): SeriesIndex => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const seriesOf = async (query: string): Promise<readonly LabelledSeries[] | null> => {
    const answer = await run(query, null, deadline);
    // A query that a store refuses may be one that finds too much, or looks back too far: that is not nothing.
    return answer.ok ? answer.value.series : null;
  };
  return {
    has: async (metric, matchers) => {
      const selector = selectorOf(metric, matchers);
      const now = await seriesOf(`count(${selector})`);
      // Without an answer nothing is held against the selector.
      if (now === null || now.length > 0) return 'now';
      const past = await seriesOf(`count(last_over_time(${selector}[${PAST}]))`);
      if (past === null) return 'unknown';
      return past.length > 0 ? 'past' : 'never';
    },
    labels: async (metric, matchers) => {
      const found = (await seriesOf(`topk(${EXAMPLES}, ${selectorOf(metric, matchers)})`)) ?? [];
      return new Map(found.flatMap(({ labels }) => Object.entries(labels)));
    },
    values: async (metric, label, matchers) => {
      const counted = `count by (${quoted(label)}) (${selectorOf(metric, matchers)})`;
      const found = await seriesOf(`topk(${MOST_VALUES}, ${counted})`);
      if (found === null || found.length >= MOST_VALUES) return null;
      return found.flatMap(({ labels }) => (Object.hasOwn(labels, label) ? (labels[label] ?? []) : []));
    },
  };
};

const selectorOf = (metric: string, matchers: readonly { readonly text: string }[]): string =>
  `{${[`__name__=${JSON.stringify(metric)}`, ...matchers.map(({ text }) => text)].join(', ')}}`;

/** In quotes a label may have any name, in stores that know such names. */
const quoted = (label: string): string => (/^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label));
