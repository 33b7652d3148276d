// Gives the built-in metrics plain names for people. Outputs and the saved state keep names such as `http: failures`.

import { formatLoadMetricName } from './load.ts';
import type { PlannedMetric } from './planned-metric.ts';
import { isFromPreset } from './planned-metric.ts';

const LOAD_LABELS: ReadonlyMap<string, string> = new Map([
  [formatLoadMetricName('errors'), 'error rate under load'],
  [formatLoadMetricName('latency'), 'latency under load'],
  [formatLoadMetricName('size'), 'body size under load'],
]);

/** Returns the name of the entry in `metrics` that a metric comes from. */
export const getMetricEntryName = (name: string): string => name.replace(/: (?:failures|latency)$/, '');

/**
 * Returns a name such as `error rate`, or `error rate (istio)` if the plan has several metrics of that kind. A metric
 * whose query the user wrote keeps the user's name.
 */
export const getMetricLabel = (specs: readonly PlannedMetric[], name: string): string => {
  const spec = specs.find((candidate) => candidate.name === name);
  if (spec === undefined) return LOAD_LABELS.get(name) ?? name;
  if (!isFromPreset(spec)) return name;
  const label = spec.kind === 'counted' ? 'error rate' : 'latency';
  const isAmbiguous = specs.some(
    (other) =>
      other !== spec &&
      ((other.kind === spec.kind && other.judge === 'comparison') || other.name.toLowerCase() === label),
  );
  return isAmbiguous ? `${label} (${getMetricEntryName(name)})` : label;
};

const capitalise = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Returns the label for the start of a sentence or a table cell. */
export const getMetricTitle = (specs: readonly PlannedMetric[], name: string): string => {
  const label = getMetricLabel(specs, name);
  return label === name ? name : capitalise(label);
};

/** True for a preset's metric that is the only one of its kind, so that a text about it need not name it. */
export const isOnlyPresetMetricOfKind = (specs: readonly PlannedMetric[], name: string): boolean =>
  ['error rate', 'latency'].some((label) => label !== name && label === getMetricLabel(specs, name));

/** A saved verdict has only its text to go by. A text that this misses merely gets a title that it does not need. */
const OWN_SUBJECT =
  /^(?:error rate|mean latency|the canary (?:returns|served|is slow)|hardly any request|the service)\b/i;

/** Puts the metric's title before a text about it, unless the text begins by saying what was measured. */
export const withMetricTitle = (specs: readonly PlannedMetric[], name: string, text: string): string =>
  isOnlyPresetMetricOfKind(specs, name) && OWN_SUBJECT.test(text)
    ? capitalise(text)
    : `${getMetricTitle(specs, name)}: ${text}`;

/** Returns the `where` of a finding about a metric. Scripts read it from `result`, so its form is fixed. */
export const formatMetricLocation = (name: string): string => `metric "${name}"`;

/** Returns a finding's `where` as reports show it. A preset's metrics are one entry in the user's `metrics`. */
export const toConfiguredLocation = (where: string): string =>
  where.replace(/^metric "([^"]+)"$/, (_match, name: string) => formatMetricLocation(getMetricEntryName(name)));
