import { describe, expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { mergeCaches } from '../../../../src/rollout/reconciler/observe.ts';
import { deploymentWorkload } from '../../../../src/workloads/index.ts';
import {
  type Changes,
  deployment,
  guard,
  naming,
  object,
  ofRule,
  pod,
  replicaSet,
  request,
  resolveIn,
  see,
  service,
  targetIn,
} from './world.ts';

const SERVICE = service('checkout', { app: 'checkout' });
const HEALTHY = [deployment(), SERVICE];

const found = (objects: readonly KubeObject[], changes: Changes = {}) => resolveIn(objects, changes).findings;
const codes = (objects: readonly KubeObject[], changes: Changes = {}) =>
  found(objects, changes).map(({ code }) => code);

describe('a healthy Deployment with one Service', () => {
  test('gives a target without findings', () => {
    const { target, findings } = resolveIn(HEALTHY);

    expect(findings).toEqual([]);
    expect(target).toEqual({
      rolloutId: 'r1',
      namespace: 'shop',
      deployment: 'checkout',
      canaryDeployment: 'checkout-canary',
      service: 'checkout',
      canaryService: 'checkout-canary',
      relabel: { app: 'checkout-canary' },
      images: [{ container: 'app', image: 'app:2' }],
      template: null,
      companions: [],
      autoscaler: null,
      pair: null,
      annotations: { 'example.com/run': 'https://example.invalid/1' },
    });
  });

  test('shares the Service where pods are the unit', () => {
    const both = { app: 'checkout', component: 'server' };

    const target = targetIn([deployment({ labels: both }), SERVICE], { unit: 'pods' });

    expect(target).toMatchObject({ service: 'checkout', canaryService: null, relabel: { component: 'server-canary' } });
  });

  test('gives the canary one label more where the Service selects by all that the Deployment does', () => {
    const target = targetIn(HEALTHY, { unit: 'pods' });

    expect(target).toMatchObject({
      relabel: { 'canary-rollout.github.io/track': 'canary' },
      arms: 'app=checkout',
    });
  });
});

describe('the state of stable', () => {
  test.each([
    ['paused', { spec: { paused: true } }, ofRule('stable-paused')],
    ['scaled to zero', { replicas: 0 }, ofRule('stable-zero-replicas')],
    ['mid-rollout', { status: { replicas: 4, updatedReplicas: 2 } }, ofRule('stable-rolling-out', 2, 3, 3, 3, 4)],
    ['not seen by its controller yet', { status: { observedGeneration: 3 } }, ofRule('stable-rolling-out')],
    ['short of ready pods', { status: { readyReplicas: 1, availableReplicas: 1 } }, ofRule('stable-not-ready', 1, 3)],
    ['being deleted', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }, ofRule('stable-terminating')],
  ])('refuses a Deployment that is %s', (_, options, expected) => {
    expect(found([deployment(options), SERVICE])).toMatchObject([
      { severity: 'error', code: 'stable-not-healthy', ...expected },
    ]);
  });

  test('names who scaled it to zero for the night', () => {
    const stable = deployment({ replicas: 0, metadata: { annotations: { 'downscaler/original-replicas': '2' } } });

    expect(found([stable, SERVICE])[0]?.advice).toEqual(naming('kube-downscaler', 'downscaler/exclude'));
  });

  test('names the Rollout that runs its pods in its place', () => {
    const stable = deployment({ replicas: 0 });
    const set = replicaSet(stable, 'abc');
    const owner = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'checkout', uid: 'r', controller: true };
    const template = { metadata: { labels: { ...set.metadata.labels, 'rollouts-pod-template-hash': 'abc' } } };
    const ofRollout = {
      ...set,
      metadata: { ...set.metadata, ownerReferences: [owner] },
      spec: { replicas: 3, template },
    };

    const advice = found([stable, SERVICE, ofRollout])[0]?.advice;

    expect(advice).toEqual(naming('Rollout checkout'));
    expect(advice).not.toContain('kubectl');
  });

  test('is explained by its worst pod', () => {
    const stable = deployment({ status: { readyReplicas: 2, availableReplicas: 2 } });
    const set = replicaSet(stable, 'abc');
    const waiting = { reason: 'CrashLoopBackOff', message: 'back-off' };
    const broken = pod(set, 'aaaaa', {
      status: { conditions: [], containerStatuses: [{ name: 'app', restartCount: 2, state: { waiting } }] },
    });

    expect(found([stable, SERVICE, set, broken])[0]).toMatchObject(
      ofRule('stable-not-ready', 'checkout-abc-aaaaa', 'app', 'CrashLoopBackOff', 2),
    );
  });

  test('without pods may be released at once, as nobody is served', () => {
    const [finding] = found([deployment({ replicas: 0 }), SERVICE]);

    expect(finding?.rule).toBe('stable-zero-replicas');
    expect(finding?.advice).toContain('`kubectl -n shop set image deployment/checkout app=app:2`');
  });

  test('without pods is where the Service of its name leads to another, whose owner is told', () => {
    const owner = { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u', controller: true };
    const labels = { app: 'checkout-primary' };
    const leading = service('checkout', labels);
    const idle = deployment({ replicas: 0 });
    const other = (metadata = {}) => deployment({ name: 'checkout-primary', labels, metadata });

    expect(found([idle, other(), leading])[0]?.advice).toEqual(naming('checkout-primary'));
    expect(found([idle, other({ ownerReferences: [owner] }), leading])[0]?.advice).toEqual(naming('Canary checkout'));
  });

  test('is a missing Deployment, with the nearest name', () => {
    const { target, findings } = resolveIn(HEALTHY, { deployment: 'chekout' });

    expect(target).toBeNull();
    expect(findings).toMatchObject([{ code: 'deployment-not-found', where: 'Deployment shop/chekout' }]);
    expect(findings[0]?.advice).toEqual(naming('"checkout"'));
  });

  test('all mistakes are found at once', () => {
    const stable = deployment({ spec: { paused: true } });

    expect(codes([stable], { images: [{ container: 'nope', image: 'x' }] })).toEqual([
      'stable-not-healthy',
      'invalid-config',
      'service-not-found',
    ]);
  });
});

describe('something else of the same name', () => {
  const kind = (apiVersion: string, name: string) => ({ apiVersion, kind: name, plural: `${name.toLowerCase()}s` });
  const named = (found: readonly KubeObject[]) => {
    const asked = request();
    const cache = see(deploymentWorkload.discoveryReads(asked), []);
    const objects = deploymentWorkload
      .sameNameWorkloads(asked)
      .map(
        (ref) =>
          [
            toCacheKey(ref),
            found.find(({ apiVersion, kind: is }) => apiVersion === ref.apiVersion && is === ref.kind) ?? null,
          ] as const,
      );
    return deploymentWorkload.resolve(mergeCaches(cache, { objects: new Map(objects), lists: new Map() }), asked)
      .findings;
  };

  test.each([
    ['apps/v1', 'StatefulSet', 'StatefulSet'],
    ['apps/v1', 'DaemonSet', 'DaemonSet'],
    ['argoproj.io/v1alpha1', 'Rollout', 'Rollout'],
    ['serving.knative.dev/v1', 'Service', 'Knative Service'],
  ])('%s %s is said to be what it is', (apiVersion, name, title) => {
    const [finding, ...others] = named([object(kind(apiVersion, name), 'checkout')]);

    expect(others).toEqual([]);
    expect(finding?.code).toBe('deployment-not-found');
    expect(finding).toMatchObject(ofRule('workload-kind-unsupported', 'checkout', title));
  });

  test('is not found where there is none', () => {
    expect(named([])[0]).toMatchObject(ofRule('deployment-missing', 'Deployment shop/checkout'));
  });

  // Knative names them so, and few accounts may read its Services.
  const revision = {
    name: 'checkout-00007-deployment',
    metadata: {
      labels: { 'serving.knative.dev/service': 'checkout', 'serving.knative.dev/revision': 'checkout-00007' },
      ownerReferences: [
        { apiVersion: 'serving.knative.dev/v1', kind: 'Revision', name: 'checkout-00007', uid: 'r', controller: true },
      ],
    },
  };

  test('is a Knative Service, by the Deployments of its revisions alone', () => {
    expect(found([deployment(revision)])).toMatchObject([
      {
        code: 'deployment-not-found',
        where: 'Knative Service shop/checkout',
        advice: naming('`deployment: ksvc/NAME`'),
      },
    ]);
  });

  test("is told of a revision's Deployment that is named itself", () => {
    const [finding] = found([deployment(revision), SERVICE], { deployment: 'checkout-00007-deployment' });

    expect(finding?.code).toBe('owned-by-controller');
    expect(finding?.advice).toEqual(naming('Knative Service checkout'));
  });
});

describe('others that change stable', () => {
  test.each([
    ['Rollout', 'argoproj.io/v1alpha1', undefined],
    ['Canary', 'flagger.app/v1beta1', undefined],
    ['Revision', 'serving.knative.dev/v1', true],
    ['ClusterServiceVersion', 'operators.coreos.com/v1alpha1', true],
  ])('are an owner of kind %s', (kind, apiVersion, controller) => {
    const owner = { apiVersion, kind, name: 'owner', uid: 'o', ...(controller === undefined ? {} : { controller }) };
    const stable = deployment({ metadata: { ownerReferences: [owner] } });

    expect(found([stable, SERVICE])).toMatchObject([ofRule('controller-owns-stable', `${kind} owner`, apiVersion)]);
  });
});

describe('images', () => {
  const two = deployment({
    podSpec: {
      containers: [
        { name: 'app', image: 'app:1' },
        { name: 'proxy', image: 'proxy:1' },
      ],
      initContainers: [{ name: 'migrate', image: 'app:1' }],
    },
  });

  test('are given to named containers, init containers too', () => {
    const images = [
      { container: 'migrate', image: 'app:2' },
      { container: 'app', image: 'app:2' },
    ];

    expect(targetIn([two, SERVICE], { images }).images).toEqual(images);
  });

  test('go to the only container of their repository', () => {
    expect(
      targetIn([two, SERVICE], { images: [{ container: null, image: 'docker.io/library/app:2' }] }).images,
    ).toEqual([{ container: 'app', image: 'docker.io/library/app:2' }]);
  });

  test('without names go where their repositories run, and those of another registry nowhere', () => {
    const bare = (image: string) => ({ container: null, image });

    expect(targetIn([two, SERVICE], { images: [bare('proxy:2'), bare('app:2')] }).images).toEqual([
      { container: 'proxy', image: 'proxy:2' },
      { container: 'app', image: 'app:2' },
    ]);
    expect(targetIn([two, SERVICE], { images: [bare('ghcr.io/acme/app:2'), bare('app:2')] }).images).toEqual([
      { container: 'app', image: 'app:2' },
    ]);
    expect(found([two, SERVICE], { images: [bare('worker:2'), bare('app:2')] })[0]).toMatchObject(
      ofRule('image-repository-unknown', 'worker:2'),
    );
  });

  test('of a new repository have to name their container when there are several', () => {
    const [finding] = found([two, SERVICE], { images: [{ container: null, image: 'new:2' }] });

    expect(finding).toMatchObject({
      code: 'invalid-config',
      where: 'image',
      advice: naming('app=new:2', 'proxy=new:2'),
    });
    expect(finding).toMatchObject(ofRule('image-container-ambiguous', 2, 'app, proxy, migrate (init)'));
  });

  test('for an unknown container list the known ones and the nearest', () => {
    const [finding] = found([two, SERVICE], { images: [{ container: 'prox', image: 'p:2' }] });

    expect(finding).toMatchObject(ofRule('image-container-missing', 'prox', 'app, proxy, migrate (init)'));
    expect(finding?.advice).toEqual(naming('proxy=p:2'));
  });

  test('are not given twice to one container', () => {
    const images = [
      { container: 'app', image: 'app:2' },
      { container: 'app', image: 'app:3' },
    ];

    expect(found([two, SERVICE], { images })[0]).toMatchObject(ofRule('image-container-repeated', 'app'));
  });
});

describe('what exists already', () => {
  const leftOver = (rolloutId: string): KubeObject => {
    const target = targetIn(HEALTHY, { rolloutId });
    const labels = {
      'app.kubernetes.io/managed-by': 'canary-rollout',
      [guard.wayBack.key]: rolloutId,
    };
    return deployment({ name: target.canaryDeployment, metadata: { labels } });
  };

  test('is refused when it has a name that the canary needs', () => {
    const objects = [
      ...HEALTHY,
      deployment({ name: 'checkout-canary', labels: { app: 'mine' } }),
      service('checkout-canary', { app: 'mine' }),
    ];

    expect(found(objects)).toMatchObject([
      { code: 'object-exists', where: 'Deployment shop/checkout-canary' },
      { code: 'object-exists', where: 'Service shop/checkout-canary' },
    ]);
  });

  test('is named as a leftover when another rollout of ours made it', () => {
    const [finding, ...others] = found([...HEALTHY, leftOver('r0')]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject(ofRule('canary-leftover', 'Deployment shop/checkout-canary'));
    expect(finding?.advice).toContain('kubectl -n shop delete deployment checkout-canary');
  });

  test('is used when this rollout made it, with its pods', () => {
    const canary = leftOver('r1');
    const set = replicaSet(canary, 'abc');

    expect(found([...HEALTHY, canary, set, pod(set, 'aaaaa')])).toEqual([]);
  });

  test('is refused when the canary’s selector would take it', () => {
    const stray = pod(null, '1', { labels: { app: 'checkout-canary' } });

    expect(found([...HEALTHY, stray])[0]).toMatchObject(ofRule('canary-selector-overlap', 'pod stray-1'));
  });

  test('has left pods that are ending, or that the garbage collector will end: they are nobody’s', () => {
    const gone = leftOver('r0');
    const set = replicaSet(gone, 'abc');
    const labels = { app: 'checkout-canary' };
    const ending = pod(null, '1', { labels, metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } });

    expect(found([...HEALTHY, ending])).toEqual([]);
    expect(found([...HEALTHY, set, pod(set, 'aaaaa', { labels })])).toEqual([]);
    expect(found([...HEALTHY, pod(set, 'aaaaa', { labels })])).toEqual([]);
  });
});

describe('an unchanged image', () => {
  const isUnchanged = (stable: KubeObject, image: string): boolean => {
    const asked = request({ images: [{ container: null, image }] });
    return deploymentWorkload.isUnchanged(see(deploymentWorkload.discoveryReads(asked), [stable, SERVICE]), asked);
  };

  test('is one that all of stable runs and is ready with', () => {
    expect(isUnchanged(deployment(), 'app:1')).toBe(true);
  });

  test('may be spelt in another way', () => {
    expect(isUnchanged(deployment(), 'docker.io/library/app:1')).toBe(true);
    expect(isUnchanged(deployment(), 'ghcr.io/library/app:1')).toBe(false);
  });

  test('is neither another one nor one that is not ready everywhere', () => {
    expect(isUnchanged(deployment(), 'app:2')).toBe(false);
    expect(isUnchanged(deployment({ status: { readyReplicas: 2 } }), 'app:1')).toBe(false);
    expect(isUnchanged(deployment({ replicas: 0 }), 'app:1')).toBe(false);
    expect(isUnchanged(object(DEPLOYMENT, 'cart'), 'app:1')).toBe(false);
  });
});
