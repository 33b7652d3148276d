import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseDeployment } from '../../../../../../src/base/kube/deployment.ts';
import type { KubeObject } from '../../../../../../src/base/kube/objects.ts';
import { matchesLabelSelector, serviceSelectsLabels } from '../../../../../../src/base/kube/selecting.ts';
import type { Json } from '../../../../../../src/base/util/units.ts';
import { buildTestManifest } from '../../../../../fakes/manifest.ts';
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

const LABEL_KEYS = ['app', 'tier', 'version', 'app.kubernetes.io/name', 'example.com/track'];
const LABEL_VALUES = ['', 'checkout', 'checkout-canary', 'web', '1.2.3'];

const generateLabels = (minLength: number) =>
  fc
    .uniqueArray(fc.constantFrom(...LABEL_KEYS), { minLength })
    .chain((keys) =>
      fc.tuple(...keys.map((key) => fc.constantFrom(...LABEL_VALUES).map((value) => [key, value] as const))),
    )
    .map((entries): LabelMap => Object.fromEntries(entries));

const pickLabelSubset = (labels: LabelMap): fc.Arbitrary<LabelMap> =>
  fc.subarray(Object.entries(labels), { minLength: 1 }).map((entries) => Object.fromEntries(entries));

/** Tracking labels, which some Helm charts also put in pod templates. */
const TRACKING_LABELS = { 'argocd.argoproj.io/instance': 'shop', 'helm.sh/chart': 'shop-1.2.3' };

interface GeneratedNamespace {
  readonly stable: KubeObject;
  readonly next: LabelMap;
  readonly services: readonly KubeObject[];
  readonly others: readonly KubeObject[];
}

/**
 * Generates a new pod template with other labels. Stable's selector still matches it, because otherwise it could not be
 * applied.
 */
const namespaceArbitrary: fc.Arbitrary<GeneratedNamespace> = generateLabels(1).chain((stableLabels) =>
  fc
    .record({
      selected: pickLabelSubset(stableLabels),
      served: pickLabelSubset(stableLabels),
      changed: fc.oneof(fc.constant<LabelMap>({}), generateLabels(1)),
      selectors: fc.array(fc.oneof(pickLabelSubset(stableLabels), generateLabels(1)), { maxLength: 3 }),
      foreign: fc.array(generateLabels(1), { maxLength: 3 }),
    })
    .map(({ selected: matchLabels, served: serviceSelector, changed, selectors, foreign }) => ({
      stable: buildHealthyDeployment({ labels: stableLabels, selector: { matchLabels } }),
      // The Service's labels are kept, because a promotion that would take its pods away is rejected.
      next: { ...stableLabels, ...changed, ...serviceSelector, ...matchLabels },
      services: [serviceSelector, ...selectors].map((selector, index) => buildClusterIpService(`s${index}`, selector)),
      others: foreign.map((podLabels, index) => buildHealthyDeployment({ name: `other${index}`, labels: podLabels })),
    })),
);

const buildPodTemplate = (next: LabelMap): Json => ({
  metadata: { labels: { ...next, ...TRACKING_LABELS } },
  spec: { containers: [{ name: 'app', image: 'app:2', env: [{ name: 'NEW', value: '1' }] }] },
});

/** Plans the canary Deployment and Service. Skips a generated namespace in which the manifest would be rejected. */
const createCanaryObjects = ({ stable, next, services, others }: GeneratedNamespace) => {
  const objects = [stable, ...services, ...others];
  const newVersion = { kind: 'manifest', manifest: buildTestManifest(), template: buildPodTemplate(next) } as const;
  const { target, findings } = resolveWorkloadFromObjects(objects, { newVersion, service: 's0' });
  fc.pre(target !== null && !findings.some(({ severity }) => severity === 'error'));
  const fullTarget = resolveTargetOrThrow(objects, { newVersion, service: 's0' });
  const cache = buildCacheForTarget(fullTarget, objects);
  return {
    canary: createPlannedCanaryObject(cache, fullTarget, 'canary'),
    canaryService: createPlannedCanaryObject(cache, fullTarget, 'canary-service'),
  };
};

const buildPropertyTestOptions = (seed: number) => ({ seed, numRuns: 100 });

describe('the canary of a manifest that changes pod labels', () => {
  test("nothing that selects stable's pods, before or after the promotion, selects the canary's", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { canary } = createCanaryObjects(generated);
        const { stable, next, services, others } = generated;
        const canaryLabels = getPodTemplateLabels(canary);

        expect(
          services.filter(
            (candidate) =>
              serviceSelectsLabels(candidate, getPodTemplateLabels(stable)) &&
              serviceSelectsLabels(candidate, canaryLabels),
          ),
        ).toEqual([]);
        expect(
          services.filter(
            (candidate) => serviceSelectsLabels(candidate, next) && serviceSelectsLabels(candidate, canaryLabels),
          ),
        ).toEqual([]);
        for (const workload of [stable, ...others])
          expect(matchesLabelSelector(parseDeployment(workload).selector, canaryLabels)).toBe(false);
      }),
      buildPropertyTestOptions(20261202),
    );
  });

  test("the canary's Service and selector match none of stable's pods, before or after the promotion", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { canary, canaryService } = createCanaryObjects(generated);
        const otherPodLabels = [
          getPodTemplateLabels(generated.stable),
          generated.next,
          ...generated.others.map(getPodTemplateLabels),
        ];

        expect(serviceSelectsLabels(canaryService, getPodTemplateLabels(canary))).toBe(true);
        expect(otherPodLabels.filter((podLabels) => serviceSelectsLabels(canaryService, podLabels))).toEqual([]);
        expect(
          otherPodLabels.filter((podLabels) => matchesLabelSelector(parseDeployment(canary).selector, podLabels)),
        ).toEqual([]);
      }),
      buildPropertyTestOptions(20261203),
    );
  });

  test("the canary runs the manifest's template without its tracking labels", async () => {
    await fc.assert(
      fc.property(namespaceArbitrary, (generated) => {
        const { canary } = createCanaryObjects(generated);
        const spec = canary['spec'] as { template: { spec: unknown } };

        expect(spec.template.spec).toMatchObject({ containers: [{ image: 'app:2', env: [{ name: 'NEW' }] }] });
        expect(Object.keys(getPodTemplateLabels(canary)).sort()).toEqual(Object.keys(generated.next).sort());
      }),
      buildPropertyTestOptions(20261204),
    );
  });
});
