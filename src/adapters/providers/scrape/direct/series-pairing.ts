import { parseSeriesLabels, type Sample, type Series } from '../../../../base/model/sample.ts';

/** A sample that holds counter series or histogram buckets. */
export type CounterSample = Extract<Sample, { kind: 'counters' | 'buckets' }>;

export const isCounterSample = (sample: Sample | undefined): sample is CounterSample =>
  sample?.kind === 'counters' || sample?.kind === 'buckets';

export type SeriesLabelMap = ReadonlyMap<string, string>;

/** These target labels depend on the Prometheus scrape config, so they are ignored when series are paired. */
const TARGET_LABELS: readonly string[] = ['namespace', 'container'];

/**
 * True if a Prometheus series has all the labels of a directly scraped series. Target labels that Prometheus adds are
 * ignored. A pod's label also matches under the name `exported_…`, which Prometheus gives to conflicting labels unless
 * `honor_labels` is set.
 */
const areScrapedLabelsInPrometheusSeries = (scrapedLabels: SeriesLabelMap, storedLabels: SeriesLabelMap): boolean =>
  [...scrapedLabels].every(
    ([name, value]) =>
      TARGET_LABELS.includes(name) ||
      (storedLabels.get(`exported_${name}`) ??
        storedLabels.get(name) ??
        storedLabels.get(name.replace(/^exported_/, ''))) === value,
  );

type SeriesIdentity = Pick<Series, 'id' | 'pod'>;

/** Maps each Prometheus series ID to the ID of the same counter in the direct scrape of its pod, if there is one. */
export const pairPrometheusAndScrapedSeries = (
  stored: readonly SeriesIdentity[],
  scraped: readonly SeriesIdentity[],
): ReadonlyMap<string, string> => {
  const scrapedEntries = [...new Set(scraped.map(({ id }) => id))].map((id) => ({ id, labels: parseSeriesLabels(id) }));
  const byPod = Map.groupBy(
    scrapedEntries.sort((a, b) => b.labels.size - a.labels.size),
    ({ labels }) => labels.get('pod') ?? null,
  );
  const ids = new Set(stored.filter(({ pod }) => byPod.has(pod)).map(({ id }) => id));
  const scrapedIdByStoredId = new Map<string, string>();
  for (const id of ids) {
    const labels = parseSeriesLabels(id);
    const podEntries = byPod.get(labels.get('pod') ?? null);
    const match = podEntries?.find((entry) => areScrapedLabelsInPrometheusSeries(entry.labels, labels));
    if (match !== undefined) scrapedIdByStoredId.set(id, match.id);
  }
  return scrapedIdByStoredId;
};
