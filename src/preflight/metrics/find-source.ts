// Looks for stable's requests in one source that nobody asked for.

import type { ReportFinding } from '../../base/findings/finding.ts';
import { hasErrors } from '../../base/findings/finding.ts';
import type { EvidenceSpec, MetricSpec, PresetSpec } from '../../base/model/metric-spec.ts';
import type { ProvidersSpec } from '../../base/model/providers-spec.ts';
import { areCountersShared } from '../../core/analysis/history.ts';
import { draftAccessLogMetrics } from './access-log.ts';
import type { AddedSource, FoundSource } from './add-sources.ts';
import type { SeriesBrowser } from './app-counters.ts';
import { createSeriesLookupBySelector, discoverAppCounters } from './app-counters.ts';
import { findMetricSample } from './calibrate-metrics.ts';
import { resolvePresets } from './presets.ts';
import type { StableReader } from './stable-reader.ts';
import { createMetricProbe } from './stable-reader.ts';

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

/** Warns if Prometheus gave no source because it does not answer. A wrong address would otherwise stay unnoticed. */
export const checkPrometheusAnswers = async (
  { input, provider, bind }: StableReader,
  report: ReportFinding,
): Promise<void> => {
  if (input.spec.providers.prometheus === null) return;
  const reportOutage: ReportFinding = (_, { message }) =>
    report('prometheus-not-read', { where: 'prometheus', message, advice: 'Check the address and its credentials.' });
  await createSeriesLookupBySelector(provider, bind, input, reportOutage)('up{pod=~"{{pods}}"}');
};

/** True if Prometheus has request counters of the pods that stable's have just replaced. It will soon have theirs too. */
export const wereEarlierPodsScraped = async ({ input, provider, bind, target }: StableReader): Promise<boolean> => {
  if (input.spec.providers.prometheus === null) return false;
  const lookUpSeries = createSeriesLookupBySelector(provider, bind, input);
  const browse: SeriesBrowser = (selector) => lookUpSeries(selector.replace('{{pods}}', '{{deployment}}-.+'));
  return (await discoverAppCounters(browse, target.deployment)).length > 0;
};
