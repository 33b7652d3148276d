import { beforeAll, expect, test } from 'vitest';
import type { AdminConnection, ApiClient, JsonTree } from './api-client.ts';
import { buildFailureStatus, createRawApiClient, getBodyField } from './api-client.ts';

interface ResourceNamesTestContext {
  admin: ApiClient;
  /** A client whose RBAC permissions cover only the ConfigMap named `mine`. */
  limited: ApiClient;
  path: string;
}

const listEventTypesAndNames = (events: readonly JsonTree[]): unknown[] =>
  events
    .filter((event) => getBodyField(event, 'type') !== 'BOOKMARK')
    .map((event) => [getBodyField(event, 'type'), getBodyField(event, 'object', 'metadata', 'name')]);

const ALLOWED_NAME_SELECTOR = 'fieldSelector=metadata.name%3Dmine';

/**
 * RBAC's resourceNames also apply to lists and watches that select a single name:
 * https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources
 */
export const defineRbacResourceNamesTests = (connect: () => Promise<AdminConnection>): void => {
  const context = {} as ResourceNamesTestContext;
  beforeAll(async () => {
    const connection = await connect();
    const rule = { apiGroups: [''], resources: ['configmaps'], resourceNames: ['mine'] };
    const token = await connection.grant([{ ...rule, verbs: ['get', 'list', 'watch', 'patch'] }]);
    context.admin = createRawApiClient(connection);
    context.limited = createRawApiClient({ ...connection, headers: { authorization: `Bearer ${token}` } });
    context.path = `/api/v1/namespaces/${connection.namespace}/configmaps`;
    await context.admin.post(context.path, { metadata: { name: 'other' } });
    await context.admin.post(context.path, { metadata: { name: 'mine' } });
  });

  test('resourceNames allow a list that selects the permitted name', async () => {
    const { code, body } = await context.limited.get(`${context.path}?${ALLOWED_NAME_SELECTOR}`);

    expect([code, getBodyField(body, 'items', 0, 'metadata', 'name')]).toEqual([200, 'mine']);
    expect(getBodyField(body, 'items')).toHaveLength(1);
  });

  test('resourceNames allow a watch of the permitted name, which reports no other object', async () => {
    const pendingEvents = context.limited.watch(
      `${context.path}?watch=1&${ALLOWED_NAME_SELECTOR}&timeoutSeconds=10`,
      (events) => events.length >= 2,
      10_000,
    );
    await context.admin.mergePatch(`${context.path}/other`, { data: { k: '1' } });
    // The watch may start after the first patch. Many patches make sure that it still receives a MODIFIED event.
    for (let change = 0; change < 50; change += 1) {
      await context.admin.mergePatch(`${context.path}/mine`, { data: { k: String(change) } });
    }
    const events = await pendingEvents;

    expect(listEventTypesAndNames(events.slice(0, 2))).toEqual([
      ['ADDED', 'mine'],
      ['MODIFIED', 'mine'],
    ]);
  });

  test.each([
    ['a list of all ConfigMaps', '', 'list', ''],
    ['a watch of all ConfigMaps', '?watch=1', 'watch', ''],
    ['a list of another name', '?fieldSelector=metadata.name%3Dother', 'list', 'other'],
    ['a watch of another name', '?watch=1&fieldSelector=metadata.name%3Dother', 'watch', 'other'],
  ])('resourceNames do not allow %s', async (_description, query, verb, name) => {
    const { body } = await context.limited.get(`${context.path}${query}`);

    const message = String(getBodyField(body, 'message'));
    expect(message).toContain(`configmaps${name === '' ? '' : ` "${name}"`} is forbidden: `);
    expect(message).toContain(`cannot ${verb} resource "configmaps" in API group ""`);
    const details = { ...(name === '' ? {} : { name }), kind: 'configmaps' };
    expect(body).toEqual(buildFailureStatus(403, 'Forbidden', message, details));
  });

  test('an access review reports a resourceNames permission only if it names the permitted object', async () => {
    const isWatchAllowed = async (name: string | null): Promise<unknown> => {
      const attributes = { verb: 'watch', group: '', resource: 'configmaps', namespace: context.limited.namespace };
      const { body } = await context.limited.post('/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', {
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SelfSubjectAccessReview',
        spec: { resourceAttributes: { ...attributes, ...(name === null ? {} : { name }) } },
      });
      return getBodyField(body, 'status', 'allowed');
    };

    expect([await isWatchAllowed('mine'), await isWatchAllowed('other'), await isWatchAllowed(null)]).toEqual([
      true,
      false,
      false,
    ]);
  });
};
