import type { CountProvider } from '../../ports/count-provider.ts';
import * as vendors from './list.ts';

/** What the input `store` takes. */
export const VENDORS: readonly CountProvider[] = Object.values(vendors).toSorted((a, b) => (a.name < b.name ? -1 : 1));
