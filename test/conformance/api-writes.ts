import { beforeAll, expect, test } from 'vitest';
import type { ApiClient, ApiReply } from './api-client.ts';
import { buildFailureStatus, getBodyField } from './api-client.ts';

const PATCH_REJECTED_STATUS = buildFailureStatus(
  422,
  'Invalid',
  'the server rejected our request due to an error in our request',
  {},
);
const INVALID_SUBDOMAIN_MESSAGE = /a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters/;

interface WriteTestContext {
  client: ApiClient;
  path: string;
}

const defineCreateTests = (context: WriteTestContext): void => {
  const create = (body: object, query = ''): Promise<ApiReply> => context.client.post(`${context.path}${query}`, body);

  test('responds to a create with 201 and the server-set uid, resourceVersion and creationTimestamp', async () => {
    const { code, body } = await create({ metadata: { name: 'new', labels: { a: 'b' } }, data: { k: 'v' } });

    expect(code).toBe(201);
    expect(body).toMatchObject({ apiVersion: 'v1', kind: 'ConfigMap', data: { k: 'v' } });
    expect(getBodyField(body, 'metadata')).toMatchObject({
      name: 'new',
      namespace: context.client.namespace,
      labels: { a: 'b' },
    });
    expect(getBodyField(body, 'metadata', 'uid')).toMatch(/^[0-9a-f-]{36}$/);
    expect(getBodyField(body, 'metadata', 'resourceVersion')).toMatch(/^\d+$/);
    expect(getBodyField(body, 'metadata', 'creationTimestamp')).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/);
    expect(getBodyField(body, 'metadata', 'generation')).toBeUndefined();
  });

  test('responds with 409 AlreadyExists to the creation of an existing object', async () => {
    await create({ metadata: { name: 'twice' } });
    const { body } = await create({ metadata: { name: 'twice' } });

    const details = { name: 'twice', kind: 'configmaps' };
    expect(body).toEqual(buildFailureStatus(409, 'AlreadyExists', 'configmaps "twice" already exists', details));
  });

  test('appends five characters to a generateName', async () => {
    const { body } = await create({ metadata: { generateName: 'some-' } });

    expect(getBodyField(body, 'metadata', 'name')).toMatch(/^some-[a-z0-9]{5}$/);
  });

  test('rejects an invalid object name with a 422 and its cause', async () => {
    const { code, body } = await create({ metadata: { name: 'A_b' } });

    expect(code).toBe(422);
    expect(body).toMatchObject({ reason: 'Invalid', details: { name: 'A_b', kind: 'ConfigMap' } });
    expect(getBodyField(body, 'message')).toMatch(/^ConfigMap "A_b" is invalid: metadata.name: Invalid value: "A_b": /);
    expect(getBodyField(body, 'details', 'causes')).toEqual([
      {
        reason: 'FieldValueInvalid',
        field: 'metadata.name',
        message: expect.stringMatching(INVALID_SUBDOMAIN_MESSAGE),
      },
    ]);
  });

  test('rejects an object without a name, with a 422 and its cause', async () => {
    const { body } = await create({ metadata: {} });

    const message = 'Required value: name or generateName is required';
    const causes = [{ reason: 'FieldValueRequired', message, field: 'metadata.name' }];
    const details = { kind: 'ConfigMap', causes };
    expect(body).toEqual(
      buildFailureStatus(422, 'Invalid', `ConfigMap "" is invalid: metadata.name: ${message}`, details),
    );
  });

  test('rejects a label value longer than 63 characters, with a 422 and its cause', async () => {
    const value = 'a'.repeat(64);
    const { body } = await create({ metadata: { name: 'long', labels: { l: value } } });

    const message = `Invalid value: "${value}": must be no more than 63 characters`;
    const details = {
      name: 'long',
      kind: 'ConfigMap',
      causes: [{ reason: 'FieldValueInvalid', message, field: 'metadata.labels' }],
    };
    expect(body).toEqual(
      buildFailureStatus(422, 'Invalid', `ConfigMap "long" is invalid: metadata.labels: ${message}`, details),
    );
  });

  test("responds with the namespace's 404 to a create in a missing namespace", async () => {
    const { body } = await context.client.post('/api/v1/namespaces/no-such/configmaps', { metadata: { name: 'a' } });

    const details = { name: 'no-such', kind: 'namespaces' };
    expect(body).toEqual(buildFailureStatus(404, 'NotFound', 'namespaces "no-such" not found', details));
  });

  test('drops an unknown field by default, and rejects it under strict validation', async () => {
    const lenient = await create({ metadata: { name: 'lenient' }, bogus: 1 });
    const strict = await create({ metadata: { name: 'strict' }, bogus: 1 }, '?fieldValidation=Strict');

    expect(lenient.code).toBe(201);
    expect(getBodyField(lenient.body, 'bogus')).toBeUndefined();
    const message =
      'ConfigMap in version "v1" cannot be handled as a ConfigMap: strict decoding error: unknown field "bogus"';
    expect(strict.body).toEqual(buildFailureStatus(400, 'BadRequest', message));
  });

  test('responds to a dry-run create with 201, and stores nothing', async () => {
    const dryRun = await create({ metadata: { name: 'dry' } }, '?dryRun=All');

    expect(dryRun.code).toBe(201);
    expect(getBodyField(dryRun.body, 'metadata', 'uid')).toBeDefined();
    expect((await context.client.get(`${context.path}/dry`)).code).toBe(404);
  });

  test('responds with 409 to a dry-run create of an existing object', async () => {
    await create({ metadata: { name: 'there' } });

    expect((await create({ metadata: { name: 'there' } }, '?dryRun=All')).code).toBe(409);
  });
};

const defineJsonPatchTests = (context: WriteTestContext): void => {
  const createConfigMap = async (name: string): Promise<ApiReply> =>
    context.client.post(context.path, { metadata: { name, labels: { 'a/b': '1' } }, data: { k: 'v', list: '[]' } });
  const patch = (name: string, operations: unknown, query = ''): Promise<ApiReply> =>
    context.client.jsonPatch(`${context.path}/${name}${query}`, operations);

  test('applies a whole JSON Patch if its `test` operations pass', async () => {
    const { body: before } = await createConfigMap('patched');
    const { code, body } = await patch('patched', [
      { op: 'test', path: '/metadata/uid', value: getBodyField(before, 'metadata', 'uid') },
      { op: 'test', path: '/metadata/labels/a~1b', value: '1' },
      { op: 'test', path: '/metadata/annotations', value: null },
      { op: 'replace', path: '/data/k', value: 'w' },
      { op: 'add', path: '/data/new', value: 'x' },
      { op: 'remove', path: '/data/list' },
    ]);

    expect(code).toBe(200);
    expect(getBodyField(body, 'data')).toEqual({ k: 'w', new: 'x' });
    expect(getBodyField(body, 'metadata', 'resourceVersion')).not.toBe(
      getBodyField(before, 'metadata', 'resourceVersion'),
    );
  });

  test.each([
    ['a test with the wrong value', [{ op: 'test', path: '/data/k', value: 'other' }]],
    ['a test for null on a field that is set', [{ op: 'test', path: '/data/k', value: null }]],
    ['a test of a missing field', [{ op: 'test', path: '/data/nope', value: 'x' }]],
    ['a test below a missing parent', [{ op: 'test', path: '/metadata/annotations/x', value: null }]],
    ['a remove of a missing field', [{ op: 'remove', path: '/data/nope' }]],
    ['a replace of a missing item', [{ op: 'replace', path: '/metadata/labels/0/x', value: 'x' }]],
    ['an add below a missing parent', [{ op: 'add', path: '/metadata/annotations/x', value: '1' }]],
    ['an unknown operation', [{ op: 'bogus', path: '/data/k' }]],
  ])('rejects a JSON Patch with a 422 and changes nothing: %s', async (description, operations) => {
    const name = description.replaceAll(/[^a-z]+/gi, '-').toLowerCase();
    await createConfigMap(name);
    const { body } = await patch(name, [{ op: 'replace', path: '/data/list', value: 'changed' }, ...operations]);

    expect(body).toEqual(PATCH_REJECTED_STATUS);
    expect(getBodyField((await context.client.get(`${context.path}/${name}`)).body, 'data', 'list')).toBe('[]');
  });

  test('adds a missing member on a JSON Patch `replace`, so only `test` can guard a write', async () => {
    await createConfigMap('replacing');
    const { body } = await patch('replacing', [{ op: 'replace', path: '/data/nope', value: 'x' }]);

    expect(getBodyField(body, 'data', 'nope')).toBe('x');
  });

  test('returns the same 422 for a failed JSON Patch `test` in a dry run', async () => {
    await createConfigMap('dry-test');

    expect((await patch('dry-test', [{ op: 'test', path: '/data/k', value: 'x' }], '?dryRun=All')).body).toEqual(
      PATCH_REJECTED_STATUS,
    );
  });

  test('returns the patched object from a dry run, and keeps its resourceVersion', async () => {
    const { body: before } = await createConfigMap('dry-patch');
    const { body } = await patch('dry-patch', [{ op: 'replace', path: '/data/k', value: 'w' }], '?dryRun=All');
    const { body: after } = await context.client.get(`${context.path}/dry-patch`);

    expect(getBodyField(body, 'data', 'k')).toBe('w');
    expect(getBodyField(body, 'metadata', 'resourceVersion')).toBe(getBodyField(before, 'metadata', 'resourceVersion'));
    expect(after).toEqual(before);
  });

  test('keeps the resourceVersion after a patch that changes nothing', async () => {
    const { body: before } = await createConfigMap('same');
    const { body } = await patch('same', [{ op: 'replace', path: '/data/k', value: 'v' }]);

    expect(getBodyField(body, 'metadata', 'resourceVersion')).toBe(getBodyField(before, 'metadata', 'resourceVersion'));
  });

  test('responds with 404 to a patch of a missing object', async () => {
    const { body } = await patch('absent', [{ op: 'add', path: '/data/k', value: '1' }]);

    const details = { name: 'absent', kind: 'configmaps' };
    expect(body).toEqual(buildFailureStatus(404, 'NotFound', 'configmaps "absent" not found', details));
  });

  test('responds with 400 to a JSON Patch that is not an array, and with 415 to an unknown content type', async () => {
    await createConfigMap('odd');

    expect((await patch('odd', { data: {} })).code).toBe(400);
    expect((await context.client.patchAs('text/plain', `${context.path}/odd`, '[]')).code).toBe(415);
  });

  test('rejects an invalid `dryRun` value with a 422', async () => {
    await createConfigMap('half-dry');
    const { code, body } = await patch('half-dry', [], '?dryRun=Maybe');

    expect(code).toBe(422);
    expect(getBodyField(body, 'details', 'causes', 0, 'field')).toBe('dryRun');
  });
};

const defineMergePatchAndPutTests = (context: WriteTestContext): void => {
  const createConfigMap = (name: string): Promise<ApiReply> =>
    context.client.post(context.path, { metadata: { name, annotations: { x: '1', y: '2' } }, data: { k: 'v' } });
  const buildConflictStatus = (name: string): object =>
    buildFailureStatus(
      409,
      'Conflict',
      `Operation cannot be fulfilled on configmaps "${name}": the object has been modified; please apply your changes to the latest version and try again`,
      { name, kind: 'configmaps' },
    );

  test('keeps other keys in a merge patch, and removes a key set to null', async () => {
    await createConfigMap('merged');
    const { body } = await context.client.mergePatch(`${context.path}/merged`, {
      metadata: { annotations: { x: null, z: '3' } },
    });

    expect(getBodyField(body, 'metadata', 'annotations')).toEqual({ y: '2', z: '3' });
    expect(getBodyField(body, 'data')).toEqual({ k: 'v' });
  });

  test('responds with 409 Conflict to a stale resourceVersion in a merge patch or PUT', async () => {
    await createConfigMap('old');
    const stale = { metadata: { name: 'old', resourceVersion: '1' }, data: { k: 'w' } };

    expect((await context.client.mergePatch(`${context.path}/old`, stale)).body).toEqual(buildConflictStatus('old'));
    expect((await context.client.put(`${context.path}/old`, stale)).body).toEqual(buildConflictStatus('old'));
  });

  test('replaces the whole object on PUT, and keeps its uid', async () => {
    const { body: before } = await createConfigMap('replaced');
    const { code, body } = await context.client.put(`${context.path}/replaced`, {
      metadata: { name: 'replaced', resourceVersion: getBodyField(before, 'metadata', 'resourceVersion') },
      data: { other: '1' },
    });

    expect(code).toBe(200);
    expect(getBodyField(body, 'data')).toEqual({ other: '1' });
    expect(getBodyField(body, 'metadata', 'annotations')).toBeUndefined();
    expect(getBodyField(body, 'metadata', 'uid')).toBe(getBodyField(before, 'metadata', 'uid'));
  });

  test("rejects a PUT with a 400 if the object's name differs from the URL's", async () => {
    await createConfigMap('url');
    const message = 'the name of the object (other) does not match the name on the URL (url)';

    const { body } = await context.client.put(`${context.path}/url`, { metadata: { name: 'other' } });

    expect(body).toEqual(buildFailureStatus(400, 'BadRequest', message));
  });

  test("rejects a change to an object's uid", async () => {
    await createConfigMap('uid');
    const { code, body } = await context.client.mergePatch(`${context.path}/uid`, { metadata: { uid: 'other' } });

    expect(code).toBe(422);
    expect(getBodyField(body, 'details', 'causes', 0)).toEqual({
      reason: 'FieldValueInvalid',
      message: 'Invalid value: "other": field is immutable',
      field: 'metadata.uid',
    });
  });
};

const defineDeleteTests = (context: WriteTestContext): void => {
  const createConfigMap = (name: string): Promise<ApiReply> =>
    context.client.post(context.path, { metadata: { name } });
  const remove = (name: string, options?: object, query = ''): Promise<ApiReply> =>
    context.client.delete(`${context.path}/${name}${query}`, options);

  test('deletes an object, and returns a Status that names it', async () => {
    const { body: before } = await createConfigMap('gone');
    const { code, body } = await remove('gone');

    const details = { name: 'gone', kind: 'configmaps', uid: getBodyField(before, 'metadata', 'uid') };
    expect(code).toBe(200);
    expect(body).toEqual({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details });
    expect((await context.client.get(`${context.path}/gone`)).code).toBe(404);
  });

  test('responds with 404 to the deletion of a missing object', async () => {
    const { body } = await remove('never');

    const details = { name: 'never', kind: 'configmaps' };
    expect(body).toEqual(buildFailureStatus(404, 'NotFound', 'configmaps "never" not found', details));
  });

  test('responds with 409 and deletes nothing if a precondition fails', async () => {
    const { body: before } = await createConfigMap('guarded');
    const uid = getBodyField(before, 'metadata', 'uid');
    const version = getBodyField(before, 'metadata', 'resourceVersion');
    const byUid = await remove('guarded', { preconditions: { uid: 'other' } });
    const byVersion = await remove('guarded', { preconditions: { uid, resourceVersion: '1' } });

    const prefix = 'Operation cannot be fulfilled on ConfigMap "guarded": the';
    const details = { name: 'guarded', kind: 'ConfigMap' };
    const uidMessage = `${prefix} UID in the precondition (other) does not match the UID in record (${uid}). The object might have been deleted and then recreated`;
    const versionMessage = `${prefix} ResourceVersion in the precondition (1) does not match the ResourceVersion in record (${version}). The object might have been modified`;
    expect(byUid.body).toEqual(buildFailureStatus(409, 'Conflict', uidMessage, details));
    expect(byVersion.body).toEqual(buildFailureStatus(409, 'Conflict', versionMessage, details));
    expect((await context.client.get(`${context.path}/guarded`)).code).toBe(200);
  });

  test('accepts a deletion whose preconditions match', async () => {
    const { body } = await createConfigMap('matching');
    const preconditions = {
      uid: getBodyField(body, 'metadata', 'uid'),
      resourceVersion: getBodyField(body, 'metadata', 'resourceVersion'),
    };

    expect((await remove('matching', { preconditions })).code).toBe(200);
  });

  test('keeps the object if DeleteOptions asks for a dry run', async () => {
    await createConfigMap('kept');

    expect((await remove('kept', { dryRun: ['All'] })).code).toBe(200);
    expect((await context.client.get(`${context.path}/kept`)).code).toBe(200);
  });

  test('ignores `dryRun` in the query of a DELETE that has a body, and deletes the object', async () => {
    await createConfigMap('not-kept');

    expect((await remove('not-kept', { propagationPolicy: 'Background' }, '?dryRun=All')).code).toBe(200);
    expect((await context.client.get(`${context.path}/not-kept`)).code).toBe(404);
  });

  test('sets deletionTimestamp and a finalizer on a foreground deletion', async () => {
    await createConfigMap('foreground');
    const { code, body } = await remove('foreground', { propagationPolicy: 'Foreground' });

    expect(code).toBe(200);
    expect(getBodyField(body, 'kind')).toBe('ConfigMap');
    expect(getBodyField(body, 'metadata', 'finalizers')).toEqual(['foregroundDeletion']);
    expect(getBodyField(body, 'metadata', 'deletionTimestamp')).toBeDefined();
    expect(getBodyField(body, 'metadata', 'deletionGracePeriodSeconds')).toBe(0);
  });

  test('keeps a deleted object until its finalizer is removed', async () => {
    await context.client.post(context.path, { metadata: { name: 'held', finalizers: ['example.com/hold'] } });
    const { body } = await remove('held');
    const released = await context.client.mergePatch(`${context.path}/held`, { metadata: { finalizers: null } });

    expect(getBodyField(body, 'metadata', 'deletionTimestamp')).toBeDefined();
    expect(released.code).toBe(200);
    expect((await context.client.get(`${context.path}/held`)).code).toBe(404);
  });
};

export const defineApiWriteTests = (connect: () => Promise<ApiClient>): void => {
  const context = {} as WriteTestContext;
  beforeAll(async () => {
    context.client = await connect();
    context.path = `/api/v1/namespaces/${context.client.namespace}/configmaps`;
  });
  defineCreateTests(context);
  defineJsonPatchTests(context);
  defineMergePatchAndPutTests(context);
  defineDeleteTests(context);
};
