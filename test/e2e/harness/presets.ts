import type { ActionRun } from './action.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from './json.ts';
import type { SuiteContext } from './shop.ts';
import type { UserResponse } from './traffic.ts';

export const buildPresetMetricsInput = (preset: string): string => `
- name: users
  preset: ${preset}
`;

const listStepMetrics = (result: unknown): readonly unknown[] =>
  getArrayAtPath(result, 'steps').flatMap((step) => getArrayAtPath(step, 'metrics'));

const formatPresetMetricNames = (result: unknown): string =>
  [...new Set(listStepMetrics(result).map((metric) => getStringAtPath(metric, 'name')))]
    .filter((name) => name.startsWith('users: '))
    .sort()
    .join(', ');

/** Sums the canary requests that Traefik's counters showed over all steps. */
const sumAnalysedCanaryRequests = (result: unknown): number =>
  listStepMetrics(result)
    .filter((metric) => getStringAtPath(metric, 'name') === 'users: failures')
    .reduce<number>((sum, metric) => sum + getNumberAtPath(metric, 'requests', 'canary'), 0);

/** Checks the results of a release that was analysed with the Traefik preset, possibly along with other metrics. */
export const expectTraefikPresetResults = (
  { claims }: SuiteContext,
  { result }: ActionRun,
  answers: readonly UserResponse[],
): void => {
  const names = formatPresetMetricNames(result);
  claims.claim('the preset analyses failures and latency', names === 'users: failures, users: latency', names);
  const answered = answers.filter(({ version }) => version === '2.0').length;
  const counted = sumAnalysedCanaryRequests(result);
  claims.claim(
    "Traefik's counters show some canary requests, and no more than the new version served",
    counted > 0 && counted <= answered,
    `${counted} analysed, ${answered} served by the canary and the updated stable`,
  );
};
