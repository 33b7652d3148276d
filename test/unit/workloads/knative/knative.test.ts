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
const MARKS = { annotations: { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' } };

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

const cacheOf = (service: KubeObject | null, ...revisions: readonly KubeObject[]): ObjectCache => ({
  objects: new Map([
    [toCacheKey(ref), service],
    ...revisions.map((one) => [toCacheKey(revisionRef(one.metadata.name)), one] as const),
  ]),
  lists: new Map(),
});

const resolved = (service: KubeObject | null, version: WorkloadRequest['version'] = request.version) =>
  knativeWorkload.resolve(cacheOf(service), { ...request, version });

describe('what is released of a Service of Knative', () => {
  test('is its template with the new image, as the revision that comes next', () => {
    const { target: found, findings } = resolved(serviceOf([LATEST]));

    expect(findings).toEqual([]);
    expect(found).toMatchObject({
      canaryDeployment: CANARY,
      images: [{ container: 'user-container', image: 'app:2' }],
      succeeds: { workload: 'knative', stable: STABLE, before: OLD, released: NEW },
    });
  });

  test('tells kn which image its user asked for', () => {
    const noted = { ...OLD, metadata: { annotations: { 'client.knative.dev/user-image': 'app:1' } } };

    expect(resolved(serviceOf([LATEST], { template: noted })).target?.succeeds?.released).toMatchObject({
      metadata: { annotations: { 'client.knative.dev/user-image': 'app:2' } },
    });
  });

  test('begins from what was deployed last, and says so where another revision serves', () => {
    const { target: found, findings } = resolved(serviceOf([pin('checkout-00005', 100)]));

    expect(found?.succeeds?.stable).toBe('checkout-00005');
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
  ])('is refused of one %s', (_name, service, expected) => {
    const { target: found, findings } = resolved(service);

    expect(found).toBeNull();
    expect(findings).toMatchObject([{ severity: 'error', ...expected }]);
  });

  test('has a container of that name', () => {
    const images = [{ container: 'app', image: 'app:2' }];

    expect(resolved(serviceOf([LATEST]), { kind: 'images', images }).findings).toMatchObject([
      ofRule('image-container-missing', 'Knative Service checkout', 'app', 'user-container'),
    ]);
  });

  test('is nothing where the latest revision has the image, and the traffic', () => {
    const isUnchanged = (service: KubeObject): boolean => knativeWorkload.isUnchanged(cacheOf(service), request);

    expect(isUnchanged(serviceOf([LATEST], { template: NEW }))).toBe(true);
    expect(isUnchanged(serviceOf([LATEST]))).toBe(false);
    expect(isUnchanged(serviceOf([pin('checkout-00005', 100)], { template: NEW }))).toBe(false);
  });
});

describe('a stage of a release to Knative', () => {
  const carriedOut = (service: KubeObject, stage: WorkloadStage): KubeObject => {
    const planned = knativeWorkload.plan(cacheOf(service), target, stage, guard);
    if (!planned.ok) throw new Error(planned.problem);
    return objectAt(sendAll(worldOf([{ ref, object: service }]), planned.value), ref);
  };
  const canary = { kind: 'canary', replicas: 1 } as const;

  test('pins the traffic by name, and leaves all other entries', () => {
    const next = { latestRevision: true, percent: 0, tag: 'next' };

    expect(entriesOf(carriedOut(serviceOf([next, LATEST], { metadata: MARKS }), { kind: 'pin' }))).toEqual([
      next,
      pin(STABLE, 100),
    ]);
  });

  test('deploys the new template only when the traffic is pinned', () => {
    const isPinned = serviceOf([pin(STABLE, 100)], { metadata: MARKS });

    expect(carriedOut(isPinned, canary)['spec']).toMatchObject({ template: NEW });
    expect(
      knativeWorkload.plan(cacheOf(serviceOf([LATEST], { metadata: MARKS })), target, canary, guard),
    ).toMatchObject({
      ok: false,
      problem: /would give a new revision all traffic/,
    });
  });

  test('deploys the old template again, and leaves what somebody else has deployed', () => {
    const other = { ...OLD, metadata: { annotations: { by: 'somebody' } } };
    const withdrawn = (template: object) =>
      carriedOut(serviceOf([pin(STABLE, 100)], { template, metadata: MARKS }), { kind: 'withdraw' })['spec'];

    expect(withdrawn(NEW)).toMatchObject({ template: OLD });
    expect(withdrawn(other)).toMatchObject({ template: other });
  });

  test('is over when the status of its own generation says so', () => {
    const progress = (service: KubeObject, kind: 'pin' | 'withdraw') =>
      knativeWorkload.progress(cacheOf(service), target, { kind }).kind;
    const isBehind = { metadata: { generation: 4 }, conditions: [condition('RoutesReady')] };
    const { metadata, ...pinned } = serviceOf([pin(STABLE, 100)]);

    expect(progress({ metadata, ...pinned }, 'pin')).toBe('done');
    expect(progress({ ...pinned, metadata: { ...metadata, ...isBehind.metadata } }, 'pin')).toBe('pending');
    expect(progress(serviceOf([pin(STABLE, 100)], { created: 'checkout-00009', ready: CANARY }), 'withdraw')).toBe(
      'pending',
    );
    expect(
      progress(serviceOf([pin(STABLE, 100)], { created: 'checkout-00009', ready: 'checkout-00009' }), 'withdraw'),
    ).toBe('done');
  });

  test('says why a revision will never be ready, and when Knative calls it otherwise', () => {
    const missing = condition('Ready', 'False', 'ContainerMissing', 'Unable to fetch image "app:2"');
    const service = serviceOf([pin(STABLE, 100)], { template: NEW, created: 'checkout-00009' });

    expect(knativeWorkload.progress(cacheOf(service, revisionOf(CANARY, [missing])), target, canary)).toMatchObject({
      kind: 'failed',
      reason: expect.stringContaining('Unable to fetch image'),
    });
    expect(knativeWorkload.progress(cacheOf(service), target, canary)).toMatchObject({
      kind: 'failed',
      reason: naming('checkout-00009', 'checkout-00008'),
    });
  });
});

describe('a revision', () => {
  const asleep = [condition('Ready'), condition('Active', 'False', 'NoTraffic')];

  test('counts as one pod that is ready, without any while nobody asks it', () => {
    const cache = cacheOf(
      serviceOf([LATEST]),
      revisionOf(STABLE, asleep),
      revisionOf(CANARY, [condition('Ready', 'Unknown')]),
    );

    expect(knativeWorkload.observe(cache, target)).toMatchObject({
      stable: { replicas: 1, ready: 1, problem: null },
      canary: { replicas: 1, ready: 0 },
    });
    expect(knativeWorkload.isAsleep?.(cache, target, 'stable')).toBe(true);
    expect(knativeWorkload.isAsleep?.(cache, target, 'canary')).toBe(false);
  });

  test('is stable as it was, whichever of the two templates is deployed, and not with a third', () => {
    const template = (deployed: object) =>
      knativeWorkload.observe(cacheOf(serviceOf([LATEST], { template: deployed }), revisionOf(STABLE)), target).stable
        ?.template;

    expect(template(NEW)).toBe(template(OLD));
    expect(template({ ...NEW, metadata: {} })).not.toBe(template(OLD));
  });

  test('has pods that no other revision has', () => {
    const { stable, canary } = knativeWorkload.podsExpression(cacheOf(null), target);
    const isOf = (expression: string | null, pod: string): boolean => new RegExp(`^(?:${expression})$`).test(pod);

    expect(isOf(canary, 'checkout-00008-deployment-7c9f8d6b5-x2x4z')).toBe(true);
    expect(isOf(stable, 'checkout-00008-deployment-7c9f8d6b5-x2x4z')).toBe(false);
    expect(knativeWorkload.podsOf(cacheOf(null), target, 'canary')).toEqual(
      createListRef(
        { apiVersion: 'v1', kind: 'Pod', plural: 'pods' },
        'shop',
        `serving.knative.dev/revision=${CANARY}`,
      ),
    );
  });

  test('is sent as a pod without the fields that only Knative knows', () => {
    const { body } = knativeWorkload.samplePod(cacheOf(null), target);

    expect(body).toMatchObject({ kind: 'Pod', spec: { containers: [{ image: 'app:2' }] } });
    expect(body).not.toHaveProperty('spec.containerConcurrency');
  });
});
