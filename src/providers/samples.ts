// Samples without a measurement.
import type { BoundQuery, Sample } from '../rollout/model/sample.ts';

type Subject = Pick<BoundQuery, 'metric' | 'arm'>;
type ErrorSample = Extract<Sample, { kind: 'error' }>;

export type NoDataReason = Extract<Sample, { kind: 'no-data' }>['why'];

export const noData = ({ metric, arm }: Subject, why: NoDataReason): Sample => ({ metric, arm, kind: 'no-data', why });

export const errorSample = (
  { metric, arm }: Subject,
  { code, message, retryAfterMs = null }: Pick<ErrorSample, 'code' | 'message'> & Partial<ErrorSample>,
): Sample => ({ metric, arm, kind: 'error', code, message, retryAfterMs });

export const invalidSample = (of: Subject, message: string): Sample =>
  errorSample(of, { code: 'metric-invalid', message });
