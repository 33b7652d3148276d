import { describe, expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/index.ts';
import { checkFirstRelease } from '../../../../src/preflight/first-release.ts';
import { resolvePodTemplateByDryRun } from '../../../../src/preflight/target/workload-request.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestManifest, MANIFEST_POD_TEMPLATE } from '../../../fakes/manifest.ts';
import { createUnabortedSignal } from '../../core/rollout/reconciler/adapters.ts';
import { buildCheckoutWorkloadRequest, buildHealthyDeployment } from '../../core/workloads/deployment/world.ts';

const STABLE_REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
const MANIFEST = buildTestManifest();
const MANIFEST_REQUEST = buildCheckoutWorkloadRequest({
  newVersion: { kind: 'manifest', manifest: MANIFEST, template: null },
});

const buildCacheWithStable = (stable: KubeObject | null): ObjectCache =>
  new ObjectCache({
    objects: new Map([[toCacheKey(STABLE_REF), stable]]),
    lists: new Map(),
  });

/** Creates a fake API server that fills in a default that the pod template omits. */
const createDefaultingCluster = (stable: KubeObject | null) => {
  const cluster = createFakeCluster(stable === null ? {} : { objects: [stable] });
  const filled = {
    ...MANIFEST_POD_TEMPLATE,
    spec: { ...(MANIFEST_POD_TEMPLATE['spec'] as object), restartPolicy: 'Always' },
  };
  return {
    filled,
    cluster: {
      ...cluster,
      send: async (...call: Parameters<typeof cluster.send>) => {
        const answer = await cluster.send(...call);
        if (answer.kind !== 'ok' || call[0].ref.kind !== 'Deployment') return answer;
        return {
          ...answer,
          value: { ...answer.value, spec: { ...(answer.value['spec'] as object), template: filled } },
        };
      },
    },
    writes: cluster.writes,
  };
};

describe('resolvePodTemplateByDryRun', () => {
  test("takes the manifest's pod template, with its defaults, from a dry-run patch", async () => {
    const stable = buildHealthyDeployment();
    const { cluster, filled, writes } = createDefaultingCluster(stable);
    const input = { cluster, workload: deploymentWorkload, signal: createUnabortedSignal() };

    const completed = await resolvePodTemplateByDryRun(input, MANIFEST_REQUEST, buildCacheWithStable(stable));

    expect(completed.request.newVersion).toMatchObject({ kind: 'manifest', template: filled });
    expect([completed.createRequest, completed.findings]).toEqual([null, []]);
    expect(writes.map(({ request: { verb }, dryRun }) => `${verb} ${dryRun}`)).toEqual(['patch true']);
  });

  test('reports a rejected manifest with its file, line and causes', async () => {
    const stable = buildHealthyDeployment();
    const cluster = createFakeCluster({ objects: [stable] });
    const causes = [{ field: 'spec.template.spec.containers[0].ports[0].containerPort', message: 'Required value' }];
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'invalid', message: 'it is invalid', causes } : undefined));
    const input = { cluster, workload: deploymentWorkload, signal: createUnabortedSignal() };

    const { findings } = await resolvePodTemplateByDryRun(input, MANIFEST_REQUEST, buildCacheWithStable(stable));

    expect(findings).toEqual([
      {
        rule: 'api-rejected',
        severity: 'error',
        code: 'refused-by-cluster',
        where: 'k8s/checkout.yaml:9',
        message:
          'Deployment shop/checkout: it is invalid (spec.template.spec.containers[0].ports[0].containerPort: Required value)',
        advice: null,
      },
    ]);
  });

  test('sends no dry run for a release without a manifest', async () => {
    const input = { cluster: createFakeCluster(), workload: deploymentWorkload, signal: createUnabortedSignal() };

    expect(
      await resolvePodTemplateByDryRun(
        input,
        buildCheckoutWorkloadRequest(),
        buildCacheWithStable(buildHealthyDeployment()),
      ),
    ).toEqual({
      request: buildCheckoutWorkloadRequest(),
      createRequest: null,
      findings: [],
    });
    expect(input.cluster.writes).toEqual([]);
  });
});

describe('first release of a Deployment that does not exist', () => {
  const runFirstReleaseCheck = async (refusePods: boolean) => {
    const fake = createFakeCluster();
    fake.interfere((verb, { kind }) =>
      refusePods && verb === 'create' && kind === 'Pod' ? { kind: 'forbidden', message: 'exceeded quota' } : undefined,
    );
    const input = { cluster: fake, workload: deploymentWorkload, signal: createUnabortedSignal() };
    const completed = await resolvePodTemplateByDryRun(input, MANIFEST_REQUEST, buildCacheWithStable(null));
    const { createRequest } = completed;
    if (createRequest === null) throw new Error('expected a creation');
    const checkInput = {
      cluster: fake,
      spec: { manifest: MANIFEST },
      namespace: 'shop',
      signal: createUnabortedSignal(),
    };
    return { found: await checkFirstRelease(checkInput, { ...completed, createRequest, permissions: [] }), fake };
  };

  test('accepts a first release if dry runs of the Deployment and its pod succeed', async () => {
    const { found: result, fake } = await runFirstReleaseCheck(false);

    expect(result).toMatchObject({ kind: 'first', findings: [] });
    expect(fake.writes.every(({ dryRun }) => dryRun)).toBe(true);
  });

  test('rejects a first release if admission denies its pods', async () => {
    const { found: result } = await runFirstReleaseCheck(true);

    expect(result).toMatchObject({
      kind: 'rejected',
      findings: [{ rule: 'api-forbidden', code: 'forbidden', message: 'exceeded quota' }],
    });
  });
});
