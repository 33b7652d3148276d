import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../src/model/plan.ts';
import { CONDUCT } from '../../../fakes/conduct.ts';
import { aPlan, PODS } from '../plan.ts';
import { type WalkOptions, walk } from '../walk.ts';
import { CALM, type Trouble } from '../world.ts';

interface DirectScrape {
  /** Index of the step that was held, for how long so far, and how many pods were asked for. */
  readonly step: number;
  readonly heldMs: number;
  readonly replicas: number;
}

/** What was scaled while a weight was held. */
const aheadIn = (
  change: Partial<Plan> = {},
  trouble: Partial<Trouble> = {},
  options: WalkOptions = {},
): readonly DirectScrape[] => {
  const found: DirectScrape[] = [];
  const each: WalkOptions['each'] = ({ before, after }) => {
    for (const effect of after.open) {
      const isNew = effect.id >= before.nextEffect && after.stage.name === 'bake';
      if (!isNew || effect.kind !== 'write' || effect.intent.kind !== 'workload') continue;
      const { stage } = effect.intent;
      if (stage.kind === 'canary')
        found.push({ step: after.step, heldMs: after.stage.heldMs, replicas: stage.replicas });
    }
  };
  walk(aPlan(change), { ...CALM, ...trouble }, { ...options, each });
  return found;
};

const held = (intervalMs: number): Plan['steps'] => aPlan().steps.map((step) => ({ ...step, intervalMs }));

describe('the pods for what comes next', () => {
  test('start in the last half minute of the step before, where more are needed', () => {
    const ahead = aheadIn({ steps: held(120_000) });

    expect(ahead.map(({ step, replicas }) => [step, replicas])).toEqual([
      [1, 2],
      [2, 3],
    ]);
    for (const { heldMs } of ahead) {
      expect(heldMs).toBeGreaterThanOrEqual(90_000);
      expect(heldMs).toBeLessThan(96_000);
    }
  });

  test('are ready when the step is over, and nobody waits for them', () => {
    const waited: number[] = [];
    walk(
      aPlan(),
      { ...CALM, startMs: 20_000 },
      {
        each: ({ before, after, event }) => {
          if (before.stage.name === 'scale' && after.stage.name === 'shift')
            waited.push(event.now - before.stage.since);
        },
      },
    );

    expect(waited).toHaveLength(1);
    expect(Math.max(...waited)).toBeLessThan(500);
  });

  test.each([
    ['where pods are the weight', { abilities: PODS }, {}],
    ['where somebody has to approve', { steps: held(30_000).map((step) => ({ ...step, approval: true })) }, {}],
    ['where the job ends at this weight', { conduct: { ...CONDUCT, until: { kind: 'weight', weight: 2_000 } } }, {}],
  ] as const)('do not start %s', (_, change, trouble) => {
    expect(aheadIn(change, trouble)).toEqual([]);
  });

  test('wait until a suspicion has faded', () => {
    const steps = held(60_000);
    const trouble = { errors: 0.005, canaryErrors: 0.12, errorsSince: 84_000, errorsUntil: 87_000 };

    const [calm, suspicious] = [{}, trouble].map((one) => aheadIn({ steps }, one)[0]);
    expect(calm).toMatchObject({ step: 1, replicas: 2 });
    expect(suspicious).toMatchObject({ step: 1, replicas: 2 });
    expect(suspicious?.heldMs).toBeGreaterThan(calm?.heldMs ?? Number.NaN);
  });

  test('are no more than the last weight needs where stable is updated in place', () => {
    expect(aheadIn({ promoteAt: 'last-step' }).map(({ replicas }) => replicas)).toEqual([2]);
  });
});
