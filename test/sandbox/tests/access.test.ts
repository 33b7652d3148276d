import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { SandboxCluster } from '../../sandbox/cluster/index.ts';
import { startCluster } from '../../sandbox/cluster/index.ts';

const fixture = {} as { cluster: SandboxCluster };
beforeEach(async () => {
  fixture.cluster = await startCluster({ namespaces: ['shop', 'other'] });
});
afterEach(() => fixture.cluster.stop());

const callApiServer = async (
  token: string,
  method: string,
  path: string,
  body?: object,
): Promise<{ code: number; body: unknown }> => {
  const response = await fetch(`${fixture.cluster.url}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json', 'user-agent': 'me/1' },
    ...(body && { body: JSON.stringify(body) }),
  });
  return { code: response.status, body: await response.json().catch(() => null) };
};

const reviewSelfAccess = async (token: string, resourceAttributes: object): Promise<unknown> => {
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const { body } = await callApiServer(token, 'POST', path, { spec: { resourceAttributes } });
  return (body as { status: { allowed: boolean } }).status.allowed;
};

describe('RBAC in the sandbox', () => {
  const rules = [
    { apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'create'], namespaces: ['shop'] },
    { apiGroups: ['apps'], resources: ['deployments'], verbs: ['get'], resourceNames: ['checkout'] },
  ];

  test('limits a token to its RBAC rules, and a SelfSubjectAccessReview agrees', async () => {
    const token = fixture.cluster.token('limited', rules);
    const configMaps = '/api/v1/namespaces/shop/configmaps';

    expect((await callApiServer(token, 'POST', configMaps, { metadata: { name: 'a' } })).code).toBe(201);
    expect((await callApiServer(token, 'GET', `${configMaps}/a`)).code).toBe(200);
    expect((await callApiServer(token, 'DELETE', `${configMaps}/a`)).code).toBe(403);
    expect((await callApiServer(token, 'GET', configMaps)).code).toBe(403);
    expect((await callApiServer(token, 'GET', '/api/v1/namespaces/other/configmaps/a')).code).toBe(403);
    expect(await reviewSelfAccess(token, { verb: 'get', group: '', resource: 'configmaps', namespace: 'shop' })).toBe(
      true,
    );
    expect(
      await reviewSelfAccess(token, { verb: 'delete', group: '', resource: 'configmaps', namespace: 'shop' }),
    ).toBe(false);
    expect(await reviewSelfAccess(token, { verb: 'get', group: '', resource: 'configmaps', namespace: 'other' })).toBe(
      false,
    );
  });

  test('applies an RBAC rule with `resourceNames` only to those names', async () => {
    const token = fixture.cluster.token('named', rules);
    const deployments = '/apis/apps/v1/namespaces/shop/deployments';

    expect((await callApiServer(token, 'GET', `${deployments}/checkout`)).code).toBe(404);
    expect((await callApiServer(token, 'GET', `${deployments}/cart`)).code).toBe(403);
    expect(
      await reviewSelfAccess(token, {
        verb: 'get',
        group: 'apps',
        resource: 'deployments',
        namespace: 'shop',
        name: 'checkout',
      }),
    ).toBe(true);
    expect(
      await reviewSelfAccess(token, { verb: 'get', group: 'apps', resource: 'deployments', namespace: 'shop' }),
    ).toBe(false);
  });

  test('rejects a revoked token with 401', async () => {
    const token = fixture.cluster.token('brief', rules);
    fixture.cluster.revokeToken(token);

    expect((await callApiServer(token, 'GET', '/api/v1/namespaces/shop/configmaps/a')).code).toBe(401);
  });
});

describe("the sandbox's audit log", () => {
  test('records the user of each write, and does not count dry runs or reads as writes', async () => {
    const { adminToken, calls } = fixture.cluster;
    const before = fixture.cluster.writes().length;
    const path = '/api/v1/namespaces/shop/configmaps';
    await callApiServer(adminToken, 'POST', `${path}?dryRun=All`, { metadata: { name: 'log' } });
    await callApiServer(adminToken, 'GET', `${path}/log`);
    await callApiServer(adminToken, 'POST', path, { metadata: { name: 'log' } });

    const writes = fixture.cluster.writes().slice(before);
    expect(writes).toMatchObject([
      {
        verb: 'create',
        resource: 'configmaps',
        namespace: 'shop',
        user: 'admin',
        userAgent: 'me/1',
        dryRun: false,
        code: 201,
      },
    ]);
    expect(calls.slice(-3).map(({ verb, dryRun, code }) => [verb, dryRun, code])).toEqual([
      ['create', true, 201],
      ['get', false, 404],
      ['create', false, 201],
    ]);
  });
});

describe('injected API server faults', () => {
  const path = '/api/v1/namespaces/shop/configmaps';

  test('applies an API server fault only as many times as configured', async () => {
    const { adminToken, faults } = fixture.cluster;
    faults.push({
      matches: ({ verb }) => verb === 'create',
      answer: { kind: 'status', code: 503, reason: 'ServiceUnavailable', message: 'not now' },
      times: 1,
    });
    const first = await callApiServer(adminToken, 'POST', path, { metadata: { name: 'fault' } });
    const second = await callApiServer(adminToken, 'POST', path, { metadata: { name: 'fault' } });
    faults.length = 0;

    expect([first.code, second.code]).toEqual([503, 201]);
  });

  test('applies a write whose response is lost to a fault', async () => {
    const { adminToken, faults } = fixture.cluster;
    faults.push({ matches: ({ verb }) => verb === 'create', answer: { kind: 'lost-answer' }, times: 1 });

    await expect(callApiServer(adminToken, 'POST', path, { metadata: { name: 'hidden' } })).rejects.toThrow(
      'fetch failed',
    );
    expect(fixture.cluster.get('v1', 'ConfigMap', 'shop', 'hidden')).not.toBeNull();
  });

  test('sends a 410 Expired watch event for a resourceVersion that is too old', async () => {
    const { adminToken } = fixture.cluster;
    const { body } = await callApiServer(adminToken, 'GET', path);
    const version = (body as { metadata: { resourceVersion: string } }).metadata.resourceVersion;
    await callApiServer(adminToken, 'POST', path, { metadata: { name: 'later' } });
    fixture.cluster.dropWatches({ forget: true });
    const response = await fetch(`${fixture.cluster.url}${path}?watch=true&resourceVersion=${version}`, {
      headers: { authorization: `Bearer ${adminToken}` },
    });

    expect(response.status).toBe(200);
    expect(JSON.parse(await response.text())).toMatchObject({
      type: 'ERROR',
      object: { code: 410, reason: 'Expired' },
    });
  });
});
