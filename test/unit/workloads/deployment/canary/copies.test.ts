import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../../src/kube/objects/copied-kinds.ts';
import { createListRef, type KubeObject } from '../../../../../src/kube/objects/objects.ts';
import { COPIED_KINDS } from '../../../../../src/model/spec.ts';
import { computeCanaryMaxUnavailable } from '../../../../../src/workloads/deployment/canary/copied-policies.ts';
import { deploymentWorkload } from '../../../../../src/workloads/index.ts';
import { CHECKOUT, policy, selecting } from '../policies.ts';
import { deployment, NAMESPACE, ofRule, request, resolveIn, service, targetIn } from '../world.ts';

const CANARY_SELECTOR = { matchLabels: { app: 'checkout-canary' } };
const STABLE_OBJECTS = [
  deployment(),
  service(
    'checkout',
    { app: 'checkout' },
    { metadata: { labels: { app: 'checkout', 'app.kubernetes.io/managed-by': 'Helm' } } },
  ),
];

const planCopies = (...policies: readonly KubeObject[]) =>
  targetIn([...STABLE_OBJECTS, ...policies], { copy: COPIED_KINDS }).companions.map(({ ref, body }) => ({
    name: `${ref.kind}/${ref.name}`,
    ...(body as { spec: Record<string, unknown>; metadata: Record<string, unknown> }),
  }));
const planCopySpecs = (...policies: readonly KubeObject[]) =>
  planCopies(...policies).map(({ name, spec }) => ({ name, spec }));

describe('choosing resources to copy for the canary', () => {
  test('copies and lists only the kinds that `copy` names', () => {
    const objects = [...STABLE_OBJECTS, policy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT })];
    const listDiscoveryReads = (copy: typeof COPIED_KINDS | []) => deploymentWorkload.discoveryReads(request({ copy }));

    expect(targetIn(objects).companions).toEqual([]);
    expect(listDiscoveryReads([...COPIED_KINDS] as unknown as typeof COPIED_KINDS)).toEqual(
      expect.arrayContaining([createListRef(COPIED_RESOURCE_KINDS.PodMonitor, NAMESPACE)]),
    );
    expect(listDiscoveryReads([]).map(({ kind }) => kind)).not.toContain('NetworkPolicy');
  });

  test("copies only objects that select stable's pods but not the canary's", () => {
    const copied = planCopies(
      policy('PodMonitor', 'checkout', { selector: CHECKOUT, podMetricsEndpoints: [{ port: 'http' }] }),
      policy('NetworkPolicy', 'everybody', { podSelector: {}, ingress: [] }),
      policy('NetworkPolicy', 'others', { podSelector: selecting({ app: 'cart' }) }),
      policy('NetworkPolicy', 'by-expression', {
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
    const cohort = { kind: 'header', name: 'x-canary', value: 'always' } as const;
    const rule = { podSelector: CHECKOUT, ingress: [{ from: [{ podSelector: {} }] }] };
    const { companions } = targetIn([...STABLE_OBJECTS, policy('NetworkPolicy', 'checkout', rule)], {
      copy: COPIED_KINDS,
      preview: cohort,
    });

    expect(companions.map(({ body }) => body)).toMatchObject([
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
      policy('ApisixUpstream', 'checkout', { scheme: 'https' }),
      policy('ApisixUpstream', 'search', { scheme: 'grpc' }),
    );

    expect(copied).toEqual([{ name: 'ApisixUpstream/checkout-canary', spec: { scheme: 'https' } }]);
    expect(
      planCopySpecs(
        policy('ApisixUpstream', 'checkout', {}),
        policy('ApisixUpstream', 'checkout-canary', { retries: 1 }),
      ),
    ).toEqual([]);
  });

  test("keeps the original's own labels and annotations on a copy, but not its ownership metadata", () => {
    const [copy] = planCopies(policy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT, maxUnavailable: '25%' }));

    expect(copy?.metadata).toEqual({
      labels: { team: 'a', 'app.kubernetes.io/managed-by': 'canary-rollout' },
      annotations: { 'example.com/why': 'audit' },
    });
    expect(Object.keys(copy ?? {}).sort()).toEqual(['apiVersion', 'kind', 'metadata', 'name', 'spec']);
  });
});

describe('copying a NetworkPolicy', () => {
  test('retargets a NetworkPolicy to the canary, and adds the canary wherever stable is a peer', () => {
    const gateway = { namespaceSelector: selecting({ role: 'gateway' }) };
    const spec = {
      podSelector: CHECKOUT,
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [gateway, { podSelector: CHECKOUT }], ports: [{ port: 8080 }] }],
      egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }, {}],
    };

    expect(planCopySpecs(policy('NetworkPolicy', 'checkout', spec))).toEqual([
      {
        name: 'NetworkPolicy/checkout-canary',
        spec: {
          ...spec,
          podSelector: CANARY_SELECTOR,
          ingress: [
            { ...spec.ingress[0], from: [gateway, { podSelector: CHECKOUT }, { podSelector: CANARY_SELECTOR }] },
          ],
        },
      },
      {
        name: 'NetworkPolicy/checkout-canary-peers',
        spec: {
          podSelector: CHECKOUT,
          policyTypes: ['Ingress'],
          ingress: [{ from: [{ podSelector: CANARY_SELECTOR }], ports: [{ port: 8080 }] }],
        },
      },
    ]);
  });

  test("allows the canary only the peers and ports that another pod's NetworkPolicy allows stable", () => {
    const database = {
      podSelector: selecting({ app: 'database' }),
      policyTypes: ['Ingress'],
      ingress: [
        { from: [{ podSelector: CHECKOUT }], ports: [{ port: 5432 }] },
        { from: [{ podSelector: selecting({ app: 'backup' }) }] },
      ],
    };

    expect(planCopySpecs(policy('NetworkPolicy', 'database', database))).toEqual([
      {
        name: 'NetworkPolicy/database-canary-peers',
        spec: {
          podSelector: selecting({ app: 'database' }),
          policyTypes: ['Ingress'],
          ingress: [{ from: [{ podSelector: CANARY_SELECTOR }], ports: [{ port: 5432 }] }],
        },
      },
    ]);
  });

  test('creates no peer policy if another NetworkPolicy already admits the canary', () => {
    const buildIngressSpec = (podSelector: object, ports?: object) => ({
      podSelector: selecting({ app: 'database' }),
      ingress: [{ from: [{ podSelector }], ...(ports === undefined ? {} : { ports: [ports] }) }],
    });
    const original = policy('NetworkPolicy', 'database', buildIngressSpec(CHECKOUT, { port: 5432 }));

    expect(planCopies(original, policy('NetworkPolicy', 'canary', buildIngressSpec(CANARY_SELECTOR)))).toEqual([]);
    expect(
      planCopies(original, policy('NetworkPolicy', 'canary', buildIngressSpec(CANARY_SELECTOR, { port: 5432 }))),
    ).toEqual([]);
    expect(
      planCopies(original, policy('NetworkPolicy', 'canary', buildIngressSpec(CANARY_SELECTOR, { port: 80 }))),
    ).toHaveLength(1);
  });

  test.each([
    ['another namespace by its name', { [`kubernetes.io/metadata.name`]: 'cart' }, 0],
    ['this namespace by its name', { [`kubernetes.io/metadata.name`]: NAMESPACE }, 1],
    ['namespaces by labels that nobody can read', { team: 'a' }, 1],
  ])("creates a peer policy only if the peer may include stable's namespace: %s", (_, labels, count) => {
    const peer = { namespaceSelector: selecting(labels), podSelector: CHECKOUT };
    const spec = { podSelector: selecting({ app: 'database' }), ingress: [{ from: [peer] }] };

    expect(planCopies(policy('NetworkPolicy', 'database', spec))).toHaveLength(count);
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
    const budget = policy('PodDisruptionBudget', 'checkout', {
      selector: CHECKOUT,
      minAvailable: 3,
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
    });

    expect(planCopySpecs(budget)).toEqual([
      {
        name: 'PodDisruptionBudget/checkout-canary',
        spec: { selector: CANARY_SELECTOR, maxUnavailable: 0, unhealthyPodEvictionPolicy: 'AlwaysAllow' },
      },
    ]);
    expect(resolveIn([...STABLE_OBJECTS, budget], { copy: ['PodDisruptionBudget'] }).findings).toMatchObject([
      ofRule('pdb-blocks-eviction'),
    ]);
  });

  test('copies no budget if another covers the canary, because a pod with two cannot be evicted', () => {
    const namespaceBudget = policy('PodDisruptionBudget', 'all', { selector: {}, maxUnavailable: 1 });

    expect(
      planCopies(policy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT, minAvailable: 1 }), namespaceBudget),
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
        policy('AuthorizationPolicy', 'checkout', { selector: CHECKOUT, action: 'ALLOW', rules: gateway }),
        policy('EnvoyFilter', 'limit', { workloadSelector: { labels: { app: 'checkout' } }, configPatches: [] }),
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
        policy('HealthCheckPolicy', 'checkout', { targetRef: stable, default: {} }),
        policy('TargetGroupConfiguration', 'checkout', { targetReference: { kind: 'Service', name: 'checkout' } }),
        policy('BackendTLSPolicy', 'all', { targetRefs: [cartService, stable], validation: {} }),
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
      endpointSelector: selecting(labels),
      ingress: [{}],
    });
    const many = policy('CiliumNetworkPolicy', 'many', {});
    const specifications = [
      buildCiliumRule({ 'k8s:app': 'checkout' }),
      buildCiliumRule({ app: 'checkout' }),
      buildCiliumRule({ app: 'cart' }),
    ];

    expect(planCopySpecs(policy('CiliumNetworkPolicy', 'one', buildCiliumRule({ app: 'checkout' })))).toEqual([
      { name: 'CiliumNetworkPolicy/one-canary', spec: buildCiliumRule({ app: 'checkout-canary' }) },
    ]);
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
        policy('PeerAuthentication', 'default', { mtls: { mode: 'STRICT' } }),
        policy('RequestAuthentication', 'cart', { selector: selecting({ app: 'cart' }) }),
        policy('HealthCheckPolicy', 'cart', { targetRef: { ...stable, name: 'cart' } }),
        policy('GCPBackendPolicy', 'route', { targetRef: { ...stable, kind: 'HTTPRoute' } }),
        policy('AuthorizationPolicy', 'checkout', { selector: CHECKOUT }),
        policy('AuthorizationPolicy', 'mine', { selector: CANARY_SELECTOR }),
      ),
    ).toEqual([]);
  });
});

describe('copying a ServiceMonitor or PodMonitor', () => {
  test("copies no ServiceMonitor that already selects the canary Service by stable's labels", () => {
    expect(
      planCopies(policy('ServiceMonitor', 'checkout', { selector: CHECKOUT, endpoints: [{ port: 'http' }] })),
    ).toEqual([]);
  });

  test('copies a ServiceMonitor that selects by a label which the canary Service does not inherit', () => {
    const selector = selecting({ app: 'checkout', 'app.kubernetes.io/managed-by': 'Helm' });
    const spec = { selector, namespaceSelector: { any: true }, endpoints: [{ port: 'http' }] };

    expect(planCopySpecs(policy('ServiceMonitor', 'checkout', spec))).toEqual([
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
    const spec = { selector: CHECKOUT, namespaceSelector: { matchNames: ['cart'] } };

    expect(planCopies(policy('PodMonitor', 'checkout', spec))).toEqual([]);
  });
});

describe('copies that cannot be created', () => {
  test("rejects the release if another object has a copy's name", () => {
    const nameHolder = policy('PodMonitor', 'checkout-canary', { selector: selecting({ app: 'cart' }) });
    const objects = [...STABLE_OBJECTS, policy('PodMonitor', 'checkout', { selector: CHECKOUT }), nameHolder];

    expect(resolveIn(objects, { copy: ['PodMonitor'] }).findings).toMatchObject([
      { severity: 'error', code: 'object-exists', where: 'PodMonitor shop/checkout-canary' },
    ]);
  });

  test('rejects copies that are too many or too large for the saved state', () => {
    const many = Array.from({ length: 51 }, (_, index) => policy('PodMonitor', `m${index}`, { selector: CHECKOUT }));
    const large = policy('PodMonitor', 'large', { selector: CHECKOUT, note: 'x'.repeat(200_000) });
    const resolveWithMonitors = (...policies: readonly KubeObject[]) =>
      resolveIn([...STABLE_OBJECTS, ...policies], { copy: ['PodMonitor'] });

    expect(resolveWithMonitors(...many).findings).toMatchObject([ofRule('copies-too-large', 51)]);
    expect(resolveWithMonitors(large).findings).toMatchObject([ofRule('copies-too-large', 1, 'KiB')]);
    expect(resolveWithMonitors(large).target?.companions).toEqual([]);
  });
});

test("advises waiting if another rollout's copy has the same name", () => {
  const spec = { podSelector: CHECKOUT, ingress: [] };
  const other = policy('NetworkPolicy', 'checkout-canary', { podSelector: selecting({ app: 'cart-canary' }) });
  const managedCopy = {
    ...other,
    metadata: { ...other.metadata, labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
  };
  const { findings } = resolveIn([...STABLE_OBJECTS, policy('NetworkPolicy', 'checkout', spec), managedCopy], {
    copy: ['NetworkPolicy'],
  });

  expect(findings).toMatchObject([
    { code: 'object-exists', advice: expect.stringContaining('Wait for that rollout to end. If none is in progress') },
  ]);
});
