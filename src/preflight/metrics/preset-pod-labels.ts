// Adapts presets to the labels under which a scrape configuration stores a pod's name and namespace.

import type { Preset, PresetVariant } from '../../base/ports/preset.ts';
import { getSelectorMetricName } from './preset-findings.ts';

/** The label matchers with which presets select a version's pods. */
const STANDARD_POD_MATCHERS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
/**
 * Alternative label names for a pod and its namespace. The first pair comes from the most widely copied scrape
 * configuration, and from Flagger's Prometheus chart (templates/prometheus.yaml). The second appears when one metrics
 * endpoint reports on many pods, as a collector does: https://github.com/prometheus-community/helm-charts/issues/1368
 */
const ALTERNATIVE_POD_MATCHERS = [
  'kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"',
  'exported_namespace="{{namespace}}", exported_pod=~"{{pods}}"',
];

/** All known pod label matchers, including those of the OpenTelemetry Collector and of custom scrape configurations. */
export const ALL_POD_MATCHERS: readonly string[] = [
  STANDARD_POD_MATCHERS,
  ...ALTERNATIVE_POD_MATCHERS,
  'k8s_namespace_name="{{namespace}}", k8s_pod_name=~"{{pods}}"',
  'namespace="{{namespace}}", pod_name=~"{{pods}}"',
];

interface AlternativePodLabels {
  readonly podMatchers: string;
  /**
   * A selector for the request counters of all presets, with these alternative pod labels. If this one query finds
   * nothing, the presets need not be queried one by one.
   */
  readonly anyCounterSelector: string;
}

const listPresetVariantsWithStandardPodLabels = ({ variants }: Preset): readonly PresetVariant[] =>
  variants.filter(({ requests }) => requests.includes(STANDARD_POD_MATCHERS));

/** Lists the alternative labels under which the metrics provider may store stable's pods. */
export const listAlternativePodLabels = (presets: readonly Preset[]): readonly AlternativePodLabels[] => {
  const names = [
    ...new Set(
      presets.flatMap(listPresetVariantsWithStandardPodLabels).map(({ requests }) => getSelectorMetricName(requests)),
    ),
  ];
  if (names.length === 0) return [];
  return ALTERNATIVE_POD_MATCHERS.map((podMatchers) => ({
    podMatchers,
    anyCounterSelector: `{__name__=~"${names.join('|')}", ${podMatchers}}`,
  }));
};

/** Returns the pod-based presets, with the standard pod labels replaced by these alternative ones. */
export const withAlternativePodLabels = (
  presets: readonly Preset[],
  { podMatchers }: AlternativePodLabels,
): readonly Preset[] => {
  const relabelVariant = ({ requests, failures, histogram, ...rest }: PresetVariant): PresetVariant => ({
    ...rest,
    requests: requests.replace(STANDARD_POD_MATCHERS, podMatchers),
    failures: failures.replace(STANDARD_POD_MATCHERS, podMatchers),
    histogram: histogram?.replace(STANDARD_POD_MATCHERS, podMatchers) ?? null,
  });
  return presets
    .map((preset) => ({ ...preset, variants: listPresetVariantsWithStandardPodLabels(preset).map(relabelVariant) }))
    .filter(({ variants }) => variants.length > 0);
};
