import type { RuleId } from '../findings/catalog/index.ts';
import { type Finding, finding } from '../findings/finding.ts';
import type { Preset, PresetVariant } from '../ports/preset.ts';
import type { MetricSpec, PresetSpec } from '../rollout/model/spec.ts';

export interface ResolvedPresets {
  /** In the order asked for, each preset replaced by its metrics; those that an error finding is about are left out. */
  readonly metrics: readonly MetricSpec[];
  readonly findings: readonly Finding[];
}

export const AUTO = 'auto';

export interface Resolved extends ResolvedPresets {
  /** The store could not be asked. */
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
      /** Of spellings that the store has, why their failures would not be seen. */
      readonly blind: readonly string[];
    }
  | { readonly kind: 'blended'; readonly preset: Preset; readonly why: string };

export const metricOf = (selector: string): string => selector.slice(0, selector.indexOf('{'));

export type Named = Pick<Preset, 'name' | 'advice'>;

export const chosenFinding = (spec: PresetSpec, { name }: Named, { requests }: PresetVariant): Finding =>
  finding(
    'preset-auto-selected',
    whereOf(spec),
    `\`preset: auto\` found \`${metricOf(requests)}\` and judges by the preset \`${name}\``,
    `write \`preset: ${name}\` to be judged by it every time`,
  );

const toPaste = ({ requests, failures }: PresetVariant): string =>
  `metrics: |\n  - name: errors\n    requests: ${requests}\n    failures: ${failures}`;

export const ownChosen = (spec: PresetSpec, variant: PresetVariant): Finding =>
  finding(
    'preset-auto-selected',
    whereOf(spec),
    `\`preset: auto\` judges by \`${metricOf(variant.requests)}\`, in which stable's pods count requests by their status`,
    `to have failures judged by it every time, write:\n${toPaste(variant)}`,
  );

const MOST_NAMED = 5;

/** null: there are none. */
export const ownUnclear = (spec: PresetSpec, counters: readonly PresetVariant[]): Resolved | null => {
  const [first] = counters;
  if (first === undefined) return null;
  const names = listed(counters.slice(0, MOST_NAMED).map(({ requests }) => metricOf(requests)));
  const message = `stable's pods count by a status in ${names}, and \`preset: auto\` cannot tell whether they answer these requests or send them`;
  return refused(
    'preset-ambiguous-counter',
    spec,
    message,
    `name the counter of those that they answer:\n${toPaste(first)}`,
    NOT_YET,
  );
};

export const onlyHalf = (spec: PresetSpec, { name }: Named, calls: 'http' | 'grpc'): Finding =>
  finding(
    'preset-one-protocol',
    whereOf(spec),
    `the preset \`${name}\` judges the ${calls === 'http' ? 'HTTP requests' : 'gRPC calls'} of these routes only`,
    `give a metric of its own for the ${calls === 'http' ? 'gRPC calls' : 'HTTP requests'}`,
  );

export const noLatency = (spec: PresetSpec, { name, advice }: Named, { histogram }: PresetVariant): Finding => {
  const missing =
    histogram === null ? 'it has no histogram' : `the store has no \`${metricOf(histogram)}\` of stable for it`;
  const message = `the preset \`${name}\` judges failures only, not latency: ${missing}`;
  return spec.bound === null
    ? finding('preset-no-latency', whereOf(spec), message, advice, { severity: 'warning' })
    : finding('preset-no-latency', whereOf(spec), `${message}, and \`bound\` is set`, advice);
};

export const notUsable = (spec: PresetSpec, presets: readonly Preset[], polled: Polled | null): Resolved => {
  if (polled === null) {
    const known = [AUTO, ...presets.map(({ name }) => name)].map((name) => `\`${name}\``).join(' ');
    return refused('preset-unknown', spec, `unknown preset \`${spec.preset}\`; known: ${known}`, null);
  }
  const { preset } = polled;
  if (polled.kind === 'blended') {
    const message = `the preset \`${preset.name}\` cannot tell the canary from stable here: ${polled.why}`;
    return refused('preset-cannot-separate', spec, message, adviceFor(preset));
  }
  const [blind] = polled.blind;
  if (blind !== undefined) {
    const message = `the store has what the preset \`${preset.name}\` counts, but not how it went: ${blind}`;
    return refused('preset-no-status', spec, message, 'give `requests` and `failures` of your own');
  }
  const message = `the store has nothing of stable for the preset \`${preset.name}\`; looked for ${listed(polled.counters)}`;
  return refused(
    'preset-no-data',
    spec,
    message,
    `${preset.advice.replace(/\.$/, '')}; \`preset: auto\` looks for all presets`,
    NOT_YET,
  );
};

const adviceFor = ({ kind, blended, advice }: Preset): string =>
  blended === null && kind === 'router' ? "use the pods' own metrics: `preset: http` or `preset: otel`" : advice;

const listed = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

export const nothingFound = (spec: PresetSpec, polled: readonly Polled[]): Resolved => {
  const counters = polled.flatMap((one) => (one.kind === 'empty' ? one.counters : []));
  const [blind] = polled.flatMap((one) => (one.kind === 'empty' ? one.blind : []));
  const blended = polled.flatMap((one) => (one.kind === 'blended' ? [one] : []));
  const unable = [...new Set(blended.map(({ why }) => why))].map(
    (why) => `${listed(blended.filter((one) => one.why === why).map(({ preset }) => preset.name))}: ${why}`,
  );
  const message = [
    '`preset: auto` found nothing of stable in the store that it could judge by',
    ...(blind === undefined ? [] : [`there are requests, but not how they went: ${blind}`]),
    ...(unable.length === 0 ? [] : [`these cannot tell the versions apart here: ${unable.join('; ')}`]),
  ].join('; ');
  const names = counters.length === 0 ? '' : `; looked for ${listed([...new Set(counters)])}`;
  const advice = `see that stable gets requests and is scraped, and that its series have the labels \`namespace\` and \`pod\`, or give \`requests\` and \`failures\` of your own${names}`;
  if (blind !== undefined) return refused('preset-no-status', spec, message, advice);
  return refused('preset-no-data', spec, message, advice, counters.length > 0 ? NOT_YET : {});
};
