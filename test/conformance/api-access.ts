import { beforeAll, expect, test } from 'vitest';
import type { ApiClient } from './api-client.ts';
import { buildFailureStatus, getBodyField } from './api-client.ts';

interface AccessTestContext {
  client: ApiClient;
}

const defineAuthTests = (context: AccessTestContext): void => {
  test('responds with 401 to an unknown token', async () => {
    const path = `/api/v1/namespaces/${context.client.namespace}/configmaps`;
    const { body } = await context.client.get(path, { authorization: 'Bearer nobody' });

    expect(body).toEqual(buildFailureStatus(401, 'Unauthorized', 'Unauthorized'));
  });

  test.each([
    [
      '/api/v1/namespaces/NS/configmaps',
      'configmaps',
      'list resource "configmaps" in API group ""',
      { kind: 'configmaps' },
    ],
    [
      '/api/v1/namespaces/NS/configmaps?watch=true',
      'configmaps',
      'watch resource "configmaps" in API group ""',
      { kind: 'configmaps' },
    ],
    [
      '/api/v1/namespaces/NS/configmaps/a',
      'configmaps "a"',
      'get resource "configmaps" in API group ""',
      { name: 'a', kind: 'configmaps' },
    ],
    [
      '/apis/apps/v1/namespaces/NS/deployments/a',
      'deployments.apps "a"',
      'get resource "deployments" in API group "apps"',
      { name: 'a', group: 'apps', kind: 'deployments' },
    ],
    [
      '/apis/apps/v1/namespaces/NS/deployments/a/scale',
      'deployments.apps "a"',
      'get resource "deployments/scale" in API group "apps"',
      { name: 'a', group: 'apps', kind: 'deployments' },
    ],
    [
      '/api/v1/namespaces/NS/services/http:p:9090/proxy/x',
      'services "http:p:9090"',
      'get resource "services/proxy" in API group ""',
      { name: 'http:p:9090', kind: 'services' },
    ],
  ])(
    'denies an anonymous GET of %s with a 403 that names verb, resource and namespace',
    async (path, subject, deniedAction, details) => {
      const { namespace } = context.client;
      const { body } = await context.client.get(path.replace('NS', namespace), {});

      const message = `${subject} is forbidden: User "system:anonymous" cannot ${deniedAction} in the namespace "${namespace}"`;
      expect(body).toEqual(buildFailureStatus(403, 'Forbidden', message, details));
    },
  );

  test('names the cluster scope in the 403 for a cluster-wide list', async () => {
    const { body } = await context.client.get('/apis/apps/v1/deployments', {});

    const message =
      'deployments.apps is forbidden: User "system:anonymous" cannot list resource "deployments" in API group "apps" at the cluster scope';
    expect(body).toEqual(buildFailureStatus(403, 'Forbidden', message, { group: 'apps', kind: 'deployments' }));
  });

  test('answers a SelfSubjectAccessReview for the calling user', async () => {
    const resourceAttributes = {
      verb: 'patch',
      group: 'apps',
      resource: 'deployments',
      namespace: context.client.namespace,
    };
    const { code, body } = await context.client.post('/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SelfSubjectAccessReview',
      spec: { resourceAttributes },
    });

    expect(code).toBe(201);
    expect(getBodyField(body, 'kind')).toBe('SelfSubjectAccessReview');
    expect(getBodyField(body, 'spec', 'resourceAttributes')).toEqual(resourceAttributes);
    expect(getBodyField(body, 'status', 'allowed')).toBe(true);
  });
};

const defineDiscoveryAndNotFoundTests = (context: AccessTestContext): void => {
  const getPath = (path: string): Promise<{ code: number; contentType: string; body: unknown }> =>
    context.client.get(path);

  test('serves /readyz and /version without credentials', async () => {
    const ready = await context.client.get('/readyz', {});
    const version = await context.client.get('/version', {});

    expect([ready.code, ready.text]).toEqual([200, 'ok']);
    expect(getBodyField(version.body, 'gitVersion')).toMatch(/^v\d+\.\d+/);
  });

  test('responds with a 404 Status for an unknown resource of a known API group', async () => {
    const { body } = await getPath('/apis/apps/v1/namespaces/x/bogus/y');

    expect(body).toEqual(buildFailureStatus(404, 'NotFound', 'the server could not find the requested resource', {}));
  });

  test.each([
    '/apis/bogus.io/v1',
    '/apis/bogus.io',
    '/apis/bogus.io/v1/namespaces/x/bogus/y',
    '/apis/gateway.networking.k8s.io/v1/namespaces/x/bogus',
  ])('responds with a plain-text 404 at %s', async (path) => {
    const { code, contentType } = await getPath(path);

    expect([code, contentType]).toEqual([404, 'text/plain; charset=utf-8']);
  });

  test('lists API groups, versions and resources in discovery', async () => {
    const roots = await getPath('/api');
    const groups = getBodyField((await getPath('/apis')).body, 'groups') as { name: string }[];
    const group = await getPath('/apis/gateway.networking.k8s.io');
    const resources = getBodyField((await getPath('/apis/gateway.networking.k8s.io/v1')).body, 'resources') as object[];
    const core = getBodyField((await getPath('/api/v1')).body, 'resources') as object[];

    expect(getBodyField(roots.body, 'versions')).toEqual(['v1']);
    expect(groups.map(({ name }) => name)).toEqual(
      expect.arrayContaining(['apps', 'autoscaling', 'gateway.networking.k8s.io']),
    );
    expect(getBodyField(group.body, 'preferredVersion', 'version')).toBe('v1');
    expect(getBodyField(group.body, 'versions')).toContainEqual({
      groupVersion: 'gateway.networking.k8s.io/v1beta1',
      version: 'v1beta1',
    });
    expect(resources).toContainEqual(
      expect.objectContaining({ name: 'httproutes', kind: 'HTTPRoute', namespaced: true }),
    );
    expect(resources).toContainEqual(expect.objectContaining({ name: 'httproutes/status' }));
    expect(core).toContainEqual(expect.objectContaining({ name: 'services', kind: 'Service' }));
  });

  test('names the resource and API group in the 404 for a missing object', async () => {
    const { namespace } = context.client;
    const { body } = await getPath(`/apis/apps/v1/namespaces/${namespace}/deployments/none`);

    const details = { name: 'none', group: 'apps', kind: 'deployments' };
    expect(body).toEqual(buildFailureStatus(404, 'NotFound', 'deployments.apps "none" not found', details));
  });

  test('names the missing Service or Pod in the 404 for a proxy or log request', async () => {
    const { namespace } = context.client;
    const proxied = await getPath(`/api/v1/namespaces/${namespace}/services/none:9090/proxy/x`);
    const log = await getPath(`/api/v1/namespaces/${namespace}/pods/none/log`);

    expect(proxied.body).toEqual(
      buildFailureStatus(404, 'NotFound', 'services "none" not found', { name: 'none', kind: 'services' }),
    );
    expect(log.body).toEqual(
      buildFailureStatus(404, 'NotFound', 'pods "none" not found', { name: 'none', kind: 'pods' }),
    );
  });
};

export const defineApiAccessTests = (connect: () => Promise<ApiClient>): void => {
  const context = {} as AccessTestContext;
  beforeAll(async () => {
    context.client = await connect();
  });
  defineAuthTests(context);
  defineDiscoveryAndNotFoundTests(context);
};
