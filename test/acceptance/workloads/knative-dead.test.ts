import { describe, expect, test } from 'vitest';
import { expectKsvcCleanedUp, inKnativeShop, KSVC_INPUTS, readKsvcImage, readKsvcSpec } from '../harness/ksvc.ts';
import { expectStatus, readSavedState, runCommandJob } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, type ReleaseRun, type Shop, STABLE_IMAGE } from '../harness/shop.ts';
import { onFirstWriteInStage } from '../harness/stages.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

const runSweep = (shop: Shop): Promise<ReleaseRun> =>
  runCommandJob(shop, 'sweep', { deployment: '', namespace: 'shop' });

/** Kills the runner as it sends the stage's first write. If `isLost`, the API server never applies that write. */
const killRunnerInStage = async (shop: Shop, stage: string, isLost: boolean, inputs: object = {}): Promise<void> => {
  const die = new AbortController();
  onFirstWriteInStage(shop, stage, isLost, () => die.abort());
  const killedRun = await shop.release({ ...KSVC_INPUTS, weights: '50', ...inputs }, { die: die.signal });
  expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
};

const withRecoveryChecks = (body: (shop: Shop) => Promise<void>) =>
  inKnativeShop({ rps: 30 }, async (shop) => {
    const { traffic } = readKsvcSpec(shop);
    await body(shop);
    expect(readKsvcSpec(shop).traffic).toEqual(traffic);
    await expectKsvcCleanedUp(shop);
  });

describe('a Knative release whose runner dies', () => {
  test.each([
    ['preparing/pin', STABLE_IMAGE],
    ['preparing/canary', STABLE_IMAGE],
    ['progressing/shift', STABLE_IMAGE],
    ['promoting/all-traffic', STABLE_IMAGE],
    ['promoting/commit', GOOD_IMAGE],
    ['promoting/restore-route', GOOD_IMAGE],
    ['promoting/unclaim', GOOD_IMAGE],
  ])(
    'after a crash at the first write of %s, a sweep leaves the Knative Service on %s',
    (stage, image) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage, true);
        expectStatus(await runSweep(shop), 'accepted', 'swept', 0);
        expect(readKsvcImage(shop)).toBe(image);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(['preparing/canary', 'progressing/shift', 'promoting/restore-route'])(
    'after a crash just past the first write of %s, the next run finishes the same Knative rollout',
    (stage) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage, false);
        const { rolloutId } = readSavedState(shop)?.plan.target ?? {};

        const next = await shop.release({ ...KSVC_INPUTS, weights: '50' });

        expectStatus(next, 'promoted', 'completed', 0);
        expect(next.result.rollout?.id).toBe(rolloutId);
        expect(readKsvcImage(shop)).toBe(GOOD_IMAGE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    'promotes another image after the runner of a Knative release has died',
    () =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, 'progressing/shift', false);
        const image = 'registry.example/checkout:1.4.3';

        expectStatus(await shop.release({ ...KSVC_INPUTS, weights: '50', image }), 'promoted', 'completed', 0);

        expect(readKsvcImage(shop)).toBe(image);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(['rolling-back/withdraw', 'rolling-back/restore-route'])(
    'a sweep finishes a Knative rollback whose runner died at the first write of %s',
    (stage) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage, true, { image: `${BAD_IMAGE}-crash`, 'ready-timeout': '10s' });
        expectStatus(await runSweep(shop), 'accepted', 'swept', 0);
        expect(readKsvcImage(shop)).toBe(STABLE_IMAGE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );
});
