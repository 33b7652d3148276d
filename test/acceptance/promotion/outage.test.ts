// Checks that following a report's advice causes no outage, and that a report never hides one.
import { describe, expect, test } from 'vitest';
import { sampleCombinations } from '../../case-sampling.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { installApplication, type WholeApp } from '../../sandbox/released-app.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { evictAppPods, LONG_TIMEOUT, waitMs } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, startShopRelease } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop, type ReleaseRun, type Shop, type StepInputs } from '../harness/shop.ts';

const metadata = { name: 'checkout', namespace: 'shop' };
const [DEPLOYMENT = {}, SERVICE = {}, HTTP_ROUTE = {}] = buildShopObjects();
const backend = { service: { name: 'checkout', port: { number: 80 } } };
const INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata,
  spec: {
    ingressClassName: 'nginx',
    rules: [{ host: 'checkout.example', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
  },
};
const AUTOSCALER = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata,
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
    minReplicas: 3,
    maxReplicas: 3,
  },
};

const ROUTERS = {
  httproute: { objects: [HTTP_ROUTE], users: 'httproute/checkout', inputs: { route: 'httproute/checkout' } },
  nginx: { objects: [INGRESS], users: 'ingress/checkout', inputs: { route: 'nginx/checkout' } },
  replicas: { objects: [], users: 'service/checkout', inputs: { route: 'replicas', weights: '25' } },
} as const;
type RouterName = keyof typeof ROUTERS;

const SAFE_STRATEGY = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } };
/** Unsafe update strategies, keyed by their `allow` entry. */
const STRATEGIES = {
  Recreate: { type: 'Recreate', rollingUpdate: null },
  maxUnavailable: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%', maxSurge: 1 } },
} as const;

type ReleaseMethod = 'image' | 'last-step' | 'apply' | 'helm' | 'helm with the route' | 'helm with the autoscaler';

interface Setup {
  readonly router: RouterName;
  readonly plan: ReleaseMethod;
  /** Stable's strategy in the cluster. */
  readonly live: object;
  /** The strategy in the chart or the manifests, if it differs. */
  readonly written?: object;
}

type Deploy = (inputs?: StepInputs) => Promise<ReleaseRun>;

const installShop = (shop: Shop, { router, plan, live, written = live }: Setup): WholeApp | null => {
  const routes = ROUTERS[router].objects;
  if (plan === 'image' || plan === 'last-step') {
    shop.cluster.apply([DEPLOYMENT, SERVICE, ...routes]);
    return null;
  }
  const hasRoute = plan === 'apply' || plan === 'helm with the route';
  if (!hasRoute) shop.cluster.apply(routes);
  const others = [...(hasRoute ? routes : []), ...(plan === 'helm with the autoscaler' ? [AUTOSCALER] : [])];
  const app = installApplication(shop.cluster, plan === 'apply' ? 'apply' : 'helm', [DEPLOYMENT, SERVICE, ...others]);
  const withStrategy = (object: KubeObject): KubeObject =>
    object.kind === 'Deployment' && object.metadata.name === 'checkout'
      ? ({ ...object, spec: { ...(object.spec as object), strategy: written } } as KubeObject)
      : object;
  app.edit = (objects) => objects.map(withStrategy);
  return app;
};

/** Runs the body in a shop with users, whose pods take 5s to start. */
const inShopWithTraffic = (setup: Setup, body: (shop: Shop, deploy: Deploy) => Promise<void>): Promise<void> =>
  inShop({ objects: [] }, async (shop) => {
    const app = installShop(shop, setup);
    const { users, inputs: routeInputs } = ROUTERS[setup.router];
    patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), { spec: { strategy: setup.live } });
    await shop.ready('shop', 'checkout');
    await waitMs(2_000);
    shop.cluster.pace.startDelayMs = 5_000;
    shop.traffic.start({ rps: 10, target: users });
    const planInputs = app?.inputs(GOOD_IMAGE) ?? (setup.plan === 'last-step' ? { 'promote-at': 'last-step' } : {});
    try {
      await body(shop, (inputs) =>
        shop.release({ ...routeInputs, ...planInputs, ...inputs }, { ...app?.run, ...LONG_TIMEOUT }),
      );
    } finally {
      app?.close();
    }
  })();

const listSuggestedAllowEntries = ({ summary }: ReleaseRun): readonly string[] =>
  [...summary.matchAll(/set `allow: (\w+)`/g)].map(([, entry = '']) => entry);

const expectPromotedWithoutLoss = (shop: Shop, release: ReleaseRun): void => {
  expectStatus(release, 'promoted', 'completed', 0);
  expect(shop.traffic.report().lostBy).toEqual({});
};

/** `isSafe` is true if the canary serves all traffic while stable is updated. */
const RELEASES = [
  { router: 'httproute', plan: 'image', isSafe: true },
  { router: 'httproute', plan: 'apply', isSafe: true },
  { router: 'httproute', plan: 'helm', isSafe: true },
  { router: 'httproute', plan: 'last-step', isSafe: false },
  { router: 'httproute', plan: 'helm with the route', isSafe: false },
  { router: 'httproute', plan: 'helm with the autoscaler', isSafe: false },
  { router: 'nginx', plan: 'image', isSafe: false },
  { router: 'nginx', plan: 'helm', isSafe: false },
  { router: 'replicas', plan: 'image', isSafe: false },
  { router: 'replicas', plan: 'apply', isSafe: false },
] as const;

const CASES = sampleCombinations(RELEASES, Object.entries(STRATEGIES), (release, [entry, live]) => ({
  ...release,
  entry,
  live,
}));

describe('`allow` for an unsafe update strategy', () => {
  test.each(CASES)(
    'suggests and accepts `allow: $entry` only if no request is lost: $router, released by $plan',
    ({ entry, isSafe, ...setup }) =>
      inShopWithTraffic(setup, async (shop, deploy) => {
        const rejected = await deploy();
        const allowed = await deploy({ allow: entry });

        expectStatus(rejected, 'rejected', 'unsafe-strategy', 1);
        expect(listSuggestedAllowEntries(rejected)).toEqual(isSafe ? [entry] : []);
        if (isSafe) return expectPromotedWithoutLoss(shop, allowed);
        expectStatus(allowed, 'rejected', 'unsafe-strategy', 1);
        expect(allowed.summary).toContain(`\`${entry}\` does not apply`);
        expect(shop.cluster.writes()).toEqual([]);
      }),
  );
});

describe('`allow: downtime`', () => {
  test.each([
    { router: 'nginx', plan: 'image', losesRequests: true },
    // Helm could replace stable's pods under traffic. It does not here, because the chart renders the same template.
    { router: 'httproute', plan: 'helm with the route', losesRequests: false },
  ] as const)(
    'suggests `allow: downtime` instead of the old entry, and accepts the outage on $router by $plan',
    ({ losesRequests, ...setup }) =>
      inShopWithTraffic({ ...setup, live: STRATEGIES.Recreate }, async (shop, deploy) => {
        const rejected = await deploy({ allow: 'strategy-recreate' });
        const release = await deploy({ allow: 'downtime' });

        expect(listSuggestedAllowEntries(rejected)).toEqual(['downtime']);
        expectStatus(release, 'promoted', 'completed', 0);
        expectFinding(release, 'strategy-recreate', 'warning', '`allow: downtime`');
        expect(shop.traffic.report().lost > 0).toBe(losesRequests);
      }),
  );
});

describe('a release that changes the update strategy', () => {
  const { Recreate } = STRATEGIES;

  test('releases a chart that replaces Recreate with a safe strategy', () =>
    inShopWithTraffic(
      { router: 'nginx', plan: 'helm with the route', live: Recreate, written: SAFE_STRATEGY },
      async (shop, deploy) => expectPromotedWithoutLoss(shop, await deploy()),
    ));

  test('rejects a chart that introduces Recreate, and does not advise patching the cluster', () =>
    inShopWithTraffic(
      { router: 'nginx', plan: 'helm', live: SAFE_STRATEGY, written: Recreate },
      async (_shop, deploy) => {
        const release = await deploy();

        expectFinding(release, 'strategy-recreate', 'error');
        expect(release.summary).not.toContain('patch deployment');
      },
    ));

  test('rejects manifests that replace Recreate until the printed patch is applied to the cluster', () =>
    inShopWithTraffic(
      { router: 'nginx', plan: 'apply', live: Recreate, written: SAFE_STRATEGY },
      async (shop, deploy) => {
        const rejected = await deploy();
        const [, patch = ''] = /patch deployment checkout -p '([^']+)'/.exec(rejected.summary) ?? [];
        patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), JSON.parse(patch));

        expectFinding(rejected, 'strategy-recreate', 'error');
        expectPromotedWithoutLoss(shop, await deploy());
      },
    ));

  test('releases manifests that introduce Recreate, because it takes effect after the pods are replaced', () =>
    inShopWithTraffic(
      { router: 'nginx', plan: 'apply', live: SAFE_STRATEGY, written: Recreate },
      async (shop, deploy) => expectPromotedWithoutLoss(shop, await deploy()),
    ));
});

describe('ingress-nginx while stable has no ready pod', () => {
  const SETUP: Setup = { router: 'nginx', plan: 'image', live: SAFE_STRATEGY };
  const INPUTS = { route: 'nginx/checkout', 'ready-timeout': '20s' };
  const NEVER_MS = 3_600_000;
  const getHeadline = ({ summary }: ReleaseRun): string =>
    summary.split('\n').find((line) => line.startsWith('#')) ?? '';

  test('a halt reports that users get 503, and does not claim that the canary serves them', () =>
    inShopWithTraffic(SETUP, async (shop) => {
      const run = startShopRelease(shop, INPUTS, LONG_TIMEOUT);
      await shop.until('the update of stable', () => readShopStableImage(shop) === GOOD_IMAGE, 600_000);
      evictAppPods(shop, 'checkout', NEVER_MS);
      const release = await run.ended;

      expectStatus(release, 'halted', 'promote-failed', 1);
      expect(shop.traffic.records.at(-1)?.code).toBe(503);
      expect(getHeadline(release)).toContain('503');
      expect(release.summary).not.toMatch(/traffic is on the canary|canary is serving/);
    }));

  test('a promotion that recovers from an outage warns about the 503s', () =>
    inShopWithTraffic(SETUP, async (shop) => {
      const run = startShopRelease(shop, INPUTS, LONG_TIMEOUT);
      await shop.until('the update of stable', () => readShopStableImage(shop) === GOOD_IMAGE, 600_000);
      evictAppPods(shop, 'checkout', 10_000);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.filter((text) => text.includes('503'))).toHaveLength(1);
      expect(getHeadline(release)).not.toContain('503');
    }));

  test('rolls back and reports 503s if stable is scaled to zero behind ingress-nginx', () =>
    inShopWithTraffic(SETUP, async (shop) => {
      const run = startShopRelease(shop, { ...INPUTS, interval: '1m' }, LONG_TIMEOUT);
      await run.waitForLogLine(HOLDING_WEIGHT);
      patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), { spec: { replicas: 0 } });
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'stable-changed', 1);
      expect(getHeadline(release)).toContain('503');
      expect(release.summary).toMatch(/Traffic now.*503/);
    }));
});
