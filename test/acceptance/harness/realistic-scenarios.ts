// Helpers for tests that release the realistic application.
import type { AppReleaseResult } from '../../sandbox/app/release.ts';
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
