import { describe, expect, test } from 'vitest';
import { sampleCombinations, sampleEverySecond } from '../../case-sampling.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { getRolloutEntries, readRouteWeights, readSavedState, runCommandJob } from '../harness/rollout-control.ts';
import { GOOD_IMAGE } from '../harness/shop.ts';
import {
  expectWholeReleaseCleanedUp,
  inWholeReleaseShop,
  WHOLE_RELEASE_MODES,
  type WholeReleaseMode,
  type WholeReleaseShop,
} from '../harness/whole-release-shop.ts';

const OTHER_IMAGE = 'registry.example/checkout:1.4.3';
const TEST_TIMEOUT_MS = 180_000;

/** Each row is a stage and the write at which the runner dies. The write `helm` means while Helm is running. */
const KILL_POINTS: readonly (readonly [stage: string, write: string, forms: RegExp])[] = [
  ['prepare-application', 'create configmaps', /apply|helm/],
  ['prepare-application', 'create secrets', /apply|helm/],
  ['prepare-application', 'create jobs', /./],
  ['canary-service', 'create services', /./],
  ['update-stable', 'patch configmaps', /apply|route/],
  ['update-stable', 'patch secrets', /apply|route/],
  ['update-stable', 'patch deployments', /./],
  ['update-stable', 'helm', /helm$/],
  ['hand-over-route', 'patch httproutes', /route/],
  ['helm-upgrade', 'helm', /route/],
  ['remove-canary', 'delete deployments', /./],
  ['finish-application', 'patch deployments', /./],
  ['finish-application', 'patch deployments worker', /apply|followers/],
  ['clean-up-application', 'delete secrets', /apply|helm/],
];

const killRunnerAtWrite = async (
  shop: WholeReleaseShop,
  stage: string,
  write: string,
  isLost: boolean,
): Promise<void> => {
  const die = new AbortController();
  const isDue = (): boolean => !die.signal.aborted && readSavedState(shop)?.stage.name === stage;
  const matches = ({ verb, resource, name, dryRun }: AuditEntry): boolean => {
    const isState = name === 'canary-rollout-checkout';
    if (dryRun || isState || !`${verb} ${resource} ${name}`.startsWith(write) || !isDue()) return false;
    die.abort();
    return isLost;
  };
  shop.cluster.faults.push({ matches, answer: { kind: 'silence' } });
  shop.cluster.context.store.listeners.add(() => {
    if (write === 'helm' && shop.app.helm?.history.at(-1)?.status === 'pending-upgrade' && isDue()) die.abort();
  });
  const killedRun = await shop.deploy(GOOD_IMAGE, {}, { die: die.signal });
  expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
};

const expectNextReleaseSucceeds = async (
  shop: WholeReleaseShop,
  form: WholeReleaseMode,
  image: string,
): Promise<void> => {
  const next = await shop.deploy(image);
  const tag = image.split(':')[1];
  expect(next.code, next.stdout).toBe(0);
  expect(shop.versions()).toEqual([tag, tag, form === 'followers' ? '1.4.1' : tag]);
  expect(shop.app.helm?.history.at(-1)?.status ?? 'deployed').toBe('deployed');
  expectWholeReleaseCleanedUp(shop);
};

const RECOVERIES = {
  'a re-run of the same release, which migrates only once': async (
    shop: WholeReleaseShop,
    form: WholeReleaseMode,
  ): Promise<void> => {
    await expectNextReleaseSucceeds(shop, form, GOOD_IMAGE);
    expect(shop.app.migrations).toEqual([GOOD_IMAGE]);
  },
  'another release': (shop: WholeReleaseShop, form: WholeReleaseMode): Promise<void> =>
    expectNextReleaseSucceeds(shop, form, OTHER_IMAGE),
  'a sweep without the files, which reports the remaining work': async (
    shop: WholeReleaseShop,
    form: WholeReleaseMode,
  ): Promise<void> => {
    const sweep = await runCommandJob(shop, 'sweep', { deployment: '' });
    const [entry] = getRolloutEntries(sweep);
    const [web, worker, config] = shop.versions();
    expect(readRouteWeights(shop)[1], sweep.stdout).toBeNull();
    expectWholeReleaseCleanedUp(shop);
    // Stable never keeps the config of another version.
    if (form !== 'followers') expect(config).toBe(web);
    if (web !== worker)
      expect(entry, sweep.stdout).toMatchObject({ failed: true, note: expect.stringContaining('Deployment worker') });
    await expectNextReleaseSucceeds(shop, form, GOOD_IMAGE);
  },
};

const cases = WHOLE_RELEASE_MODES.flatMap((form) =>
  sampleCombinations(
    KILL_POINTS.filter(([, , forms]) => forms.test(form)),
    Object.entries(RECOVERIES).flatMap(([by, recover]) => [true, false].map((isLost) => ({ by, recover, isLost }))),
    ([stage, write], recovery) => ({ form, stage, write, ...recovery }),
  ),
);

describe.concurrent('a whole release whose runner dies', () => {
  test.each(sampleEverySecond(cases))(
    'recovers a release with $form killed at $write in $stage (write lost: $isLost) by $by',
    ({ form, stage, write, isLost, recover }) =>
      inWholeReleaseShop(form, async (shop) => {
        await killRunnerAtWrite(shop, stage, write, isLost);
        await recover(shop, form);
      }),
    TEST_TIMEOUT_MS,
  );
});
