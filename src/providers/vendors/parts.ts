import type { ProviderRequest, Refusal } from '../../ports/count-provider.ts';
import type { Setting } from '../../rollout/model/provider-kind.ts';
import { type Ms, problem, type Result } from '../../util/units.ts';

// Helper functions shared by the metrics vendor adapters.

export const partial = (words: string): Result<never, Refusal> => problem({ kind: 'partial', words });
export const invalid = (words: string): Result<never, Refusal> => problem({ kind: 'invalid', words });

/**
 * Data points must not be coarser than a bucket. A point that spans several buckets would be counted in just one of
 * them, before it is complete.
 */
export const tooCoarse = (seconds: number): Result<never, Refusal> =>
  invalid(`its data points are ${seconds}s apart. Set \`bucket\` in \`store-settings\` to a multiple of that`);

export const json = (value: unknown, type = 'application/json'): NonNullable<ProviderRequest['body']> => ({
  type,
  text: JSON.stringify(value),
});

export const iso = (at: Ms): string => new Date(at).toISOString();

export const asItIs = (name: string): string => name;

/** Matches a field name that is safe to put into a query without quotes. */
export const IDENTIFIER = /^[\w.]+$/;

/** Defines the optional `pod` setting, which names the vendor's field or tag that holds the pod name. */
export const podSetting = (example: string, form = /^[\w.@/-]+$/): Setting => ({ example, form, default: '' });

/** Returns the ID that identifies a query within a batched request. `parseQueryIndex` reverses it. */
export const labelOf = (index: number): string => `q${index}`;
export const indexOf = (label: unknown): number => Number(/^q(\d+)/.exec(String(label))?.[1]);
