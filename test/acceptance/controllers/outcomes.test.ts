import { describe, expect, test } from 'vitest';
import { getWorkloadTemplate, patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { type ControllerShop, inControllerShop, letTimePass } from '../harness/controller-shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, STABLE_IMAGE } from '../harness/shop.ts';

const CONTROLLERS = ['Flagger', 'Argo'] as const;
const NEXT_IMAGE = 'registry.example/checkout:1.4.3';

const markManagedByFlux = ({ cluster, controller }: ControllerShop): void =>
  patchClusterObject(cluster, controller.holder(), {
    metadata: { labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } },
  });

const setEnvVariable = ({ cluster, controller }: ControllerShop, value: string): void => {
  const containers = getWorkloadTemplate(controller.holder()).spec.containers.map((container) => ({
    ...container,
    env: [{ name: 'DB', value }],
  }));
  patchClusterObject(cluster, controller.holder(), { spec: { template: { spec: { containers } } } });
};

const applyConfigMap = ({ cluster }: ControllerShop, db: string): void =>
  cluster.apply([
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'checkout', namespace: 'shop' }, data: { db } },
  ]);

describe.each([
  ['Flagger', 'a variable', setEnvVariable],
  ['Flagger', 'a ConfigMap', applyConfigMap],
  ['Argo', 'a variable', setEnvVariable],
] as const)('a release by %s that changes only %s', (name, _what, configure) => {
  test.for(['Flux', 'kubectl'])(
    'a bad config-only release fails the job that joins it and the next job, until it is fixed (%s)',
    (owner) =>
      inControllerShop(name, async (shop) => {
        if (owner === 'Flux') markManagedByFlux(shop);
        const runJob = () => shop.start({ image: STABLE_IMAGE }).ended;
        configure(shop, 'bad50');
        await letTimePass(21_000);
        expectStatus(await runJob(), 'rolled-back', 'metric-failed', 1);
        expect(shop.github.statuses.at(-1)?.state).toBe('failure');
        expectStatus(await runJob(), 'rolled-back', 'metric-failed', 1);
        configure(shop, 'right');
        await letTimePass(21_000);
        expectStatus(await runJob(), 'promoted', 'completed', 0);
        expectStatus(await runJob(), 'unchanged', 'already-running', 0);
      })(),
  );

  test(
    'reports a config-only release as superseded when a new image replaces it',
    inControllerShop(name, async (shop) => {
      configure(shop, 'right');
      await letTimePass(21_000);
      const running = await shop.underWay({ image: STABLE_IMAGE });
      shop.setImage(GOOD_IMAGE);
      expectStatus(await running.ended, 'rolled-back', 'superseded', 1);
    }),
  );
});

describe.each(CONTROLLERS)('config changes under %s', (name) => {
  test(
    'follows a config change that the controller has not noticed yet',
    inControllerShop(name, async (shop) => {
      shop.controller.isDown = true;
      setEnvVariable(shop, 'bad50');
      const { ended } = shop.start({ image: STABLE_IMAGE });
      await letTimePass(10_000);
      shop.controller.isDown = false;
      expectStatus(await ended, 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    "reports a rollback for stable's own image if the config is bad",
    inControllerShop(name, async (shop) => {
      setEnvVariable(shop, 'bad50');
      expectStatus(await shop.start().ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({ image: STABLE_IMAGE }).ended, 'rolled-back', 'metric-failed', 1);
    }),
  );

  test.for([
    [GOOD_IMAGE, 'promoted', GOOD_IMAGE],
    [BAD_IMAGE, 'rolled-back', STABLE_IMAGE],
  ] as const)(
    'follows the release of %s to its end when `helm upgrade --force` drops the revision annotation',
    ([image, status, stable]) =>
      inControllerShop(name, async (shop) => {
        const running = await shop.underWay({ image });
        const annotations = { 'canary-rollout.github.io/revision': null };
        patchClusterObject(shop.cluster, shop.controller.holder(), {
          spec: { template: { metadata: { annotations } } },
        });
        const { outputs } = await running.ended;
        expect([outputs['status'], shop.controller.stableImage()]).toEqual([status, stable]);
        expect(outputs['reason-code']).not.toBe('superseded');
      })(),
  );
});

describe('Flagger', () => {
  test(
    'reports the iterations of a Flagger Canary without a router as one step at 0 %',
    inControllerShop('Flagger with -mesh-provider=kubernetes', async (shop) => {
      patchClusterObject(shop.cluster, shop.controller.object(), { spec: { provider: null } });
      const { result } = await shop.start().ended;
      expect(result).toMatchObject({ status: 'promoted', steps: [{ weight: 0, verdict: 'passed' }] });
    }),
  );

  const SPEC_WITHOUT_STEPS = { analysis: { stepWeights: null, maxWeight: 50 } };

  test.for([
    ['Flagger', 'halted'],
    ['Flagger with -mesh-provider=kubernetes', 'promoted'],
  ] as const)('warns about a Canary without steps and `spec.provider`, and under %s ends as %s', ([name, status]) =>
    inControllerShop(name, async (shop) => {
      patchClusterObject(shop.cluster, shop.controller.object(), { spec: { ...SPEC_WITHOUT_STEPS, provider: null } });
      const { result, durationMs } = await shop.start({ 'ready-timeout': '30s' }).ended;
      expect(result).toMatchObject({ status, warnings: [expect.stringContaining('never finish')] });
      expect(durationMs).toBeLessThan(360_000);
    })(),
  );
});

describe("Argo's rollback window", () => {
  const countReplicaSets = (shop: ControllerShop): number => shop.cluster.list('apps/v1', 'ReplicaSet', 'shop').length;
  const enableRollbackWindow = (shop: ControllerShop): void =>
    patchClusterObject(shop.cluster, shop.controller.object(), { spec: { rollbackWindow: { revisions: 5 } } });

  test.for([GOOD_IMAGE, STABLE_IMAGE])(
    "Argo's rollback window skips the steps for %s, which was stable before",
    (image) =>
      inControllerShop('Argo', async (shop) => {
        enableRollbackWindow(shop);
        await shop.start({ image: GOOD_IMAGE }).ended;
        await shop.start({ image: NEXT_IMAGE }).ended;
        const rollback = await shop.start({ image }).ended;
        expect(rollback.result).toMatchObject({
          status: 'promoted',
          steps: [{ verdict: 'skipped' }, { verdict: 'skipped' }],
        });
        expect([countReplicaSets(shop), shop.controller.stableImage()]).toEqual([3, image]);
      })(),
  );
});
