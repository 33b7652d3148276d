import { beforeAll, expect, test } from 'vitest';
import type { ApiClient, JsonTree } from './api-client.ts';
import { buildMinimalHttpRoute, getBodyField } from './api-client.ts';

interface ListTestContext {
  client: ApiClient;
  path: string;
}

const listItemNames = (body: JsonTree): unknown[] => {
  const items = getBodyField(body, 'items');
  return Array.isArray(items) ? items.map((item) => getBodyField(item, 'metadata', 'name')) : [];
};

const listEventTypesAndNames = (events: readonly JsonTree[]): unknown[] =>
  events
    .filter((event) => getBodyField(event, 'type') !== 'BOOKMARK')
    .map((event) => [getBodyField(event, 'type'), getBodyField(event, 'object', 'metadata', 'name')]);

const defineSelectorTests = (context: ListTestContext): void => {
  const listNamesBySelector = async (query: string): Promise<unknown[]> =>
    listItemNames((await context.client.get(`${context.path}?labelSelector=${encodeURIComponent(query)}`)).body);

  test.each([
    ['set=list', ['one', 'three', 'two']],
    ['set=list,app=a', ['one']],
    ['set==list,app!=a', ['three', 'two']],
    ['set=list,app in (a,b)', ['one', 'two']],
    ['set=list,app in (a, b),tier', ['two']],
    ['set=list,app notin (a,b)', ['three']],
    ['set=list,!tier', ['one', 'three']],
    ['set=none', []],
  ])('the label selector %s matches %j', async (query, names) => {
    expect(await listNamesBySelector(query)).toEqual(names);
  });

  test('rejects a malformed label selector with a 400', async () => {
    const { code, body } = await context.client.get(`${context.path}?labelSelector=${encodeURIComponent('a in (')}`);

    expect(code).toBe(400);
    expect(body).toMatchObject({ kind: 'Status', reason: 'BadRequest', code: 400 });
  });

  test('selects one object with a field selector on metadata.name', async () => {
    const { body } = await context.client.get(`${context.path}?fieldSelector=metadata.name%3Dtwo`);

    expect(listItemNames(body)).toEqual(['two']);
  });

  test('rejects an unsupported field selector with a 400', async () => {
    expect((await context.client.get(`${context.path}?fieldSelector=data.x%3D1`)).code).toBe(400);
  });
};

const defineListTests = (context: ListTestContext): void => {
  test('returns a ConfigMap list with a resourceVersion, and its items without `kind`', async () => {
    const { body } = await context.client.get(`${context.path}?labelSelector=set%3Dlist`);

    expect(body).toMatchObject({ kind: 'ConfigMapList', apiVersion: 'v1' });
    expect(getBodyField(body, 'metadata', 'resourceVersion')).toMatch(/^\d+$/);
    expect(getBodyField(body, 'items', 0, 'kind')).toBeUndefined();
  });

  test('includes `kind` in the items of a custom resource list', async () => {
    const routesPath = `/apis/gateway.networking.k8s.io/v1/namespaces/${context.client.namespace}/httproutes`;
    await context.client.post(
      routesPath,
      buildMinimalHttpRoute('listed', [{ backendRefs: [{ name: 'stable', port: 80 }] }]),
    );
    const { body } = await context.client.get(`${routesPath}?fieldSelector=metadata.name%3Dlisted`);

    expect(getBodyField(body, 'kind')).toBe('HTTPRouteList');
    expect(getBodyField(body, 'items', 0)).toMatchObject({
      kind: 'HTTPRoute',
      apiVersion: 'gateway.networking.k8s.io/v1',
    });
  });

  test('paginates a list with `limit` and `continue`', async () => {
    const first = await context.client.get(`${context.path}?labelSelector=set%3Dlist&limit=2`);
    const token = encodeURIComponent(String(getBodyField(first.body, 'metadata', 'continue')));
    const second = await context.client.get(`${context.path}?labelSelector=set%3Dlist&limit=2&continue=${token}`);

    expect(listItemNames(first.body)).toEqual(['one', 'three']);
    expect(listItemNames(second.body)).toEqual(['two']);
    expect(getBodyField(second.body, 'metadata', 'continue') ?? '').toBe('');
  });

  test('returns an empty list for a namespace that does not exist', async () => {
    const { code, body } = await context.client.get('/api/v1/namespaces/no-such/configmaps');

    expect([code, listItemNames(body)]).toEqual([200, []]);
  });
};

const defineWatchTests = (context: ListTestContext): void => {
  test("replays the events since a watch's resourceVersion, in order", async () => {
    const query = 'labelSelector=set%3Dwatch';
    const { body } = await context.client.get(`${context.path}?${query}`);
    const version = getBodyField(body, 'metadata', 'resourceVersion');
    await context.client.post(context.path, { metadata: { name: 'seen', labels: { set: 'watch' } } });
    await context.client.post(context.path, { metadata: { name: 'unseen', labels: { set: 'other' } } });
    await context.client.mergePatch(`${context.path}/seen`, { data: { k: 'v' } });
    await context.client.delete(`${context.path}/seen`);

    const watchPath = `${context.path}?watch=true&${query}&resourceVersion=${version}&timeoutSeconds=5`;
    const events = await context.client.watch(watchPath, (received) => received.length >= 3);

    expect(listEventTypesAndNames(events)).toEqual([
      ['ADDED', 'seen'],
      ['MODIFIED', 'seen'],
      ['DELETED', 'seen'],
    ]);
    expect(getBodyField(events[1], 'object')).toMatchObject({ kind: 'ConfigMap', apiVersion: 'v1', data: { k: 'v' } });
  });

  test("sends DELETED when an object stops matching a watch's selector, and ADDED when it matches again", async () => {
    const { body } = await context.client.post(context.path, { metadata: { name: 'moving', labels: { set: 'here' } } });
    const version = getBodyField(body, 'metadata', 'resourceVersion');
    await context.client.mergePatch(`${context.path}/moving`, { metadata: { labels: { set: 'there' } } });
    await context.client.mergePatch(`${context.path}/moving`, { metadata: { labels: { set: 'here' } } });

    const watchPath = `${context.path}?watch=true&labelSelector=set%3Dhere&resourceVersion=${version}&timeoutSeconds=5`;
    const events = await context.client.watch(watchPath, (received) => received.length >= 2);

    expect(listEventTypesAndNames(events)).toEqual([
      ['DELETED', 'moving'],
      ['ADDED', 'moving'],
    ]);
  });

  test('starts a watch without a resourceVersion with ADDED events for the existing objects', async () => {
    const watchPath = `${context.path}?watch=true&labelSelector=set%3Dlist&timeoutSeconds=5`;
    const events = await context.client.watch(watchPath, (received) => received.length >= 3);

    expect(listEventTypesAndNames(events).toSorted()).toEqual([
      ['ADDED', 'one'],
      ['ADDED', 'three'],
      ['ADDED', 'two'],
    ]);
  });

  test('ends a watch after its timeoutSeconds', async () => {
    const watchPath = `${context.path}?watch=true&labelSelector=set%3Dnobody&timeoutSeconds=1`;

    expect(listEventTypesAndNames(await context.client.watch(watchPath, () => false, 20_000))).toEqual([]);
  });
};

export const defineApiListAndWatchTests = (connect: () => Promise<ApiClient>): void => {
  const context = {} as ListTestContext;
  beforeAll(async () => {
    context.client = await connect();
    context.path = `/api/v1/namespaces/${context.client.namespace}/configmaps`;
    const labels = { one: { app: 'a' }, two: { app: 'b', tier: 'web' }, three: {} };
    for (const [name, extraLabels] of Object.entries(labels))
      await context.client.post(context.path, { metadata: { name, labels: { set: 'list', ...extraLabels } } });
  });
  defineSelectorTests(context);
  defineListTests(context);
  defineWatchTests(context);
};
