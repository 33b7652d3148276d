import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import type { QueryProblem } from '../prometheus/response.ts';
import { errorSample, type NoDataReason, noData } from '../samples.ts';

/** Why there is no number: `message` is a clause, and `advice` for who reads it before the start. */
export type Lack = (QueryProblem | { readonly why: NoDataReason; readonly message: string }) & {
  readonly advice?: string;
};

export type Reading = Result<Sample, Lack>;

export const TIMEOUT_MS: Ms = 8_000;

export const unreachable = (message: string, retryAfterMs: Ms | null = null): Result<never, Lack> =>
  problem({ code: 'metrics-unreachable', message, retryAfterMs });

export const invalid = (message: string): Result<never, Lack> =>
  problem({ code: 'metric-invalid', message, retryAfterMs: null });

/** `what` names what was asked. */
export const onlyNumber = (numbers: readonly number[], what: string, advice: string): Result<number, Lack> => {
  const [only, ...others] = numbers;
  if (only === undefined) return problem({ why: 'empty', message: `${what} finds nothing`, advice });
  if (others.length > 0)
    return problem({ why: 'several', message: `${what} finds ${numbers.length} values, where one is needed`, advice });
  return Number.isFinite(only) ? ok(only) : problem({ why: 'nan', message: `${what} is no number`, advice });
};

export const sampleOf = (query: BoundQuery, reading: Reading): Sample => {
  if (reading.ok) return reading.value;
  return 'why' in reading.problem ? noData(query, reading.problem.why) : errorSample(query, reading.problem);
};

const ruleOf = (lack: Lack): RuleId => {
  if (!('why' in lack)) return lack.code === 'metric-invalid' ? 'query-rejected' : 'metrics-provider-unreachable';
  return lack.why === 'several' ? 'query-several-series' : 'query-no-data';
};

export const findingOf = (query: BoundQuery, lack: Lack): Finding => {
  // A ratio is no number while there is no traffic; a counter always is one.
  const isIdle = 'why' in lack && lack.why === 'nan' && query.kind === 'measured';
  return finding(
    isIdle ? 'query-nan' : ruleOf(lack),
    whereOf(query),
    `Asked about stable, ${lack.message}.`,
    lack.advice,
  );
};
