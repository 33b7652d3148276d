import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../../../src/base/kube/copied-kinds.ts';
import type { KubeObject } from '../../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../../src/base/kube/refs.ts';
import { COPIED_KINDS } from '../../../../../../src/base/model/spec.ts';
import { computeCanaryMaxUnavailable } from '../../../../../../src/core/workloads/deployment/canary/copied-policies.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import { buildMatchLabelsSelector, buildTrackedPolicy, CHECKOUT_POD_SELECTOR } from '../policies.ts';
import {
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildHealthyDeployment,
  buildRuleMatcher,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  WORKLOAD_NAMESPACE,
} from '../world.ts';

const CANARY_SELECTOR = { matchLabels: { app: 'checkout-canary' } };
const STABLE_OBJECTS = [
  buildHealthyDeployment(),
  buildClusterIpService(
    'checkout',
    { app: 'checkout' },
    { metadata: { labels: { app: 'checkout', 'app.kubernetes.io/managed-by': 'Helm' } } },
  ),
];

const planCopies = (...policies: readonly KubeObject[]) =>
  resolveTargetOrThrow([...STABLE_OBJECTS, ...policies], { copiedKinds: COPIED_KINDS }).copiedResources.map(
    ({ ref, manifest }) => ({
      name: `${ref.kind}/${ref.name}`,
      ...(manifest as { spec: Record<string, unknown>; metadata: Record<string, unknown> }),
    }),
  );
const planCopySpecs = (...policies: readonly KubeObject[]) =>
  planCopies(...policies).map(({ name, spec }) => ({ name, spec }));

describe('choosing resources to copy for the canary', () => {
  test('copies and lists only the kinds that `copy` names', () => {
    const objects = [
      ...STABLE_OBJECTS,
      buildTrackedPolicy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT_POD_SELECTOR }),
    ];
    const listDiscoveryReads = (copiedKinds: typeof COPIED_KINDS | []) =>
      deploymentWorkload.discoveryReads(buildCheckoutWorkloadRequest({ copiedKinds }));

    expect(resolveTargetOrThrow(objects).copiedResources).toEqual([]);
    expect(listDiscoveryReads([...COPIED_KINDS] as unknown as typeof COPIED_KINDS)).toEqual(
      expect.arrayContaining([createListRef(COPIED_RESOURCE_KINDS.PodMonitor, WORKLOAD_NAMESPACE)]),
    );
    expect(listDiscoveryReads([]).map(({ kind }) => kind)).not.toContain('NetworkPolicy');
  });

  test("copies only objects that select stable's pods but not the canary's", () => {
    const copied = planCopies(
      buildTrackedPolicy('PodMonitor', 'checkout', {
        selector: CHECKOUT_POD_SELECTOR,
        podMetricsEndpoints: [{ port: 'http' }],
      }),
      buildTrackedPolicy('NetworkPolicy', 'everybody', { podSelector: {}, ingress: [] }),
      buildTrackedPolicy('NetworkPolicy', 'others', { podSelector: buildMatchLabelsSelector({ app: 'cart' }) }),
      buildTrackedPolicy('NetworkPolicy', 'by-expression', {
        podSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['checkout', 'cart'] }] },
        ingress: [],
      }),
    );

    expect(copied.map(({ name }) => name)).toEqual([
      'NetworkPolicy/by-expression-canary',
      'PodMonitor/checkout-canary',
    ]);
  });

  test('makes a copied NetworkPolicy select the preview pod too', () => {
    const headerRouting = { kind: 'header', name: 'x-canary', value: 'always' } as const;
    const rule = { podSelector: CHECKOUT_POD_SELECTOR, ingress: [{ from: [{ podSelector: {} }] }] };
    const { copiedResources } = resolveTargetOrThrow(
      [...STABLE_OBJECTS, buildTrackedPolicy('NetworkPolicy', 'checkout', rule)],
      {
        copiedKinds: COPIED_KINDS,
        preview: headerRouting,
      },
    );

    expect(copiedResources.map(({ manifest }) => manifest)).toMatchObject([
      {
        spec: {
          podSelector: {
            matchLabels: {},
            matchExpressions: [{ key: 'app', operator: 'In', values: ['checkout-canary', 'preview-checkout'] }],
          },
        },
      },
    ]);
  });

  test("copies the ApisixUpstream named after stable's Service, unless the canary has one", () => {
    const copied = planCopySpecs(
      buildTrackedPolicy('ApisixUpstream', 'checkout', { scheme: 'https' }),
      buildTrackedPolicy('ApisixUpstream', 'search', { scheme: 'grpc' }),
    );

    expect(copied).toEqual([{ name: 'ApisixUpstream/checkout-canary', spec: { scheme: 'https' } }]);
    expect(
      planCopySpecs(
        buildTrackedPolicy('ApisixUpstream', 'checkout', {}),
        buildTrackedPolicy('ApisixUpstream', 'checkout-canary', { retries: 1 }),
      ),
    ).toEqual([]);
  });

  test("keeps the original's own labels and annotations on a copy, but not its ownership metadata", () => {
    const [copy] = planCopies(
      buildTrackedPolicy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT_POD_SELECTOR, maxUnavailable: '25%' }),
    );

    expect(copy?.metadata).toEqual({
      labels: { team: 'a', 'app.kubernetes.io/managed-by': 'canary-rollout' },
      annotations: { 'example.com/why': 'audit' },
    });
    expect(Object.keys(copy ?? {}).sort()).toEqual(['apiVersion', 'kind', 'metadata', 'name', 'spec']);
  });
});

describe('copying a NetworkPolicy', () => {
  test('retargets a NetworkPolicy to the canary, and adds the canary wherever stable is a peer', () => {
    const gateway = { namespaceSelector: buildMatchLabelsSelector({ role: 'gateway' }) };
    const spec = {
      podSelector: CHECKOUT_POD_SELECTOR,
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [gateway, { podSelector: CHECKOUT_POD_SELECTOR }], ports: [{ port: 8080 }] }],
      egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }, {}],
    };

    expect(planCopySpecs(buildTrackedPolicy('NetworkPolicy', 'checkout', spec))).toEqual([
      {
        name: 'NetworkPolicy/checkout-canary',
        spec: {
          ...spec,
          podSelector: CANARY_SELECTOR,
          ingress: [
            {
              ...spec.ingress[0],
              from: [gateway, { podSelector: CHECKOUT_POD_SELECTOR }, { podSelector: CANARY_SELECTOR }],
            },
          ],
        },
      },
      {
        name: 'NetworkPolicy/checkout-canary-peers',
        spec: {
          podSelector: CHECKOUT_POD_SELECTOR,
          policyTypes: ['Ingress'],
          ingress: [{ from: [{ podSelector: CANARY_SELECTOR }], ports: [{ port: 8080 }] }],
        },
      },
    ]);
  });

  test("allows the canary only the peers and ports that another pod's NetworkPolicy allows stable", () => {
    const database = {
      podSelector: buildMatchLabelsSelector({ app: 'database' }),
      policyTypes: ['Ingress'],
      ingress: [
        { from: [{ podSelector: CHECKOUT_POD_SELECTOR }], ports: [{ port: 5432 }] },
        { from: [{ podSelector: buildMatchLabelsSelector({ app: 'backup' }) }] },
      ],
    };

    expect(planCopySpecs(buildTrackedPolicy('NetworkPolicy', 'database', database))).toEqual([
      {
        name: 'NetworkPolicy/database-canary-peers',
        spec: {
          podSelector: buildMatchLabelsSelector({ app: 'database' }),
          policyTypes: ['Ingress'],
          ingress: [{ from: [{ podSelector: CANARY_SELECTOR }], ports: [{ port: 5432 }] }],
        },
      },
    ]);
  });

  test('creates no peer policy if another NetworkPolicy already admits the canary', () => {
    const buildIngressSpec = (podSelector: object, ports?: object) => ({
      podSelector: buildMatchLabelsSelector({ app: 'database' }),
      ingress: [{ from: [{ podSelector }], ...(ports === undefined ? {} : { ports: [ports] }) }],
    });
    const original = buildTrackedPolicy(
      'NetworkPolicy',
      'database',
      buildIngressSpec(CHECKOUT_POD_SELECTOR, { port: 5432 }),
    );

    expect(
      planCopies(original, buildTrackedPolicy('NetworkPolicy', 'canary', buildIngressSpec(CANARY_SELECTOR))),
    ).toEqual([]);
    expect(
      planCopies(
        original,
        buildTrackedPolicy('NetworkPolicy', 'canary', buildIngressSpec(CANARY_SELECTOR, { port: 5432 })),
      ),
    ).toEqual([]);
    expect(
      planCopies(
        original,
        buildTrackedPolicy('NetworkPolicy', 'canary', buildIngressSpec(CANARY_SELECTOR, { port: 80 })),
      ),
    ).toHaveLength(1);
  });

  test.each([
    ['another namespace by its name', { [`kubernetes.io/metadata.name`]: 'cart' }, 0],
    ['this namespace by its name', { [`kubernetes.io/metadata.name`]: WORKLOAD_NAMESPACE }, 1],
    ['namespaces by labels that the action cannot read', { team: 'a' }, 1],
  ])("creates a peer policy only if the peer may include stable's namespace: %s", (_, labels, count) => {
    const peer = { namespaceSelector: buildMatchLabelsSelector(labels), podSelector: CHECKOUT_POD_SELECTOR };
    const spec = { podSelector: buildMatchLabelsSelector({ app: 'database' }), ingress: [{ from: [peer] }] };

    expect(planCopies(buildTrackedPolicy('NetworkPolicy', 'database', spec))).toHaveLength(count);
  });
});

describe('copying a PodDisruptionBudget', () => {
  test.each([
    [{ minAvailable: 2 }, 3, '33%'],
    [{ minAvailable: 299 }, 300, '1%'],
    [{ minAvailable: '50%' }, 3, '33%'],
    [{ minAvailable: 3 }, 3, 0],
    [{ minAvailable: '100%' }, 3, 0],
    [{ maxUnavailable: 1 }, 4, '25%'],
    [{ maxUnavailable: 9 }, 3, '100%'],
    [{ maxUnavailable: '25%' }, 3, '25%'],
    [{ maxUnavailable: 0 }, 3, 0],
    [{}, 3, 0],
  ])('converts the budget %j for %d pods to a canary maxUnavailable of %s', (spec, replicas, expected) => {
    expect(computeCanaryMaxUnavailable(spec, replicas)).toBe(expected);
  });

  test('gives a copied budget only maxUnavailable, and reports if it blocks all evictions', () => {
    const budget = buildTrackedPolicy('PodDisruptionBudget', 'checkout', {
      selector: CHECKOUT_POD_SELECTOR,
      minAvailable: 3,
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
    });

    expect(planCopySpecs(budget)).toEqual([
      {
        name: 'PodDisruptionBudget/checkout-canary',
        spec: { selector: CANARY_SELECTOR, maxUnavailable: 0, unhealthyPodEvictionPolicy: 'AlwaysAllow' },
      },
    ]);
    expect(
      resolveWorkloadFromObjects([...STABLE_OBJECTS, budget], { copiedKinds: ['PodDisruptionBudget'] }).findings,
    ).toMatchObject([buildRuleMatcher('pdb-blocks-eviction')]);
  });

  test('copies no budget if another covers the canary, because a pod with two cannot be evicted', () => {
    const namespaceBudget = buildTrackedPolicy('PodDisruptionBudget', 'all', { selector: {}, maxUnavailable: 1 });

    expect(
      planCopies(
        buildTrackedPolicy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT_POD_SELECTOR, minAvailable: 1 }),
        namespaceBudget,
      ),
    ).toEqual([]);
  });
});

describe('copying mesh and gateway policies', () => {
  const gateway = [{ from: [{ source: { principals: ['cluster.local/ns/istio-system/sa/gateway'] } }] }];
  const stable = { group: '', kind: 'Service', name: 'checkout' };
  const canary = { ...stable, name: 'checkout-canary' };

  test("retargets an AuthorizationPolicy or EnvoyFilter to the canary's pods, with the same rules", () => {
    expect(
      planCopySpecs(
        buildTrackedPolicy('AuthorizationPolicy', 'checkout', {
          selector: CHECKOUT_POD_SELECTOR,
          action: 'ALLOW',
          rules: gateway,
        }),
        buildTrackedPolicy('EnvoyFilter', 'limit', {
          workloadSelector: { labels: { app: 'checkout' } },
          configPatches: [],
        }),
      ),
    ).toEqual([
      {
        name: 'AuthorizationPolicy/checkout-canary',
        spec: { selector: CANARY_SELECTOR, action: 'ALLOW', rules: gateway },
      },
      {
        name: 'EnvoyFilter/limit-canary',
        spec: { workloadSelector: { labels: { app: 'checkout-canary' } }, configPatches: [] },
      },
    ]);
  });

  test("retargets a Service policy to the canary Service only, in each kind's own field", () => {
    const cartService = { ...stable, name: 'cart' };

    expect(
      planCopySpecs(
        buildTrackedPolicy('HealthCheckPolicy', 'checkout', { targetRef: stable, default: {} }),
        buildTrackedPolicy('TargetGroupConfiguration', 'checkout', {
          targetReference: { kind: 'Service', name: 'checkout' },
        }),
        buildTrackedPolicy('BackendTLSPolicy', 'all', { targetRefs: [cartService, stable], validation: {} }),
      ),
    ).toEqual([
      { name: 'BackendTLSPolicy/all-canary', spec: { targetRefs: [canary], validation: {} } },
      { name: 'HealthCheckPolicy/checkout-canary', spec: { targetRef: canary, default: {} } },
      {
        name: 'TargetGroupConfiguration/checkout-canary',
        spec: { targetReference: { kind: 'Service', name: 'checkout-canary' } },
      },
    ]);
  });

  test("copies every rule of a CiliumNetworkPolicy that selects only stable's pods", () => {
    const buildCiliumRule = (labels: Record<string, string>) => ({
      endpointSelector: buildMatchLabelsSelector(labels),
      ingress: [{}],
    });
    const many = buildTrackedPolicy('CiliumNetworkPolicy', 'many', {});
    const specifications = [
      buildCiliumRule({ 'k8s:app': 'checkout' }),
      buildCiliumRule({ app: 'checkout' }),
      buildCiliumRule({ app: 'cart' }),
    ];

    expect(
      planCopySpecs(buildTrackedPolicy('CiliumNetworkPolicy', 'one', buildCiliumRule({ app: 'checkout' }))),
    ).toEqual([{ name: 'CiliumNetworkPolicy/one-canary', spec: buildCiliumRule({ app: 'checkout-canary' }) }]);
    expect(planCopies({ ...many, spec: undefined, specs: specifications })).toMatchObject([
      {
        name: 'CiliumNetworkPolicy/many-canary',
        specs: [buildCiliumRule(CANARY_SELECTOR.matchLabels), buildCiliumRule(CANARY_SELECTOR.matchLabels)],
      },
    ]);
  });

  test('copies no policy that is namespace-wide, targets something else, or has a canary equivalent', () => {
    expect(
      planCopies(
        buildTrackedPolicy('PeerAuthentication', 'default', { mtls: { mode: 'STRICT' } }),
        buildTrackedPolicy('RequestAuthentication', 'cart', { selector: buildMatchLabelsSelector({ app: 'cart' }) }),
        buildTrackedPolicy('HealthCheckPolicy', 'cart', { targetRef: { ...stable, name: 'cart' } }),
        buildTrackedPolicy('GCPBackendPolicy', 'route', { targetRef: { ...stable, kind: 'HTTPRoute' } }),
        buildTrackedPolicy('AuthorizationPolicy', 'checkout', { selector: CHECKOUT_POD_SELECTOR }),
        buildTrackedPolicy('AuthorizationPolicy', 'mine', { selector: CANARY_SELECTOR }),
      ),
    ).toEqual([]);
  });
});

describe('copying a ServiceMonitor or PodMonitor', () => {
  test("copies no ServiceMonitor that already selects the canary Service by stable's labels", () => {
    expect(
      planCopies(
        buildTrackedPolicy('ServiceMonitor', 'checkout', {
          selector: CHECKOUT_POD_SELECTOR,
          endpoints: [{ port: 'http' }],
        }),
      ),
    ).toEqual([]);
  });

  test('copies a ServiceMonitor that selects by a label which the canary Service does not inherit', () => {
    const selector = buildMatchLabelsSelector({ app: 'checkout', 'app.kubernetes.io/managed-by': 'Helm' });
    const spec = { selector, namespaceSelector: { any: true }, endpoints: [{ port: 'http' }] };

    expect(planCopySpecs(buildTrackedPolicy('ServiceMonitor', 'checkout', spec))).toEqual([
      {
        name: 'ServiceMonitor/checkout-canary',
        spec: {
          selector: { matchLabels: { app: 'checkout', 'app.kubernetes.io/managed-by': 'canary-rollout' } },
          endpoints: [{ port: 'http' }],
        },
      },
    ]);
  });

  test('copies no PodMonitor that watches only other namespaces', () => {
    const spec = { selector: CHECKOUT_POD_SELECTOR, namespaceSelector: { matchNames: ['cart'] } };

    expect(planCopies(buildTrackedPolicy('PodMonitor', 'checkout', spec))).toEqual([]);
  });
});

describe('copies that cannot be created', () => {
  test("rejects the release if another object has a copy's name", () => {
    const nameHolder = buildTrackedPolicy('PodMonitor', 'checkout-canary', {
      selector: buildMatchLabelsSelector({ app: 'cart' }),
    });
    const objects = [
      ...STABLE_OBJECTS,
      buildTrackedPolicy('PodMonitor', 'checkout', { selector: CHECKOUT_POD_SELECTOR }),
      nameHolder,
    ];

    expect(resolveWorkloadFromObjects(objects, { copiedKinds: ['PodMonitor'] }).findings).toMatchObject([
      { severity: 'error', code: 'object-exists', where: 'PodMonitor shop/checkout-canary' },
    ]);
  });

  test('rejects copies that are too many or too large for the saved state', () => {
    const many = Array.from({ length: 51 }, (_, index) =>
      buildTrackedPolicy('PodMonitor', `m${index}`, { selector: CHECKOUT_POD_SELECTOR }),
    );
    const large = buildTrackedPolicy('PodMonitor', 'large', {
      selector: CHECKOUT_POD_SELECTOR,
      note: 'x'.repeat(200_000),
    });
    const resolveWithMonitors = (...policies: readonly KubeObject[]) =>
      resolveWorkloadFromObjects([...STABLE_OBJECTS, ...policies], { copiedKinds: ['PodMonitor'] });

    expect(resolveWithMonitors(...many).findings).toMatchObject([buildRuleMatcher('copies-too-large', 51)]);
    expect(resolveWithMonitors(large).findings).toMatchObject([buildRuleMatcher('copies-too-large', 1, 'KiB')]);
    expect(resolveWithMonitors(large).target?.copiedResources).toEqual([]);
  });
});

test("advises waiting if another rollout's copy has the same name", () => {
  const spec = { podSelector: CHECKOUT_POD_SELECTOR, ingress: [] };
  const other = buildTrackedPolicy('NetworkPolicy', 'checkout-canary', {
    podSelector: buildMatchLabelsSelector({ app: 'cart-canary' }),
  });
  const managedCopy = {
    ...other,
    metadata: { ...other.metadata, labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
  };
  const { findings } = resolveWorkloadFromObjects(
    [...STABLE_OBJECTS, buildTrackedPolicy('NetworkPolicy', 'checkout', spec), managedCopy],
    {
      copiedKinds: ['NetworkPolicy'],
    },
  );

  expect(findings).toMatchObject([
    { code: 'object-exists', advice: expect.stringContaining('Wait for that rollout to end. If none is in progress') },
  ]);
});
