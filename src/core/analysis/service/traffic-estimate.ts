// Warns about a plan whose canary cannot get enough requests for the analysis.

import { NO_USERS_ADVICE } from '../../../base/findings/advice-by-reason.ts';
import { type Advice, type ReportFinding, toYamlSnippet } from '../../../base/findings/finding.ts';
import type { Sample } from '../../../base/model/sample.ts';
import type { Signals } from '../../../base/model/signals.ts';
import type { Spec } from '../../../base/model/spec.ts';
import { formatCount, formatDuration, formatNumber, formatWeight } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { listPodIntervals, measureTimeSpan } from '../counting/intervals.ts';
import { findIdlePeriod, type IdlePeriod } from './idle-period.ts';

/** Stable's history must be at least this long to give a reliable request rate. */
const MIN_HISTORY_MS: Ms = 2 * 60_000;
/** A shorter time without users is not worth a warning. */
const MIN_IDLE_MS: Ms = 15_000;
const MINUTE: Ms = 60_000;
/** A longer `interval` is only suggested up to this duration, because users would not wait longer. */
const MAX_SUGGESTED_DURATION_MS: Ms = 2 * 60 * MINUTE;
/** The highest first weight that is suggested. Above it, the canary would serve most of the traffic. */
const MAX_SUGGESTED_FIRST_PERCENT = 50;

type PlanSpec = Pick<Spec, 'steps' | 'analysis' | 'noDataTimeoutMs' | 'load' | 'metrics'>;

/**
 * Reports a plan that cannot get its minimum requests at stable's traffic. The rollout would wait for them, and then be
 * rolled back for lack of data. `history` covers stable's last minutes, and is null if unavailable.
 *
 * A history without any users gets its own message, even if it is too short for a request rate. Such a short one makes
 * the rollback only a risk. With some users, a history that is too short or null is not reported.
 */
export const checkTrafficIsSufficient = (
  where: string,
  history: Sample | null,
  spec: PlanSpec,
  report: ReportFinding,
  signals?: Signals,
): void => {
  const idle = findIdlePeriod(history, signals);
  if (idle !== null && idle.durationMs >= MIN_IDLE_MS) {
    report('metrics-low-traffic', {
      where,
      message: describeMissingUsers(idle, spec),
      ...buildGeneratedLoadAdvice(spec),
      failsHealthyRelease: true,
      rollbackRisk: { cause: 'no-users', isCertain: idle.durationMs >= MIN_HISTORY_MS },
    });
    return;
  }
  const rate = computeRequestRate(history);
  if (rate === null) return;
  const describeShortage = spec.analysis.isMinRequestsPerStep ? describeStepShortage : describeRolloutShortage;
  const shortage = describeShortage(rate, spec);
  if (shortage === null) return;
  const loadAdvice = buildGeneratedLoadAdvice(spec);
  const advice = `${shortage.advice}. ${loadAdvice.advice}`;
  report('metrics-low-traffic', { ...loadAdvice, where, message: shortage.message, advice, failsHealthyRelease: true });
};

/** Says how long stable had no users, and how long the rollout would run before it gives up waiting for them. */
const describeMissingUsers = ({ durationMs, trialScrapes }: IdlePeriod, spec: PlanSpec): string => {
  const { steps, analysis, noDataTimeoutMs } = spec;
  // If each step needs its own requests, the first one with traffic waits for them, and otherwise the last one. A
  // canary without any series ends the rollout sooner, so the total is an upper limit.
  const waitingStep = analysis.isMinRequestsPerStep ? steps.findIndex(({ weight }) => weight > 0) : steps.length - 1;
  const totalMs = noDataTimeoutMs + sumBy(steps.slice(0, waitingStep + 1), ({ intervalMs }) => intervalMs);
  // A long history is rounded to minutes, so that 14m45s of scrapes reads as the 15m that were queried.
  const periodMs = durationMs < MIN_HISTORY_MS ? durationMs : Math.round(durationMs / MINUTE) * MINUTE;
  const trials =
    trialScrapes === 0 ? '' : ` (${formatCount(trialScrapes)} requests look like this action's own scrapes)`;
  return `Stable had no users in the last ${formatDuration(periodMs)}${trials}. Unless users arrive, the release is rolled back as \`metric-no-data\` within about ${formatDuration(totalMs)}.`;
};

/**
 * Advises generating requests with `load`, with the YAML to add if the plan has none. The metrics also need
 * `on-no-data: ignore`, because generated requests do not count for them. The YAML shows that only for a single
 * preset. Any other list of metrics is left for the user to edit.
 */
const buildGeneratedLoadAdvice = ({ load, metrics }: PlanSpec): Advice => {
  if (load !== undefined)
    return {
      advice:
        'The requests of `load` do not count as users. To let them decide, add `on-no-data: ignore` to each metric',
    };
  const lines = ['load: |', '  - path: / # a path that users request'];
  const [metric] = metrics;
  if (metrics.length === 1 && metric?.kind === 'preset')
    lines.push('metrics: |', `  - preset: ${metric.preset}`, '    on-no-data: ignore');
  return { advice: `${NO_USERS_ADVICE}:`, snippet: toYamlSnippet(...lines) };
};

/**
 * Describes a rollout whose steps and final wait together cannot get `min-requests`, or returns null. `requestsPerMs`
 * is the rate of both versions.
 */
const describeRolloutShortage = (requestsPerMs: number, { steps, noDataTimeoutMs, analysis }: PlanSpec) => {
  const { minRequests } = analysis;
  const requestsInSteps = sumBy(steps, ({ weight, intervalMs }) => estimateRequests(requestsPerMs, weight, intervalMs));
  const requestsWhileWaiting = estimateRequests(requestsPerMs, steps.at(-1)?.weight ?? 0, noDataTimeoutMs);
  const expected = Math.floor(requestsInSteps + requestsWhileWaiting);
  if (expected >= minRequests) return null;

  // Requests grow in proportion to the intervals, so half of the needed requests call for twice the longest interval.
  const longestIntervalMs = Math.max(...steps.map(({ intervalMs }) => intervalMs));
  const sufficientMinutes = Math.ceil((longestIntervalMs * minRequests) / requestsInSteps / MINUTE);
  const isBearable = sufficientMinutes * MINUTE * steps.length <= MAX_SUGGESTED_DURATION_MS;
  const intervalAdvice = isBearable ? `, or set \`interval: ${sufficientMinutes}m\`` : '';
  return {
    message: `Stable gets ${formatNumber(requestsPerMs * MINUTE, '')} user requests a minute. The canary can expect ${expected} in the whole rollout, and the analysis needs ${minRequests}. The rollout would end as \`metric-no-data\`.`,
    advice: `Release when there is more traffic${intervalAdvice}`,
  };
};

/** Describes the first step that cannot get `min-requests`, or returns null. A step at weight 0 needs no requests. */
const describeStepShortage = (requestsPerMs: number, { steps, noDataTimeoutMs, analysis }: PlanSpec) => {
  const { minRequests } = analysis;
  const step = steps.find(
    ({ weight, intervalMs }) =>
      weight > 0 && estimateRequests(requestsPerMs, weight, intervalMs + noDataTimeoutMs) < minRequests,
  );
  if (step === undefined) return null;

  const totalMs = step.intervalMs + noDataTimeoutMs;
  const expected = Math.floor(estimateRequests(requestsPerMs, step.weight, totalMs));
  // Both solve `estimateRequests` for `minRequests`: one for the weight, and one for an interval that needs no wait.
  const sufficientPercent = Math.ceil((minRequests * 100) / (requestsPerMs * totalMs));
  const sufficientMinutes = Math.ceil((minRequests * ALL_TRAFFIC) / (requestsPerMs * step.weight) / MINUTE);
  // Any one of these fixes is sufficient.
  const fixes = ['Release when there is more traffic'];
  if (sufficientPercent <= MAX_SUGGESTED_FIRST_PERCENT) fixes.push(`start at ${sufficientPercent}%`);
  if (sufficientMinutes * MINUTE <= MAX_SUGGESTED_DURATION_MS) fixes.push(`set \`interval: ${sufficientMinutes}m\``);
  if (expected > 0) fixes.push(`set \`min-requests: ${expected}\`, which detects only large regressions`);
  const message = `Stable gets ${formatCount(requestsPerMs * MINUTE)} requests a minute. At ${formatWeight(step.weight)} the canary can expect ${expected} in ${formatDuration(totalMs)} (\`interval\` plus \`no-data-timeout\`), and a step needs ${minRequests}. The rollout would end as \`metric-no-data\`.`;
  return { message, advice: fixes.join(', or ') };
};

/** Returns the canary's expected requests in `ms`. `weight` is in basis points. */
const estimateRequests = (requestsPerMs: number, weight: number, ms: Ms): number =>
  (requestsPerMs * weight * ms) / ALL_TRAFFIC;

/** Returns stable's requests per millisecond, or null if its history is too short. */
export const computeRequestRate = (history: Sample | null): number | null => {
  const intervals = history === null ? [] : listPodIntervals(history, null);
  const spanMs = measureTimeSpan(intervals);
  return spanMs < MIN_HISTORY_MS ? null : sumBy(intervals, ({ requests }) => requests) / spanMs;
};
