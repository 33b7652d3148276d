import { describe, expect, test } from 'vitest';
import { change, templateIn } from '../sandbox/engines/player.ts';
import { type Followed, pass, under } from './followed.ts';
import { BAD, GOOD, STABLE } from './shop.ts';
import { expectStatus } from './steering.ts';

const CONTROLLERS = ['Flagger', 'Argo'] as const;
const NEXT_IMAGE = 'registry.example/checkout:1.4.3';

const markManagedByFlux = ({ cluster, engine }: Followed): void =>
  change(cluster, engine.holder(), { metadata: { labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } } });

const setEnvVariable = ({ cluster, engine }: Followed, value: string): void => {
  const containers = templateIn(engine.holder()).spec.containers.map((container) => ({
    ...container,
    env: [{ name: 'DB', value }],
  }));
  change(cluster, engine.holder(), { spec: { template: { spec: { containers } } } });
};

const applyConfigMap = ({ cluster }: Followed, db: string): void =>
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
      under(name, async (shop) => {
        if (owner === 'Flux') markManagedByFlux(shop);
        const runJob = () => shop.start({ image: STABLE }).ended;
        configure(shop, 'bad50');
        await pass(21_000);
        expectStatus(await runJob(), 'rolled-back', 'metric-failed', 1);
        expect(shop.github.statuses.at(-1)?.state).toBe('failure');
        expectStatus(await runJob(), 'rolled-back', 'metric-failed', 1);
        configure(shop, 'right');
        await pass(21_000);
        expectStatus(await runJob(), 'promoted', 'completed', 0);
        expectStatus(await runJob(), 'unchanged', 'already-running', 0);
      })(),
  );

  test(
    'reports a config-only release as superseded when a new image replaces it',
    under(name, async (shop) => {
      configure(shop, 'right');
      await pass(21_000);
      const running = await shop.underWay({ image: STABLE });
      shop.setImage(GOOD);
      expectStatus(await running.ended, 'rolled-back', 'superseded', 1);
    }),
  );
});

describe.each(CONTROLLERS)('config changes under %s', (name) => {
  test(
    'follows a config change that the controller has not noticed yet',
    under(name, async (shop) => {
      shop.engine.isDown = true;
      setEnvVariable(shop, 'bad50');
      const { ended } = shop.start({ image: STABLE });
      await pass(10_000);
      shop.engine.isDown = false;
      expectStatus(await ended, 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    "reports a rollback for stable's own image if the config is bad",
    under(name, async (shop) => {
      setEnvVariable(shop, 'bad50');
      expectStatus(await shop.start().ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({ image: STABLE }).ended, 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    "reports a revert to stable's image after a failed release as promoted",
    under(name, async (shop) => {
      applyConfigMap(shop, 'right');
      await pass(120_000);
      expectStatus(await shop.start({ image: BAD }).ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({ image: STABLE }).ended, 'promoted', 'completed', 0);
      expectStatus(await shop.start({ image: STABLE }).ended, 'unchanged', 'already-running', 0);
    }),
  );

  test.for([
    [GOOD, 'promoted', GOOD],
    [BAD, 'rolled-back', STABLE],
  ] as const)(
    'follows the release of %s to its end when `helm upgrade --force` drops the revision annotation',
    ([image, status, stable]) =>
      under(name, async (shop) => {
        const running = await shop.underWay({ image });
        const annotations = { 'canary-rollout.github.io/revision': null };
        change(shop.cluster, shop.engine.holder(), { spec: { template: { metadata: { annotations } } } });
        const { outputs } = await running.ended;
        expect([outputs['status'], shop.engine.stableImage()]).toEqual([status, stable]);
        expect(outputs['reason-code']).not.toBe('superseded');
      })(),
  );
});

describe('Flagger', () => {
  test(
    'a release that Flagger promoted stays successful when a later ConfigMap change fails',
    under('Flagger', async (shop) => {
      await shop.start({ until: '20' }).ended;
      await pass(100_000);
      applyConfigMap(shop, 'bad50');
      await pass(120_000);
      expect(shop.engine.object().status).toMatchObject({ phase: 'Failed' });
      await shop.give('sweep');
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
    }),
  );

  test(
    'reports the iterations of a Flagger Canary without a router as one step at 0 %',
    under('Flagger with -mesh-provider=kubernetes', async (shop) => {
      change(shop.cluster, shop.engine.object(), { spec: { provider: null } });
      const { result } = await shop.start().ended;
      expect(result).toMatchObject({ status: 'promoted', steps: [{ weight: 0, verdict: 'passed' }] });
    }),
  );

  const SPEC_WITHOUT_STEPS = { analysis: { stepWeights: null, maxWeight: 50 } };

  test(
    'rejects a Flagger Canary that can never advance',
    under('Flagger', async (shop) => {
      change(shop.cluster, shop.engine.object(), { spec: SPEC_WITHOUT_STEPS });
      expectStatus(await shop.start({ command: 'plan' }).ended, 'rejected', 'stable-not-healthy', 1);
    }),
  );

  test.for([
    ['Flagger', 'halted'],
    ['Flagger with -mesh-provider=kubernetes', 'promoted'],
  ] as const)('warns about a Canary without steps and `spec.provider`, and under %s ends as %s', ([name, status]) =>
    under(name, async (shop) => {
      change(shop.cluster, shop.engine.object(), { spec: { ...SPEC_WITHOUT_STEPS, provider: null } });
      const { result, durationMs } = await shop.start({ 'ready-timeout': '30s' }).ended;
      expect(result).toMatchObject({ status, warnings: [expect.stringContaining('never finish')] });
      expect(durationMs).toBeLessThan(360_000);
    })(),
  );
});

describe("Argo's rollback window", () => {
  const countReplicaSets = (shop: Followed): number => shop.cluster.list('apps/v1', 'ReplicaSet', 'shop').length;
  const enableRollbackWindow = (shop: Followed): void =>
    change(shop.cluster, shop.engine.object(), { spec: { rollbackWindow: { revisions: 5 } } });

  test.for([GOOD, STABLE])("Argo's rollback window skips the steps for %s, which was stable before", (image) =>
    under('Argo', async (shop) => {
      enableRollbackWindow(shop);
      await shop.start({ image: GOOD }).ended;
      await shop.start({ image: NEXT_IMAGE }).ended;
      const rollback = await shop.start({ image }).ended;
      expect(rollback.result).toMatchObject({
        status: 'promoted',
        steps: [{ verdict: 'skipped' }, { verdict: 'skipped' }],
      });
      expect([countReplicaSets(shop), shop.engine.stableImage()]).toEqual([3, image]);
    })(),
  );

  test(
    "Argo's rollback window does not skip the analysis for an image that failed before",
    under('Argo', async (shop) => {
      enableRollbackWindow(shop);
      await shop.start({ image: BAD }).ended;
      await shop.start({ image: GOOD }).ended;
      expectStatus(await shop.start({ image: BAD }).ended, 'rolled-back', 'metric-failed', 1);
      expect(shop.engine.stableImage()).toBe(GOOD);
    }),
  );
});
