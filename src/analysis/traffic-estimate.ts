// Warns of a plan that cannot get enough requests.
import { type Finding, finding } from '../findings/finding.ts';
import type { Sample } from '../rollout/model/sample.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { formatCount, formatDuration, formatNumber, formatWeight } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import { podTicks } from './history.ts';

/** A shorter past says little about traffic. */
const SHORTEST_MS: Ms = 2 * 60_000;
const MINUTE: Ms = 60_000;
/** Nobody holds a weight for longer because a table says so. */
const LONGEST_MS: Ms = 2 * 60 * MINUTE;
/** What the canary may have in its first step without being most of the service. */
const MOST_FIRST = 5_000;

type PlanSpec = Pick<Spec, 'steps' | 'judgement' | 'noDataTimeoutMs' | 'load'>;

/**
 * A plan that cannot get its requests at the traffic that stable has: the rollout would wait for them, and be rolled back for
 * lack of data. `past`: of stable's last minutes; null where nothing can be said of them.
 */
export const thinTraffic = (where: string, past: Sample | null, spec: PlanSpec): Finding | null => {
  const rate = requestsPerMs(past);
  if (rate === null) return null;
  const found = spec.judgement.isPerStep === true ? thinStep(rate, spec) : thinRollout(rate, spec);
  return found === null
    ? null
    : finding('metrics-low-traffic', where, found.message, withLoadAdvice(found.advice, spec), { cannotSucceed: true });
};

/** Generated requests do not count as users, so the metric has to stop waiting for them too. */
const withLoadAdvice = (advice: string | null, { load }: PlanSpec): string => {
  const first = advice === null ? '' : `${advice}. `;
  return load === undefined
    ? `${first}To analyse generated requests instead, set \`on-no-data: ignore\` and add these inputs, with a path that users request:\n${LOAD_SNIPPET}`
    : `${first}With \`on-no-data: ignore\`, \`load\` still analyses the canary. Its requests do not count for this metric`;
};

const LOAD_SNIPPET = 'load: |\n  - path: /\n    rate: 5';

type Words = Pick<Finding, 'message' | 'advice'>;

const WITHOUT_USERS =
  'To skip this metric while there are no users, as on a staging cluster, add `on-no-data: ignore` to it';

const thinRollout = (rate: number, { steps, judgement: { minRequests }, noDataTimeoutMs }: PlanSpec): Words | null => {
  const planned = steps.reduce((sum, { weight, intervalMs }) => sum + dueIn(rate, weight, intervalMs), 0);
  const due = Math.floor(planned + dueIn(rate, steps.at(-1)?.weight ?? 0, noDataTimeoutMs));
  if (due >= minRequests) return null;
  const outcome = 'The rollout would end as `metric-no-data`.';
  if (rate === 0)
    return {
      message: `Stable gets no user requests, so the canary cannot be analysed. ${outcome}`,
      advice: WITHOUT_USERS,
    };
  const longest = Math.max(...steps.map(({ intervalMs }) => intervalMs));
  const interval = Math.ceil((longest * minRequests) / planned / MINUTE) * MINUTE;
  const longer = interval * steps.length <= LONGEST_MS ? `, or set \`interval: ${interval / MINUTE}m\`` : '';
  return {
    message: `Stable gets ${formatNumber(rate * MINUTE, '')} user requests a minute. The canary can expect ${due} in the whole rollout, and the analysis needs ${minRequests}. ${outcome}`,
    advice: `Release when there is more traffic${longer}. ${WITHOUT_USERS}`,
  };
};

const thinStep = (rate: number, { steps, judgement: { minRequests }, noDataTimeoutMs }: PlanSpec): Words | null => {
  const thin = steps.find(({ weight, intervalMs }) => dueIn(rate, weight, intervalMs + noDataTimeoutMs) < minRequests);
  if (thin === undefined) return null;
  const due = Math.floor(dueIn(rate, thin.weight, thin.intervalMs + noDataTimeoutMs));
  const whole = formatDuration(thin.intervalMs + noDataTimeoutMs);
  const traffic = `Stable gets ${rate === 0 ? 'no requests' : `${formatCount(rate * MINUTE)} requests a minute`}`;
  return {
    message: `${traffic}. At ${formatWeight(thin.weight)} the canary can expect ${due} in ${whole} (\`interval\` plus \`no-data-timeout\`), and a step needs ${minRequests}. The rollout would end as \`metric-no-data\`.`,
    advice: adviceFor(rate, thin, { minRequests, noDataTimeoutMs, due }),
  };
};

const dueIn = (rate: number, weight: number, ms: Ms): number => (rate * weight * ms) / 10_000;

/** null: there is no time to speak of between its points. */
export const requestsPerMs = (past: Sample | null): number | null => {
  const ticks = past === null ? [] : podTicks(past, null);
  const from = ticks.reduce((least, tick) => Math.min(least, tick.from), Number.POSITIVE_INFINITY);
  const to = ticks.reduce((most, tick) => Math.max(most, tick.to), 0);
  return to - from < SHORTEST_MS ? null : ticks.reduce((sum, { requests }) => sum + requests, 0) / (to - from);
};

interface Needed {
  readonly minRequests: number;
  readonly noDataTimeoutMs: Ms;
  readonly due: number;
}

/** Each by itself would do. */
const adviceFor = (
  rate: number,
  { weight, intervalMs }: Spec['steps'][number],
  { minRequests, noDataTimeoutMs, due }: Needed,
): string => {
  const enough = Math.ceil((minRequests * 100) / (rate * (intervalMs + noDataTimeoutMs))) * 100;
  const interval = Math.ceil((minRequests * 10_000) / (rate * weight) / MINUTE) * MINUTE;
  const ways = [
    ...(rate > 0 && enough <= MOST_FIRST ? [`start at ${enough / 100}%`] : []),
    ...(rate > 0 && interval <= LONGEST_MS ? [`set \`interval: ${interval / MINUTE}m\``] : []),
    due > 0
      ? `set \`min-requests: ${due}\`, which detects only large regressions`
      : 'set `on-no-data: ignore` for this metric, so that pod readiness alone decides while there is no traffic',
  ];
  return `Release when there is more traffic, or ${ways.join(', or ')}`;
};
