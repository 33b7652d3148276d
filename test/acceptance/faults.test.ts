import { describe, expect, test } from 'vitest';
import { CASES, nameOf, runCase, wrongIn } from '../e2e/faults/cases.ts';
import { openSandboxWorld } from '../e2e/faults/sandbox-world.ts';
import { scheduleOf, scheduleText } from '../e2e/faults/schedule.ts';
import { dossierOf, problemsOf, runTrial } from '../e2e/faults/trial.ts';

/** These seeds combine many faults in a short run. `npm run e2e -- schedules --full` runs hundreds of seeds. */
const SEEDS = ['1', '11', '34', '53'];

/**
 * The sample has one case for each way in which a fault decides the outcome. `npm run e2e -- faults --full` runs all
 * cases.
 */
const SAMPLED_CASES = ['api 422 while committed', 'metrics missing arm while progressing'];

describe.concurrent('a failing API server or metrics provider', () => {
  test.each(
    CASES.filter((faultCase) => SAMPLED_CASES.includes(nameOf(faultCase))).map(
      (faultCase) => [nameOf(faultCase), faultCase] as const,
    ),
  )('ends with the expected outcome under a server fault: %s', async (_name, faultCase) => {
    const { world: environment, close } = await openSandboxWorld(1);
    try {
      const trial = await runCase(environment, faultCase, { gitHubIsDead: false });

      expect(wrongIn(environment, faultCase, trial), dossierOf(trial)).toEqual([]);
    } finally {
      await close();
    }
  });
});

describe.concurrent('random faults', () => {
  test.each(SEEDS.map((seed) => [seed, scheduleText(scheduleOf(seed))]))(
    'a release ends safely under the random faults of seed %s: %s',
    async (seed) => {
      const { world: environment, close } = await openSandboxWorld(1);
      try {
        const trial = await runTrial(environment, scheduleOf(seed));

        expect(problemsOf(environment, trial), dossierOf(trial)).toEqual([]);
      } finally {
        await close();
      }
    },
  );
});
