import type { ProviderSpec } from '../../rollout/model/providers-spec.ts';
import type { AskedMetric } from '../../rollout/model/spec.ts';
import { readMetrics } from '../metrics/metrics.ts';
import type { Catalogue } from '../release/routes.ts';
import { type Reading, soundOf } from '../text/fields.ts';
import { queryWarnings, withCost, withNeeds } from './queries.ts';
import { readVendor } from './vendor.ts';

/** The store comes first: it says in which language the metrics are. Of one that nobody knows they cannot be read. */
export const readMetricsAndVendor = (
  reading: Reading,
  { presets, stores = [] }: Catalogue,
): { readonly metrics: readonly AskedMetric[] | null; readonly store: ProviderSpec | null } => {
  const store = readVendor(reading, stores);
  if (store === null && reading.given('store') !== null) return { metrics: null, store };
  const tree = soundOf(reading, 'metrics');
  const metrics = tree === null ? [] : readMetrics(tree, presets, reading, store);
  if (store === null) return { metrics, store };
  if (metrics?.every((metric) => metric.store === undefined))
    reading.warn(
      'store-unused',
      '`store` is not used: no metric has `requests` and `failures`, or `query`, in its language',
    );
  for (const warning of queryWarnings(metrics ?? [], store.kind)) reading.warn(...warning);
  return { metrics: metrics && withCost(metrics, store), store: store.spec && withNeeds(store.spec, metrics ?? []) };
};
