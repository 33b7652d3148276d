import { describe, expect, test } from 'vitest';
import { FAULT_CASES, formatFaultCaseName, listFaultCaseProblems, runFaultCase } from '../../e2e/faults/cases.ts';
import { openSandboxEnvironment } from '../../e2e/faults/sandbox-world.ts';
import { buildRandomFaultSchedule, describeFaultSchedule } from '../../e2e/faults/schedule.ts';
import { formatTrialDiagnostics, listTrialProblems, runFaultTrial } from '../../e2e/faults/trial.ts';

/** These seeds combine many faults in a short run. `npm run explore` tries further faults. */
const SEEDS = ['1', '11', '34', '53'];

/**
 * The sample has one case for each way in which a fault decides the outcome. `npm run e2e -- faults --full` runs all
 * cases.
 */
const SAMPLED_CASES = ['api 422 while committed', 'metrics missing arm while progressing'];

describe.concurrent('a failing API server or metrics provider', () => {
  test.each(
    FAULT_CASES.filter((faultCase) => SAMPLED_CASES.includes(formatFaultCaseName(faultCase))).map(
      (faultCase) => [formatFaultCaseName(faultCase), faultCase] as const,
    ),
  )('ends with the expected outcome under a server fault: %s', async (_name, faultCase) => {
    const { world: environment, close } = await openSandboxEnvironment(1);
    try {
      const trial = await runFaultCase(environment, faultCase, { gitHubIsDead: false });

      expect(listFaultCaseProblems(environment, faultCase, trial), formatTrialDiagnostics(trial)).toEqual([]);
    } finally {
      await close();
    }
  });
});

describe.concurrent('random faults', () => {
  test.each(SEEDS.map((seed) => [seed, describeFaultSchedule(buildRandomFaultSchedule(seed))]))(
    'a release ends safely under the random faults of seed %s: %s',
    async (seed) => {
      const { world: environment, close } = await openSandboxEnvironment(1);
      try {
        const trial = await runFaultTrial(environment, buildRandomFaultSchedule(seed));

        expect(listTrialProblems(environment, trial), formatTrialDiagnostics(trial)).toEqual([]);
      } finally {
        await close();
      }
    },
  );
});
