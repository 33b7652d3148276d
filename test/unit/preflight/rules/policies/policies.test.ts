import { describe, expect, test } from 'vitest';
import { downgradeAllowedErrors } from '../../../../../src/base/findings/allow.ts';
import type { Finding } from '../../../../../src/base/findings/finding.ts';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { type ReadRef, type ResourceKind, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { COPIED_KINDS, type CopiedKind } from '../../../../../src/base/model/spec.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import { parseCalicoSelector } from '../../../../../src/preflight/rules/policies/calico-selector.ts';
import { disruptionBudgetsCheck, networkPoliciesCheck } from '../../../../../src/preflight/rules/policies/copied.ts';
import { meshPoliciesCheck } from '../../../../../src/preflight/rules/policies/mesh.ts';
import { monitorsCheck } from '../../../../../src/preflight/rules/policies/monitors.ts';
import { networkPluginsCheck } from '../../../../../src/preflight/rules/policies/network-plugins.ts';
import { gatewayPoliciesCheck } from '../../../../../src/preflight/rules/policies/services.ts';
import { formatRouteFindingLine } from '../../../../conformance/router-fixture.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import {
  buildMatchLabelsSelector,
  buildTrackedPolicy,
  CHECKOUT_POD_SELECTOR,
} from '../../../core/workloads/deployment/policies.ts';
import {
  buildCacheFromObjects,
  buildClusterIpService,
  buildHealthyDeployment,
  buildShopObject,
  type LabelMap,
  resolveTargetOrThrow,
} from '../../../core/workloads/deployment/world.ts';

const POLICY_CHECKS = [
  networkPoliciesCheck,
  disruptionBudgetsCheck,
  monitorsCheck,
  gatewayPoliciesCheck,
  meshPoliciesCheck,
  networkPluginsCheck,
];
const CLUSTER_OBJECTS = [
  buildHealthyDeployment(),
  buildClusterIpService(
    'checkout',
    { app: 'checkout' },
    { metadata: { labels: { app: 'checkout', 'helm.sh/chart': 'c-1' } } },
  ),
];
const TARGET: Target = resolveTargetOrThrow(CLUSTER_OBJECTS);

/** Builds a cache with every list that the policy checks read, filled from the given policies. */
const buildCache = (target: Target, policies: readonly KubeObject[]): ObjectCache => {
  const context = { spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] };
  const workloadCache = buildCacheFromObjects(deploymentWorkload.listReads(target, true), CLUSTER_OBJECTS);
  const readRefs: readonly ReadRef[] = POLICY_CHECKS.flatMap(({ listReads }) => listReads(context, workloadCache));
  const getGroup = (apiVersion: string) => apiVersion.split('/')[0];
  const lists = readRefs.map((ref) => {
    const isOfKind = (candidate: KubeObject) =>
      candidate.kind === ref.kind && getGroup(candidate.apiVersion) === getGroup(ref.apiVersion);
    return [toCacheKey(ref), policies.filter(isOfKind)] as const;
  });
  return new ObjectCache({ objects: workloadCache.objects, lists: new Map([...workloadCache.lists, ...lists]) });
};
const runPolicyChecks = (policies: readonly KubeObject[], target = TARGET): readonly Finding[] => {
  const context = { spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] };
  return POLICY_CHECKS.flatMap((check) => check.findProblems(context, buildCache(target, policies)));
};
const listFindingLines = (...policies: readonly KubeObject[]) => runPolicyChecks(policies).map(formatRouteFindingLine);
const buildResourceKind = (apiVersion: string, name: string): ResourceKind => ({
  apiVersion,
  kind: name,
  plural: `${name.toLowerCase()}s`,
});
const buildCustomPolicy = (apiVersion: string, name: string, spec: object, objectName = 'one'): KubeObject =>
  buildShopObject(buildResourceKind(apiVersion, name), objectName, { spec });
const ISTIO_SECURITY_API = 'security.istio.io/v1';

describe("a policy that selects only stable's pods", () => {
  test.each<[CopiedKind, object, RegExp]>([
    [
      'NetworkPolicy',
      { podSelector: CHECKOUT_POD_SELECTOR, policyTypes: ['Ingress', 'Egress'] },
      /network-policy-mismatch .*ingress.*unrestricted.*egress.*unrestricted/,
    ],
    ['PodDisruptionBudget', { selector: CHECKOUT_POD_SELECTOR }, /pdb-misses-canary/],
    ['PodMonitor', { selector: CHECKOUT_POD_SELECTOR }, /monitor-misses-canary/],
  ])('rejects a %s that selects only stable, and explains the consequence', (name, spec, consequence) => {
    const [finding, ...others] = runPolicyChecks([buildTrackedPolicy(name, 'guard', spec as Record<string, unknown>)]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({
      severity: 'error',
      code: 'policy-mismatch',
      where: `${name} shop/guard`,
      allow: `${name}/guard`,
    });
    expect(formatRouteFindingLine(finding)).toMatch(consequence);
    expect(finding?.message).toMatch(new RegExp(`^${name} shop/guard .*Deployment checkout.*canary`));
    expect(finding?.advice).toContain(`create, patch and delete on ${name} `);
  });

  test.each<[CopiedKind, object]>([
    ['NetworkPolicy', { podSelector: CHECKOUT_POD_SELECTOR }],
    ['PodDisruptionBudget', { selector: CHECKOUT_POD_SELECTOR, maxUnavailable: 1 }],
    ['PodMonitor', { selector: CHECKOUT_POD_SELECTOR }],
    ['DestinationRule', { host: 'checkout' }],
    ['DestinationRule', { host: 'checkout.shop' }],
    ['DestinationRule', { host: 'checkout.shop.svc.cluster.local' }],
    ['ServiceMonitor', { selector: buildMatchLabelsSelector({ 'helm.sh/chart': 'c-1' }) }],
  ])('accepts a stable-only %s once it is copied for the canary', (name, spec) => {
    const stablePolicy = buildTrackedPolicy(name, 'guard', spec as Record<string, unknown>);
    const target = resolveTargetOrThrow([...CLUSTER_OBJECTS, stablePolicy], { copiedKinds: COPIED_KINDS });

    expect(runPolicyChecks([stablePolicy])).toHaveLength(1);
    expect(runPolicyChecks([stablePolicy], target)).toEqual([]);
  });

  test('only warns about a stable-only PodMonitoring, and accepts it once it is copied', () => {
    const stablePolicy = buildTrackedPolicy('PodMonitoring', 'guard', { selector: CHECKOUT_POD_SELECTOR });

    expect(runPolicyChecks([stablePolicy])).toMatchObject([{ severity: 'warning', where: 'PodMonitoring shop/guard' }]);
    expect(
      runPolicyChecks(
        [stablePolicy],
        resolveTargetOrThrow([...CLUSTER_OBJECTS, stablePolicy], { copiedKinds: COPIED_KINDS }),
      ),
    ).toEqual([]);
  });

  test.each([
    ['VMPodScrape', CHECKOUT_POD_SELECTOR],
    ['VMServiceScrape', buildMatchLabelsSelector({ 'helm.sh/chart': 'c-1' })],
  ] as const)('only warns about a stable-only %s, and accepts it once it is copied', (kind, selector) => {
    const stablePolicy = buildTrackedPolicy(kind, 'guard', { selector });

    expect(runPolicyChecks([stablePolicy])).toMatchObject([{ severity: 'warning', where: `${kind} shop/guard` }]);
    expect(
      runPolicyChecks(
        [stablePolicy],
        resolveTargetOrThrow([...CLUSTER_OBJECTS, stablePolicy], { copiedKinds: COPIED_KINDS }),
      ),
    ).toEqual([]);
  });

  test("names stable's Service in the finding for a ServiceMonitor or DestinationRule", () => {
    expect(
      listFindingLines(
        buildTrackedPolicy('ServiceMonitor', 'guard', {
          selector: buildMatchLabelsSelector({ 'helm.sh/chart': 'c-1' }),
        }),
      ),
    ).toEqual([expect.stringMatching(/monitor-misses-canary .*ServiceMonitor shop\/guard.*Service checkout/)]);
    expect(
      listFindingLines(buildTrackedPolicy('DestinationRule', 'guard', { host: 'checkout.shop.svc.k8s.example' })),
    ).toEqual([
      expect.stringMatching(/istio-destination-rule-mismatch .*DestinationRule shop\/guard.*Service checkout.*TLS/),
    ]);
  });

  test('downgrades a policy error to a warning only if `allow` names that policy', () => {
    const findings = runPolicyChecks([
      buildTrackedPolicy('PodDisruptionBudget', 'guard', { selector: CHECKOUT_POD_SELECTOR }),
    ]);

    expect(downgradeAllowedErrors(findings, ['PodDisruptionBudget/guard'])).toMatchObject([{ severity: 'warning' }]);
    expect(downgradeAllowedErrors(findings, ['PodDisruptionBudget/other'])).toMatchObject([
      { severity: 'error', advice: expect.stringContaining('`allow: PodDisruptionBudget/guard`') },
    ]);
  });

  test.each<[string, CopiedKind, object]>([
    ['all pods', 'NetworkPolicy', { podSelector: {} }],
    [
      'both versions by another label',
      'NetworkPolicy',
      { podSelector: { matchExpressions: [{ key: 'app', operator: 'Exists' }] } },
    ],
    ['other pods', 'NetworkPolicy', { podSelector: buildMatchLabelsSelector({ app: 'cart' }) }],
    ['no pods, without a selector', 'PodDisruptionBudget', {}],
    ['all pods', 'PodDisruptionBudget', { selector: {} }],
    ['both versions’ Services', 'ServiceMonitor', { selector: CHECKOUT_POD_SELECTOR }],
    [
      'the pods of another namespace',
      'PodMonitor',
      { selector: CHECKOUT_POD_SELECTOR, namespaceSelector: { matchNames: ['cart'] } },
    ],
  ])('accepts a policy that selects %s: %s', (_, name, spec) => {
    expect(runPolicyChecks([buildTrackedPolicy(name, 'guard', spec as Record<string, unknown>)])).toEqual([]);
  });

  test('reports a stable-only NetworkPolicy next to a deny-all policy', () => {
    const denyAll = buildTrackedPolicy('NetworkPolicy', 'deny-all', {
      podSelector: {},
      policyTypes: ['Ingress', 'Egress'],
    });
    const stablePolicy = buildTrackedPolicy('NetworkPolicy', 'guard', {
      podSelector: CHECKOUT_POD_SELECTOR,
      policyTypes: ['Ingress', 'Egress'],
    });

    expect(listFindingLines(denyAll, stablePolicy)).toEqual([
      expect.stringMatching(
        /network-policy-mismatch .*NetworkPolicy shop\/guard.*Deployment checkout.*checkout.*checkout/,
      ),
    ]);
  });
});

describe("a policy that selects only the canary's pods", () => {
  const canary = buildMatchLabelsSelector({ app: 'checkout-canary' });

  test('rejects a canary-only NetworkPolicy unless stable has an equivalent one', () => {
    const canaryPolicy = buildTrackedPolicy('NetworkPolicy', 'ahead', { podSelector: canary, ingress: [] });

    expect(runPolicyChecks([canaryPolicy])).toMatchObject([{ code: 'policy-mismatch', allow: 'NetworkPolicy/ahead' }]);
    expect(
      runPolicyChecks([
        canaryPolicy,
        buildTrackedPolicy('NetworkPolicy', 'guard', { podSelector: CHECKOUT_POD_SELECTOR, ingress: [] }),
      ]),
    ).toEqual([]);
  });

  test("accepts stable's PodDisruptionBudget if the canary has its own", () => {
    const budgets = [CHECKOUT_POD_SELECTOR, canary].map((selector, index) =>
      buildTrackedPolicy('PodDisruptionBudget', `b${index}`, { selector, maxUnavailable: index }),
    );

    expect(runPolicyChecks(budgets)).toEqual([]);
  });
});

describe('a NetworkPolicy of other pods that lists stable as a peer', () => {
  const database = buildTrackedPolicy('NetworkPolicy', 'database', {
    podSelector: buildMatchLabelsSelector({ app: 'database' }),
    ingress: [{ from: [{ podSelector: CHECKOUT_POD_SELECTOR }] }],
    egress: [{ to: [{ podSelector: CHECKOUT_POD_SELECTOR }] }],
  });

  test('rejects a NetworkPolicy that allows stable as a peer but not the canary', () => {
    const [finding] = runPolicyChecks([database]);

    expect(finding).toMatchObject({ severity: 'error', allow: 'NetworkPolicy/database' });
    expect(formatRouteFindingLine(finding)).toMatch(
      /network-policy-peer-mismatch .*NetworkPolicy shop\/database.*Deployment checkout.*checkout.*checkout/,
    );
  });

  test('accepts a NetworkPolicy with stable as a peer once it is copied for the canary', () => {
    expect(
      runPolicyChecks(
        [database],
        resolveTargetOrThrow([...CLUSTER_OBJECTS, database], { copiedKinds: ['NetworkPolicy'] }),
      ),
    ).toEqual([]);
  });
});

describe("a policy attached to stable's Service", () => {
  const GATEWAY_API = 'gateway.networking.k8s.io/v1';
  const buildServiceTargetRefs = (name: string, more: object = {}) => ({
    targetRefs: [{ group: '', kind: 'Service', name, ...more }],
  });

  test("rejects a BackendTLSPolicy on stable's Service if the canary's Service has none", () => {
    const [finding] = runPolicyChecks([
      buildCustomPolicy(GATEWAY_API, 'BackendTLSPolicy', buildServiceTargetRefs('checkout')),
    ]);

    expect(finding).toMatchObject({ code: 'policy-mismatch', allow: 'BackendTLSPolicy/one' });
    expect(formatRouteFindingLine(finding)).toMatch(/service-policy-mismatch .*Service checkout.*gateway/);
    expect(finding?.advice).toContain('Service checkout-canary');
  });

  test.each<[string, readonly object[]]>([
    [
      'the canary’s Service has one too',
      [buildServiceTargetRefs('checkout'), buildServiceTargetRefs('checkout-canary')],
    ],
    ['it is on another Service', [buildServiceTargetRefs('cart')]],
    ['it is on a route of that name', [{ targetRefs: [{ group: GATEWAY_API, kind: 'HTTPRoute', name: 'checkout' }] }]],
    ['it is on a Service of another namespace', [buildServiceTargetRefs('checkout', { namespace: 'cart' })]],
  ])('accepts a BackendTLSPolicy if %s', (_, specs) => {
    expect(
      runPolicyChecks(
        specs.map((spec, index) => buildCustomPolicy(GATEWAY_API, 'BackendTLSPolicy', spec, `p${index}`)),
      ),
    ).toEqual([]);
  });

  test('finds Service policies by targetRef, targetReference or targetRefs', () => {
    const target = { group: '', kind: 'Service', name: 'checkout' };

    expect(
      runPolicyChecks([
        buildCustomPolicy('networking.gke.io/v1', 'HealthCheckPolicy', { targetRef: target }),
        buildCustomPolicy('gateway.k8s.aws/v1beta1', 'TargetGroupConfiguration', {
          targetReference: { kind: 'Service', name: 'checkout' },
        }),
        buildCustomPolicy(ISTIO_SECURITY_API, 'AuthorizationPolicy', { targetRefs: [target] }),
      ]).map(({ allow }) => allow),
    ).toEqual(['HealthCheckPolicy/one', 'TargetGroupConfiguration/one', 'AuthorizationPolicy/one']);
  });

  test("accepts a HealthCheckPolicy on stable's Service once it is copied for the canary", () => {
    const stablePolicy = buildCustomPolicy('networking.gke.io/v1', 'HealthCheckPolicy', {
      targetRef: { group: '', kind: 'Service', name: 'checkout' },
    });

    expect(
      runPolicyChecks(
        [stablePolicy],
        resolveTargetOrThrow([...CLUSTER_OBJECTS, stablePolicy], { copiedKinds: COPIED_KINDS }),
      ),
    ).toEqual([]);
  });

  test("distinguishes Azure's HealthCheckPolicy from GKE's kind of the same name", () => {
    const type = 'alb.networking.azure.io/v1';
    const stablePolicy = buildCustomPolicy(type, 'HealthCheckPolicy', {
      targetRef: { group: '', kind: 'Service', name: 'checkout' },
    });
    const target = resolveTargetOrThrow([...CLUSTER_OBJECTS, stablePolicy], { copiedKinds: COPIED_KINDS });

    expect(runPolicyChecks([stablePolicy])).toMatchObject([
      { advice: expect.stringContaining('delete on AzureHealthCheckPolicy') },
    ]);
    expect(target.copiedResources).toMatchObject([{ ref: { apiVersion: type, name: 'one-canary' } }]);
    expect(runPolicyChecks([stablePolicy], target)).toEqual([]);
  });

  test('accepts a Service policy if stable and the canary share the Service', () => {
    expect(
      runPolicyChecks([buildCustomPolicy(GATEWAY_API, 'BackendTLSPolicy', buildServiceTargetRefs('checkout'))], {
        ...TARGET,
        canaryService: null,
      }),
    ).toEqual([]);
  });
});

describe('a service mesh policy', () => {
  test.each<[string, string, object, string]>([
    [ISTIO_SECURITY_API, 'AuthorizationPolicy', { selector: CHECKOUT_POD_SELECTOR }, 'AuthorizationPolicy/one'],
    [ISTIO_SECURITY_API, 'PeerAuthentication', { selector: CHECKOUT_POD_SELECTOR }, 'PeerAuthentication/one'],
    [ISTIO_SECURITY_API, 'RequestAuthentication', { selector: CHECKOUT_POD_SELECTOR }, 'RequestAuthentication/one'],
    ['networking.istio.io/v1', 'Sidecar', { workloadSelector: { labels: { app: 'checkout' } } }, 'Sidecar/one'],
    ['policy.linkerd.io/v1beta3', 'Server', { podSelector: CHECKOUT_POD_SELECTOR }, 'Server/one'],
  ])('rejects a mesh policy that selects only stable: %s %s %j', (apiVersion, name, spec, allow) => {
    const [finding, ...others] = runPolicyChecks([buildCustomPolicy(apiVersion, name, spec)]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'policy-mismatch', allow });
    expect(finding?.advice?.includes(`delete on ${name} `)).toBe(name !== 'Server');
  });

  test('accepts a stable-only AuthorizationPolicy if it is copied or the canary has its own', () => {
    const stablePolicy = buildCustomPolicy(ISTIO_SECURITY_API, 'AuthorizationPolicy', {
      selector: CHECKOUT_POD_SELECTOR,
    });
    const canaryPolicy = buildCustomPolicy(
      ISTIO_SECURITY_API,
      'AuthorizationPolicy',
      { selector: buildMatchLabelsSelector({ app: 'checkout-canary' }) },
      'own',
    );

    expect(
      runPolicyChecks(
        [stablePolicy],
        resolveTargetOrThrow([...CLUSTER_OBJECTS, stablePolicy], { copiedKinds: COPIED_KINDS }),
      ),
    ).toEqual([]);
    expect(runPolicyChecks([stablePolicy, canaryPolicy])).toEqual([]);
    expect(runPolicyChecks([canaryPolicy])).toHaveLength(1);
  });

  test.each<[string, string, readonly object[]]>([
    [ISTIO_SECURITY_API, 'AuthorizationPolicy', [{ action: 'ALLOW' }]],
    [ISTIO_SECURITY_API, 'PeerAuthentication', [{ mtls: { mode: 'STRICT' } }]],
    [ISTIO_SECURITY_API, 'AuthorizationPolicy', [{ selector: buildMatchLabelsSelector({ app: 'cart' }) }]],
    ['networking.istio.io/v1', 'DestinationRule', [{ host: '*.shop.svc.cluster.local' }]],
    ['networking.istio.io/v1', 'DestinationRule', [{ host: 'checkout' }, { host: 'checkout-canary.shop' }]],
    ['networking.istio.io/v1', 'DestinationRule', [{ host: 'checkout.cart.svc.cluster.local' }]],
  ])('accepts mesh policies that cover both versions or neither: %s %s %j', (apiVersion, name, specs) => {
    expect(runPolicyChecks(specs.map((spec, index) => buildCustomPolicy(apiVersion, name, spec, `p${index}`)))).toEqual(
      [],
    );
  });
});

describe('a Cilium or Calico network policy', () => {
  const buildCiliumPolicy = (matchLabels: LabelMap) =>
    buildCustomPolicy('cilium.io/v2', 'CiliumNetworkPolicy', { endpointSelector: { matchLabels } });
  const buildCalicoPolicy = (selector: string) =>
    buildCustomPolicy('projectcalico.org/v3', 'NetworkPolicy', { selector });

  test("rejects a Cilium or Calico policy that selects only stable's pods", () => {
    const rules = {
      ...buildCustomPolicy('cilium.io/v2', 'CiliumNetworkPolicy', {}, 'many'),
      specs: [{ endpointSelector: CHECKOUT_POD_SELECTOR }],
    };
    const labels = { 'k8s:app': 'checkout', 'k8s:io.kubernetes.pod.namespace': 'shop' };

    expect(runPolicyChecks([buildCiliumPolicy(labels), rules]).map(({ allow }) => allow)).toEqual([
      'CiliumNetworkPolicy/one',
      'CiliumNetworkPolicy/many',
    ]);
    expect(runPolicyChecks([buildCalicoPolicy("app == 'checkout'")]).map(({ allow }) => allow)).toEqual([
      'CalicoNetworkPolicy/one',
    ]);
  });

  test('accepts a Cilium or Calico policy that selects both versions or neither', () => {
    expect(
      runPolicyChecks([
        buildCiliumPolicy({}),
        buildCiliumPolicy({ app: 'cart' }),
        buildCalicoPolicy('all()'),
        buildCalicoPolicy("app != 'cart'"),
      ]),
    ).toEqual([]);
    expect(runPolicyChecks([buildCalicoPolicy("projectcalico.org/namespace == 'shop'")])).toEqual([]);
  });

  test('warns about a Calico selector that it cannot parse', () => {
    expect(runPolicyChecks([buildCalicoPolicy('app ~ /checkout/')])).toMatchObject([
      { rule: 'calico-selector-unknown', severity: 'warning' },
    ]);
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
  ])('evaluates the Calico selector %j', (text, expected) => {
    expect(parseCalicoSelector(text)?.({ app: 'checkout', tier: 'web' }) ?? null).toBe(expected);
  });
});

test('reports no policy findings if the stable Deployment does not exist', () => {
  const context = { spec: buildTestSpec(), target: TARGET, plan: null, writtenFields: {}, routeKinds: [] };
  const stablePolicy = buildTrackedPolicy('NetworkPolicy', 'guard', { podSelector: CHECKOUT_POD_SELECTOR });
  const cache = new ObjectCache({ objects: new Map(), lists: buildCache(TARGET, [stablePolicy]).lists });

  expect(POLICY_CHECKS.flatMap((check) => check.findProblems(context, cache))).toEqual([]);
});
