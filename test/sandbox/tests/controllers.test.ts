import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { startSandbox } from '../../sandbox/index.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';

const GATEWAY_API = 'gateway.networking.k8s.io/v1';
const fixture = {} as { sandbox: Sandbox };

beforeEach(async () => {
  fixture.sandbox = await startSandbox({ pace: { startDelayMs: 20, stopDelayMs: 20 } });
});
afterEach(() => fixture.sandbox.stop());

const listPods = (): KubeObject[] => fixture.sandbox.cluster.list('v1', 'Pod', 'shop');
const listReplicaSets = (): KubeObject[] => fixture.sandbox.cluster.list('apps/v1', 'ReplicaSet', 'shop');
const getDeployment = (): KubeObject | null => fixture.sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout');
const buildImageRef = (tag: string): string => `registry.example/checkout:${tag}`;
const toJsonText = (value: unknown): string => JSON.stringify(value);

describe("the sandbox's Deployment controller", () => {
  test('creates a ReplicaSet, ready pods and endpoints for a Deployment', async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.ready('shop', 'checkout');

    const [replicaSet] = listReplicaSets();
    const hash = replicaSet?.metadata.labels?.['pod-template-hash'] ?? '';
    expect(replicaSet?.metadata.name).toBe(`checkout-${hash}`);
    expect(listPods().map(({ metadata }) => metadata.name.startsWith(`checkout-${hash}-`))).toEqual([true, true, true]);
    await fixture.sandbox.until('endpoints', () => {
      const [slice] = fixture.sandbox.cluster.list('discovery.k8s.io/v1', 'EndpointSlice', 'shop');
      const endpoints = (slice?.['endpoints'] ?? []) as { conditions: { ready: boolean } }[];
      return endpoints.length === 3 && endpoints.every(({ conditions }) => conditions.ready);
    });
    expect(getDeployment()?.status).toMatchObject({ observedGeneration: 1, readyReplicas: 3, availableReplicas: 3 });
  });

  test("sets a Deployment's revision annotation without raising its generation", async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.ready('shop', 'checkout');

    expect(getDeployment()?.metadata.annotations?.['deployment.kubernetes.io/revision']).toBe('1');
    expect(getDeployment()?.metadata.generation).toBe(1);
  });

  test('keeps the desired number of pods ready in a rolling update, and scales the old ReplicaSet to 0', async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.ready('shop', 'checkout');
    const readyCounts: number[] = [];
    fixture.sandbox.cluster.context.store.listeners.add(() => {
      readyCounts.push(
        listPods().filter(
          ({ metadata, status }) =>
            !metadata.deletionTimestamp && toJsonText(status).includes('"type":"Ready","status":"True"'),
        ).length,
      );
    });
    fixture.sandbox.cluster.apply(buildShopObjects({ image: buildImageRef('1.4.2') }));
    await fixture.sandbox.ready('shop', 'checkout');

    expect(Math.min(...readyCounts)).toBe(3);
    expect(
      listReplicaSets()
        .map(({ spec }) => (spec as { replicas: number }).replicas)
        .toSorted(),
    ).toEqual([0, 3]);
    expect(getDeployment()?.metadata.annotations?.['deployment.kubernetes.io/revision']).toBe('2');
  });

  test('reuses the old ReplicaSet when a Deployment returns to its earlier template', async () => {
    for (const tag of ['1.4.1', '1.4.2', '1.4.1']) {
      fixture.sandbox.cluster.apply(buildShopObjects({ image: buildImageRef(tag) }));
      await fixture.sandbox.ready('shop', 'checkout');
    }

    expect(listReplicaSets()).toHaveLength(2);
    expect(getDeployment()?.metadata.annotations?.['deployment.kubernetes.io/revision']).toBe('3');
  });

  test("copies a Deployment's annotations to its ReplicaSet", async () => {
    fixture.sandbox.cluster.apply(buildShopObjects({ annotations: { team: 'shop' } }));
    await fixture.sandbox.ready('shop', 'checkout');

    expect(listReplicaSets()[0]?.metadata.annotations).toMatchObject({
      team: 'shop',
      'deployment.kubernetes.io/revision': '1',
    });
  });

  test.each([
    ['2.0-crash', 'CrashLoopBackOff'],
    ['2.0-missing', 'ImagePullBackOff'],
  ])('leaves pods with the image tag %s waiting in %s', async (tag, reason) => {
    fixture.sandbox.cluster.apply(buildShopObjects({ image: buildImageRef(tag) }));
    await fixture.sandbox.until(
      reason,
      () => listPods().length === 3 && listPods().every(({ status }) => toJsonText(status).includes(reason)),
    );

    expect(getDeployment()?.status).toMatchObject({ unavailableReplicas: 3 });
    expect(toJsonText(listPods()[0]?.status).includes('lastState')).toBe(tag.includes('crash'));
  });

  test('resolves an image tag to the same digest until the tag is pushed again', async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.ready('shop', 'checkout');
    const listImageIds = (): (string | undefined)[] =>
      listPods().map(({ status }) => /"imageID":"([^"]+)"/.exec(toJsonText(status))?.[1]);
    const [first, ...others] = listImageIds();
    fixture.sandbox.cluster.movedImages.set(buildImageRef('1.4.1'), 'another build');
    fixture.sandbox.cluster.apply(buildShopObjects({ templateAnnotations: { restarted: 'now' } }));
    await fixture.sandbox.ready('shop', 'checkout');
    await fixture.sandbox.until('the old pods gone', () => listPods().length === 3);

    expect(first).toMatch(/^registry\.example\/checkout@sha256:[0-9a-f]{64}$/);
    expect(others).toEqual([first, first]);
    expect(listImageIds()).not.toContain(first);
  });

  test("can report a pod's `imageID` under a different repository name", async () => {
    fixture.sandbox.cluster.namedImages.set(buildImageRef('1.4.1'), 'docker.io/acme/checkout');
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.ready('shop', 'checkout');

    expect(toJsonText(listPods()[0]?.status)).toMatch(/"imageID":"docker\.io\/acme\/checkout@sha256:[0-9a-f]{64}"/);
  });
});

describe('garbage collection in the sandbox', () => {
  test.each(['Foreground', 'Background'])(
    "deletes a Deployment's ReplicaSets and pods with %s propagation",
    async (propagationPolicy) => {
      const { cluster } = fixture.sandbox;
      cluster.apply(buildShopObjects());
      await fixture.sandbox.ready('shop', 'checkout');
      await fetch(`${cluster.url}/apis/apps/v1/namespaces/shop/deployments/checkout`, {
        method: 'DELETE',
        headers: { authorization: `Bearer ${cluster.adminToken}` },
        body: JSON.stringify({ propagationPolicy }),
      });
      if (propagationPolicy === 'Foreground')
        expect(getDeployment()?.metadata.finalizers).toEqual(['foregroundDeletion']);

      await fixture.sandbox.until(
        'everything gone',
        () => getDeployment() === null && listReplicaSets().length + listPods().length === 0,
      );
    },
  );

  test('deletes an EndpointSlice together with its Service', async () => {
    const { cluster } = fixture.sandbox;
    cluster.apply(buildShopObjects());
    const listSlices = (): KubeObject[] => cluster.list('discovery.k8s.io/v1', 'EndpointSlice', 'shop');
    await fixture.sandbox.until('a slice', () => listSlices().length === 1);
    cluster.delete('v1', 'Service', 'shop', 'checkout');

    await fixture.sandbox.until('no slice', () => listSlices().length === 0);
  });
});

describe("the sandbox's gateway controller", () => {
  const getRouteConditions = (): Record<string, string> => {
    const status = fixture.sandbox.cluster.get(GATEWAY_API, 'HTTPRoute', 'shop', 'checkout')?.status as
      | { parents: { conditions: { type: string; status: string; observedGeneration: number }[] }[] }
      | undefined;
    return Object.fromEntries(
      (status?.parents[0]?.conditions ?? []).map((entry) => [
        entry.type,
        `${entry.status}@${entry.observedGeneration}`,
      ]),
    );
  };

  test('accepts an HTTPRoute, and reports the observed generation', async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());

    await fixture.sandbox.until(
      'accepted',
      () => getRouteConditions()['Accepted'] === 'True@1' && getRouteConditions()['ResolvedRefs'] === 'True@1',
    );
  });

  test('reports `ResolvedRefs: False` until a missing backend Service is created', async () => {
    const [deploymentOnly, service, route] = buildShopObjects();
    fixture.sandbox.cluster.apply([deploymentOnly ?? {}, route ?? {}]);
    await fixture.sandbox.until('unresolved', () => getRouteConditions()['ResolvedRefs'] === 'False@1');
    fixture.sandbox.cluster.apply([service ?? {}]);

    await fixture.sandbox.until('resolved', () => getRouteConditions()['ResolvedRefs'] === 'True@1');
  });

  test('neither applies nor acknowledges a route change while the gateway is frozen', async () => {
    fixture.sandbox.cluster.apply(buildShopObjects());
    await fixture.sandbox.until('accepted', () => getRouteConditions()['Accepted'] === 'True@1');
    fixture.sandbox.cluster.pace.gatewayIsFrozen = true;
    const [, , route] = buildShopObjects() as KubeObject[];
    const changed = {
      ...route,
      spec: { ...(route?.spec as object), rules: [{ backendRefs: [{ name: 'checkout', port: 80, weight: 7 }] }] },
    };
    fixture.sandbox.cluster.pace.startDelayMs = 150;
    fixture.sandbox.cluster.apply([changed, ...buildShopObjects({ name: 'slower', route: null })]);
    // An unfrozen gateway would have updated the route's status long before these pods are ready.
    await fixture.sandbox.ready('shop', 'slower');
    expect(getRouteConditions()['Accepted']).toBe('True@1');
    expect(toJsonText([...fixture.sandbox.cluster.dataPlane.rules.values()])).not.toContain('"weight":7');
    fixture.sandbox.cluster.pace.gatewayIsFrozen = false;

    await fixture.sandbox.until('accepted again', () => getRouteConditions()['Accepted'] === 'True@2');
    await fixture.sandbox.until('applied', () =>
      toJsonText([...fixture.sandbox.cluster.dataPlane.rules.values()]).includes('"weight":7'),
    );
  });
});

describe("the sandbox's Job controller", () => {
  const buildJob = (owner: string): KubeObject => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: 'watchdog',
      namespace: 'shop',
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'state', uid: owner }],
    },
    spec: {
      template: {
        metadata: { labels: { role: 'watchdog' } },
        spec: { restartPolicy: 'OnFailure', containers: [{ name: 'c', image: 'registry.example/kubectl:1' }] },
      },
    },
  });
  const getJobStatus = (): unknown => fixture.sandbox.cluster.get('batch/v1', 'Job', 'shop', 'watchdog')?.status;
  const startJob = async (): Promise<void> => {
    const state: KubeObject = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'state', namespace: 'shop' } };
    fixture.sandbox.cluster.apply([state]);
    const uid = fixture.sandbox.cluster.get('v1', 'ConfigMap', 'shop', 'state')?.metadata.uid ?? '';
    fixture.sandbox.cluster.apply([buildJob(uid)]);
    await fixture.sandbox.until('a pod that is ready', () => toJsonText(getJobStatus()).includes('"ready":1'));
  };

  test("starts one pod for a Job, and reports it as ready in the Job's status", async () => {
    await startJob();

    expect(getJobStatus()).toMatchObject({ active: 1, ready: 1, startTime: expect.any(String) });
    expect(listPods().map(({ metadata }) => metadata.labels)).toEqual([
      expect.objectContaining({ role: 'watchdog', 'batch.kubernetes.io/job-name': 'watchdog' }),
    ]);
  });

  test('deletes a Job and its pod together with the ConfigMap that owns the Job', async () => {
    await startJob();
    const { url, adminToken } = fixture.sandbox.cluster;
    await fetch(`${url}/api/v1/namespaces/shop/configmaps/state`, {
      method: 'DELETE',
      headers: { authorization: `Bearer ${adminToken}` },
    });

    await fixture.sandbox.until('nothing', () => listPods().length === 0 && (getJobStatus() ?? null) === null);
  });
});
