import type { ProviderSetting } from '../../../base/model/provider-kind.ts';
import type { ProviderQueryError, ProviderRequest } from '../../../base/ports/count-provider.ts';
import { type Ms, problem, type Result } from '../../../base/util/units.ts';

// Helper functions shared by the metrics vendor adapters.

export const createPartialResponseError = (message: string): Result<never, ProviderQueryError> =>
  problem({ kind: 'partial', message });
export const createInvalidQueryError = (message: string): Result<never, ProviderQueryError> =>
  problem({ kind: 'invalid', message });

/**
 * Builds the error for a metrics vendor whose data points are further apart than the `bucket` setting. A point that
 * spans several time buckets would be counted in just one of them, before it is complete.
 */
export const createCoarseResolutionError = (seconds: number): Result<never, ProviderQueryError> =>
  createInvalidQueryError(
    `its data points are ${seconds}s apart. Set \`bucket\` in \`store-settings\` to a multiple of that`,
  );

export const toJsonRequestBody = (value: unknown, type = 'application/json'): NonNullable<ProviderRequest['body']> => ({
  type,
  text: JSON.stringify(value),
});

export const toIsoTimestamp = (at: Ms): string => new Date(at).toISOString();

export const keepNameUnescaped = (name: string): string => name;

/** Matches a field name that is safe to put into a query without quotes. */
export const UNQUOTED_FIELD_NAME = /^[\w.]+$/;

/** Defines the optional `pod` setting, which names the vendor's field or tag that holds the pod name. */
export const definePodNameFieldSetting = (example: string, pattern = /^[\w.@/-]+$/): ProviderSetting => ({
  example,
  pattern,
  default: '',
});

/** Returns the ID that identifies a query within a batched request. `parseQueryIndex` reverses it. */
export const formatQueryId = (index: number): string => `q${index}`;
export const parseQueryIndex = (label: unknown): number => Number(/^q(\d+)/.exec(String(label))?.[1]);
