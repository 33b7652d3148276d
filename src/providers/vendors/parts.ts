import type { ProviderRequest, Refusal } from '../../ports/count-provider.ts';
import type { Setting } from '../../rollout/model/provider-kind.ts';
import { type Ms, problem, type Result } from '../../util/units.ts';

// Helpers shared by the vendor adapters.

export const partial = (words: string): Result<never, Refusal> => problem({ kind: 'partial', words });
export const invalid = (words: string): Result<never, Refusal> => problem({ kind: 'invalid', words });

/** A point that spans several buckets would count for one of them, before it is whole. */
export const tooCoarse = (seconds: number): Result<never, Refusal> =>
  invalid(`its data points are ${seconds}s apart. Set \`bucket\` in \`store-settings\` to a multiple of that`);

export const json = (value: unknown, type = 'application/json'): NonNullable<ProviderRequest['body']> => ({
  type,
  text: JSON.stringify(value),
});

export const iso = (at: Ms): string => new Date(at).toISOString();

export const asItIs = (name: string): string => name;

/** A field name that goes into a query without quotes. */
export const IDENTIFIER = /^[\w.]+$/;

/** The setting `pod`: what holds the name of the pod. */
export const podSetting = (example: string, form = /^[\w.@/-]+$/): Setting => ({ example, form, default: '' });

/** Converts between a query's index and its name in a request. */
export const labelOf = (index: number): string => `q${index}`;
export const indexOf = (label: unknown): number => Number(/^q(\d+)/.exec(String(label))?.[1]);
