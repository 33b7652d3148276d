// Warns about a plan whose canary cannot get enough requests for the analysis.
import type { Finding, ReportFinding } from '../../../base/findings/finding.ts';
import type { Sample } from '../../../base/model/sample.ts';
import type { Spec } from '../../../base/model/spec.ts';
import { formatCount, formatDuration, formatNumber, formatWeight } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { listPodIntervals } from './history.ts';

/** Stable's history must be at least this long to give a reliable request rate. */
const MIN_HISTORY_MS: Ms = 2 * 60_000;
const MINUTE: Ms = 60_000;
/** A longer `interval` is only suggested up to this duration, because users would not wait longer. */
const MAX_SUGGESTED_DURATION_MS: Ms = 2 * 60 * MINUTE;
/**
 * The highest first weight that is suggested, in basis points. Above it, the canary would serve most of the traffic.
 */
const MAX_SUGGESTED_FIRST_WEIGHT = 5_000;

type PlanSpec = Pick<Spec, 'steps' | 'analysis' | 'noDataTimeoutMs' | 'load'>;

/**
 * Reports a plan that cannot get its minimum requests at stable's traffic. The rollout would wait for them, and then be
 * rolled back for lack of data. `history` covers stable's last minutes, and is null if unavailable.
 */
export const checkTrafficIsSufficient = (
  where: string,
  history: Sample | null,
  spec: PlanSpec,
  report: ReportFinding,
): void => {
  const rate = computeRequestRate(history);
  if (rate === null) return;
  const shortage =
    spec.analysis.isMinRequestsPerStep === true
      ? describeStepTrafficShortage(rate, spec)
      : describeRolloutTrafficShortage(rate, spec);
  if (shortage === null) return;
  const advice = appendGeneratedLoadAdvice(shortage.advice, spec);
  report('metrics-low-traffic', { where, message: shortage.message, advice, failsHealthyRelease: true });
};

/**
 * Appends the advice to generate requests with the `load` input. The advice includes `on-no-data: ignore`, because
 * generated requests do not count for the metric, which would still lack data.
 */
const appendGeneratedLoadAdvice = (advice: string | null, { load }: PlanSpec): string => {
  const prefix = advice === null ? '' : `${advice}. `;
  return load === undefined
    ? `${prefix}To analyse generated requests instead, set \`on-no-data: ignore\` and add these inputs, with a path that users request:\n${LOAD_SNIPPET}`
    : `${prefix}With \`on-no-data: ignore\`, \`load\` still analyses the canary. Its requests do not count for this metric`;
};

const LOAD_SNIPPET = 'load: |\n  - path: /\n    rate: 5';

type FindingText = Pick<Finding, 'message' | 'advice'>;

const NO_USERS_ADVICE =
  'To skip this metric while there are no users, as on a staging cluster, add `on-no-data: ignore` to it';

const describeRolloutTrafficShortage = (
  rate: number,
  { steps, analysis: { minRequests }, noDataTimeoutMs }: PlanSpec,
): FindingText | null => {
  const plannedRequests = steps.reduce(
    (sum, { weight, intervalMs }) => sum + estimateRequestsAtWeight(rate, weight, intervalMs),
    0,
  );
  const due = Math.floor(plannedRequests + estimateRequestsAtWeight(rate, steps.at(-1)?.weight ?? 0, noDataTimeoutMs));
  if (due >= minRequests) return null;
  const outcome = 'The rollout would end as `metric-no-data`.';
  if (rate === 0)
    return {
      message: `Stable gets no user requests, so the canary cannot be analysed. ${outcome}`,
      advice: NO_USERS_ADVICE,
    };
  const longestIntervalMs = Math.max(...steps.map(({ intervalMs }) => intervalMs));
  const interval = Math.ceil((longestIntervalMs * minRequests) / plannedRequests / MINUTE) * MINUTE;
  const intervalAdvice =
    interval * steps.length <= MAX_SUGGESTED_DURATION_MS ? `, or set \`interval: ${interval / MINUTE}m\`` : '';
  return {
    message: `Stable gets ${formatNumber(rate * MINUTE, '')} user requests a minute. The canary can expect ${due} in the whole rollout, and the analysis needs ${minRequests}. ${outcome}`,
    advice: `Release when there is more traffic${intervalAdvice}. ${NO_USERS_ADVICE}`,
  };
};

const describeStepTrafficShortage = (
  rate: number,
  { steps, analysis: { minRequests }, noDataTimeoutMs }: PlanSpec,
): FindingText | null => {
  const lowTrafficStep = steps.find(
    ({ weight, intervalMs }) => estimateRequestsAtWeight(rate, weight, intervalMs + noDataTimeoutMs) < minRequests,
  );
  if (lowTrafficStep === undefined) return null;
  const expectedRequests = Math.floor(
    estimateRequestsAtWeight(rate, lowTrafficStep.weight, lowTrafficStep.intervalMs + noDataTimeoutMs),
  );
  const totalTime = formatDuration(lowTrafficStep.intervalMs + noDataTimeoutMs);
  const traffic = `Stable gets ${rate === 0 ? 'no requests' : `${formatCount(rate * MINUTE)} requests a minute`}`;
  return {
    message: `${traffic}. At ${formatWeight(lowTrafficStep.weight)} the canary can expect ${expectedRequests} in ${totalTime} (\`interval\` plus \`no-data-timeout\`), and a step needs ${minRequests}. The rollout would end as \`metric-no-data\`.`,
    advice: buildLowTrafficAdvice(rate, lowTrafficStep, { minRequests, noDataTimeoutMs, expectedRequests }),
  };
};

const estimateRequestsAtWeight = (rate: number, weight: number, ms: Ms): number => (rate * weight * ms) / 10_000;

/** Returns stable's requests per millisecond, or null if its history is too short. */
export const computeRequestRate = (history: Sample | null): number | null => {
  const intervals = history === null ? [] : listPodIntervals(history, null);
  const from = intervals.reduce((earliest, interval) => Math.min(earliest, interval.from), Number.POSITIVE_INFINITY);
  const to = intervals.reduce((latest, interval) => Math.max(latest, interval.to), 0);
  return to - from < MIN_HISTORY_MS ? null : intervals.reduce((sum, { requests }) => sum + requests, 0) / (to - from);
};

interface StepRequirement {
  readonly minRequests: number;
  readonly noDataTimeoutMs: Ms;
  readonly expectedRequests: number;
}

/** Lists alternative fixes for a step with too little traffic. Any one of them is sufficient. */
const buildLowTrafficAdvice = (
  rate: number,
  { weight, intervalMs }: Spec['steps'][number],
  { minRequests, noDataTimeoutMs, expectedRequests }: StepRequirement,
): string => {
  const sufficientWeight = Math.ceil((minRequests * 100) / (rate * (intervalMs + noDataTimeoutMs))) * 100;
  const interval = Math.ceil((minRequests * 10_000) / (rate * weight) / MINUTE) * MINUTE;
  const options: string[] = [];
  if (rate > 0 && sufficientWeight <= MAX_SUGGESTED_FIRST_WEIGHT) options.push(`start at ${sufficientWeight / 100}%`);
  if (rate > 0 && interval <= MAX_SUGGESTED_DURATION_MS) options.push(`set \`interval: ${interval / MINUTE}m\``);
  if (expectedRequests > 0)
    options.push(`set \`min-requests: ${expectedRequests}\`, which detects only large regressions`);
  else
    options.push(
      'set `on-no-data: ignore` for this metric, so that pod readiness alone decides while there is no traffic',
    );
  return `Release when there is more traffic, or ${options.join(', or ')}`;
};
