import { type Finding, finding } from '../../findings/finding.ts';
import {
  type LabelledSeries,
  readSelector,
  type Selector,
  type SelectorText,
  selectorsIn,
} from '../../promql/selectors.ts';
import { selectsServerErrors } from '../../promql/statuses.ts';
import { mayBeEmpty, withoutFailures } from '../../promql/zero-fill.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import {
  checkEmptySelector,
  type Diagnosis,
  emptyFailures,
  isError,
  joined,
  NOTHING,
} from '../../rules/metrics/empty-selector.ts';
import { codeOf, whereOf } from '../../rules/metrics/shown.ts';
import type { RunQuery } from './response.ts';
import { seriesIndexOf } from './series-index.ts';

const read = (text: string): Selector | null => {
  const selector = readSelector(text);
  return selector.ok ? selector.value : null;
};

/** Why stable has no series of `failures` while it has some of `requests`, if that is more than that nothing failed. */
export const checkEmptyFailures = async (
  run: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
): Promise<Diagnosis> => {
  const [requests, failures] = [read(query.requests), read(query.failures)];
  if (requests === null || failures === null) return NOTHING;
  return checkEmptySelector(seriesIndexOf(run, signal), emptyFailures(query.metric, failures, requests));
};

/**
 * Alerts have series while they are active, each with the labels of its own rule:
 * https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/#inspecting-alerts-during-runtime
 */
const ALERTS: readonly (string | null)[] = ['ALERTS', 'ALERTS_FOR_STATE'];

/** The same of an expression that has a value all the same: `or vector(0)` or a comparison hides what is not there. */
export const checkEmptySelectors = async (
  run: RunQuery,
  query: BoundQuery & { readonly kind: 'measured' },
  without: readonly SelectorText[],
  signal: AbortSignal,
): Promise<Diagnosis> => {
  const texts = without.map(({ text }) => text);
  const others = selectorsIn(query.query).flatMap(({ text }) => (texts.includes(text) ? [] : (read(text) ?? [])));
  const seriesIndex = seriesIndexOf(run, signal);
  const found = texts.map(async (text) => {
    const selector = mayBeEmpty(query.query, text, () => false) ? null : read(text);
    if (selector === null || ALERTS.includes(selector.metric)) return NOTHING;
    const what = `${codeOf(`${selector.metric}{…}`)} of the query`;
    return checkEmptySelector(seriesIndex, {
      metric: query.metric,
      what,
      effect: 'the query goes without it',
      selector,
      others,
    });
  });
  const results = await Promise.all(found);
  const canMatch = ({ text }: SelectorText): boolean => results[texts.indexOf(text)]?.findings.some(isError) !== true;
  const isFallback = (part: string): boolean => !IS_ZERO.test(part) && selectorsIn(part).some(canMatch);
  return joined(results.filter((_, index) => !mayBeEmpty(query.query, texts[index] ?? '', isFallback)));
};

/** `0 * sum(…)`: it fills in what is not there, as `vector(0)` does, and says nothing else. */
const IS_ZERO = /^[(\s]*0\s*\*|\*\s*0[)\s]*$/;

/**
 * Selectors of failures that nothing fills in, nor can be. Stable has such series because it failed; a new version that never does
 * gives no value, and would be rolled back for it. Series at zero are there from the beginning, on the canary too.
 */
export const onlyFailures = (
  query: BoundQuery & { readonly kind: 'measured' },
  series: readonly { readonly selector: SelectorText; readonly found: readonly LabelledSeries[] }[],
): readonly Finding[] => {
  const filled = withoutFailures(query.query)?.selectors ?? [];
  const open = series.filter(
    ({ selector, found }) =>
      found.length > 0 &&
      !filled.includes(selector.text) &&
      found.every(({ points }) => (points.at(-1)?.[1] ?? 0) > 0) &&
      read(selector.text)?.matchers.some(selectsServerErrors) === true &&
      !mayBeEmpty(query.query, selector.text, () => true),
  );
  return open.map(({ selector }) =>
    finding(
      'query-failures-only',
      whereOf(query),
      `${codeOf(`${selector.metric}{…}`)} of the query selects failures only. A new version that never fails has none, so the query gives no value for it, and that is no pass.`,
      'Fill it in: `(… or vector(0))`.',
    ),
  );
};
