import { describe, expect, test } from 'vitest';
import { change, templateIn } from '../sandbox/engines/player.ts';
import { type Followed, pass, under } from './followed.ts';
import { BAD, GOOD, STABLE } from './shop.ts';
import { expectStatus } from './steering.ts';

const ENGINES = ['Flagger', 'Argo'] as const;
const NEXT = 'registry.example/checkout:1.4.3';

const underFlux = ({ cluster, engine }: Followed): void =>
  change(cluster, engine.holder(), { metadata: { labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } } });

const setEnv = ({ cluster, engine }: Followed, value: string): void => {
  const containers = templateIn(engine.holder()).spec.containers.map((one) => ({
    ...one,
    env: [{ name: 'DB', value }],
  }));
  change(cluster, engine.holder(), { spec: { template: { spec: { containers } } } });
};

const setConfig = ({ cluster }: Followed, db: string): void =>
  cluster.apply([
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'checkout', namespace: 'shop' }, data: { db } },
  ]);

describe.each([
  ['Flagger', 'a variable', setEnv],
  ['Flagger', 'a ConfigMap', setConfig],
  ['Argo', 'a variable', setEnv],
] as const)('a release by %s that changes only %s', (name, _what, configure) => {
  test.for(['Flux', 'kubectl'])('fails the job that joins it, and the job after it, until it is fixed (%s)', (owner) =>
    under(name, async (shop) => {
      if (owner === 'Flux') underFlux(shop);
      const run = () => shop.start({ image: STABLE }).ended;
      configure(shop, 'bad50');
      await pass(21_000);
      expectStatus(await run(), 'rolled-back', 'metric-failed', 1);
      expect(shop.github.statuses.at(-1)?.state).toBe('failure');
      expectStatus(await run(), 'rolled-back', 'metric-failed', 1);
      configure(shop, 'right');
      await pass(21_000);
      expectStatus(await run(), 'promoted', 'completed', 0);
      expectStatus(await run(), 'unchanged', 'already-running', 0);
    })(),
  );

  test(
    'is not reported as promoted when a new image takes its place',
    under(name, async (shop) => {
      configure(shop, 'right');
      await pass(21_000);
      const running = await shop.underWay({ image: STABLE });
      shop.setImage(GOOD);
      expectStatus(await running.ended, 'rolled-back', 'superseded', 1);
    }),
  );
});

describe.each(ENGINES)('under %s', (name) => {
  test(
    'a change of configuration that the controller has not seen yet is followed',
    under(name, async (shop) => {
      shop.engine.isDown = true;
      setEnv(shop, 'bad50');
      const { ended } = shop.start({ image: STABLE });
      await pass(10_000);
      shop.engine.isDown = false;
      expectStatus(await ended, 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    "stable's image with configuration that fails is rolled back",
    under(name, async (shop) => {
      setEnv(shop, 'bad50');
      expectStatus(await shop.start().ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({ image: STABLE }).ended, 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    'a revert after a failure is no failure',
    under(name, async (shop) => {
      setConfig(shop, 'right');
      await pass(120_000);
      expectStatus(await shop.start({ image: BAD }).ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({ image: STABLE }).ended, 'promoted', 'completed', 0);
      expectStatus(await shop.start({ image: STABLE }).ended, 'unchanged', 'already-running', 0);
    }),
  );

  test.for([
    [GOOD, 'promoted', GOOD],
    [BAD, 'rolled-back', STABLE],
  ] as const)('%s is followed to its end when `helm upgrade --force` drops our annotation', ([image, status, stable]) =>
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
    'a promoted release stays promoted when a later change of a ConfigMap fails',
    under('Flagger', async (shop) => {
      await shop.start({ until: '20' }).ended;
      await pass(100_000);
      setConfig(shop, 'bad50');
      await pass(120_000);
      expect(shop.engine.object().status).toMatchObject({ phase: 'Failed' });
      await shop.give('sweep');
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
    }),
  );

  test(
    'without a router, its iterations are one step at 0 %',
    under('Flagger with -mesh-provider=kubernetes', async (shop) => {
      change(shop.cluster, shop.engine.object(), { spec: { provider: null } });
      const { result } = await shop.start().ended;
      expect(result).toMatchObject({ status: 'promoted', steps: [{ weight: 0, verdict: 'passed' }] });
    }),
  );

  const STEPLESS = { analysis: { stepWeights: null, maxWeight: 50 } };

  test(
    'a Canary that can never advance is rejected',
    under('Flagger', async (shop) => {
      change(shop.cluster, shop.engine.object(), { spec: STEPLESS });
      expectStatus(await shop.start({ command: 'plan' }).ended, 'rejected', 'stable-not-healthy', 1);
    }),
  );

  test.for([
    ['Flagger', 'halted'],
    ['Flagger with -mesh-provider=kubernetes', 'promoted'],
  ] as const)(
    'without steps and `spec.provider` it gets a warning, and under %s the job ends as %s',
    ([name, status]) =>
      under(name, async (shop) => {
        change(shop.cluster, shop.engine.object(), { spec: { ...STEPLESS, provider: null } });
        const { result, durationMs } = await shop.start({ 'ready-timeout': '30s' }).ended;
        expect(result).toMatchObject({ status, warnings: [expect.stringContaining('never finish')] });
        expect(durationMs).toBeLessThan(360_000);
      })(),
  );
});

describe("Argo's rollback window", () => {
  const replicaSets = (shop: Followed): number => shop.cluster.list('apps/v1', 'ReplicaSet', 'shop').length;
  const withWindow = (shop: Followed): void =>
    change(shop.cluster, shop.engine.object(), { spec: { rollbackWindow: { revisions: 5 } } });

  test.for([GOOD, STABLE])('applies to %s, which was stable before', (image) =>
    under('Argo', async (shop) => {
      withWindow(shop);
      await shop.start({ image: GOOD }).ended;
      await shop.start({ image: NEXT }).ended;
      const back = await shop.start({ image }).ended;
      expect(back.result).toMatchObject({
        status: 'promoted',
        steps: [{ verdict: 'skipped' }, { verdict: 'skipped' }],
      });
      expect([replicaSets(shop), shop.engine.stableImage()]).toEqual([3, image]);
    })(),
  );

  test(
    'does not let an image that failed before skip the analysis',
    under('Argo', async (shop) => {
      withWindow(shop);
      await shop.start({ image: BAD }).ended;
      await shop.start({ image: GOOD }).ended;
      expectStatus(await shop.start({ image: BAD }).ended, 'rolled-back', 'metric-failed', 1);
      expect(shop.engine.stableImage()).toBe(GOOD);
    }),
  );
});
