// Looks for stable's requests in one source that nobody asked for.

import { hasErrors } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import type { EvidenceSpec, MetricSpec, PresetSpec } from '../../base/model/metric-spec.ts';
import type { ProvidersSpec } from '../../base/model/providers-spec.ts';
import type { BoundQuery } from '../../base/model/sample.ts';
import type { Target } from '../../base/model/target.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import type { Preset } from '../../base/ports/preset.ts';
import type { Ms } from '../../base/util/units.ts';
import { ok, problem } from '../../base/util/units.ts';
import { areCountersShared } from '../../core/analysis/history.ts';
import { draftAccessLogMetrics } from './access-log.ts';
import type { AddedSource, FoundSource } from './add-sources.ts';
import { createSeriesLookupBySelector } from './app-counters.ts';
import type { StableSamples } from './calibrate-metrics.ts';
import { findMetricSample } from './calibrate-metrics.ts';
import type { MetricProbe } from './presets.ts';
import { resolvePresets } from './presets.ts';
import type { MetricsCheckInput } from './validate-metrics.ts';

/** The ways to ask the provider about stable. */
export interface StableReader {
  readonly input: MetricsCheckInput;
  readonly provider: MetricsProvider;
  readonly target: Target;
  readonly cache: ObjectCache;
  /** The presets, adapted to the routes. */
  readonly presets: readonly Preset[];
  readonly bind: (metrics: readonly MetricSpec[], minWindowMs?: Ms) => readonly BoundQuery[];
  /** Binds metrics whose series are read by route, so that the probes' paths keep their names if routes are merged. */
  readonly bindWithProbePaths: (metrics: readonly MetricSpec[]) => readonly BoundQuery[];
  /** Reads the history of these metrics. A metric is read only once. */
  readonly readSamples: (metrics: readonly EvidenceSpec[]) => Promise<StableSamples>;
}

export const createMetricProbe =
  ({ provider, bind, input }: Pick<StableReader, 'provider' | 'bind' | 'input'>): MetricProbe =>
  async (metric) => {
    const { findings } = await provider.check(bind([metric]), input.signal);
    const error = findings.find(({ severity }) => severity === 'error');
    return error === undefined ? ok(true) : problem(error);
  };

const canReach = ({ prometheus, podScrape, routerScrape, isPodScrapeOff }: ProvidersSpec, source: AddedSource) => {
  if (source === 'pods') return podScrape === null && isPodScrapeOff !== true;
  return (prometheus ?? (source === 'router' ? routerScrape : podScrape)) !== null;
};

const findPresetMetrics = async (
  reader: StableReader,
  source: AddedSource,
  settings: PresetSpec,
): Promise<readonly EvidenceSpec[]> => {
  const { input, provider, target } = reader;
  if (!canReach(input.spec.providers, source)) return [];
  const withSource = <Metric extends MetricSpec>(metric: Metric): Metric =>
    source === 'pods' ? { ...metric, source } : metric;
  const bind: StableReader['bind'] = (metrics) => reader.bind(metrics.map(withSource));
  const presets = reader.presets.filter(({ kind }) => (kind === 'router') === (source === 'router'));
  // An app's counter may have any name, so it is also searched for.
  const browse = source === 'router' ? undefined : createSeriesLookupBySelector(provider, bind, input);

  const probe = createMetricProbe({ ...reader, bind });
  const { metrics, findings } = await resolvePresets([settings], presets, target, probe, browse);
  return hasErrors(findings) ? [] : metrics.filter((metric) => metric.kind !== 'measured').map(withSource);
};

/** Returns null if the source cannot be read, has no counts of stable's requests, or has counters that workers share. */
export const findSource = async (
  reader: StableReader,
  source: AddedSource,
  settings: PresetSpec,
): Promise<FoundSource | null> => {
  const drafts =
    source === 'access-log'
      ? await draftAccessLogMetrics(reader, settings)
      : await findPresetMetrics(reader, source, settings);
  if (drafts.length === 0) return null;
  const check = await reader.provider.check(reader.bind(drafts), reader.input.signal);
  if (hasErrors(check.findings)) return null;
  const { history } = await reader.readSamples(drafts);
  return drafts.some((draft) => areCountersShared(findMetricSample(history, draft))) ? null : { drafts, check };
};
