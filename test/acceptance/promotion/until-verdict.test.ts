import { describe, expect, test } from 'vitest';
import {
  buildCommandInputs,
  buildNumberedRun,
  LIFECYCLE_SHOP_OPTIONS,
  LONG_TIMEOUT,
  NEXT_IMAGE,
  TWO_STEP_INPUTS,
  waitMs,
} from '../harness/lifecycle.ts';
import {
  expectStatus,
  getFinalStepOutcome,
  readRouteWeights,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const VERDICT = { ...TWO_STEP_INPUTS, until: 'verdict' };
const UNDER_ARGO_CD = {
  ...LIFECYCLE_SHOP_OPTIONS,
  app: { annotations: { 'argocd.argoproj.io/tracking-id': 'shop-prod:apps/Deployment:shop/checkout' } },
};
const DRAINING = /Draining the canary/;

const expectOnlyOldStable = (shop: Shop) => {
  expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
  expect(shop.listLeftovers().filter((text) => !/(^| on )(Pod|ReplicaSet) /.test(text))).toEqual([]);
};

describe('`until: verdict` on a Deployment that Argo CD manages', () => {
  test.for([
    ['a weighted route', {}],
    ['a last weight of 100', { weights: '20, 100' }],
    ['`route: replicas`', { route: 'replicas', weights: '25', metrics: '' }],
    ['`skip-analysis`', { 'skip-analysis': 'true' }],
  ] as const)('passes a good version with %s, and leaves only the old stable', ([, inputs]) =>
    inShop(UNDER_ARGO_CD, async (shop) => {
      const release = await shop.release({ ...VERDICT, ...inputs }, LONG_TIMEOUT);

      expectStatus(release, 'passed', 'canary-passed', 0);
      expect(release.everything).not.toMatch(/::error|Roll(ing|ed)? back|🔴|Promot/);
      expect(shop.traffic.report().lostBy).toEqual({});
      expectOnlyOldStable(shop);
    })(),
  );

  test(
    'fails the step for a bad version',
    inShop(UNDER_ARGO_CD, async (shop) => {
      expectStatus(await shop.release({ ...VERDICT, image: BAD_IMAGE }), 'rolled-back', 'metric-failed', 1);
      expectOnlyOldStable(shop);
    }),
  );

  test(
    'leaves stable alone after `promote`',
    inShop(UNDER_ARGO_CD, async (shop) => {
      const run = startShopRelease(shop, { ...VERDICT, interval: '5m' }, LONG_TIMEOUT);
      await shop.until('the first weight', () => readRouteWeights(shop)[1] === 20, 120_000);
      await runCommandJob(shop, 'promote');
      const release = await run.ended;

      expectStatus(release, 'passed', 'canary-passed', 0);
      expect(release.result.steps.map(({ verdict }) => verdict)).toEqual(['skipped']);
      expectOnlyOldStable(shop);
    }),
  );

  test(
    'fails the step if `abort` arrives while the canary is being removed',
    inShop(UNDER_ARGO_CD, async (shop) => {
      const run = startShopRelease(shop, { ...VERDICT, metrics: '', drain: '30s' }, LONG_TIMEOUT);
      await run.waitForLogLine(DRAINING);
      await sendCommandByAnnotation(shop, 'abort');

      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      expectOnlyOldStable(shop);
    }),
  );

  test(
    'fails the step if it is cancelled while the canary is being removed',
    inShop({ ...UNDER_ARGO_CD, post: true }, async (shop) => {
      const run = startShopRelease(shop, VERDICT, LONG_TIMEOUT);
      await run.waitForLogLine(DRAINING);

      expect(getFinalStepOutcome(await run.cancel()).outputs['status']).toBe('aborted');
      expectOnlyOldStable(shop);
    }),
  );

  test.for([
    ['a step', /Canary weight is 20%/],
    ['the removal', DRAINING],
  ] as const)('passes in a re-run after the runner died during %s', ([, line]) =>
    inShop(UNDER_ARGO_CD, async (shop) => {
      const run = startShopRelease(shop, VERDICT, buildNumberedRun(42));
      await run.waitForLogLine(line);
      await run.die();

      expectStatus(await shop.release(VERDICT, buildNumberedRun(42, { attempt: 2 })), 'passed', 'canary-passed', 0);
      expectOnlyOldStable(shop);
    })(),
  );
});

test(
  'a late, older run is rejected, so that its deploy step does not run',
  inShop(UNDER_ARGO_CD, async (shop) => {
    expectStatus(
      await shop.release({ until: 'verdict', image: NEXT_IMAGE }, buildNumberedRun(8)),
      'passed',
      'canary-passed',
      0,
    );

    expectStatus(await shop.release({ until: 'verdict' }, buildNumberedRun(7)), 'rejected', 'superseded', 1);
  }),
);

test(
  'a Deployment with `Recreate` gets a second version only with `allow`',
  inShop(UNDER_ARGO_CD, async (shop) => {
    const stable = shop.object('Deployment', 'checkout');
    shop.cluster.apply([{ ...stable, spec: { ...(stable.spec as object), strategy: { type: 'Recreate' } } }]);

    expectStatus(await shop.release({ until: 'verdict' }), 'rejected', 'unsafe-strategy', 1);
    expectStatus(await shop.release({ until: 'verdict', allow: 'Recreate' }), 'passed', 'canary-passed', 0);
  }),
);

test(
  "a step that is cancelled while it finishes another release's promotion is not green",
  inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
    const earlier = startShopRelease(shop, { drain: '5s', prometheus: '' });
    await earlier.waitForLogLine(DRAINING);
    await earlier.die();
    const run = startShopRelease(shop, { until: 'verdict', image: NEXT_IMAGE, prometheus: '' }, LONG_TIMEOUT);
    await run.waitForLogLine(DRAINING);

    expectStatus(await run.cancel(), 'rejected', 'cancelled', 1);
  }),
);

describe('an open rollout of the same image', () => {
  test(
    'is not promoted by a run or a `resume` with `until: verdict`',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, until: '20' });

      expectStatus(
        await shop.release(buildCommandInputs('resume', { until: 'verdict' })),
        'rejected',
        'command-refused',
        1,
      );
      expectStatus(await shop.release(VERDICT, LONG_TIMEOUT), 'passed', 'canary-passed', 0);
      expectOnlyOldStable(shop);
    }),
  );

  test(
    'does not make an ordinary release end at the verdict',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const run = startShopRelease(shop, VERDICT);
      await run.waitForLogLine(DRAINING);
      await run.die();

      expectStatus(await shop.release(TWO_STEP_INPUTS, LONG_TIMEOUT), 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
    }),
  );
});

test.for([
  [
    'a Deployment that does not exist yet',
    { deployment: 'cart', image: 'registry.example/cart:1', route: '' },
    'passed',
    'nothing-to-test',
    0,
  ],
  [
    'a namespace that does not exist yet',
    { image: 'registry.example/cart:1', namespace: 'new', route: '' },
    'passed',
    'nothing-to-test',
    0,
  ],
  [
    'the plan of a first release',
    { deployment: 'cart', image: 'registry.example/cart:1', route: '', command: 'plan' },
    'planned',
    'planned',
    0,
  ],
  ['the running image', { image: STABLE_IMAGE }, 'unchanged', 'already-running', 0],
  ['`command: rollback`', { command: 'rollback', image: '' }, 'rejected', 'invalid-config', 1],
  ['`on-cancel: keep`', { 'on-cancel': 'keep' }, 'rejected', 'invalid-config', 1],
  [
    'a misspelt `until` beside `skip-analysis`',
    { until: 'verdcit', 'skip-analysis': 'true' },
    'rejected',
    'invalid-config',
    1,
  ],
] as const)('`until: verdict` writes nothing for %s', ([, inputs, status, code, exitCode]) =>
  inShop(UNDER_ARGO_CD, async (shop) => {
    expectStatus(await shop.release({ ...VERDICT, ...inputs }), status, code, exitCode);
    expect(shop.cluster.writes()).toEqual([]);
  })(),
);

describe('a hook that is repeated after its canary failed', () => {
  const IN_POD = { ...LONG_TIMEOUT, env: { KUBERNETES_SERVICE_HOST: '127.0.0.1', CI: '' } };
  const BAD_RELEASE = { ...VERDICT, image: BAD_IMAGE };

  test(
    'gets another canary if its image had not been pushed',
    inShop({ rps: 1 }, async (shop) => {
      const inputs = { until: 'verdict', image: 'registry.example/checkout:missing', 'ready-timeout': '10s' };
      await shop.release(inputs, IN_POD);

      expectStatus(await shop.release(inputs, IN_POD), 'rolled-back', 'canary-not-ready', 1);
    }),
  );

  test(
    'is refused until the version is allowed or fixed',
    inShop(UNDER_ARGO_CD, async (shop) => {
      await shop.release(BAD_RELEASE, IN_POD);
      const writeCount = shop.cluster.writes().length;

      expectStatus(await shop.release(BAD_RELEASE, IN_POD), 'rejected', 'already-failed', 1);
      expect(shop.cluster.writes()).toHaveLength(writeCount);
      expectStatus(
        await shop.release({ ...BAD_RELEASE, allow: 'version-already-failed' }, IN_POD),
        'rolled-back',
        'metric-failed',
        1,
      );
      expectStatus(await shop.release({ ...VERDICT, image: NEXT_IMAGE }, IN_POD), 'passed', 'canary-passed', 0);
    }),
  );

  test(
    'is refused after an abort too, even hours later, but not in a CI job',
    inShop({ rps: 1, prometheus: { scrapeIntervalMs: 3_000 } }, async (shop) => {
      const inputs = { until: 'verdict' };
      const run = startShopRelease(shop, { ...inputs, interval: '1m' }, IN_POD);
      await run.waitForLogLine(/Canary weight is/);
      await sendCommandByAnnotation(shop, 'abort');
      await run.ended;

      expectStatus(await shop.release(inputs, IN_POD), 'rejected', 'already-failed', 1);
      await waitMs(2 * 3_600_000);
      expectStatus(await shop.release(inputs, IN_POD), 'rejected', 'already-failed', 1);
      expectStatus(await shop.release(inputs, { env: { ...IN_POD.env, CI: 'true' } }), 'passed', 'canary-passed', 0);
    }),
  );
});

test(
  'with `require-analysis`, a first install passes only with `skip-analysis`',
  inShop(UNDER_ARGO_CD, async (shop) => {
    const inputs = { ...VERDICT, deployment: 'cart', image: 'registry.example/cart:1', 'require-analysis': 'true' };

    expectStatus(await shop.release(inputs), 'rejected', 'deployment-not-found', 1);
    expectStatus(await shop.release({ ...inputs, 'skip-analysis': 'true' }), 'passed', 'nothing-to-test', 0);
  }),
);
