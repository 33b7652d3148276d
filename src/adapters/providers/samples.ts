// Builds the samples that report missing data or an error instead of a measurement.
import type { BoundQuery, Sample } from '../../base/model/sample.ts';

type SampleKey = Pick<BoundQuery, 'metric' | 'version'>;
type ErrorSample = Extract<Sample, { kind: 'error' }>;

export type NoDataReason = Extract<Sample, { kind: 'no-data' }>['why'];

export const createNoDataSample = ({ metric, version }: SampleKey, why: NoDataReason): Sample => ({
  metric,
  version,
  kind: 'no-data',
  why,
});

export const createErrorSample = (
  { metric, version }: SampleKey,
  { code, message, retryAfterMs = null }: Pick<ErrorSample, 'code' | 'message'> & Partial<ErrorSample>,
): Sample => ({ metric, version, kind: 'error', code, message, retryAfterMs });

export const createInvalidMetricSample = (key: SampleKey, message: string): Sample =>
  createErrorSample(key, { code: 'metric-invalid', message });
