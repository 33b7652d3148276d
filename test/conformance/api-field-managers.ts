import { beforeAll, expect, test } from 'vitest';
import type { ApiClient, ApiReply } from './api-client.ts';
import { buildMinimalDeployment, buildMinimalHttpRoute, getBodyField } from './api-client.ts';

interface Entry {
  readonly manager: string;
  readonly subresource?: string;
  readonly fieldsV1: object;
}

const readFieldsByManager = ({ body }: ApiReply): Record<string, object> => {
  const entries = (getBodyField(body, 'metadata', 'managedFields') ?? []) as readonly Entry[];
  return Object.fromEntries(
    entries.filter(({ subresource }) => !subresource).map(({ manager, fieldsV1 }) => [manager, fieldsV1]),
  );
};

const TEAM_ENTRY = { manager: 'team', operation: 'Apply', apiVersion: 'v1', fieldsType: 'FieldsV1' };
const BOTH_KEYS = { 'f:data': { '.': {}, 'f:a': {}, 'f:b': {} } };
const KEY_A = { 'f:data': { 'f:a': {} } };

export const defineApiFieldManagerTests = (connect: () => Promise<ApiClient>): void => {
  let client: ApiClient;
  beforeAll(async () => {
    client = await connect();
  });
  const createAsTeam = async (group: string, plural: string, object: object) => {
    const path = `${group}/namespaces/${client.namespace}/${plural}`;
    const { body } = await client.post(`${path}?fieldManager=team`, object);
    const url = `${path}/${String(getBodyField(body, 'metadata', 'name'))}?fieldManager=other`;
    return async (path: string, value: unknown) =>
      readFieldsByManager(await client.jsonPatch(url, [{ op: value === null ? 'remove' : 'add', path, value }]));
  };
  const createConfigMap = (name: string) =>
    createAsTeam('/api/v1', 'configmaps', { metadata: { name }, data: { a: '1', b: '1' } });

  test('keeps a field with its last writer after the value is restored', async () => {
    const patch = await createConfigMap('restored');

    expect(await patch('/data/a', '1')).toEqual({ team: BOTH_KEYS });
    await patch('/data/a', '2');
    expect(await patch('/data/a', '1')).toEqual({ team: { 'f:data': { '.': {}, 'f:b': {} } }, other: KEY_A });
  });

  test('forgets a removed field, and a manager without fields', async () => {
    const patch = await createConfigMap('removed');
    await patch('/data/a', '2');

    expect(await patch('/data/a', null)).toEqual({ team: { 'f:data': { '.': {}, 'f:b': {} } } });
    expect(await patch('/data/b', '2')).toEqual({ team: { 'f:data': {} }, other: { 'f:data': { 'f:b': {} } } });
  });

  test('stores a valid list of managers, and silently ignores an invalid one', async () => {
    const patch = await createConfigMap('set');
    const entry = { ...TEAM_ENTRY, fieldsV1: KEY_A };

    expect(await patch('/metadata/managedFields', [{ ...entry, fieldsType: undefined }])).toEqual({ team: BOTH_KEYS });
    expect(await patch('/metadata/managedFields', [entry])).toEqual({ team: KEY_A });
  });

  test('stops tracking an object whose list of managers is empty', async () => {
    const patch = await createConfigMap('reset');

    expect(await patch('/metadata/managedFields', [])).toEqual({});
    expect(await patch('/data/a', '2')).toEqual({});
  });

  test("gives all of an HTTPRoute's rules to the writer of one weight", async () => {
    const route = buildMinimalHttpRoute('atomic', [{ backendRefs: [{ name: 'stable', port: 80 }] }]);
    const patch = await createAsTeam('/apis/gateway.networking.k8s.io/v1', 'httproutes', route);

    expect(await patch('/spec/rules/0/backendRefs/0/weight', 5)).toEqual({
      team: { 'f:spec': { '.': {}, 'f:parentRefs': {} } },
      other: { 'f:spec': { 'f:rules': {} } },
    });
  });

  test("gives a Service's whole selector to the writer of one label", async () => {
    const service = { metadata: { name: 'atomic' }, spec: { selector: { app: 'a' }, ports: [{ port: 80 }] } };
    const patch = await createAsTeam('/api/v1', 'services', service);

    expect((await patch('/spec/selector/track', 'b'))['other']).toEqual({ 'f:spec': { 'f:selector': {} } });
  });

  test("gives only the image to the writer of a container's image", async () => {
    const patch = await createAsTeam('/apis/apps/v1', 'deployments', buildMinimalDeployment('keyed'));

    expect((await patch('/spec/template/spec/containers/0/image', 'registry.example/app:2'))['other']).toEqual({
      'f:spec': { 'f:template': { 'f:spec': { 'f:containers': { 'k:{"name":"app"}': { 'f:image': {} } } } } },
    });
  });
};
