// A single rejection prints every missing RBAC permission. Once that output is applied, the release is promoted.
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { sampleEverySecond } from '../../case-sampling.ts';
import { isAllowedByRbac, type RbacRule } from '../../sandbox/cluster/access.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { listGrantedRules, readExample } from '../../sandbox/examples/folder.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  expectClusterUntouched,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  type Shop,
  type StepInputs,
} from '../harness/shop.ts';
import { SHOP_WATCHDOG_INPUTS } from '../harness/watchdog-account.ts';
import { inWholeReleaseShop, WHOLE_RELEASE_MODES } from '../harness/whole-release-shop.ts';

const metadata = { name: 'checkout', namespace: 'shop' };

const HPA = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata,
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
    minReplicas: 3,
    maxReplicas: 6,
  },
};
const NETWORK_POLICY = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata,
  spec: { podSelector: { matchLabels: { app: 'checkout' } }, policyTypes: ['Ingress'], ingress: [{}] },
};
const AUTHORIZATION_POLICY = {
  apiVersion: 'security.istio.io/v1',
  kind: 'AuthorizationPolicy',
  metadata,
  spec: { selector: { matchLabels: { app: 'checkout' } }, rules: [{}] },
};

const listExampleObjects = (example: string, kind: string): readonly object[] =>
  readExample(example).manifests.filter((object) => object.kind === kind);

interface RouterSetup {
  readonly name: string;
  readonly objects: readonly object[];
  readonly route: string;
  readonly traffic: string;
  /** The resource in which the canary's weight is set. */
  readonly weights: { readonly group: string; readonly resource: string };
}

const GATEWAY: RouterSetup = {
  name: 'Gateway API',
  objects: listExampleObjects('gateway-api', 'HTTPRoute'),
  route: 'httproute/checkout',
  traffic: 'httproute/checkout',
  weights: { group: 'gateway.networking.k8s.io', resource: 'httproutes' },
};
const NGINX: RouterSetup = {
  name: 'ingress-nginx',
  objects: listExampleObjects('ingress-nginx', 'Ingress'),
  route: 'nginx/checkout',
  traffic: 'ingress/checkout',
  weights: { group: 'networking.k8s.io', resource: 'ingresses' },
};
const ISTIO: RouterSetup = {
  name: 'Istio',
  objects: [...listExampleObjects('istio', 'VirtualService'), AUTHORIZATION_POLICY],
  route: 'virtualservice/checkout',
  traffic: 'virtualservice/checkout',
  weights: { group: 'networking.istio.io', resource: 'virtualservices' },
};
const NO_ROUTER: RouterSetup = {
  name: 'no router',
  objects: [],
  route: 'replicas',
  traffic: 'service/checkout',
  weights: { group: 'apps', resource: 'deployments' },
};

const FEATURE_INPUTS: StepInputs = {
  ...SHOP_WATCHDOG_INPUTS,
  prometheus: 'service://monitoring/prometheus:9090',
  metrics: ERRORS_METRIC,
  checks: '/metrics',
};

const inShopWithRouter = (
  { objects, traffic }: RouterSetup,
  body: (shop: Shop) => Promise<void>,
): (() => Promise<void>) =>
  inShop({ objects: [...buildShopObjects({ route: null }), ...objects, HPA, NETWORK_POLICY] }, async (shop) => {
    shop.cluster.podPages.unshift((_pod, _port, path) => (path.startsWith('/api') ? 'ok' : null));
    await shop.ready('shop', 'checkout');
    shop.traffic.start({ rps: 100, target: traffic });
    await shop.measured();
    await body(shop);
  });

const buildDeployerKubeconfig = ({ cluster }: Shop, rules: readonly RbacRule[]): string =>
  cluster.kubeconfig(cluster.token('system:serviceaccount:shop:deployer', rules));

const runWithRbacRules = (shop: Shop, inputs: StepInputs, rules: readonly RbacRule[]): Promise<ReleaseRun> =>
  shop.release({ ...FEATURE_INPUTS, ...inputs, kubeconfig: buildDeployerKubeconfig(shop, rules) });

/** Parses the report's only YAML block. */
const parsePrintedManifests = ({ summary }: ReleaseRun): readonly KubeObject[] => {
  const blocks = [...summary.matchAll(/```yaml\n([\s\S]*?)```/g)].map(([, block = '']) => block);
  expect(blocks, summary).toHaveLength(1);
  return parseAllDocuments(blocks.join('')).map((document) => document.toJS());
};

const listServiceAccountRules = (name: string, printed: readonly KubeObject[]): readonly RbacRule[] =>
  listGrantedRules([{ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: 'shop' } }, ...printed]);

/**
 * Simulates `kubectl apply` of the printed RBAC objects. The sandbox attaches RBAC rules to a token, so the rules are
 * returned.
 */
const applyPrintedRbac = (shop: Shop, printed: readonly KubeObject[]): readonly RbacRule[] => {
  shop.cluster.apply(printed.filter(({ kind }) => kind === 'ServiceAccount'));
  return listServiceAccountRules('deployer', printed);
};

const splitRulesByVerb = (rules: readonly RbacRule[]): readonly RbacRule[] =>
  rules.flatMap((rule) => rule.verbs.map((verb) => ({ ...rule, verbs: [verb] })));

const describeRbacRule = ({ verbs, resources }: RbacRule): string => `${verbs} ${resources}`;

const CASES = [
  ...[GATEWAY, ISTIO, NO_ROUTER].map((setup) => ({ setup, route: setup.route })),
  { setup: NGINX, route: 'ingress/checkout' },
];

describe.each(CASES)(
  '$setup.name with route $route, an HPA, a NetworkPolicy, checks, a watchdog and Prometheus',
  ({ setup, route }) => {
    test(
      'starting from no RBAC permissions, applying the Role of one rejection is enough to promote',
      inShopWithRouter(setup, async (shop) => {
        const rejected = await runWithRbacRules(shop, { route }, []);
        expect(rejected.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'forbidden' });
        expectClusterUntouched(shop);
        const printed = parsePrintedManifests(rejected);

        const release = await runWithRbacRules(shop, { route }, applyPrintedRbac(shop, printed));

        expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
        expect(release.result.findings.filter(({ rule }) => rule.startsWith('rbac-'))).toEqual([]);
        const createdResources = shop.cluster
          .writes()
          .filter(({ verb }) => verb === 'create')
          .map(({ resource }) => resource);
        expect(createdResources).toContain('jobs');
        // Without a router, the canary keeps stable's labels, and its replica count is the weight.
        if (setup !== NO_ROUTER)
          expect(createdResources).toEqual(expect.arrayContaining(['networkpolicies', 'horizontalpodautoscalers']));
        if (setup === ISTIO) expect(createdResources).toContain('authorizationpolicies');
        // The sandbox does not run the watchdog's script, so its Role is checked directly.
        const watchdog = { user: 'watchdog', rules: listServiceAccountRules('watchdog', printed) };
        const request = { ...setup.weights, verb: 'patch', name: 'checkout', namespace: 'shop' };
        expect(isAllowedByRbac(watchdog, request)).toBe(true);
      }),
    );
  },
);

test.each<{ readonly setup: RouterSetup; readonly inputs: StepInputs }>([
  { setup: GATEWAY, inputs: { route: '', load: '- { path: /api, method: POST }', checks: '', interval: '10s' } },
  { setup: ISTIO, inputs: { route: '', sticky: 'true' } },
  { setup: NO_ROUTER, inputs: { route: 'selector', strategy: 'blue-green', weights: '', 'keep-stable': '5s' } },
  { setup: NO_ROUTER, inputs: { route: '', strategy: 'blue-green', weights: '', 'keep-stable': '5s' } },
])('applying the Role of one rejection is enough to promote with $inputs', ({ setup, inputs }) =>
  inShopWithRouter(setup, async (shop) => {
    const release = await runWithRbacRules(
      shop,
      inputs,
      applyPrintedRbac(shop, parsePrintedManifests(await runWithRbacRules(shop, inputs, []))),
    );

    expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
  })(),
);

test.each(WHOLE_RELEASE_MODES)(
  'applying the Role of one rejection is enough to promote a whole application with %s',
  (mode) =>
    inWholeReleaseShop(mode, async (shop) => {
      const deploy = (rules: readonly RbacRule[]): Promise<ReleaseRun> =>
        shop.deploy(GOOD_IMAGE, { kubeconfig: buildDeployerKubeconfig(shop, rules) });

      const release = await deploy(applyPrintedRbac(shop, parsePrintedManifests(await deploy([]))));

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
    }),
);

/** Each case takes about 80 runs, so all cases run only with `FULL=1`. */
const MISSING_VERB_CASES = [{ setup: NGINX, route: '' }, ...(process.env['FULL'] === '1' ? CASES : [])];

describe.each(MISSING_VERB_CASES)('$setup.name with route $route', ({ setup, route }) => {
  test(
    'for each single missing verb, applying the Role of one rejection passes pre-flight',
    inShopWithRouter(setup, async (shop) => {
      const inputs = { route, command: 'plan' };
      const allRules = splitRulesByVerb(
        applyPrintedRbac(shop, parsePrintedManifests(await runWithRbacRules(shop, inputs, []))),
      );
      const plan = await runWithRbacRules(shop, inputs, allRules);
      const [, role = ''] = /```yaml\n([\s\S]*?)```/.exec(plan.summary) ?? [];
      const required = role.split('\n').filter((line) => line.endsWith('}'));
      const isRequired = ({ verbs: [verb], resources }: RbacRule): boolean =>
        required.some(
          (line) => line.includes(`resources: ["${resources}"]`) && new RegExp(`verbs: .*\\b${verb}\\b`).test(line),
        );
      const requiredRules = allRules.filter(isRequired);
      const rejectedPermissions: string[] = [];

      for (const missing of requiredRules) {
        const otherRules = requiredRules.filter((rule) => rule !== missing);
        const first = await runWithRbacRules(shop, inputs, otherRules);
        if (first.outputs['status'] === 'planned') continue;
        rejectedPermissions.push(describeRbacRule(missing));
        // The second run is the costly one, because it does the whole pre-flight.
        if (!sampleEverySecond(requiredRules).includes(missing)) continue;
        const second = await runWithRbacRules(shop, inputs, [
          ...otherRules,
          ...applyPrintedRbac(shop, parsePrintedManifests(first)),
        ]);
        expect(second.outputs, `${describeRbacRule(missing)}\n${first.stdout}\n${second.stdout}`).toMatchObject({
          status: 'planned',
        });
      }

      expect(rejectedPermissions).toEqual(
        expect.arrayContaining(['list deployments', 'patch horizontalpodautoscalers', 'get services/proxy']),
      );
      if (setup !== NO_ROUTER) expect(rejectedPermissions).toContain('create networkpolicies');
      expect(rejectedPermissions.length).toBeGreaterThan(30);
    }),
    300_000,
  );
});
