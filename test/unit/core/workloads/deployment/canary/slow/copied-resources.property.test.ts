import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../../../../src/base/kube/copied-kinds.ts';
import { parseDeployment } from '../../../../../../../src/base/kube/deployment.ts';
import { HPA_KIND, type KubeObject } from '../../../../../../../src/base/kube/objects.ts';
import { matchesLabelSelector, parseKubeLabelSelector } from '../../../../../../../src/base/kube/selecting.ts';
import { COPIED_KINDS, type CopiedKind } from '../../../../../../../src/base/model/spec.ts';
import { deploymentWorkload } from '../../../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildShopObject,
  createPlannedCanaryObject,
  getPodTemplateLabels,
  type LabelMap,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  workloadGuard,
} from '../../world.ts';

const LABEL_VALUES = ['', 'checkout', 'checkout-canary', 'web', `${'x'.repeat(62)}y`];
const LABEL_KEYS = ['app', 'tier', 'version', 'app.kubernetes.io/name', 'app.kubernetes.io/instance'];

const generateLabels = (minLength: number) =>
  fc
    .uniqueArray(fc.constantFrom(...LABEL_KEYS), { minLength })
    .chain((keys) =>
      fc.tuple(...keys.map((key) => fc.constantFrom(...LABEL_VALUES).map((value) => [key, value] as const))),
    )
    .map((entries): LabelMap => Object.fromEntries(entries));

const pickLabelSubset = (labels: LabelMap, minLength: number): fc.Arbitrary<LabelMap> =>
  fc.subarray(Object.entries(labels), { minLength }).map((entries) => Object.fromEntries(entries));

/** Generates a selector for stable's labels, for random labels, or for all pods. */
const generateSelector = (stableLabels: LabelMap) =>
  fc.oneof(
    { weight: 4, arbitrary: pickLabelSubset(stableLabels, 1).map((matchLabels) => ({ matchLabels })) },
    { weight: 1, arbitrary: generateLabels(1).map((matchLabels) => ({ matchLabels })) },
    { weight: 1, arbitrary: fc.constant({}) },
    {
      weight: 1,
      arbitrary: fc.constantFrom(...Object.entries(stableLabels)).map(([key, value]) => ({
        matchExpressions: [{ key, operator: 'In', values: [value, 'other'] }],
      })),
    },
  );

/** Metadata of the original. A copy must not inherit the parts that show ownership. */
const OWNERSHIP_METADATA = {
  labels: {
    team: 'a',
    'app.kubernetes.io/managed-by': 'Helm',
    'argocd.argoproj.io/instance': 'shop',
    'kustomize.toolkit.fluxcd.io/name': 'shop',
    'canary-rollout.github.io/holder-0123456789': 'another',
  },
  annotations: {
    'example.com/why': 'audit',
    'kubectl.kubernetes.io/last-applied-configuration': '{}',
    'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/checkout',
    'meta.helm.sh/release-name': 'checkout',
  },
  finalizers: ['example.com/keep'],
  // The owner is not a controller, because the rollout rejects objects that a controller manages.
  ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'o', uid: 'o' }],
  managedFields: [{ manager: 'argocd-controller' }],
  creationTimestamp: '2026-01-01T00:00:00Z',
};

const buildPolicySpec = (kind: CopiedKind, selector: unknown, peer: unknown): Record<string, unknown> => {
  switch (kind) {
    case 'NetworkPolicy':
      return { podSelector: selector, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: peer }] }] };
    case 'PodDisruptionBudget':
      return { selector, minAvailable: 1 };
    case 'ServiceMonitor':
      return { selector, endpoints: [{ port: 'http' }] };
    case 'PodMonitor':
      return { selector, podMetricsEndpoints: [{ port: 'http' }] };
    case 'DestinationRule':
      return { host: 'checkout', subsets: [{ name: 'v1', labels: parseKubeLabelSelector(selector).matchLabels }] };
    case 'ApisixUpstream':
      return { scheme: 'https' };
    case 'CiliumNetworkPolicy':
      return { endpointSelector: selector, ingress: [{}] };
    default:
      return { selector: { matchLabels: parseKubeLabelSelector(selector).matchLabels } };
  }
};

const generatePolicies = (stableLabels: LabelMap) =>
  fc
    .array(fc.tuple(fc.constantFrom(...COPIED_KINDS), generateSelector(stableLabels), generateSelector(stableLabels)), {
      maxLength: 6,
    })
    .map((drawn) =>
      drawn.map(([kind, podSelector, peer], index) =>
        buildShopObject(COPIED_RESOURCE_KINDS[kind], `p${index}`, {
          metadata: OWNERSHIP_METADATA,
          spec: buildPolicySpec(kind, podSelector, peer),
          status: { observedGeneration: 1 },
        }),
      ),
    );

const buildOptionalHpa = (hasHpa: boolean): readonly KubeObject[] =>
  hasHpa
    ? [
        buildShopObject(HPA_KIND, 'checkout', {
          metadata: OWNERSHIP_METADATA,
          spec: {
            scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
            minReplicas: 2,
            maxReplicas: 9,
          },
        }),
      ]
    : [];

interface GeneratedNamespace {
  readonly stable: KubeObject;
  readonly others: readonly KubeObject[];
  readonly policies: readonly KubeObject[];
  readonly objects: readonly KubeObject[];
}

const namespaceArbitrary: fc.Arbitrary<GeneratedNamespace> = generateLabels(1).chain((stableLabels) =>
  fc
    .record({
      selected: pickLabelSubset(stableLabels, 1),
      served: pickLabelSubset(stableLabels, 1),
      foreign: fc.array(generateLabels(1), { maxLength: 3 }),
      around: generatePolicies(stableLabels),
      isScaled: fc.boolean(),
    })
    .map(({ selected: matchLabels, served: serviceSelector, foreign, around, isScaled }) => {
      const stable = buildHealthyDeployment({
        labels: stableLabels,
        selector: { matchLabels },
        metadata: OWNERSHIP_METADATA,
      });
      const others = foreign.map((podLabels, index) =>
        buildHealthyDeployment({ name: `other${index}`, labels: podLabels }),
      );
      const stableService = buildClusterIpService('checkout', serviceSelector, { metadata: { labels: stableLabels } });
      const objects = [stable, stableService, ...others, ...around, ...buildOptionalHpa(isScaled)];
      return { stable, others, policies: around, objects };
    }),
);

const COPY_ALL_KINDS = { copiedKinds: COPIED_KINDS, service: 'checkout' } as const;

/** Plans the canary and its copied resources. Skips a generated namespace in which the rollout would be rejected. */
const planCopiedResources = ({ objects }: GeneratedNamespace) => {
  const { target, findings } = resolveWorkloadFromObjects(objects, COPY_ALL_KINDS);
  fc.pre(target !== null && !findings.some(({ severity }) => severity === 'error'));
  const fullTarget = resolveTargetOrThrow(objects, COPY_ALL_KINDS);
  const cache = buildCacheForTarget(fullTarget, objects);
  const planned = deploymentWorkload.planStage(cache, fullTarget, { kind: 'copies' }, workloadGuard);
  if (!planned.ok) throw new Error(planned.problem);
  return {
    target: fullTarget,
    canary: createPlannedCanaryObject(cache, fullTarget, 'canary'),
    requests: planned.value,
    copies: planned.value.map(({ body }) => body as unknown as KubeObject),
  };
};

/** Returns an object's pod selector, whichever field its kind uses for it. */
const getPodSelector = (resource: KubeObject) => {
  const spec = resource['spec'] as Readonly<Record<string, unknown>>;
  return parseKubeLabelSelector(spec['podSelector'] ?? spec['endpointSelector'] ?? spec['selector']);
};

const hasPodSelector = ({ kind }: KubeObject): boolean =>
  !['ServiceMonitor', 'VMServiceScrape', 'DestinationRule', HPA_KIND.kind].includes(kind);

/**
 * True for a NetworkPolicy that adds the canary as a peer where the original allows stable. It selects the original's
 * pods.
 */
const isPeerPolicy = ({ metadata }: KubeObject): boolean => metadata.name.endsWith('-canary-peers');

const buildPropertyTestOptions = (seed: number) => ({ seed, numRuns: 300 });

describe('resources copied for the canary', () => {
  test("copies carry the fencing tokens, and none of the original's ownership metadata", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { copies, requests } = planCopiedResources(generated);

        expect(requests.every(({ verb }) => verb === 'create')).toBe(true);
        for (const { metadata, ...rest } of copies) {
          const keys = [...Object.keys(metadata.labels ?? {}), ...Object.keys(metadata.annotations ?? {})].join(' ');

          expect(Object.keys(metadata).sort()).toEqual(['annotations', 'labels', 'name', 'namespace']);
          expect(Object.keys(rest).sort()).toEqual(['apiVersion', 'kind', 'spec']);
          expect(metadata.labels?.['app.kubernetes.io/managed-by']).toBe('canary-rollout');
          expect(keys).not.toMatch(/argocd|fluxcd|helm\.sh|last-applied|0123456789/);
          expect(keys).toContain(workloadGuard.holder.key);
          expect(keys).toContain(workloadGuard.rollbackToken.key);
        }
      }),
      buildPropertyTestOptions(20261125),
    );
  });

  test('gives each copy a unique name that no existing object has', async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { requests } = planCopiedResources(generated);
        const names = requests.map(({ ref }) => `${ref.kind}/${ref.name}`);
        const before = generated.objects.map(({ kind, metadata }) => `${kind}/${metadata.name}`);

        expect(new Set([...names, ...before]).size).toBe(names.length + before.length);
      }),
      buildPropertyTestOptions(20261126),
    );
  });

  test("copies select the canary's pods, and no pod of stable or another Deployment", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { copies, canary } = planCopiedResources(generated);
        const otherPodLabels = [generated.stable, ...generated.others].map(getPodTemplateLabels);

        for (const copy of copies.filter((resource) => hasPodSelector(resource) && !isPeerPolicy(resource))) {
          const podSelector = getPodSelector(copy);
          expect(matchesLabelSelector(podSelector, getPodTemplateLabels(canary))).toBe(true);
          expect(otherPodLabels.filter((podLabels) => matchesLabelSelector(podSelector, podLabels))).toEqual([]);
        }
        for (const { spec } of copies.filter(({ kind }) => kind === HPA_KIND.kind))
          expect(spec).toMatchObject({ scaleTargetRef: { name: canary.metadata.name } });
      }),
      buildPropertyTestOptions(20261127),
    );
  });

  test('a peer NetworkPolicy isolates no pod that was not already isolated', async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        for (const { metadata, spec } of planCopiedResources(generated).copies.filter(isPeerPolicy)) {
          const original = generated.policies.find(
            (resource) => `${resource.metadata.name}-canary-peers` === metadata.name,
          );
          const { podSelector, policyTypes } = spec as { podSelector: unknown; policyTypes: readonly string[] };

          expect(original).toHaveProperty('spec.podSelector', podSelector);
          expect(policyTypes).toEqual(['Ingress']);
        }
      }),
      buildPropertyTestOptions(20261201),
    );
  });

  test("copies every NetworkPolicy that selects stable's pods but not the canary's", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { copies, canary } = planCopiedResources(generated);
        const isPolicyForPods = (resource: KubeObject, pods: LabelMap): boolean =>
          resource.kind === 'NetworkPolicy' && matchesLabelSelector(getPodSelector(resource), pods);
        const stableOnlyPolicies = generated.policies.filter(
          (resource) =>
            isPolicyForPods(resource, getPodTemplateLabels(generated.stable)) &&
            !isPolicyForPods(resource, getPodTemplateLabels(canary)),
        );
        const copied = copies
          .filter((resource) => !isPeerPolicy(resource) && isPolicyForPods(resource, getPodTemplateLabels(canary)))
          .map(({ metadata }) => metadata.name);

        expect(stableOnlyPolicies.filter(({ metadata }) => !copied.includes(`${metadata.name}-canary`))).toEqual([]);
      }),
      buildPropertyTestOptions(20261128),
    );
  });

  test("copies no PodDisruptionBudget or PodMonitor if one already selects the canary's pods", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { copies, canary } = planCopiedResources(generated);
        const countSelecting = (kind: string, objects: readonly KubeObject[], pods: LabelMap): number =>
          objects.filter((resource) => resource.kind === kind && matchesLabelSelector(getPodSelector(resource), pods))
            .length;

        for (const kind of ['PodDisruptionBudget', 'PodMonitor']) {
          const before = countSelecting(kind, generated.policies, getPodTemplateLabels(canary));
          const added = countSelecting(kind, copies, getPodTemplateLabels(canary));
          expect(before > 0 ? added : 0).toBe(0);
        }
      }),
      buildPropertyTestOptions(20261129),
    );
  });
});

describe("the canary's pod labels", () => {
  test("no other Deployment selects the canary's pods, and the canary does not select theirs", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { canary } = planCopiedResources(generated);

        for (const other of [generated.stable, ...generated.others])
          expect(matchesLabelSelector(parseDeployment(other).selector, getPodTemplateLabels(canary))).toBe(false);
        for (const other of generated.others)
          expect(matchesLabelSelector(parseDeployment(canary).selector, getPodTemplateLabels(other))).toBe(false);
      }),
      buildPropertyTestOptions(20261130),
    );
  });
});
