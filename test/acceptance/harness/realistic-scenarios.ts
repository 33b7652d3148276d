// Helpers for tests that release the realistic application.
import type { AppReleaseResult, AppSandbox } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { APP_SCENARIOS, EXPORTER_SCENARIOS } from '../../sandbox/app/scenarios.ts';

export const getScenario = (name: string, overrides: Partial<Scenario> = {}): Scenario => {
  const scenario = [...APP_SCENARIOS, ...EXPORTER_SCENARIOS].find((candidate) => candidate.name === name);
  if (scenario === undefined) throw new Error(`no scenario ${name}`);
  return { ...scenario, ...overrides };
};

export const parseResultWithLastWeight = ({ run }: AppReleaseResult) => {
  const result = JSON.parse(run.outputs['result'] ?? 'null');
  return { ...result, weight: result.steps.at(-1)?.weight };
};

export const CONTROL_START_LINE = /Starting the old version in Deployment/;
export const CONTROL_TRAFFIC_LINE = /of traffic to the fresh pods of the old version/;

/** Returns the weight that the router gives the canary's Service. */
export const getCanaryWeight = ({ sandbox }: AppSandbox): number =>
  sandbox.cluster.dataPlane.rules
    .get('httproute/shop/checkout')?.[0]
    ?.backends.find(({ service }) => service === 'shop/checkout-canary')?.weight ?? 0;

/** Returns a signal that fires some time after the first matching log line, and the log listener that triggers it. */
export const signalAfterLogLine = (pattern: RegExp, delayMs: number) => {
  const controller = new AbortController();
  const onLine = (line: string): void => {
    if (pattern.test(line)) setTimeout(() => controller.abort(), delayMs);
  };
  return { signal: controller.signal, onLine };
};
