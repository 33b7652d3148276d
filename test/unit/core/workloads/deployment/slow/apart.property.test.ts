import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseDeployment } from '../../../../../../src/base/kube/deployment.ts';
import type { KubeObject } from '../../../../../../src/base/kube/objects.ts';
import { matchesLabelSelector, serviceSelectsLabels } from '../../../../../../src/base/kube/selecting.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import { chooseCaseCount } from '../../../../../case-sampling.ts';
import { parseLabelSelector } from '../../../../../sandbox/cluster/selectors.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  createPlannedCanaryObject,
  getPodTemplateLabels,
  type LabelMap,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
} from '../world.ts';

const LABEL_VALUE_PATTERN = /^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$/;

const LABEL_KEYS = [
  'app',
  'tier',
  'version',
  'app.kubernetes.io/name',
  'app.kubernetes.io/instance',
  'app.kubernetes.io/part-of',
  'helm.sh/chart',
  'kustomize.toolkit.fluxcd.io/name',
];

const labelValueArbitrary = fc.oneof(
  fc.constantFrom(
    '',
    'a',
    'checkout',
    'checkout-canary',
    '1.2.3',
    'A_b.c',
    `${'x'.repeat(62)}y`,
    `${'x'.repeat(50)}.-.-z`,
  ),
  fc.stringMatching(/^[a-z0-9]([a-z0-9._-]{0,20}[a-z0-9])?$/),
);

const podLabelsArbitrary = fc
  .uniqueArray(fc.constantFrom(...LABEL_KEYS), { minLength: 1, maxLength: LABEL_KEYS.length })
  .chain((keys) => fc.tuple(...keys.map((key) => labelValueArbitrary.map((labelValue) => [key, labelValue] as const))))
  .map((entries): LabelMap => Object.fromEntries(entries));

const pickLabelSubset = (labels: LabelMap, minLength = 1): fc.Arbitrary<LabelMap> =>
  fc.subarray(Object.entries(labels), { minLength }).map((entries) => Object.fromEntries(entries));

const generateMatchingExpression = (labels: LabelMap) =>
  fc
    .constantFrom(...Object.entries(labels))
    .chain(([key, labelValue]) =>
      fc.constantFrom(
        { key, operator: 'In', values: [labelValue, 'other'] },
        { key, operator: 'In', values: [labelValue, `${labelValue}-canary`] },
        { key, operator: 'Exists' },
        { key, operator: 'NotIn', values: ['other'] },
        { key: 'absent', operator: 'DoesNotExist' },
      ),
    );

const OWNERSHIP_METADATA = {
  labels: {
    'app.kubernetes.io/managed-by': 'Helm',
    'app.kubernetes.io/instance': 'argo-app',
    'kustomize.toolkit.fluxcd.io/namespace': 'flux-system',
    'canary-rollout.github.io/holder-0123456789': 'another',
  },
  annotations: {
    'kubectl.kubernetes.io/last-applied-configuration': '{}',
    'deployment.kubernetes.io/revision': '12',
    'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/checkout',
    'meta.helm.sh/release-name': 'checkout',
  },
  finalizers: ['example.com/keep'],
  ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'o', uid: 'o' }],
  managedFields: [{ manager: 'argocd-controller' }],
  creationTimestamp: '2026-01-01T00:00:00Z',
};

interface GeneratedNamespace {
  readonly stable: KubeObject;
  readonly services: readonly KubeObject[];
  readonly objects: readonly KubeObject[];
}

const namespaceArbitrary: fc.Arbitrary<GeneratedNamespace> = podLabelsArbitrary.chain((labels) =>
  fc
    .record({
      matchLabels: pickLabelSubset(labels, 0),
      expressions: fc.array(generateMatchingExpression(labels), { maxLength: 2 }),
      selectors: fc.array(pickLabelSubset(labels), { minLength: 1, maxLength: 5 }),
      foreign: fc.array(podLabelsArbitrary, { maxLength: 2 }),
    })
    .map(({ matchLabels, expressions, selectors, foreign }) => {
      const isEmpty = Object.keys(matchLabels).length === 0 && expressions.length === 0;
      const selector = { matchLabels: isEmpty ? labels : matchLabels, matchExpressions: expressions };
      const stable = buildHealthyDeployment({ labels, selector, metadata: OWNERSHIP_METADATA });
      const services = selectors.map((serviceSelector, index) =>
        buildClusterIpService(`s${index}`, serviceSelector, { metadata: OWNERSHIP_METADATA }),
      );
      const others = foreign.map((otherLabels, index) =>
        buildHealthyDeployment({ name: `other${index}`, labels: otherLabels }),
      );
      return { stable, services, objects: [stable, ...services, ...others] };
    }),
);

const getServiceSelector = (object: KubeObject): LabelMap => (object['spec'] as { selector: LabelMap }).selector;

describe.each(['requests', 'pods'] as const)(
  'label separation of canary and stable when the router splits %s',
  (splitUnit) => {
    const isSharedService = (name: string): boolean => splitUnit === 'pods' && name === 's0';

    const createCanaryObjects = ({ stable, objects }: GeneratedNamespace) => {
      const { target, findings } = resolveWorkloadFromObjects(objects, { splitUnit, service: 's0' });
      fc.pre(target !== null && findings.length === 0);
      const fullTarget = resolveTargetOrThrow(objects, { splitUnit, service: 's0' });
      const cache = buildCacheForTarget(fullTarget, objects);
      return {
        target: fullTarget,
        cache,
        stableLabels: getPodTemplateLabels(stable),
        canary: createPlannedCanaryObject(cache, fullTarget, 'canary'),
        canaryService: splitUnit === 'requests' ? createPlannedCanaryObject(cache, fullTarget, 'canary-service') : null,
      };
    };

    test('keeps the pods of stable and the canary apart, except in a Service shared for a replica split', async () => {
      await fc.assert(
        fc.property(namespaceArbitrary, (generated) => {
          const { canary, stableLabels, cache, target } = createCanaryObjects(generated);
          const canaryLabels = getPodTemplateLabels(canary);

          for (const candidate of generated.services) {
            if (!serviceSelectsLabels(candidate, stableLabels))
              expect(serviceSelectsLabels(candidate, canaryLabels)).toBe(false);
            else if (splitUnit === 'requests' || isSharedService(candidate.metadata.name))
              expect(serviceSelectsLabels(candidate, canaryLabels)).toBe(isSharedService(candidate.metadata.name));
          }
          const { labelSelector = '' } = deploymentWorkload.getPodsRef(cache, target, 'stable');
          expect(parseLabelSelector(labelSelector)(stableLabels)).toBe(true);
          expect(parseLabelSelector(labelSelector)(canaryLabels)).toBe(false);
          expect(matchesLabelSelector(parseDeployment(canary).selector, stableLabels)).toBe(false);
          expect(matchesLabelSelector(parseDeployment(canary).selector, canaryLabels)).toBe(true);
        }),
        { seed: 20261121, numRuns: chooseCaseCount(60, 400) },
      );
    });

    test("the canary Service selects the canary's pods, and not stable's", async () => {
      await fc.assert(
        fc.property(namespaceArbitrary, (generated) => {
          const { canary, canaryService, stableLabels } = createCanaryObjects(generated);
          if (canaryService === null) return;

          expect(serviceSelectsLabels(canaryService, getPodTemplateLabels(canary))).toBe(true);
          expect(serviceSelectsLabels(canaryService, stableLabels)).toBe(false);
          expect(Object.keys(getServiceSelector(canaryService)).length).toBeGreaterThan(0);
        }),
        { seed: 20261122, numRuns: 200 },
      );
    });

    test("gives the canary valid label values, and none of stable's ownership metadata", async () => {
      await fc.assert(
        fc.property(namespaceArbitrary, (generated) => {
          const { canary, canaryService } = createCanaryObjects(generated);
          const [first] = generated.services;
          const requiredLabels = splitUnit === 'pods' && first !== undefined ? getServiceSelector(first) : {};

          for (const [key, labelValue] of Object.entries(getPodTemplateLabels(canary))) {
            expect(labelValue).toMatch(LABEL_VALUE_PATTERN);
            expect(labelValue.length).toBeLessThanOrEqual(63);
            if (!Object.hasOwn(requiredLabels, key)) expect(key).not.toMatch(/argocd|fluxcd|helm\.sh/);
          }
          for (const copy of [canary, canaryService]) {
            if (copy === null) continue;
            const { metadata } = copy;
            expect(metadata.labels?.['app.kubernetes.io/managed-by']).toBe('canary-rollout');
            expect(Object.keys(metadata).sort()).toEqual([
              'annotations',
              'labels',
              'name',
              'namespace',
              'resourceVersion',
              'uid',
            ]);
            const keys = [...Object.keys(metadata.labels ?? {}), ...Object.keys(metadata.annotations ?? {})].join(' ');
            expect(keys).not.toMatch(/argocd|fluxcd|helm\.sh|last-applied|deployment\.kubernetes\.io|0123456789/);
            expect(copy).not.toHaveProperty('status');
          }
        }),
        { seed: 20261123, numRuns: chooseCaseCount(40, 200) },
      );
    });

    test('resolves the same target for the same objects every time', async () => {
      await fc.assert(
        fc.property(namespaceArbitrary, ({ objects }) => {
          expect(resolveWorkloadFromObjects(objects, { splitUnit, service: 's0' })).toEqual(
            resolveWorkloadFromObjects(objects, { splitUnit, service: 's0' }),
          );
        }),
        { seed: 20261124, numRuns: 100 },
      );
    });
  },
);
