// Advice causes no outage, and a report never says that users are served while they are not.
import { describe, expect, test } from 'vitest';
import { installApplication, type WholeApp } from '../sandbox/application.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { change } from '../sandbox/engines/player.ts';
import { shopObjects } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { evict, LONG, only, pass } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { GOOD, type Inputs, inShop, type Release, type Shop } from './shop.ts';
import { begin, expectStatus, imageOfStable, LOCK } from './steering.ts';

const metadata = { name: 'checkout', namespace: 'shop' };
const [DEPLOYMENT = {}, SERVICE = {}, HTTP_ROUTE = {}] = shopObjects();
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
const VIRTUAL_SERVICE = {
  apiVersion: 'networking.istio.io/v1',
  kind: 'VirtualService',
  metadata,
  spec: { hosts: ['checkout'], http: [{ route: [{ destination: { host: 'checkout' } }] }] },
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
  istio: { objects: [VIRTUAL_SERVICE], users: 'virtualservice/checkout', inputs: { route: 'virtualservice/checkout' } },
  nginx: { objects: [INGRESS], users: 'ingress/checkout', inputs: { route: 'nginx/checkout' } },
  replicas: { objects: [], users: 'service/checkout', inputs: { route: 'replicas', weights: '25' } },
} as const;
type RouterName = keyof typeof ROUTERS;

const SAFE = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } };
/** By the `allow` entry for the strategy. */
const STRATEGIES = {
  Recreate: { type: 'Recreate', rollingUpdate: null },
  maxUnavailable: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%', maxSurge: 1 } },
} as const;

const PLANS = ['image', 'last-step', 'apply', 'helm', 'helm with the route', 'helm with the autoscaler'] as const;
type PlanName = (typeof PLANS)[number];

interface Setup {
  readonly router: RouterName;
  readonly plan: PlanName;
  /** Stable's strategy in the cluster. */
  readonly live: object;
  /** The strategy in the chart or the manifests, if it differs. */
  readonly written?: object;
}

type Deploy = (inputs?: Inputs) => Promise<Release>;

const install = (shop: Shop, { router, plan, live, written = live }: Setup): WholeApp | null => {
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
const withUsers = (setup: Setup, body: (shop: Shop, deploy: Deploy) => Promise<void>): Promise<void> =>
  inShop({ objects: [] }, async (shop) => {
    const app = install(shop, setup);
    const { users, inputs: routeInputs } = ROUTERS[setup.router];
    change(shop.cluster, shop.object('Deployment', 'checkout'), { spec: { strategy: setup.live } });
    await shop.ready('shop', 'checkout');
    await pass(2_000);
    shop.cluster.pace.startDelayMs = 5_000;
    shop.traffic.start({ rps: 10, target: users });
    const planInputs = app?.inputs(GOOD) ?? (setup.plan === 'last-step' ? { 'promote-at': 'last-step' } : {});
    try {
      await body(shop, (inputs) =>
        shop.release({ ...routeInputs, ...planInputs, ...inputs }, { ...app?.run, ...LONG }),
      );
    } finally {
      app?.close();
    }
  })();

const listOffers = ({ summary }: Release): readonly string[] =>
  [...summary.matchAll(/set `allow: (\w+)`/g)].map(([, entry = '']) => entry);

const expectNoneLost = (shop: Shop, release: Release): void => {
  expectStatus(release, 'promoted', 'completed', 0);
  expect(shop.traffic.report().lostBy).toEqual({});
};

const CANARY_SERVES_ALONE = ['httproute', 'istio'].flatMap((router) =>
  ['image', 'apply', 'helm'].map((plan) => `${router} ${plan}`),
);

const CASES = (Object.keys(ROUTERS) as RouterName[]).flatMap((router) =>
  PLANS.filter((plan) => router !== 'replicas' || plan !== 'last-step').flatMap((plan) =>
    Object.entries(STRATEGIES).map(([entry, live]) => ({ router, plan, entry, live })),
  ),
);

describe('`allow` for a strategy is offered and accepted only where no request is lost', () => {
  test.each(CASES)('$entry on $router, released by $plan', ({ entry, ...setup }) =>
    withUsers(setup, async (shop, deploy) => {
      const isSafe = CANARY_SERVES_ALONE.includes(`${setup.router} ${setup.plan}`);
      const rejected = await deploy();
      const allowed = await deploy({ allow: entry });

      expectStatus(rejected, 'rejected', 'unsafe-strategy', 1);
      expect(listOffers(rejected)).toEqual(isSafe ? [entry] : []);
      if (isSafe) return expectNoneLost(shop, allowed);
      expectStatus(allowed, 'rejected', 'unsafe-strategy', 1);
      expect(allowed.summary).toContain(`\`${entry}\` does not apply`);
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});

describe('`allow: downtime`', () => {
  test.each([
    { router: 'nginx', plan: 'image' },
    { router: 'httproute', plan: 'helm with the route' },
  ] as const)('is named to a workflow with the old entry, and accepts the outage on $router by $plan', (setup) =>
    withUsers({ ...setup, live: STRATEGIES.Recreate }, async (shop, deploy) => {
      const rejected = await deploy({ allow: 'strategy-recreate' });
      const release = await deploy({ allow: 'downtime' });

      expect(listOffers(rejected)).toEqual(['downtime']);
      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'strategy-recreate', 'warning', '`allow: downtime`');
      expect(shop.traffic.report().lost).toBeGreaterThan(0);
    }),
  );
});

describe('a release that changes the strategy is judged by the strategy that replaces the pods', () => {
  const { Recreate } = STRATEGIES;

  test.each(['httproute', 'nginx'] as const)('a chart that fixes it is released on %s', (router) =>
    withUsers({ router, plan: 'helm with the route', live: Recreate, written: SAFE }, async (shop, deploy) =>
      expectNoneLost(shop, await deploy()),
    ),
  );

  test('a chart that introduces Recreate is rejected, without advice to patch the cluster', () =>
    withUsers({ router: 'nginx', plan: 'helm', live: SAFE, written: Recreate }, async (_shop, deploy) => {
      const release = await deploy();

      expectFinding(release, 'strategy-recreate', 'error');
      expect(release.summary).not.toContain('patch deployment');
    }));

  test('manifests that fix it are rejected until the cluster has the patch that the error prints', () =>
    withUsers({ router: 'nginx', plan: 'apply', live: Recreate, written: SAFE }, async (shop, deploy) => {
      const rejected = await deploy();
      const [, patch = ''] = /patch deployment checkout -p '([^']+)'/.exec(rejected.summary) ?? [];
      change(shop.cluster, shop.object('Deployment', 'checkout'), JSON.parse(patch));

      expectFinding(rejected, 'strategy-recreate', 'error');
      expectNoneLost(shop, await deploy());
    }));

  test('manifests that introduce Recreate are released, because it applies after the pods are replaced', () =>
    withUsers({ router: 'nginx', plan: 'apply', live: SAFE, written: Recreate }, async (shop, deploy) =>
      expectNoneLost(shop, await deploy()),
    ));
});

describe('on ingress-nginx, while stable has no ready pod', () => {
  const SETUP: Setup = { router: 'nginx', plan: 'image', live: SAFE };
  const INPUTS = { route: 'nginx/checkout', 'ready-timeout': '20s' };
  const NEVER_MS = 3_600_000;
  const getHeadline = ({ summary }: Release): string => summary.split('\n').find((line) => line.startsWith('#')) ?? '';

  test('a halt says that users get 503, and not that the canary serves them', () =>
    withUsers(SETUP, async (shop) => {
      const run = begin(shop, INPUTS, LONG);
      await shop.until('the update of stable', () => imageOfStable(shop) === GOOD, 600_000);
      evict(shop, 'checkout', NEVER_MS);
      const release = await run.ended;

      expectStatus(release, 'halted', 'promote-failed', 1);
      expect(shop.traffic.records.at(-1)?.code).toBe(503);
      expect(getHeadline(release)).toContain('503');
      expect(release.summary).not.toMatch(/traffic is on the canary|canary is serving/);
    }));

  test('a promotion that recovers warns of the outage', () =>
    withUsers(SETUP, async (shop) => {
      const run = begin(shop, INPUTS, LONG);
      await shop.until('the update of stable', () => imageOfStable(shop) === GOOD, 600_000);
      evict(shop, 'checkout', 10_000);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.filter((text) => text.includes('503'))).toHaveLength(1);
      expect(getHeadline(release)).not.toContain('503');
    }));

  test('a failure before promotion takes the weight from the canary, which serves nobody', () =>
    withUsers(SETUP, async (shop) => {
      const run = begin(shop, { ...INPUTS, interval: '1m' }, LONG);
      await run.said(HOLDING);
      change(shop.cluster, shop.object('Deployment', 'checkout'), { spec: { replicas: 0 } });
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'stable-changed', 1);
      expect(getHeadline(release)).toContain('503');
      expect(release.summary).toMatch(/Traffic now.*503/);
    }));

  test('a rollout that an earlier release saved reports the outage too', () =>
    withUsers(SETUP, async (shop) => {
      await shop.release({ ...INPUTS, until: 'promotion' }, LONG);
      const saved = shop.object('ConfigMap', LOCK);
      const state = JSON.parse((saved['data'] as { state: string }).state);
      delete state.plan.abilities.needsReadyStable;
      change(shop.cluster, saved, { data: { state: JSON.stringify(state) } });
      evict(shop, 'checkout', NEVER_MS);
      const resume = await shop.release(only('resume'), LONG);

      expectStatus(resume, 'halted', 'stable-not-updated', 1);
      expect(getHeadline(resume)).toContain('503');
    }));
});
