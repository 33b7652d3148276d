import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../src/kube/objects/fencing-tokens.ts';
import { createListRef, type KubeObject, type ObjectCache, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import type { WorkloadStage } from '../../../../src/model/rollout.ts';
import type { WorkloadRequest } from '../../../../src/ports/workload.ts';
import { knativeWorkload } from '../../../../src/workloads/knative/knative.ts';
import { objectAt, sendAll, worldOf } from '../../../conformance/world.ts';
import {
  CANARY,
  condition,
  entriesOf,
  LATEST,
  NEW,
  OLD,
  pin,
  ref,
  revisionOf,
  revisionRef,
  STABLE,
  serviceOf,
  target,
} from '../../routers/ksvc.ts';
import { naming, ofRule } from '../deployment/world.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const FENCED_METADATA = { annotations: { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' } };

const request: WorkloadRequest = {
  rolloutId: 'r-1',
  namespace: 'shop',
  deployment: 'checkout',
  canaryDeployment: null,
  copy: [],
  left: [],
  service: null,
  version: { kind: 'images', images: [{ container: null, image: 'app:2' }] },
  unit: 'requests',
  annotations: {},
};

const buildKnativeCache = (service: KubeObject | null, ...revisions: readonly KubeObject[]): ObjectCache => ({
  objects: new Map([
    [toCacheKey(ref), service],
    ...revisions.map((revision) => [toCacheKey(revisionRef(revision.metadata.name)), revision] as const),
  ]),
  lists: new Map(),
});

const resolveKnativeService = (service: KubeObject | null, version: WorkloadRequest['version'] = request.version) =>
  knativeWorkload.resolve(buildKnativeCache(service), { ...request, version });

describe('resolving a Knative Service', () => {
  test("releases the Knative Service's template with the new image as the next revision", () => {
    const { target: resolvedTarget, findings } = resolveKnativeService(serviceOf([LATEST]));

    expect(findings).toEqual([]);
    expect(resolvedTarget).toMatchObject({
      canaryDeployment: CANARY,
      images: [{ container: 'user-container', image: 'app:2' }],
      succeeds: { workload: 'knative', stable: STABLE, before: OLD, released: NEW },
    });
  });

  test("updates kn's `user-image` annotation to the new image", () => {
    const annotatedTemplate = { ...OLD, metadata: { annotations: { 'client.knative.dev/user-image': 'app:1' } } };

    expect(
      resolveKnativeService(serviceOf([LATEST], { template: annotatedTemplate })).target?.succeeds?.released,
    ).toMatchObject({
      metadata: { annotations: { 'client.knative.dev/user-image': 'app:2' } },
    });
  });

  test('takes the serving revision as stable, and reports if it is not the latest', () => {
    const { target: resolvedTarget, findings } = resolveKnativeService(serviceOf([pin('checkout-00005', 100)]));

    expect(resolvedTarget?.succeeds?.stable).toBe('checkout-00005');
    expect(findings).toMatchObject([ofRule('knative-older-revision', 'checkout-00005')]);
  });

  test.each([
    ['that is not there', null, ofRule('deployment-missing')],
    [
      'that is not ready',
      serviceOf([LATEST], { conditions: [condition('Ready', 'False', 'RevisionFailed', 'no such image')] }),
      ofRule('stable-not-ready', 'RevisionFailed: no such image'),
    ],
    [
      'that names its revisions itself',
      serviceOf([LATEST], { template: { ...OLD, metadata: { name: 'checkout-v1' } } }),
      ofRule('knative-revision-name', 'spec.template.metadata.name'),
    ],
    [
      'whose next revision cannot be named beforehand',
      serviceOf([LATEST], { created: 'checkout-v1', ready: 'checkout-v1' }),
      ofRule('knative-revision-name', 'checkout-v1'),
    ],
  ])('rejects a Knative Service %s', (_name, service, expected) => {
    const { target: resolvedTarget, findings } = resolveKnativeService(service);

    expect(resolvedTarget).toBeNull();
    expect(findings).toMatchObject([{ severity: 'error', ...expected }]);
  });

  test('rejects an image for a container that the Knative Service does not have', () => {
    const images = [{ container: 'app', image: 'app:2' }];

    expect(resolveKnativeService(serviceOf([LATEST]), { kind: 'images', images }).findings).toMatchObject([
      ofRule('image-container-missing', 'Knative Service checkout', 'app', 'user-container'),
    ]);
  });

  test('treats a release as unchanged only if the latest revision has the image and the traffic', () => {
    const isUnchanged = (service: KubeObject): boolean =>
      knativeWorkload.isUnchanged(buildKnativeCache(service), request);

    expect(isUnchanged(serviceOf([LATEST], { template: NEW }))).toBe(true);
    expect(isUnchanged(serviceOf([LATEST]))).toBe(false);
    expect(isUnchanged(serviceOf([pin('checkout-00005', 100)], { template: NEW }))).toBe(false);
  });
});

describe('stages of a Knative release', () => {
  const applyStage = (service: KubeObject, stage: WorkloadStage): KubeObject => {
    const planned = knativeWorkload.plan(buildKnativeCache(service), target, stage, guard);
    if (!planned.ok) throw new Error(planned.problem);
    return objectAt(sendAll(worldOf([{ ref, object: service }]), planned.value), ref);
  };
  const canary = { kind: 'canary', replicas: 1 } as const;

  test("pins the traffic to stable's revision by name, and keeps the other traffic entries", () => {
    const next = { latestRevision: true, percent: 0, tag: 'next' };

    expect(entriesOf(applyStage(serviceOf([next, LATEST], { metadata: FENCED_METADATA }), { kind: 'pin' }))).toEqual([
      next,
      pin(STABLE, 100),
    ]);
  });

  test('deploys the new template only when the traffic is pinned', () => {
    const pinnedService = serviceOf([pin(STABLE, 100)], { metadata: FENCED_METADATA });

    expect(applyStage(pinnedService, canary)['spec']).toMatchObject({ template: NEW });
    expect(
      knativeWorkload.plan(
        buildKnativeCache(serviceOf([LATEST], { metadata: FENCED_METADATA })),
        target,
        canary,
        guard,
      ),
    ).toMatchObject({
      ok: false,
      problem: /would give a new revision all traffic/,
    });
  });

  test('redeploys the old template on withdrawal, unless someone else deployed another', () => {
    const foreignTemplate = { ...OLD, metadata: { annotations: { by: 'somebody' } } };
    const withdrawAndGetSpec = (template: object) =>
      applyStage(serviceOf([pin(STABLE, 100)], { template, metadata: FENCED_METADATA }), { kind: 'withdraw' })['spec'];

    expect(withdrawAndGetSpec(NEW)).toMatchObject({ template: OLD });
    expect(withdrawAndGetSpec(foreignTemplate)).toMatchObject({ template: foreignTemplate });
  });

  test('finishes a Knative stage only when the status has caught up with the change', () => {
    const getProgressKind = (service: KubeObject, kind: 'pin' | 'withdraw') =>
      knativeWorkload.progress(buildKnativeCache(service), target, { kind }).kind;
    const newerGeneration = { metadata: { generation: 4 }, conditions: [condition('RoutesReady')] };
    const { metadata, ...pinned } = serviceOf([pin(STABLE, 100)]);

    expect(getProgressKind({ metadata, ...pinned }, 'pin')).toBe('done');
    expect(getProgressKind({ ...pinned, metadata: { ...metadata, ...newerGeneration.metadata } }, 'pin')).toBe(
      'pending',
    );
    expect(
      getProgressKind(serviceOf([pin(STABLE, 100)], { created: 'checkout-00009', ready: CANARY }), 'withdraw'),
    ).toBe('pending');
    expect(
      getProgressKind(
        serviceOf([pin(STABLE, 100)], { created: 'checkout-00009', ready: 'checkout-00009' }),
        'withdraw',
      ),
    ).toBe('done');
  });

  test('fails the canary stage if its revision cannot become ready or gets an unexpected name', () => {
    const missing = condition('Ready', 'False', 'ContainerMissing', 'Unable to fetch image "app:2"');
    const service = serviceOf([pin(STABLE, 100)], { template: NEW, created: 'checkout-00009' });

    expect(
      knativeWorkload.progress(buildKnativeCache(service, revisionOf(CANARY, [missing])), target, canary),
    ).toMatchObject({
      kind: 'failed',
      reason: expect.stringContaining('Unable to fetch image'),
    });
    expect(knativeWorkload.progress(buildKnativeCache(service), target, canary)).toMatchObject({
      kind: 'failed',
      reason: naming('checkout-00009', 'checkout-00008'),
    });
  });
});

describe('Knative revisions', () => {
  const scaledToZero = [condition('Ready'), condition('Active', 'False', 'NoTraffic')];

  test('counts a ready revision as one ready pod, even while it is scaled to zero', () => {
    const cache = buildKnativeCache(
      serviceOf([LATEST]),
      revisionOf(STABLE, scaledToZero),
      revisionOf(CANARY, [condition('Ready', 'Unknown')]),
    );

    expect(knativeWorkload.observe(cache, target)).toMatchObject({
      stable: { replicas: 1, ready: 1, problem: null },
      canary: { replicas: 1, ready: 0 },
    });
    expect(knativeWorkload.isAsleep?.(cache, target, 'stable')).toBe(true);
    expect(knativeWorkload.isAsleep?.(cache, target, 'canary')).toBe(false);
  });

  test('sees stable as unchanged under the old or new template, but not under a third', () => {
    const observeStableTemplate = (deployed: object) =>
      knativeWorkload.observe(
        buildKnativeCache(serviceOf([LATEST], { template: deployed }), revisionOf(STABLE)),
        target,
      ).stable?.template;

    expect(observeStableTemplate(NEW)).toBe(observeStableTemplate(OLD));
    expect(observeStableTemplate({ ...NEW, metadata: {} })).not.toBe(observeStableTemplate(OLD));
  });

  test("selects a revision's pods without matching those of the other revision", () => {
    const { stable, canary } = knativeWorkload.podsExpression(buildKnativeCache(null), target);
    const matchesPodName = (expression: string | null, pod: string): boolean =>
      new RegExp(`^(?:${expression})$`).test(pod);

    expect(matchesPodName(canary, 'checkout-00008-deployment-7c9f8d6b5-x2x4z')).toBe(true);
    expect(matchesPodName(stable, 'checkout-00008-deployment-7c9f8d6b5-x2x4z')).toBe(false);
    expect(knativeWorkload.podsOf(buildKnativeCache(null), target, 'canary')).toEqual(
      createListRef(
        { apiVersion: 'v1', kind: 'Pod', plural: 'pods' },
        'shop',
        `serving.knative.dev/revision=${CANARY}`,
      ),
    );
  });

  test('omits Knative-only fields from the sample pod', () => {
    const { body } = knativeWorkload.samplePod(buildKnativeCache(null), target);

    expect(body).toMatchObject({ kind: 'Pod', spec: { containers: [{ image: 'app:2' }] } });
    expect(body).not.toHaveProperty('spec.containerConcurrency');
  });
});
