import jsonpatch from 'fast-json-patch';
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/base/kube/objects.ts';
import type { Manifest } from '../../../../../../src/base/model/spec.ts';
import type { Json } from '../../../../../../src/base/util/units.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import { buildTestManifest, MANIFEST_POD_TEMPLATE } from '../../../../../fakes/manifest.ts';
import {
  buildCacheForTarget,
  buildCacheFromObjects,
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildHealthyDeployment,
  buildRuleMatcher,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  workloadGuard,
} from '../world.ts';

const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const RESTART_ANNOTATION = { 'kubectl.kubernetes.io/restartedAt': '2026-03-01T10:00:00Z' };

const planManifestWrite = (objects: readonly KubeObject[], manifest: Manifest) => {
  const workloadRequest = buildCheckoutWorkloadRequest({ newVersion: { kind: 'manifest', manifest, template: null } });
  return deploymentWorkload.planManifestWrite(
    buildCacheFromObjects(deploymentWorkload.discoveryReads(workloadRequest), objects),
    workloadRequest,
  );
};

const buildManifestVersion = (template: Json) =>
  ({ kind: 'manifest', manifest: buildTestManifest(), template }) as const;
const getPodTemplate = (object: KubeObject) => (object['spec'] as { template: Record<string, unknown> }).template;

describe('the write that a manifest proposes', () => {
  test("patches only stable's pod template from a manifest, guarded by the template that was read", () => {
    const stable = buildHealthyDeployment();
    const { write, findings } = planManifestWrite([stable, SERVICE], buildTestManifest());

    expect(findings).toEqual([]);
    expect(write?.verb).toBe('patch');
    const patched = jsonpatch.applyPatch(structuredClone(stable), write?.body as never, true).newDocument;
    expect(getPodTemplate(patched)).toEqual(MANIFEST_POD_TEMPLATE);
    expect({ ...patched, spec: null }).toEqual({ ...stable, spec: null });
    expect(() =>
      jsonpatch.applyPatch(
        structuredClone(buildHealthyDeployment({ templateAnnotations: { a: 'b' } })),
        write?.body as never,
        true,
      ),
    ).toThrow();
  });

  test("keeps stable's `restartedAt` annotation, which the manifest lacks", () => {
    const { write } = planManifestWrite(
      [buildHealthyDeployment({ templateAnnotations: RESTART_ANNOTATION }), SERVICE],
      buildTestManifest(),
    );

    expect(JSON.stringify(write?.body)).toContain('"metadata":{"labels":{"app":"checkout"},"annotations":{"kubectl');
  });

  test("creates a missing Deployment from the manifest, in the release's namespace and without status", () => {
    const manifest = buildTestManifest();
    const withStatus = { ...manifest, deployment: { ...manifest.deployment, status: { replicas: 9 } } };
    const { write, findings } = planManifestWrite([SERVICE], withStatus);

    expect(findings).toEqual([]);
    expect(write).toMatchObject({ verb: 'create', ref: { kind: 'Deployment', namespace: 'shop', name: 'checkout' } });
    expect(write?.body).toEqual({ ...manifest.deployment, metadata: { name: 'checkout', namespace: 'shop' } });
  });

  test("rejects a manifest's wrong namespace, changed selector or zero replicas, with the line", () => {
    const selector = { matchLabels: { app: 'checkout', tier: 'web' } };

    expect(
      planManifestWrite([buildHealthyDeployment(), SERVICE], buildTestManifest({ selector }, { namespace: 'prod' }))
        .findings,
    ).toMatchObject([
      { where: 'k8s/checkout.yaml:4:3', ...buildRuleMatcher('manifest-namespace-mismatch', 'prod', 'shop') },
      {
        where: 'k8s/checkout.yaml:6:3',
        ...buildRuleMatcher('manifest-selector-changed', 'app=checkout', 'app=checkout, tier=web'),
      },
    ]);
    expect(planManifestWrite([], buildTestManifest({ replicas: 0 })).findings).toMatchObject([
      { where: 'k8s/checkout.yaml:1:1', ...buildRuleMatcher('manifest-zero-replicas') },
    ]);
  });

  test("names the manifest's other changed fields, but not the API server's defaults", () => {
    const spec = {
      replicas: 5,
      strategy: { rollingUpdate: { maxSurge: '25%' } },
      progressDeadlineSeconds: 90,
      minReadySeconds: null,
    };
    const manifest = buildTestManifest(spec);
    const metadata = { name: 'checkout', labels: { team: 'shop' } };
    const labelled = { ...manifest, deployment: { ...manifest.deployment, metadata } };

    expect(planManifestWrite([buildHealthyDeployment(), SERVICE], labelled).findings).toMatchObject([
      {
        where: 'k8s/checkout.yaml:1',
        rule: 'manifest-unreleased-fields',
        message: expect.stringMatching(/: metadata.labels, spec.replicas\.$/),
      },
    ]);
  });
});

describe("releasing a manifest's pod template", () => {
  const DEFAULTED_TEMPLATE = {
    ...MANIFEST_POD_TEMPLATE,
    spec: {
      containers: [
        { name: 'app', image: 'app:2', ports: [{ containerPort: 8080 }] },
        { name: 'proxy', image: 'proxy:1' },
      ],
      restartPolicy: 'Always',
    },
  };

  test("releases the manifest's template with the API server's defaults, and lists its new images", () => {
    const { target, findings } = resolveWorkloadFromObjects([buildHealthyDeployment(), SERVICE], {
      newVersion: buildManifestVersion(DEFAULTED_TEMPLATE),
    });

    expect(findings).toEqual([]);
    expect(target?.template).toEqual(DEFAULTED_TEMPLATE);
    expect(target?.images).toEqual([
      { container: 'app', image: 'app:2' },
      { container: 'proxy', image: 'proxy:1' },
    ]);
    expect(target?.manifestHash).toMatch(/^[0-9a-f]{10}$/);
  });

  test("gives the manifest's template to both the canary and stable", () => {
    const fencedMetadata = {
      labels: {
        [workloadGuard.holder.key]: workloadGuard.holder.value,
        [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value,
      },
    };
    const stable = buildHealthyDeployment({ metadata: fencedMetadata });
    const target = resolveTargetOrThrow([stable, SERVICE], { newVersion: buildManifestVersion(DEFAULTED_TEMPLATE) });
    const cache = buildCacheForTarget(target, [stable, SERVICE]);
    const canary = getPodTemplate(createPlannedCanaryObject(cache, target, 'canary'));
    const update = deploymentWorkload.planStage(cache, target, { kind: 'update-stable' }, workloadGuard);

    expect(canary['spec']).toEqual(DEFAULTED_TEMPLATE.spec);
    const [patch] = update.ok ? update.value : [];
    const patched = jsonpatch.applyPatch(structuredClone(stable), patch?.body as never, true).newDocument;
    expect(getPodTemplate(patched)).toEqual(DEFAULTED_TEMPLATE);
  });

  test('treats a manifest as unchanged only if stable runs its whole template and is ready', () => {
    const isUnchanged = (objects: readonly KubeObject[]): boolean => {
      const workloadRequest = buildCheckoutWorkloadRequest({ newVersion: buildManifestVersion(DEFAULTED_TEMPLATE) });
      return deploymentWorkload.isUnchanged(
        buildCacheFromObjects(deploymentWorkload.discoveryReads(workloadRequest), objects),
        workloadRequest,
      );
    };
    const running = buildHealthyDeployment({ spec: { template: DEFAULTED_TEMPLATE } });

    expect(isUnchanged([running])).toBe(true);
    expect(
      isUnchanged([buildHealthyDeployment({ spec: { template: DEFAULTED_TEMPLATE }, status: { readyReplicas: 2 } })]),
    ).toBe(false);
    expect(isUnchanged([buildHealthyDeployment()])).toBe(false);
  });

  test("rejects a manifest whose labels would take a Service's pods away", () => {
    const labels = { app: 'checkout', tier: 'web' };
    const stable = buildHealthyDeployment({ labels, selector: { matchLabels: { app: 'checkout' } } });
    const findings = resolveWorkloadFromObjects([stable, buildClusterIpService('checkout', labels)], {
      newVersion: buildManifestVersion(DEFAULTED_TEMPLATE),
    }).findings;

    expect(findings).toContainEqual(
      expect.objectContaining(buildRuleMatcher('template-labels-changed', 'checkout', 'tier=web')),
    );
  });
});
