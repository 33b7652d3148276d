import { describe, expect, test } from 'vitest';
import { expectUnharmed, INPUTS, imageIn, inKsvc, specIn } from './ksvc.ts';
import { BAD, GOOD, type Release, type Shop, STABLE } from './shop.ts';
import { atFirstWriteOf } from './stages.ts';
import { expectStatus, give, stateOf } from './steering.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

const runSweep = (shop: Shop): Promise<Release> => give(shop, 'sweep', { deployment: '', namespace: 'shop' });

/** Kills the runner as it sends the stage's first write. If `isLost`, the API server never applies that write. */
const killRunnerInStage = async (shop: Shop, stage: string, isLost: boolean, inputs: object = {}): Promise<void> => {
  const die = new AbortController();
  atFirstWriteOf(shop, stage, isLost, () => die.abort());
  const killedRun = await shop.release({ ...INPUTS, weights: '50', ...inputs }, { die: die.signal });
  expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
};

const withRecoveryChecks = (body: (shop: Shop) => Promise<void>) =>
  inKsvc({ rps: 30 }, async (shop) => {
    const { traffic } = specIn(shop);
    await body(shop);
    expect(specIn(shop).traffic).toEqual(traffic);
    await expectUnharmed(shop);
  });

describe('a Knative release whose runner dies', () => {
  test.each([
    ['preparing/pin', STABLE],
    ['preparing/canary', STABLE],
    ['progressing/shift', STABLE],
    ['promoting/all-traffic', STABLE],
    ['promoting/commit', GOOD],
    ['promoting/restore-route', GOOD],
    ['promoting/unclaim', GOOD],
  ])(
    'after a crash at the first write of %s, a sweep leaves the Knative Service on %s',
    (stage, image) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage, true);
        expectStatus(await runSweep(shop), 'accepted', 'swept', 0);
        expect(imageIn(shop)).toBe(image);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(['preparing/canary', 'progressing/shift', 'promoting/restore-route'])(
    'after a crash just past the first write of %s, the next run finishes the same Knative rollout',
    (stage) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage, false);
        const { rolloutId } = stateOf(shop)?.plan.target ?? {};

        const next = await shop.release({ ...INPUTS, weights: '50' });

        expectStatus(next, 'promoted', 'completed', 0);
        expect(next.result.rollout?.id).toBe(rolloutId);
        expect(imageIn(shop)).toBe(GOOD);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    'promotes another image after the runner of a Knative release has died',
    () =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, 'progressing/shift', false);
        const image = 'registry.example/checkout:1.4.3';

        expectStatus(await shop.release({ ...INPUTS, weights: '50', image }), 'promoted', 'completed', 0);

        expect(imageIn(shop)).toBe(image);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(['rolling-back/withdraw', 'rolling-back/restore-route'])(
    'a sweep finishes a Knative rollback whose runner died at the first write of %s',
    (stage) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage, true, { image: `${BAD}-crash`, 'ready-timeout': '10s' });
        expectStatus(await runSweep(shop), 'accepted', 'swept', 0);
        expect(imageIn(shop)).toBe(STABLE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );
});
