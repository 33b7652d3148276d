import { describe, expect, test } from 'vitest';
import { skipperRouter } from '../../../src/adapters/routers/skipper/skipper.ts';
import { readObjects } from '../../../src/base/calls/read-objects.ts';
import type { KubeObject, WriteRequest } from '../../../src/base/kube/objects.ts';
import type { Cluster } from '../../../src/base/ports/cluster.ts';
import { deploymentWorkload } from '../../../src/core/workloads/index.ts';
import { buildPlannedWrites, dryRunPlannedWrites, listWrittenFields } from '../../../src/preflight/dry-run.ts';
import { createFakeCluster } from '../../fakes/cluster.ts';
import {
  buildSplitRoute,
  buildSplitRoutePlan,
  createUnabortedSignal,
  mockSplitRouter,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from '../core/rollout/reconciler/adapters.ts';
import {
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
} from '../core/workloads/deployment/world.ts';

const STABLE = buildHealthyDeployment();
const OBJECTS = [STABLE, buildClusterIpService('checkout', { app: 'checkout' })];
const ADAPTERS = {
  router: mockSplitRouter,
  workload: deploymentWorkload,
  watchdog: null,
  guard: reconcilerFencingGuard,
};
const LABELS = { app: 'checkout' };

const withImage = (object: KubeObject, image: string, template: Record<string, unknown> = {}): KubeObject => {
  const spec = object['spec'] as { template: { spec: object } };
  const containers = [{ name: 'app', image, ports: [{ containerPort: 8080 }] }];
  return {
    ...object,
    spec: { ...spec, template: { ...spec.template, ...template, spec: { containers } } },
  } as KubeObject;
};

/** Creates a cluster whose admission webhook mutates every patched Deployment. */
const createMutatingCluster = (mutate: (object: KubeObject) => KubeObject): Cluster => {
  const cluster = createFakeCluster({ objects: [...OBJECTS, buildSplitRoute(0, {})] });
  const send: Cluster['send'] = async (write, options) => {
    const answer = await cluster.send(write, options);
    return answer.kind === 'ok' && write.ref.kind === 'Deployment' && write.verb === 'patch'
      ? { kind: 'ok', value: mutate(answer.value) }
      : answer;
  };
  return { ...cluster, send };
};

const runDryRun = async (cluster: Cluster, template: KubeObject | null = null) => {
  const target = { ...resolveTargetOrThrow(OBJECTS), routes: [SPLIT_ROUTE_REF] };
  const spec = template === null ? null : (template['spec'] as { template: never }).template;
  const plan = buildSplitRoutePlan({ target: { ...target, template: spec } });
  const refs = [
    ...deploymentWorkload.listReads(plan.target, true),
    ...deploymentWorkload.discoveryReads(buildCheckoutWorkloadRequest()),
  ];
  const read = await readObjects(cluster, [...refs, SPLIT_ROUTE_REF], createUnabortedSignal());
  if (read.kind === 'failed') throw new Error(read.what);
  return dryRunPlannedWrites({ ...ADAPTERS, cluster, cache: read.cache, plan }, createUnabortedSignal());
};

describe('dry run with a mutating admission webhook', () => {
  const rewriteToMirror = (object: KubeObject) => withImage(object, 'mirror.example/app:2');

  test('rejects a release if admission rewrites the image that promotion would write', async () => {
    const [finding, ...others] = await runDryRun(createMutatingCluster(rewriteToMirror));

    expect(others).toEqual([]);
    expect(finding).toMatchObject({
      rule: 'admission-rewrites-template',
      severity: 'error',
      code: 'refused-by-cluster',
      where: 'Deployment shop/checkout',
    });
  });

  test('reports admission that adds to the released pod template', async () => {
    const injectAnnotation = (object: KubeObject) =>
      withImage(object, 'app:0', { metadata: { labels: LABELS, annotations: { injected: 'yes' } } });

    expect(await runDryRun(createMutatingCluster(injectAnnotation), withImage(STABLE, 'app:0'))).toHaveLength(1);
  });

  test('ignores admission changes outside the pod template', async () => {
    const addLabel = (object: KubeObject) => ({ ...object, metadata: { ...object.metadata, labels: { team: 'a' } } });

    expect(await runDryRun(createMutatingCluster(addLabel))).toEqual([]);
    expect(await runDryRun(createMutatingCluster(addLabel), withImage(STABLE, 'app:0'))).toEqual([]);
  });
});

describe('a route that keeps its weights in an annotation', () => {
  test('passes the dry run on an Ingress without annotations, because the fencing tokens are added first', async () => {
    const ingress: KubeObject = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'checkout', namespace: 'shop' },
      spec: {
        ingressClassName: 'skipper',
        rules: [{ http: { paths: [{ path: '/', backend: { service: { name: 'checkout', port: { number: 80 } } } }] } }],
      },
    };
    const ref = {
      apiVersion: ingress.apiVersion,
      kind: 'Ingress',
      plural: 'ingresses',
      namespace: 'shop',
      name: 'checkout',
    };
    const cluster = createFakeCluster({ objects: [...OBJECTS, ingress] });
    const target = { ...resolveTargetOrThrow(OBJECTS), routes: [ref] };
    const read = await readObjects(
      cluster,
      [...deploymentWorkload.listReads(target, true), ref],
      createUnabortedSignal(),
    );
    if (read.kind === 'failed') throw new Error(read.what);
    const plan = { ...buildSplitRoutePlan(), target, originalRoutes: skipperRouter.recordOriginal(read.cache, target) };

    expect(
      await dryRunPlannedWrites(
        { ...ADAPTERS, cluster, router: skipperRouter, cache: read.cache, plan },
        createUnabortedSignal(),
      ),
    ).toEqual([]);
  });
});

describe('listWrittenFields', () => {
  const buildPatch = (...body: readonly object[]): WriteRequest => ({
    verb: 'patch',
    ref: SPLIT_ROUTE_REF,
    contentType: 'application/json-patch+json',
    body: body as never,
  });

  test('lists only the changed fields of a pod template that is replaced whole', () => {
    const value = { spec: { containers: [{ name: 'app', image: 'app:1', env: [{ name: 'A', value: 'secret' }] }] } };
    const next = { spec: { containers: [{ name: 'app', image: 'app:2', env: [{ name: 'A', value: 'other' }] }] } };

    const fields = listWrittenFields(
      buildPatch({ op: 'test', path: '/spec/template', value }, { op: 'add', path: '/spec/template', value: next }),
    );

    expect(fields).toEqual([
      'spec.template.spec.containers[app].env[A].value',
      'spec.template.spec.containers[app].image',
    ]);
  });

  test('lists 20 changed fields, and counts the rest', () => {
    const value = Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`a${index + 10}`, index]));

    const fields = listWrittenFields(
      buildPatch({ op: 'test', path: '/spec/template', value }, { op: 'add', path: '/spec/template', value: {} }),
    );

    expect(fields).toHaveLength(21);
    expect(fields.at(-1)).toBe('spec.template (10 more fields)');
  });

  test("includes stable's image update in the planned writes", async () => {
    const cluster = createFakeCluster({ objects: [...OBJECTS, buildSplitRoute(0, {})] });
    const target = { ...resolveTargetOrThrow(OBJECTS), routes: [SPLIT_ROUTE_REF] };
    const read = await readObjects(
      cluster,
      [...deploymentWorkload.listReads(target, true), SPLIT_ROUTE_REF],
      createUnabortedSignal(),
    );
    if (read.kind === 'failed') throw new Error(read.what);

    const { requests } = buildPlannedWrites({
      ...ADAPTERS,
      cluster,
      cache: read.cache,
      plan: buildSplitRoutePlan({ target }),
    });

    expect(requests.flatMap(listWrittenFields)).toContain('spec.template.spec.containers[0].image');
  });
});

test('points at the admission webhooks of a kind if only its writes time out', async () => {
  const cluster = createMutatingCluster((object) => object);
  const send: Cluster['send'] = async (write, options) =>
    write.ref.kind === 'Service' ? { kind: 'unreachable', message: 'timed out' } : cluster.send(write, options);

  expect(await runDryRun({ ...cluster, send })).toMatchObject([
    { rule: 'api-unreachable', advice: expect.stringContaining('webhooks for services') },
  ]);
});
