// One rejection prints every missing RBAC permission: after applying it, the release is promoted.
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { isAllowed, type Rule } from '../sandbox/cluster/access.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { grantedRules, readExample } from '../sandbox/examples/folder.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { expectUntouched, GOOD, type Inputs, inShop, type Release, type Shop } from './shop.ts';
import { WATCHDOG } from './watchdog-account.ts';
import { FORMS, inWholeShop } from './whole.ts';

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

const routeOf = (example: string, kind: string): readonly object[] =>
  readExample(example).manifests.filter((object) => object.kind === kind);

interface Setup {
  readonly name: string;
  readonly objects: readonly object[];
  readonly route: string;
  readonly traffic: string;
  /** Where the canary's weight is set. */
  readonly weights: { readonly group: string; readonly resource: string };
}

const GATEWAY: Setup = {
  name: 'Gateway API',
  objects: routeOf('gateway-api', 'HTTPRoute'),
  route: 'httproute/checkout',
  traffic: 'httproute/checkout',
  weights: { group: 'gateway.networking.k8s.io', resource: 'httproutes' },
};
const NGINX: Setup = {
  name: 'ingress-nginx',
  objects: routeOf('ingress-nginx', 'Ingress'),
  route: 'nginx/checkout',
  traffic: 'ingress/checkout',
  weights: { group: 'networking.k8s.io', resource: 'ingresses' },
};
const ISTIO: Setup = {
  name: 'Istio',
  objects: [...routeOf('istio', 'VirtualService'), AUTHORIZATION_POLICY],
  route: 'virtualservice/checkout',
  traffic: 'virtualservice/checkout',
  weights: { group: 'networking.istio.io', resource: 'virtualservices' },
};
const NO_ROUTER: Setup = {
  name: 'no router',
  objects: [],
  route: 'replicas',
  traffic: 'service/checkout',
  weights: { group: 'apps', resource: 'deployments' },
};

const FEATURES: Inputs = {
  ...WATCHDOG,
  prometheus: 'service://monitoring/prometheus:9090',
  metrics: ERRORS_METRIC,
  checks: '/metrics',
};

const inSetup = ({ objects, traffic }: Setup, body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop({ objects: [...shopObjects({ route: null }), ...objects, HPA, NETWORK_POLICY] }, async (shop) => {
    shop.cluster.podPages.unshift((_pod, _port, path) => (path.startsWith('/api') ? 'ok' : null));
    await shop.ready('shop', 'checkout');
    shop.traffic.start({ rps: 100, target: traffic });
    await shop.measured();
    await body(shop);
  });

const kubeconfigWith = ({ cluster }: Shop, rules: readonly Rule[]): string =>
  cluster.kubeconfig(cluster.token('system:serviceaccount:shop:deployer', rules));

const run = (shop: Shop, inputs: Inputs, rules: readonly Rule[]): Promise<Release> =>
  shop.release({ ...FEATURES, ...inputs, kubeconfig: kubeconfigWith(shop, rules) });

/** The report's only YAML block. */
const printedBy = ({ summary }: Release): readonly KubeObject[] => {
  const blocks = [...summary.matchAll(/```yaml\n([\s\S]*?)```/g)].map(([, block = '']) => block);
  expect(blocks, summary).toHaveLength(1);
  return parseAllDocuments(blocks.join('')).map((one) => one.toJS());
};

const rulesOf = (name: string, printed: readonly KubeObject[]): readonly Rule[] =>
  grantedRules([{ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: 'shop' } }, ...printed]);

/** `kubectl apply`, as far as the sandbox has the kinds: its RBAC rules belong to a token. */
const apply = (shop: Shop, printed: readonly KubeObject[]): readonly Rule[] => {
  shop.cluster.apply(printed.filter(({ kind }) => kind === 'ServiceAccount'));
  return rulesOf('deployer', printed);
};

const oneByOne = (rules: readonly Rule[]): readonly Rule[] =>
  rules.flatMap((rule) => rule.verbs.map((verb) => ({ ...rule, verbs: [verb] })));

const nameOf = ({ verbs, resources }: Rule): string => `${verbs} ${resources}`;

const ROUTED = [GATEWAY, NGINX, ISTIO];
const CASES = [
  ...[...ROUTED, NO_ROUTER].map((setup) => ({ setup, route: setup.route })),
  ...ROUTED.map((setup) => ({ setup, route: '' })),
  { setup: NGINX, route: 'ingress/checkout' },
];

describe.each(CASES)(
  '$setup.name with route $route, an HPA, a NetworkPolicy, checks, a watchdog and Prometheus',
  ({ setup, route }) => {
    test(
      'from no permissions, one round promotes',
      inSetup(setup, async (shop) => {
        const refused = await run(shop, { route }, []);
        expect(refused.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'forbidden' });
        expectUntouched(shop);
        const printed = printedBy(refused);

        const release = await run(shop, { route }, apply(shop, printed));

        expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
        expect(release.result.findings.filter(({ rule }) => rule.startsWith('rbac-'))).toEqual([]);
        const copied = shop.cluster
          .writes()
          .filter(({ verb }) => verb === 'create')
          .map(({ resource }) => resource);
        expect(copied).toContain('jobs');
        // Without a router the canary keeps stable's labels, and its size is the weight.
        if (setup !== NO_ROUTER)
          expect(copied).toEqual(expect.arrayContaining(['networkpolicies', 'horizontalpodautoscalers']));
        if (setup === ISTIO) expect(copied).toContain('authorizationpolicies');
        // The sandbox does not run the watchdog's script, so its Role is checked directly.
        const watchdog = { user: 'watchdog', rules: rulesOf('watchdog', printed) };
        const request = { ...setup.weights, verb: 'patch', name: 'checkout', namespace: 'shop' };
        expect(isAllowed(watchdog, request)).toBe(true);
      }),
    );
  },
);

test.each<{ readonly setup: Setup; readonly inputs: Inputs }>([
  { setup: GATEWAY, inputs: { route: '', load: '- { path: /api, method: POST }', checks: '', interval: '10s' } },
  { setup: ISTIO, inputs: { route: '', sticky: 'true' } },
  { setup: NO_ROUTER, inputs: { route: 'selector', strategy: 'blue-green', weights: '', 'keep-stable': '5s' } },
  { setup: NO_ROUTER, inputs: { route: '', strategy: 'blue-green', weights: '', 'keep-stable': '5s' } },
])('from no permissions, one round promotes with $inputs', ({ setup, inputs }) =>
  inSetup(setup, async (shop) => {
    const release = await run(shop, inputs, apply(shop, printedBy(await run(shop, inputs, []))));

    expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
  })(),
);

test.each(FORMS)('from no permissions, one round promotes a whole application by %s', (form) =>
  inWholeShop(form, async (shop) => {
    const deploy = (rules: readonly Rule[]): Promise<Release> =>
      shop.deploy(GOOD, { kubeconfig: kubeconfigWith(shop, rules) });

    const release = await deploy(apply(shop, printedBy(await deploy([]))));

    expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
  }),
);

/** A sweep is about 80 runs, so `FULL=1` does all of them. */
const SWEPT = process.env['FULL'] === '1' ? CASES : [{ setup: NGINX, route: '' }];

describe.each(SWEPT)('$setup.name with route $route', ({ setup, route }) => {
  test(
    'from each single missing verb, one round passes pre-flight',
    inSetup(setup, async (shop) => {
      const inputs = { route, command: 'plan' };
      const all = oneByOne(apply(shop, printedBy(await run(shop, inputs, []))));
      const plan = await run(shop, inputs, all);
      const [, role = ''] = /```yaml\n([\s\S]*?)```/.exec(plan.summary) ?? [];
      const required = role.split('\n').filter((line) => line.endsWith('}'));
      const isRequired = ({ verbs: [verb], resources }: Rule): boolean =>
        required.some(
          (line) => line.includes(`resources: ["${resources}"]`) && new RegExp(`verbs: .*\\b${verb}\\b`).test(line),
        );
      const least = all.filter(isRequired);
      const refusedFor: string[] = [];

      for (const missing of least) {
        const rest = least.filter((rule) => rule !== missing);
        const first = await run(shop, inputs, rest);
        if (first.outputs['status'] === 'planned') continue;
        refusedFor.push(nameOf(missing));
        const second = await run(shop, inputs, [...rest, ...apply(shop, printedBy(first))]);
        expect(second.outputs, `${nameOf(missing)}\n${first.stdout}\n${second.stdout}`).toMatchObject({
          status: 'planned',
        });
      }

      expect(refusedFor).toEqual(
        expect.arrayContaining(['list deployments', 'patch horizontalpodautoscalers', 'get services/proxy']),
      );
      if (setup !== NO_ROUTER) expect(refusedFor).toContain('create networkpolicies');
      expect(refusedFor.length).toBeGreaterThan(30);
    }),
    300_000,
  );
});
