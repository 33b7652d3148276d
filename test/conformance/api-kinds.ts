import { beforeAll, expect, test } from 'vitest';
import type { ApiClient, ApiReply } from './api-client.ts';
import { buildFailureStatus, buildMinimalDeployment, buildMinimalHttpRoute, getBodyField } from './api-client.ts';

interface KindTestContext {
  client: ApiClient;
  deployments: string;
  routes: string;
  services: string;
  leases: string;
}

const getGeneration = ({ body }: ApiReply): unknown => getBodyField(body, 'metadata', 'generation');

const defineDeploymentTests = (context: KindTestContext): void => {
  const create = (name: string, spec: object = {}, query = ''): Promise<ApiReply> =>
    context.client.post(`${context.deployments}${query}`, buildMinimalDeployment(name, { replicas: 0, ...spec }));
  const patch = (name: string, body: object, query = ''): Promise<ApiReply> =>
    context.client.mergePatch(`${context.deployments}/${name}${query}`, body);

  test('fills in the defaults of a Deployment', async () => {
    const { body } = await context.client.post(context.deployments, buildMinimalDeployment('defaults'));

    expect(getGeneration({ body } as ApiReply)).toBe(1);
    expect(getBodyField(body, 'spec')).toMatchObject({
      replicas: 1,
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '25%', maxSurge: '25%' } },
      revisionHistoryLimit: 10,
      progressDeadlineSeconds: 600,
    });
    expect(getBodyField(body, 'spec', 'template', 'spec')).toEqual({
      containers: [
        {
          name: 'app',
          image: 'registry.example/app:1',
          ports: [{ containerPort: 80, protocol: 'TCP' }],
          resources: {},
          terminationMessagePath: '/dev/termination-log',
          terminationMessagePolicy: 'File',
          imagePullPolicy: 'IfNotPresent',
        },
      ],
      restartPolicy: 'Always',
      terminationGracePeriodSeconds: 30,
      dnsPolicy: 'ClusterFirst',
      securityContext: {},
      schedulerName: 'default-scheduler',
    });
  });

  test("increments a Deployment's generation for annotation and spec changes, but not for labels", async () => {
    await create('generations');
    const labelled = await patch('generations', { metadata: { labels: { a: 'b' } } });
    const annotated = await patch('generations', { metadata: { annotations: { a: 'b' } } });
    const scaled = await patch('generations', { spec: { minReadySeconds: 1 } });

    expect([labelled, annotated, scaled].map(getGeneration)).toEqual([1, 2, 3]);
  });

  test('returns the next generation from a dry-run patch, without storing it', async () => {
    await create('dry-generation');
    const dryRun = await patch('dry-generation', { spec: { minReadySeconds: 1 } }, '?dryRun=All');

    expect(getGeneration(dryRun)).toBe(2);
    expect(getGeneration(await context.client.get(`${context.deployments}/dry-generation`))).toBe(1);
  });

  test("writes a Deployment's status only through the status subresource", async () => {
    await create('statuses');
    const ignored = await patch('statuses', { status: { replicas: 7 } });
    const written = await patch('statuses/status', { status: { collisionCount: 3 }, spec: { replicas: 9 } });

    expect(getBodyField(ignored.body, 'status', 'replicas')).not.toBe(7);
    expect(getBodyField(written.body, 'status', 'collisionCount')).toBe(3);
    expect(getBodyField(written.body, 'spec', 'replicas')).toBe(0);
    expect(getGeneration(written)).toBe(1);
  });

  test("rejects a change to a Deployment's selector as immutable", async () => {
    await create('selector');
    const labels = { app: 'selector', x: 'y' };
    const { body } = await patch('selector', {
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels } } },
    });

    const message = 'Invalid value: {"matchLabels":{"app":"selector","x":"y"}}: field is immutable';
    const causes = [{ reason: 'FieldValueInvalid', message, field: 'spec.selector' }];
    const details = { name: 'selector', group: 'apps', kind: 'Deployment', causes };
    expect(body).toEqual(
      buildFailureStatus(422, 'Invalid', `Deployment.apps "selector" is invalid: spec.selector: ${message}`, details),
    );
  });

  test('rejects a selector that does not match the pod template, with a 422 and its cause', async () => {
    const { code, body } = await create('mismatch', { selector: { matchLabels: { app: 'other' } } });

    expect(code).toBe(422);
    expect(getBodyField(body, 'details', 'causes')).toEqual([
      {
        reason: 'FieldValueInvalid',
        message: 'Invalid value: {"app":"mismatch"}: `selector` does not match template `labels`',
        field: 'spec.template.metadata.labels',
      },
    ]);
  });

  test('rejects a negative replica count, and gives the cause', async () => {
    await create('negative');
    const { body } = await patch('negative', { spec: { replicas: -1 } });

    expect(getBodyField(body, 'details', 'causes', 0)).toEqual({
      reason: 'FieldValueInvalid',
      message: 'Invalid value: -1: must be greater than or equal to 0',
      field: 'spec.replicas',
    });
  });

  test('rejects an unknown field under strict validation, with 400 on create and 422 on patch', async () => {
    const created = await create('strict', { bogus: 1 }, '?fieldValidation=Strict');
    await create('strict-patch');
    const patched = await patch('strict-patch', { spec: { bogus: 1 } }, '?fieldValidation=Strict');

    const message =
      'Deployment in version "v1" cannot be handled as a Deployment: strict decoding error: unknown field "spec.bogus"';
    expect(created.body).toEqual(buildFailureStatus(400, 'BadRequest', message));
    expect(patched.code).toBe(422);
    expect(getBodyField(patched.body, 'message')).toMatch(/strict decoding error: unknown field "spec.bogus"$/);
    expect(getBodyField(patched.body, 'details', 'causes', 0, 'field')).toBe('patch');
  });

  test("changes a Deployment's replicas through the scale subresource", async () => {
    await create('scale');
    const { body } = await context.client.mergePatch(`${context.deployments}/scale/scale`, { spec: { replicas: 2 } });

    expect(body).toMatchObject({ kind: 'Scale', apiVersion: 'autoscaling/v1', spec: { replicas: 2 } });
    expect(getBodyField((await context.client.get(`${context.deployments}/scale`)).body, 'spec', 'replicas')).toBe(2);
  });

  test('returns the Deployment with its finalizer from a foreground deletion', async () => {
    await create('foreground');
    const options = { propagationPolicy: 'Foreground' };
    const { body } = await context.client.delete(`${context.deployments}/foreground`, options);

    expect(getBodyField(body, 'kind')).toBe('Deployment');
    expect(getBodyField(body, 'metadata', 'finalizers')).toEqual(['foregroundDeletion']);
    expect(getGeneration({ body } as ApiReply)).toBe(2);
  });
};

const defineHttpRouteTests = (context: KindTestContext): void => {
  const create = (
    name: string,
    rules: object[] = [{ backendRefs: [{ name: 'stable', port: 80 }] }],
  ): Promise<ApiReply> => context.client.post(context.routes, buildMinimalHttpRoute(name, rules));
  const patch = (name: string, operations: object[], query = ''): Promise<ApiReply> =>
    context.client.jsonPatch(`${context.routes}/${name}${query}`, operations);
  const weightPath = '/spec/rules/0/backendRefs/0/weight';

  test('fills in the defaults of an HTTPRoute', async () => {
    const { body } = await create('defaults');

    expect(getGeneration({ body } as ApiReply)).toBe(1);
    expect(getBodyField(body, 'spec')).toEqual({
      parentRefs: [{ group: 'gateway.networking.k8s.io', kind: 'Gateway', name: 'nowhere' }],
      rules: [
        {
          backendRefs: [{ group: '', kind: 'Service', name: 'stable', port: 80, weight: 1 }],
          matches: [{ path: { type: 'PathPrefix', value: '/' } }],
        },
      ],
    });
  });

  test('changes two HTTPRoute weights in one JSON Patch guarded by `test` operations', async () => {
    const { body: before } = await create('weights');
    const { code, body } = await patch('weights', [
      { op: 'test', path: '/metadata/uid', value: getBodyField(before, 'metadata', 'uid') },
      { op: 'test', path: '/metadata/generation', value: 1 },
      { op: 'test', path: '/spec/rules/0/backendRefs/0/name', value: 'stable' },
      { op: 'replace', path: weightPath, value: 95 },
      { op: 'add', path: '/spec/rules/0/backendRefs/-', value: { name: 'canary', port: 80, weight: 5 } },
    ]);

    expect(code).toBe(200);
    expect(getGeneration({ body } as ApiReply)).toBe(2);
    expect(getBodyField(body, 'spec', 'rules', 0, 'backendRefs')).toEqual([
      { group: '', kind: 'Service', name: 'stable', port: 80, weight: 95 },
      { group: '', kind: 'Service', name: 'canary', port: 80, weight: 5 },
    ]);
  });

  test('rejects a JSON Patch that tests for an outdated generation', async () => {
    await create('moved');
    await patch('moved', [{ op: 'replace', path: weightPath, value: 2 }]);
    const { body } = await patch('moved', [{ op: 'test', path: '/metadata/generation', value: 1 }]);

    expect(body).toEqual(
      buildFailureStatus(422, 'Invalid', 'the server rejected our request due to an error in our request', {}),
    );
  });

  test("keeps an HTTPRoute's generation when its annotations and labels change", async () => {
    await create('annotated');
    const { body } = await context.client.mergePatch(`${context.routes}/annotated`, {
      metadata: { annotations: { a: 'b' }, labels: { a: 'b' } },
    });

    expect(getGeneration({ body } as ApiReply)).toBe(1);
  });

  test('rejects an HTTPRoute weight above 1,000,000, and gives the cause', async () => {
    await create('heavy');
    const { body } = await patch('heavy', [{ op: 'replace', path: weightPath, value: 2_000_000 }]);

    const field = 'spec.rules[0].backendRefs[0].weight';
    const message = `Invalid value: 2000000: ${field} in body should be less than or equal to 1000000`;
    expect(getBodyField(body, 'details', 'causes')).toEqual([{ reason: 'FieldValueInvalid', message, field }]);
  });

  test('rejects an HTTPRoute weight that is a string, and gives the cause', async () => {
    await create('text');
    const { body } = await patch('text', [{ op: 'replace', path: weightPath, value: '5' }]);

    expect(getBodyField(body, 'details', 'causes', 0)).toMatchObject({
      reason: 'FieldValueTypeInvalid',
      field: 'spec.rules[0].backendRefs[0].weight',
    });
  });

  test('rejects an unknown backendRef field under strict validation', async () => {
    await create('strict');
    const operations = [{ op: 'add', path: '/spec/rules/0/backendRefs/0/weigth', value: 1 }];
    const { code, body } = await patch('strict', operations, '?fieldValidation=Strict');

    expect(code).toBe(422);
    expect(getBodyField(body, 'message')).toMatch(
      /strict decoding error: unknown field "spec.rules\[0\].backendRefs\[0\].weigth"$/,
    );
  });

  test('rejects a custom resource without a `kind` with a 400', async () => {
    const { code, body } = await context.client.post(context.routes, { metadata: { name: 'kindless' } });

    expect(code).toBe(400);
    expect(getBodyField(body, 'message')).toMatch(/^the object provided is unrecognized \(must be of type HTTPRoute\)/);
  });

  test('serves a v1 HTTPRoute as v1beta1 too', async () => {
    await create('older');
    const { body } = await context.client.get(`${context.routes.replace('/v1/', '/v1beta1/')}/older`);

    expect(getBodyField(body, 'apiVersion')).toBe('gateway.networking.k8s.io/v1beta1');
  });
};

const defineServiceLeaseJobAndPodTests = (context: KindTestContext): void => {
  test('fills in the defaults of a Service, and returns the Service when it is deleted', async () => {
    const spec = { selector: { app: 'x' }, ports: [{ port: 80 }] };
    const { body } = await context.client.post(context.services, { metadata: { name: 'plain' }, spec });
    const deleted = await context.client.delete(`${context.services}/plain`, { propagationPolicy: 'Background' });

    expect(getBodyField(body, 'spec')).toMatchObject({
      type: 'ClusterIP',
      sessionAffinity: 'None',
      selector: { app: 'x' },
    });
    expect(getBodyField(body, 'spec', 'ports')).toEqual([{ protocol: 'TCP', port: 80, targetPort: 80 }]);
    expect(getBodyField(body, 'spec', 'clusterIP')).toMatch(/^10\.96\./);
    expect(getBodyField(deleted.body, 'kind')).toBe('Service');
  });

  test('requires port names on a Service with several ports', async () => {
    const spec = { ports: [{ port: 80 }, { name: 'b', port: 81 }] };
    const { body } = await context.client.post(context.services, { metadata: { name: 'ports' }, spec });

    expect(getBodyField(body, 'details', 'causes')).toEqual([
      { reason: 'FieldValueRequired', message: 'Required value', field: 'spec.ports[0].name' },
    ]);
  });

  test('rejects a Service name longer than 63 characters with a 422', async () => {
    const name = 'a'.repeat(64);
    const { code, body } = await context.client.post(context.services, {
      metadata: { name },
      spec: { ports: [{ port: 80 }] },
    });

    expect(code).toBe(422);
    expect(getBodyField(body, 'details', 'causes', 0, 'field')).toBe('metadata.name');
  });

  test("stores a Lease's renewTime to the microsecond, and rejects a duration of 0", async () => {
    const spec = { holderIdentity: 'me', leaseDurationSeconds: 30, renewTime: '2026-11-21T13:31:21.123456Z' };
    const { code, body } = await context.client.post(context.leases, { metadata: { name: 'lease' }, spec });
    const empty = await context.client.post(context.leases, {
      metadata: { name: 'empty' },
      spec: { leaseDurationSeconds: 0 },
    });

    expect(code).toBe(201);
    expect(getBodyField(body, 'spec')).toEqual(spec);
    expect(getBodyField(empty.body, 'details', 'causes', 0, 'field')).toBe('spec.leaseDurationSeconds');
  });

  const buildJob = (name: string, spec: object = {}): object => ({
    metadata: { name },
    spec: { template: { spec: { containers: [{ name: 'c', image: 'registry.example/app:1' }], ...spec } } },
  });

  test('requires a restartPolicy on a Job, and rejects changes to its pod template', async () => {
    const jobs = `/apis/batch/v1/namespaces/${context.client.namespace}/jobs`;
    const withoutRestartPolicy = await context.client.post(jobs, buildJob('unsaid'));
    const created = await context.client.post(jobs, buildJob('said', { restartPolicy: 'OnFailure' }));
    const changed = await context.client.mergePatch(`${jobs}/said`, {
      spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } },
    });

    expect(withoutRestartPolicy.code).toBe(422);
    expect(getBodyField(withoutRestartPolicy.body, 'details', 'causes')).toEqual([
      {
        reason: 'FieldValueRequired',
        message: 'Required value: valid values: "OnFailure", "Never"',
        field: 'spec.template.spec.restartPolicy',
      },
    ]);
    expect(getBodyField(created.body, 'spec')).toMatchObject({
      parallelism: 1,
      completions: 1,
      backoffLimit: 6,
      suspend: false,
    });
    expect([changed.code, getBodyField(changed.body, 'details', 'causes', 0, 'field')]).toEqual([422, 'spec.template']);
    expect((await context.client.delete(`${jobs}/said`, { propagationPolicy: 'Background' })).code).toBe(200);
  });

  test('accepts a dry-run Pod without creating it', async () => {
    const path = `/api/v1/namespaces/${context.client.namespace}/pods`;
    const spec = { automountServiceAccountToken: false, containers: [{ name: 'c', image: 'registry.example/app:1' }] };
    const { code } = await context.client.post(`${path}?dryRun=All`, { metadata: { name: 'dry-pod' }, spec });

    expect(code).toBe(201);
    expect((await context.client.get(`${path}/dry-pod`)).code).toBe(404);
  });
};

export const defineApiKindTests = (connect: () => Promise<ApiClient>): void => {
  const context = {} as KindTestContext;
  beforeAll(async () => {
    context.client = await connect();
    const { namespace } = context.client;
    context.deployments = `/apis/apps/v1/namespaces/${namespace}/deployments`;
    context.routes = `/apis/gateway.networking.k8s.io/v1/namespaces/${namespace}/httproutes`;
    context.services = `/api/v1/namespaces/${namespace}/services`;
    context.leases = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
  });
  defineDeploymentTests(context);
  defineHttpRouteTests(context);
  defineServiceLeaseJobAndPodTests(context);
};
