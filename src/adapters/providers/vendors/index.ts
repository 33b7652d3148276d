import type { CountProvider } from '../../../base/ports/count-provider.ts';
import * as vendors from './list.ts';

/** The vendor adapters that the `store` input can name, sorted by name. */
export const METRICS_VENDORS: readonly CountProvider[] = Object.values(vendors).toSorted((a, b) =>
  a.name < b.name ? -1 : 1,
);
