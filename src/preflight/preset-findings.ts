import type { RuleId } from '../findings/catalog/index.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { sentence } from '../findings/sentence.ts';
import type { Preset, PresetVariant } from '../ports/preset.ts';
import type { MetricSpec, PresetSpec } from '../rollout/model/spec.ts';

export interface ResolvedPresets {
  /** In the order asked for, each preset replaced by its metrics; those that an error finding is about are left out. */
  readonly metrics: readonly MetricSpec[];
  readonly findings: readonly Finding[];
}

export const AUTO = 'auto';

export interface Resolved extends ResolvedPresets {
  /** The metrics provider could not be queried. */
  readonly isUnreachable: boolean;
}

const refused = (
  rule: RuleId,
  spec: PresetSpec,
  message: string,
  advice: string | null,
  more: Pick<Finding, 'passes'> = {},
): Resolved => ({
  metrics: [],
  findings: [finding(rule, whereOf(spec), message, advice, more)],
  isUnreachable: false,
});

/** The next scrapes may bring the series. */
const NOT_YET = { passes: 'perhaps' } as const;

export const whereOf = ({ name }: { readonly name: string }): string => `metric "${name}"`;

export type Polled =
  | {
      readonly kind: 'empty';
      readonly preset: Preset;
      readonly counters: readonly string[];
      /** For each variant that has series, why its failures would be invisible. */
      readonly blind: readonly string[];
    }
  | { readonly kind: 'blended'; readonly preset: Preset; readonly why: string };

export const metricOf = (selector: string): string => selector.slice(0, selector.indexOf('{'));

export type Named = Pick<Preset, 'name' | 'advice'>;

export const chosenFinding = (spec: PresetSpec, { name }: Named, { requests }: PresetVariant): Finding =>
  finding(
    'preset-auto-selected',
    whereOf(spec),
    `\`preset: auto\` found \`${metricOf(requests)}\` and selected the \`${name}\` preset.`,
    `Set \`preset: ${name}\` to pin it.`,
  );

const toPaste = ({ requests, failures }: PresetVariant): string =>
  `metrics: |\n  - name: errors\n    requests: ${requests}\n    failures: ${failures}`;

export const ownChosen = (spec: PresetSpec, variant: PresetVariant): Finding =>
  finding(
    'preset-auto-selected',
    whereOf(spec),
    `\`preset: auto\` selected \`${metricOf(variant.requests)}\`, which counts stable's requests by status code.`,
    `To pin the error rate to this counter, set:\n${toPaste(variant)}`,
  );

const MOST_NAMED = 5;

/** null: there are none. */
export const ownUnclear = (spec: PresetSpec, counters: readonly PresetVariant[]): Resolved | null => {
  const [first] = counters;
  if (first === undefined) return null;
  const names = listed(counters.slice(0, MOST_NAMED).map(({ requests }) => metricOf(requests)));
  const message = `Stable's pods expose counters with a status label (${names}), but \`preset: auto\` cannot determine whether they count incoming or outgoing requests.`;
  return refused(
    'preset-ambiguous-counter',
    spec,
    message,
    `Specify the counter for incoming requests:\n${toPaste(first)}`,
    NOT_YET,
  );
};

export const onlyHalf = (spec: PresetSpec, { name }: Named, calls: 'http' | 'grpc'): Finding =>
  finding(
    'preset-one-protocol',
    whereOf(spec),
    `The \`${name}\` preset analyses only the ${calls === 'http' ? 'HTTP requests' : 'gRPC calls'} on these routes.`,
    `Add a separate metric for the ${calls === 'http' ? 'gRPC calls' : 'HTTP requests'}.`,
  );

export const noLatency = (spec: PresetSpec, { name, advice }: Named, { histogram }: PresetVariant): Finding => {
  const missing =
    histogram === null
      ? 'the preset has no histogram'
      : `the metrics provider has no \`${metricOf(histogram)}\` series for stable`;
  const message = `The \`${name}\` preset analyses error rate but not latency: ${missing}`;
  return spec.bound === null
    ? finding('preset-no-latency', whereOf(spec), `${message}.`, advice, { severity: 'warning' })
    : finding('preset-no-latency', whereOf(spec), `${message}. \`bound\` requires a latency histogram.`, advice);
};

export const notUsable = (spec: PresetSpec, presets: readonly Preset[], polled: Polled | null): Resolved => {
  if (polled === null) {
    const known = [AUTO, ...presets.map(({ name }) => name)].map((name) => `\`${name}\``).join(' ');
    return refused('preset-unknown', spec, `Unknown preset \`${spec.preset}\`. Available presets: ${known}`, null);
  }
  const { preset } = polled;
  if (polled.kind === 'blended') {
    const message = `The \`${preset.name}\` preset cannot distinguish canary from stable here: ${polled.why}.`;
    return refused('preset-cannot-separate', spec, message, adviceFor(preset));
  }
  const [blind] = polled.blind;
  if (blind !== undefined) {
    const message = `The metrics provider has request counts for the \`${preset.name}\` preset, but no usable status: ${blind}.`;
    return refused('preset-no-status', spec, message, 'Define a metric with your own `requests` and `failures`.');
  }
  const message = `The metrics provider has no series of stable for the \`${preset.name}\` preset. Looked for ${listed(polled.counters)}.`;
  return refused(
    'preset-no-data',
    spec,
    message,
    `${sentence(preset.advice)} \`preset: auto\` tries all presets.`,
    NOT_YET,
  );
};

const adviceFor = ({ kind, blended, advice }: Preset): string =>
  blended === null && kind === 'router' ? "Use the pods' own metrics with `preset: http` or `preset: otel`." : advice;

const listed = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

export const nothingFound = (spec: PresetSpec, polled: readonly Polled[]): Resolved => {
  const counters = polled.flatMap((one) => (one.kind === 'empty' ? one.counters : []));
  const [blind] = polled.flatMap((one) => (one.kind === 'empty' ? one.blind : []));
  const blended = polled.flatMap((one) => (one.kind === 'blended' ? [one] : []));
  const unable = [...new Set(blended.map(({ why }) => why))].map(
    (why) => `${listed(blended.filter((one) => one.why === why).map(({ preset }) => preset.name))}: ${why}`,
  );
  const message = [
    '`preset: auto` found no usable request metrics for stable',
    ...(blind === undefined ? [] : [`request counts exist, but without a usable status: ${blind}`]),
    ...(unable.length === 0 ? [] : [`these presets cannot distinguish the versions here: ${unable.join('; ')}`]),
  ]
    .map(sentence)
    .join(' ');
  const names = counters.length === 0 ? '' : ` Looked for ${listed([...new Set(counters)])}.`;
  const advice = `Check that stable receives traffic and is scraped, and that its series have \`namespace\` and \`pod\` labels. Otherwise, define a metric with your own \`requests\` and \`failures\`.${names}`;
  if (blind !== undefined) return refused('preset-no-status', spec, message, advice);
  return refused('preset-no-data', spec, message, advice, counters.length > 0 ? NOT_YET : {});
};
