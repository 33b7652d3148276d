// The result of reading a web or external metric, and its conversion to a sample or a finding.

import type { RuleId } from '../../../base/findings/catalog/index.ts';
import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import type { QueryProblem } from '../prometheus/response.ts';
import { createErrorSample, createNoDataSample, type NoDataReason } from '../samples.ts';

/** The reason why a query has no value. `message` is a clause, and `advice` is shown in pre-flight. */
export type MissingValue = (
  | ({ readonly kind: 'error' } & QueryProblem)
  | { readonly kind: 'no-data'; readonly why: NoDataReason; readonly message: string }
) & { readonly advice?: string };

export const toUnreachableProblem = (message: string, retryAfterMs: Ms | null = null): Result<never, MissingValue> =>
  problem({ kind: 'error', code: 'metrics-unreachable', message, retryAfterMs });

export const createInvalidEndpointProblem = (message: string): Result<never, MissingValue> =>
  problem({ kind: 'error', code: 'metric-invalid', message, retryAfterMs: null });

export type SampleResult = Result<Sample, MissingValue>;

/** The default timeout of a request to a web endpoint or to the External Metrics API. */
export const ENDPOINT_TIMEOUT_MS: Ms = 8_000;

/**
 * Returns the value if there is exactly one finite number. `subject` names the JSON path or metric in the error
 * message.
 */
export const requireSingleNumber = (
  numbers: readonly number[],
  subject: string,
  advice: string,
): Result<number, MissingValue> => {
  const [firstNumber, ...others] = numbers;
  if (firstNumber === undefined)
    return problem({ kind: 'no-data', why: 'empty', message: `${subject} matches no series`, advice });
  if (others.length > 0)
    return problem({
      kind: 'no-data',
      why: 'several',
      message: `${subject} matches ${numbers.length} series instead of one`,
      advice,
    });
  return Number.isFinite(firstNumber)
    ? ok(firstNumber)
    : problem({ kind: 'no-data', why: 'nan', message: `${subject} is not a number`, advice });
};

export const convertEndpointResultToSample = (query: BoundQuery, result: SampleResult): Sample => {
  if (result.ok) return result.value;
  return result.problem.kind === 'no-data'
    ? createNoDataSample(query, result.problem.why)
    : createErrorSample(query, result.problem);
};

const selectFindingIdForMissingMetric = (missingValue: MissingValue): RuleId => {
  if (missingValue.kind === 'error')
    return missingValue.code === 'metric-invalid' ? 'query-rejected' : 'metrics-provider-unreachable';
  return missingValue.why === 'several' ? 'query-several-series' : 'query-no-data';
};

export const buildMissingValueFinding = (query: BoundQuery, missingValue: MissingValue): Finding => {
  // NaN from a single-value metric gets a separate finding, because a ratio is NaN while there is no traffic. That
  // explanation does not apply to a counter, which must always be a number.
  const isIdle = missingValue.kind === 'no-data' && missingValue.why === 'nan' && query.kind === 'measured';
  return createFinding(isIdle ? 'query-nan' : selectFindingIdForMissingMetric(missingValue), {
    where: formatMetricLocation(query.metric),
    message: `Could not read the metric for stable: ${missingValue.message}.`,
    advice: missingValue.advice ?? null,
  });
};
