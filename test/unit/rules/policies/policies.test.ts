import { describe, expect, test } from 'vitest';
import { downgradeAllowedErrors } from '../../../../src/findings/allow.ts';
import type { Finding } from '../../../../src/findings/finding.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ReadRef,
  type ResourceKind,
  toCacheKey,
} from '../../../../src/kube/objects/objects.ts';
import type { Target } from '../../../../src/model/plan.ts';
import { COPIED_KINDS, type CopiedKind } from '../../../../src/model/spec.ts';
import { disruptionBudgetsCheck, monitorsCheck, networkPoliciesCheck } from '../../../../src/rules/policies/copied.ts';
import { meshPoliciesCheck } from '../../../../src/rules/policies/mesh.ts';
import { networkPluginsCheck, parseCalicoSelector } from '../../../../src/rules/policies/network-plugins.ts';
import { gatewayPoliciesCheck } from '../../../../src/rules/policies/services.ts';
import { deploymentWorkload } from '../../../../src/workloads/index.ts';
import { lineOf } from '../../../conformance/router-fixture.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { CHECKOUT, policy, selecting } from '../../workloads/deployment/policies.ts';
import { deployment, object, type Strings, see, service, targetIn } from '../../workloads/deployment/world.ts';

const CLUSTER_RULES = [
  networkPoliciesCheck,
  disruptionBudgetsCheck,
  monitorsCheck,
  gatewayPoliciesCheck,
  meshPoliciesCheck,
  networkPluginsCheck,
];
const WORLD = [
  deployment(),
  service('checkout', { app: 'checkout' }, { metadata: { labels: { app: 'checkout', 'helm.sh/chart': 'c-1' } } }),
];
const TARGET: Target = targetIn(WORLD);

/** Everything that the checks may read, with these objects in it. */
const seeing = (target: Target, policies: readonly KubeObject[]): ObjectCache => {
  const situation = { spec: aSpec(), target, plan: null, fields: {}, paths: [] };
  const own = see(deploymentWorkload.reads(target, true), WORLD);
  const wanted: readonly ReadRef[] = CLUSTER_RULES.flatMap(({ reads }) => reads(situation, own));
  const group = (apiVersion: string) => apiVersion.split('/')[0];
  const lists = wanted.map((ref) => {
    const isOfKind = (one: KubeObject) => one.kind === ref.kind && group(one.apiVersion) === group(ref.apiVersion);
    return [toCacheKey(ref), policies.filter(isOfKind)] as const;
  });
  return { objects: own.objects, lists: new Map([...own.lists, ...lists]) };
};
const found = (policies: readonly KubeObject[], target = TARGET): readonly Finding[] => {
  const situation = { spec: aSpec(), target, plan: null, fields: {}, paths: [] };
  return CLUSTER_RULES.flatMap((check) => check.find(situation, seeing(target, policies)));
};
const texts = (...policies: readonly KubeObject[]) => found(policies).map(lineOf);
const kind = (apiVersion: string, name: string): ResourceKind => ({
  apiVersion,
  kind: name,
  plural: `${name.toLowerCase()}s`,
});
const of = (apiVersion: string, name: string, spec: object, called = 'one'): KubeObject =>
  object(kind(apiVersion, name), called, { spec });
const ISTIO = 'security.istio.io/v1';

describe('a policy for stable’s pods alone', () => {
  test.each<[CopiedKind, object, RegExp]>([
    [
      'NetworkPolicy',
      { podSelector: CHECKOUT, policyTypes: ['Ingress', 'Egress'] },
      /network-policy-mismatch .*ingress.*unrestricted.*egress.*unrestricted/,
    ],
    ['PodDisruptionBudget', { selector: CHECKOUT }, /pdb-misses-canary/],
    ['PodMonitor', { selector: CHECKOUT }, /monitor-misses-canary/],
  ])('is refused by name, with what would come of it: %s', (name, spec, consequence) => {
    const [finding, ...others] = found([policy(name, 'guard', spec as Record<string, unknown>)]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({
      severity: 'error',
      code: 'policy-mismatch',
      where: `${name} shop/guard`,
      allow: `${name}/guard`,
    });
    expect(lineOf(finding)).toMatch(consequence);
    expect(finding?.message).toMatch(new RegExp(`^${name} shop/guard .*Deployment checkout.*canary`));
    expect(finding?.advice).toContain(`create, patch and delete on ${name} `);
  });

  test.each<[CopiedKind, object]>([
    ['NetworkPolicy', { podSelector: CHECKOUT }],
    ['PodDisruptionBudget', { selector: CHECKOUT, maxUnavailable: 1 }],
    ['PodMonitor', { selector: CHECKOUT }],
    ['DestinationRule', { host: 'checkout' }],
    ['DestinationRule', { host: 'checkout.shop' }],
    ['DestinationRule', { host: 'checkout.shop.svc.cluster.local' }],
    ['ServiceMonitor', { selector: selecting({ 'helm.sh/chart': 'c-1' }) }],
  ])('is in nobody’s way once it is copied: %s', (name, spec) => {
    const guard = policy(name, 'guard', spec as Record<string, unknown>);
    const target = targetIn([...WORLD, guard], { copy: COPIED_KINDS });

    expect(found([guard])).toHaveLength(1);
    expect(found([guard], target)).toEqual([]);
  });

  test('is only warned of where it is a PodMonitoring, and not once that is copied', () => {
    const guard = policy('PodMonitoring', 'guard', { selector: CHECKOUT });

    expect(found([guard])).toMatchObject([{ severity: 'warning', where: 'PodMonitoring shop/guard' }]);
    expect(found([guard], targetIn([...WORLD, guard], { copy: COPIED_KINDS }))).toEqual([]);
  });

  test.each([
    ['VMPodScrape', CHECKOUT],
    ['VMServiceScrape', selecting({ 'helm.sh/chart': 'c-1' })],
  ] as const)('is only warned of where it is a %s, and not once that is copied', (kind, selector) => {
    const guard = policy(kind, 'guard', { selector });

    expect(found([guard])).toMatchObject([{ severity: 'warning', where: `${kind} shop/guard` }]);
    expect(found([guard], targetIn([...WORLD, guard], { copy: COPIED_KINDS }))).toEqual([]);
  });

  test('of the Service is named as such', () => {
    expect(texts(policy('ServiceMonitor', 'guard', { selector: selecting({ 'helm.sh/chart': 'c-1' }) }))).toEqual([
      expect.stringMatching(/monitor-misses-canary .*ServiceMonitor shop\/guard.*Service checkout/),
    ]);
    expect(texts(policy('DestinationRule', 'guard', { host: 'checkout.shop.svc.k8s.example' }))).toEqual([
      expect.stringMatching(/istio-destination-rule-mismatch .*DestinationRule shop\/guard.*Service checkout.*TLS/),
    ]);
  });

  test('becomes a warning where it is allowed by its own name, and not by another', () => {
    const findings = found([policy('PodDisruptionBudget', 'guard', { selector: CHECKOUT })]);

    expect(downgradeAllowedErrors(findings, ['PodDisruptionBudget/guard'])).toMatchObject([{ severity: 'warning' }]);
    expect(downgradeAllowedErrors(findings, ['PodDisruptionBudget/other'])).toMatchObject([
      { severity: 'error', advice: expect.stringContaining('`allow: PodDisruptionBudget/guard`') },
    ]);
  });

  test.each<[string, CopiedKind, object]>([
    ['everybody', 'NetworkPolicy', { podSelector: {} }],
    [
      'both by another label',
      'NetworkPolicy',
      { podSelector: { matchExpressions: [{ key: 'app', operator: 'Exists' }] } },
    ],
    ['others', 'NetworkPolicy', { podSelector: selecting({ app: 'cart' }) }],
    ['nobody, without a selector', 'PodDisruptionBudget', {}],
    ['everybody', 'PodDisruptionBudget', { selector: {} }],
    ['the Services of both', 'ServiceMonitor', { selector: CHECKOUT }],
    [
      'the pods of another namespace',
      'PodMonitor',
      { selector: CHECKOUT, namespaceSelector: { matchNames: ['cart'] } },
    ],
  ])('is not one that selects %s: %s', (_, name, spec) => {
    expect(found([policy(name, 'guard', spec as Record<string, unknown>)])).toEqual([]);
  });

  test('says what stays closed where another policy closes everything', () => {
    const denyAll = policy('NetworkPolicy', 'deny-all', { podSelector: {}, policyTypes: ['Ingress', 'Egress'] });
    const guard = policy('NetworkPolicy', 'guard', { podSelector: CHECKOUT, policyTypes: ['Ingress', 'Egress'] });

    expect(texts(denyAll, guard)).toEqual([
      expect.stringMatching(
        /network-policy-mismatch .*NetworkPolicy shop\/guard.*Deployment checkout.*checkout.*checkout/,
      ),
    ]);
  });
});

describe('a policy for the canary’s pods alone', () => {
  const canary = selecting({ app: 'checkout-canary' });

  test('is refused where stable has none that says the same', () => {
    const ahead = policy('NetworkPolicy', 'ahead', { podSelector: canary, ingress: [] });

    expect(found([ahead])).toMatchObject([{ code: 'policy-mismatch', allow: 'NetworkPolicy/ahead' }]);
    expect(found([ahead, policy('NetworkPolicy', 'guard', { podSelector: CHECKOUT, ingress: [] })])).toEqual([]);
  });

  test('is what a budget of stable’s needs', () => {
    const budgets = [CHECKOUT, canary].map((selector, index) =>
      policy('PodDisruptionBudget', `b${index}`, { selector, maxUnavailable: index }),
    );

    expect(found(budgets)).toEqual([]);
  });
});

describe('a NetworkPolicy of other pods', () => {
  const database = policy('NetworkPolicy', 'database', {
    podSelector: selecting({ app: 'database' }),
    ingress: [{ from: [{ podSelector: CHECKOUT }] }],
    egress: [{ to: [{ podSelector: CHECKOUT }] }],
  });

  test('that lets stable through is refused with what the canary could not do', () => {
    const [finding] = found([database]);

    expect(finding).toMatchObject({ severity: 'error', allow: 'NetworkPolicy/database' });
    expect(lineOf(finding)).toMatch(
      /network-policy-peer-mismatch .*NetworkPolicy shop\/database.*Deployment checkout.*checkout.*checkout/,
    );
  });

  test('is in nobody’s way once what it lets through is copied', () => {
    expect(found([database], targetIn([...WORLD, database], { copy: ['NetworkPolicy'] }))).toEqual([]);
  });
});

describe('a policy on stable’s Service', () => {
  const TLS = 'gateway.networking.k8s.io/v1';
  const on = (name: string, more: object = {}) => ({ targetRefs: [{ group: '', kind: 'Service', name, ...more }] });

  test('is refused where none is on the canary’s', () => {
    const [finding] = found([of(TLS, 'BackendTLSPolicy', on('checkout'))]);

    expect(finding).toMatchObject({ code: 'policy-mismatch', allow: 'BackendTLSPolicy/one' });
    expect(lineOf(finding)).toMatch(/service-policy-mismatch .*Service checkout.*gateway/);
    expect(finding?.advice).toContain('Service checkout-canary');
  });

  test.each<[string, readonly object[]]>([
    ['the canary’s Service has one too', [on('checkout'), on('checkout-canary')]],
    ['it is on another Service', [on('cart')]],
    ['it is on a route of that name', [{ targetRefs: [{ group: TLS, kind: 'HTTPRoute', name: 'checkout' }] }]],
    ['it is on a Service of another namespace', [on('checkout', { namespace: 'cart' })]],
  ])('is in nobody’s way where %s', (_, specs) => {
    expect(found(specs.map((spec, index) => of(TLS, 'BackendTLSPolicy', spec, `p${index}`)))).toEqual([]);
  });

  test('is found with one target, in the words of each controller', () => {
    const target = { group: '', kind: 'Service', name: 'checkout' };

    expect(
      found([
        of('networking.gke.io/v1', 'HealthCheckPolicy', { targetRef: target }),
        of('gateway.k8s.aws/v1beta1', 'TargetGroupConfiguration', {
          targetReference: { kind: 'Service', name: 'checkout' },
        }),
        of(ISTIO, 'AuthorizationPolicy', { targetRefs: [target] }),
      ]).map(({ allow }) => allow),
    ).toEqual(['HealthCheckPolicy/one', 'TargetGroupConfiguration/one', 'AuthorizationPolicy/one']);
  });

  test('is in nobody’s way once it is copied', () => {
    const guard = of('networking.gke.io/v1', 'HealthCheckPolicy', {
      targetRef: { group: '', kind: 'Service', name: 'checkout' },
    });

    expect(found([guard], targetIn([...WORLD, guard], { copy: COPIED_KINDS }))).toEqual([]);
  });

  test('of Azure is told from that of GKE, which has its name', () => {
    const type = 'alb.networking.azure.io/v1';
    const guard = of(type, 'HealthCheckPolicy', { targetRef: { group: '', kind: 'Service', name: 'checkout' } });
    const target = targetIn([...WORLD, guard], { copy: COPIED_KINDS });

    expect(found([guard])).toMatchObject([{ advice: expect.stringContaining('delete on AzureHealthCheckPolicy') }]);
    expect(target.companions).toMatchObject([{ ref: { apiVersion: type, name: 'one-canary' } }]);
    expect(found([guard], target)).toEqual([]);
  });

  test('covers both arms where they share the Service', () => {
    expect(found([of(TLS, 'BackendTLSPolicy', on('checkout'))], { ...TARGET, canaryService: null })).toEqual([]);
  });
});

describe('a policy of a mesh', () => {
  test.each<[string, string, object, string]>([
    [ISTIO, 'AuthorizationPolicy', { selector: CHECKOUT }, 'AuthorizationPolicy/one'],
    [ISTIO, 'PeerAuthentication', { selector: CHECKOUT }, 'PeerAuthentication/one'],
    [ISTIO, 'RequestAuthentication', { selector: CHECKOUT }, 'RequestAuthentication/one'],
    ['networking.istio.io/v1', 'Sidecar', { workloadSelector: { labels: { app: 'checkout' } } }, 'Sidecar/one'],
    ['policy.linkerd.io/v1beta3', 'Server', { podSelector: CHECKOUT }, 'Server/one'],
  ])('is refused: %s %s %j', (apiVersion, name, spec, allow) => {
    const [finding, ...others] = found([of(apiVersion, name, spec)]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'policy-mismatch', allow });
    expect(finding?.advice?.includes(`delete on ${name} `)).toBe(name !== 'Server');
  });

  test('is in nobody’s way once it is copied, or where the canary has one too', () => {
    const guard = of(ISTIO, 'AuthorizationPolicy', { selector: CHECKOUT });
    const own = of(ISTIO, 'AuthorizationPolicy', { selector: selecting({ app: 'checkout-canary' }) }, 'own');

    expect(found([guard], targetIn([...WORLD, guard], { copy: COPIED_KINDS }))).toEqual([]);
    expect(found([guard, own])).toEqual([]);
    expect(found([own])).toHaveLength(1);
  });

  test.each<[string, string, readonly object[]]>([
    [ISTIO, 'AuthorizationPolicy', [{ action: 'ALLOW' }]],
    [ISTIO, 'PeerAuthentication', [{ mtls: { mode: 'STRICT' } }]],
    [ISTIO, 'AuthorizationPolicy', [{ selector: selecting({ app: 'cart' }) }]],
    ['networking.istio.io/v1', 'DestinationRule', [{ host: '*.shop.svc.cluster.local' }]],
    ['networking.istio.io/v1', 'DestinationRule', [{ host: 'checkout' }, { host: 'checkout-canary.shop' }]],
    ['networking.istio.io/v1', 'DestinationRule', [{ host: 'checkout.cart.svc.cluster.local' }]],
  ])('is in nobody’s way where it is for both or for others: %s %s %j', (apiVersion, name, specs) => {
    expect(found(specs.map((spec, index) => of(apiVersion, name, spec, `p${index}`)))).toEqual([]);
  });
});

describe('a policy of a network plugin', () => {
  const cilium = (matchLabels: Strings) =>
    of('cilium.io/v2', 'CiliumNetworkPolicy', { endpointSelector: { matchLabels } });
  const calico = (selector: string) => of('projectcalico.org/v3', 'NetworkPolicy', { selector });

  test('is refused where it selects stable’s pods alone', () => {
    const rules = { ...of('cilium.io/v2', 'CiliumNetworkPolicy', {}, 'many'), specs: [{ endpointSelector: CHECKOUT }] };
    const labels = { 'k8s:app': 'checkout', 'k8s:io.kubernetes.pod.namespace': 'shop' };

    expect(found([cilium(labels), rules]).map(({ allow }) => allow)).toEqual([
      'CiliumNetworkPolicy/one',
      'CiliumNetworkPolicy/many',
    ]);
    expect(found([calico("app == 'checkout'")]).map(({ allow }) => allow)).toEqual(['CalicoNetworkPolicy/one']);
  });

  test('is in nobody’s way where it selects both, or others', () => {
    expect(found([cilium({}), cilium({ app: 'cart' }), calico('all()'), calico("app != 'cart'")])).toEqual([]);
    expect(found([calico("projectcalico.org/namespace == 'shop'")])).toEqual([]);
  });

  test('is told as not checked where its selector is not understood', () => {
    expect(found([calico('app ~ /checkout/')])).toMatchObject([{ severity: 'warning' }]);
  });

  test.each<[string, boolean | null]>([
    ['', true],
    ["app == 'checkout' && has(tier)", true],
    ['app in {"cart", "checkout"}', true],
    ['app not in {"cart", "checkout"}', false],
    ["!has(team) && (tier == 'x' || tier starts with 'we')", true],
    ["tier ends with 'b' && !(app contains 'out')", false],
    ["team != 'a'", true],
    ["app == 'checkout' &&", null],
    ['('.repeat(200), null],
    ["app == 'checkout' trailing", null],
  ])('reads the selector %j', (text, expected) => {
    expect(parseCalicoSelector(text)?.({ app: 'checkout', tier: 'web' }) ?? null).toBe(expected);
  });
});

test('nothing is said of policies while there is no stable', () => {
  const situation = { spec: aSpec(), target: TARGET, plan: null, fields: {}, paths: [] };
  const guard = policy('NetworkPolicy', 'guard', { podSelector: CHECKOUT });
  const seen = { objects: new Map(), lists: seeing(TARGET, [guard]).lists };

  expect(CLUSTER_RULES.flatMap((check) => check.find(situation, seen))).toEqual([]);
});
