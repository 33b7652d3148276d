import type { CountProvider } from '../../ports/count-provider.ts';
import * as vendors from './list.ts';

/** Valid values of the input `store`. */
export const VENDORS: readonly CountProvider[] = Object.values(vendors).toSorted((a, b) => (a.name < b.name ? -1 : 1));
