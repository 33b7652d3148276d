import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../../src/base/kube/fencing-tokens.ts';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { WorkloadStage } from '../../../../../src/base/model/rollout.ts';
import type { WorkloadRequest } from '../../../../../src/base/ports/workload.ts';
import { knativeWorkload } from '../../../../../src/core/workloads/knative/knative.ts';
import { applyRequestsOrThrow, createClusterSnapshot, getSnapshotObject } from '../../../../conformance/world.ts';
import {
  buildKnativeRevision,
  buildKnativeService,
  buildKsvcCondition,
  buildPinnedTarget,
  buildRevisionRef,
  CANARY_REVISION,
  getKnativeTraffic,
  knativeServiceRef,
  knativeTarget,
  LATEST_REVISION_TARGET,
  NEW_KNATIVE_TEMPLATE,
  OLD_KNATIVE_TEMPLATE,
  STABLE_REVISION,
} from '../../../adapters/routers/knative-services.ts';
import { buildRuleMatcher, stringWithWordsInOrder } from '../deployment/world.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const FENCED_METADATA = { annotations: { [guard.holder.key]: 'token-1', [guard.rollbackToken.key]: 'r-1' } };

const request: WorkloadRequest = {
  rolloutId: 'r-1',
  namespace: 'shop',
  deployment: 'checkout',
  canaryDeployment: null,
  copiedKinds: [],
  uncopiedObjects: [],
  service: null,
  newVersion: { kind: 'images', images: [{ container: null, image: 'app:2' }] },
  splitUnit: 'requests',
  annotations: {},
};

const buildKnativeCache = (service: KubeObject | null, ...revisions: readonly KubeObject[]): ObjectCache =>
  new ObjectCache({
    objects: new Map([
      [toCacheKey(knativeServiceRef), service],
      ...revisions.map((revision) => [toCacheKey(buildRevisionRef(revision.metadata.name)), revision] as const),
    ]),
    lists: new Map(),
  });

const resolveKnativeService = (
  service: KubeObject | null,
  newVersion: WorkloadRequest['newVersion'] = request.newVersion,
) => knativeWorkload.resolve(buildKnativeCache(service), { ...request, newVersion });

describe('resolving a Knative Service', () => {
  test("releases the Knative Service's template with the new image as the next revision", () => {
    const { target: resolvedTarget, findings } = resolveKnativeService(buildKnativeService([LATEST_REVISION_TARGET]));

    expect(findings).toEqual([]);
    expect(resolvedTarget).toMatchObject({
      canaryDeployment: CANARY_REVISION,
      images: [{ container: 'user-container', image: 'app:2' }],
      revisions: {
        workloadAdapter: 'knative',
        stable: STABLE_REVISION,
        previousVersion: OLD_KNATIVE_TEMPLATE,
        newVersion: NEW_KNATIVE_TEMPLATE,
      },
    });
  });

  test("updates kn's `user-image` annotation to the new image", () => {
    const annotatedTemplate = {
      ...OLD_KNATIVE_TEMPLATE,
      metadata: { annotations: { 'client.knative.dev/user-image': 'app:1' } },
    };

    expect(
      resolveKnativeService(buildKnativeService([LATEST_REVISION_TARGET], { template: annotatedTemplate })).target
        ?.revisions?.newVersion,
    ).toMatchObject({
      metadata: { annotations: { 'client.knative.dev/user-image': 'app:2' } },
    });
  });

  test('takes the serving revision as stable, and reports if it is not the latest', () => {
    const { target: resolvedTarget, findings } = resolveKnativeService(
      buildKnativeService([buildPinnedTarget('checkout-00005', 100)]),
    );

    expect(resolvedTarget?.revisions?.stable).toBe('checkout-00005');
    expect(findings).toMatchObject([buildRuleMatcher('knative-older-revision', 'checkout-00005')]);
  });

  test.each([
    ['that does not exist', null, buildRuleMatcher('deployment-missing')],
    [
      'that is not ready',
      buildKnativeService([LATEST_REVISION_TARGET], {
        conditions: [buildKsvcCondition('Ready', 'False', 'RevisionFailed', 'no such image')],
      }),
      buildRuleMatcher('stable-not-ready', 'RevisionFailed: no such image'),
    ],
    [
      'that names its revisions itself',
      buildKnativeService([LATEST_REVISION_TARGET], {
        template: { ...OLD_KNATIVE_TEMPLATE, metadata: { name: 'checkout-v1' } },
      }),
      buildRuleMatcher('knative-revision-name', 'spec.template.metadata.name'),
    ],
    [
      'whose next revision name cannot be predicted',
      buildKnativeService([LATEST_REVISION_TARGET], { created: 'checkout-v1', ready: 'checkout-v1' }),
      buildRuleMatcher('knative-revision-name', 'checkout-v1'),
    ],
  ])('rejects a Knative Service %s', (_name, service, expected) => {
    const { target: resolvedTarget, findings } = resolveKnativeService(service);

    expect(resolvedTarget).toBeNull();
    expect(findings).toMatchObject([{ severity: 'error', ...expected }]);
  });

  test('rejects an image for a container that the Knative Service does not have', () => {
    const images = [{ container: 'app', image: 'app:2' }];

    expect(
      resolveKnativeService(buildKnativeService([LATEST_REVISION_TARGET]), { kind: 'images', images }).findings,
    ).toMatchObject([buildRuleMatcher('image-container-missing', 'Knative Service checkout', 'app', 'user-container')]);
  });

  test('treats a release as unchanged only if the latest revision has the image and the traffic', () => {
    const isUnchanged = (service: KubeObject): boolean =>
      knativeWorkload.isUnchanged(buildKnativeCache(service), request);

    expect(isUnchanged(buildKnativeService([LATEST_REVISION_TARGET], { template: NEW_KNATIVE_TEMPLATE }))).toBe(true);
    expect(isUnchanged(buildKnativeService([LATEST_REVISION_TARGET]))).toBe(false);
    expect(
      isUnchanged(buildKnativeService([buildPinnedTarget('checkout-00005', 100)], { template: NEW_KNATIVE_TEMPLATE })),
    ).toBe(false);
  });
});

describe('stages of a Knative release', () => {
  const applyStage = (service: KubeObject, stage: WorkloadStage): KubeObject => {
    const planned = knativeWorkload.planStage(buildKnativeCache(service), knativeTarget, stage, guard);
    if (!planned.ok) throw new Error(planned.problem);
    return getSnapshotObject(
      applyRequestsOrThrow(createClusterSnapshot([{ ref: knativeServiceRef, object: service }]), planned.value),
      knativeServiceRef,
    );
  };
  const canary = { kind: 'canary', replicas: 1 } as const;

  test("pins the traffic to stable's revision by name, and keeps the other traffic entries", () => {
    const next = { latestRevision: true, percent: 0, tag: 'next' };

    expect(
      getKnativeTraffic(
        applyStage(buildKnativeService([next, LATEST_REVISION_TARGET], { metadata: FENCED_METADATA }), { kind: 'pin' }),
      ),
    ).toEqual([next, buildPinnedTarget(STABLE_REVISION, 100)]);
  });

  test('deploys the new template only when the traffic is pinned', () => {
    const pinnedService = buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)], { metadata: FENCED_METADATA });

    expect(applyStage(pinnedService, canary)['spec']).toMatchObject({ template: NEW_KNATIVE_TEMPLATE });
    expect(
      knativeWorkload.planStage(
        buildKnativeCache(buildKnativeService([LATEST_REVISION_TARGET], { metadata: FENCED_METADATA })),
        knativeTarget,
        canary,
        guard,
      ),
    ).toMatchObject({
      ok: false,
      problem: expect.stringMatching(/latestRevision: true/),
    });
  });

  test('does not overwrite a template that someone else deployed during the rollout', () => {
    const template = { ...OLD_KNATIVE_TEMPLATE, metadata: { annotations: { by: 'somebody' } } };
    const service = buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)], {
      template,
      metadata: FENCED_METADATA,
    });

    expect(knativeWorkload.planStage(buildKnativeCache(service), knativeTarget, canary, guard).ok).toBe(false);
  });

  test('redeploys the old template on withdrawal, unless someone else deployed another', () => {
    const foreignTemplate = { ...OLD_KNATIVE_TEMPLATE, metadata: { annotations: { by: 'somebody' } } };
    const withdrawAndGetSpec = (template: object) =>
      applyStage(
        buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)], { template, metadata: FENCED_METADATA }),
        { kind: 'withdraw' },
      )['spec'];

    expect(withdrawAndGetSpec(NEW_KNATIVE_TEMPLATE)).toMatchObject({ template: OLD_KNATIVE_TEMPLATE });
    expect(withdrawAndGetSpec(foreignTemplate)).toMatchObject({ template: foreignTemplate });
  });

  test('finishes a Knative stage only when the status has caught up with the change', () => {
    const getProgressKind = (service: KubeObject, kind: 'pin' | 'withdraw') =>
      knativeWorkload.readProgress(buildKnativeCache(service), knativeTarget, { kind }).kind;
    const newerGeneration = { metadata: { generation: 4 }, conditions: [buildKsvcCondition('RoutesReady')] };
    const { metadata, ...pinned } = buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)]);

    expect(getProgressKind({ metadata, ...pinned }, 'pin')).toBe('done');
    expect(getProgressKind({ ...pinned, metadata: { ...metadata, ...newerGeneration.metadata } }, 'pin')).toBe(
      'pending',
    );
    expect(
      getProgressKind(
        buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)], {
          created: 'checkout-00009',
          ready: CANARY_REVISION,
        }),
        'withdraw',
      ),
    ).toBe('pending');
    expect(
      getProgressKind(
        buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)], {
          created: 'checkout-00009',
          ready: 'checkout-00009',
        }),
        'withdraw',
      ),
    ).toBe('done');
  });

  test('fails the canary stage if its revision cannot become ready or gets an unexpected name', () => {
    const missing = buildKsvcCondition('Ready', 'False', 'ContainerMissing', 'Unable to fetch image "app:2"');
    const service = buildKnativeService([buildPinnedTarget(STABLE_REVISION, 100)], {
      template: NEW_KNATIVE_TEMPLATE,
      created: 'checkout-00009',
    });

    expect(
      knativeWorkload.readProgress(
        buildKnativeCache(service, buildKnativeRevision(CANARY_REVISION, [missing])),
        knativeTarget,
        canary,
      ),
    ).toMatchObject({
      kind: 'failed',
      reason: expect.stringContaining('Unable to fetch image'),
    });
    expect(knativeWorkload.readProgress(buildKnativeCache(service), knativeTarget, canary)).toMatchObject({
      kind: 'failed',
      reason: stringWithWordsInOrder('checkout-00009', 'checkout-00008'),
    });
  });
});

describe('Knative revisions', () => {
  const scaledToZero = [buildKsvcCondition('Ready'), buildKsvcCondition('Active', 'False', 'NoTraffic')];

  test('counts a ready revision as one ready pod, even while it is scaled to zero', () => {
    const cache = buildKnativeCache(
      buildKnativeService([LATEST_REVISION_TARGET]),
      buildKnativeRevision(STABLE_REVISION, scaledToZero),
      buildKnativeRevision(CANARY_REVISION, [buildKsvcCondition('Ready', 'Unknown')]),
    );

    expect(knativeWorkload.observe(cache, knativeTarget)).toMatchObject({
      stable: { replicas: 1, ready: 1, problem: null },
      canary: { replicas: 1, ready: 0 },
    });
    expect(knativeWorkload.isAsleep?.(cache, knativeTarget, 'stable')).toBe(true);
    expect(knativeWorkload.isAsleep?.(cache, knativeTarget, 'canary')).toBe(false);
  });

  test('sees stable as unchanged under the old or new template, but not under a third', () => {
    const observeStableTemplate = (deployed: object) =>
      knativeWorkload.observe(
        buildKnativeCache(
          buildKnativeService([LATEST_REVISION_TARGET], { template: deployed }),
          buildKnativeRevision(STABLE_REVISION),
        ),
        knativeTarget,
      ).stable?.templateHash;

    expect(observeStableTemplate(NEW_KNATIVE_TEMPLATE)).toBe(observeStableTemplate(OLD_KNATIVE_TEMPLATE));
    expect(observeStableTemplate({ ...NEW_KNATIVE_TEMPLATE, metadata: {} })).not.toBe(
      observeStableTemplate(OLD_KNATIVE_TEMPLATE),
    );
  });

  test("selects a revision's pods without matching those of the other revision", () => {
    const { stable, canary } = knativeWorkload.podsExpression(buildKnativeCache(null), knativeTarget);
    const matchesPodName = (expression: string | null, pod: string): boolean =>
      new RegExp(`^(?:${expression})$`).test(pod);

    expect(matchesPodName(canary, 'checkout-00008-deployment-7c9f8d6b5-x2x4z')).toBe(true);
    expect(matchesPodName(stable, 'checkout-00008-deployment-7c9f8d6b5-x2x4z')).toBe(false);
    expect(knativeWorkload.getPodsRef(buildKnativeCache(null), knativeTarget, 'canary')).toEqual(
      createListRef(
        { apiVersion: 'v1', kind: 'Pod', plural: 'pods' },
        'shop',
        `serving.knative.dev/revision=${CANARY_REVISION}`,
      ),
    );
  });

  test('omits Knative-only fields from the sample pod', () => {
    const { body } = knativeWorkload.samplePod(buildKnativeCache(null), knativeTarget);

    expect(body).toMatchObject({ kind: 'Pod', spec: { containers: [{ image: 'app:2' }] } });
    expect(body).not.toHaveProperty('spec.containerConcurrency');
  });
});
