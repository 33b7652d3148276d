import type { CountStore } from '../../ports/count-provider.ts';
import * as vendors from './list.ts';

/** What the input `store` takes. */
export const STORES: readonly CountStore[] = Object.values(vendors).toSorted((a, b) => (a.name < b.name ? -1 : 1));
