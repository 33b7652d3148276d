import { afterEach, describe, expect, test } from 'vitest';
import { startTestHttpServer } from '../../../isolated/http/server.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../../base/kubeconfig/fixtures.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();

/** Starts a mock API server that serves these paths, and returns 404 for all others. */
const startDiscoveryServer = async (responses: Readonly<Record<string, unknown>>) => {
  const requestedPaths: string[] = [];
  const server = await startTestHttpServer((request, response) => {
    const path = request.url ?? '';
    requestedPaths.push(path);
    if (!Object.hasOwn(responses, path)) response.writeHead(404).end('404 page not found');
    else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(responses[path]));
  });
  cleanups.push(server.close);
  return {
    cluster: createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin) }),
    asked: requestedPaths,
  };
};

const RESOURCE_LIST = { resources: [{ name: 'things' }, { name: 'things/status' }] };

describe('API discovery', () => {
  test('discovers the API versions that serve a kind, with the preferred version first', async () => {
    const versions = ['g/v2', 'g/v1beta1', 'g/v1'].map((groupVersion) => ({ groupVersion }));
    const { cluster } = await startDiscoveryServer({
      '/apis/g': { versions, preferredVersion: { groupVersion: 'g/v1' } },
      '/apis/g/v2': { resources: [] },
      '/apis/g/v1beta1': RESOURCE_LIST,
      '/apis/g/v1': RESOURCE_LIST,
    });

    const result = await cluster.discover([{ apiVersion: 'g/v1', plural: 'things' }], signal);

    expect(result).toEqual({ kind: 'ok', value: [['g/v1', 'g/v1beta1']] });
  });

  test('discovers no versions for an API group that is not installed', async () => {
    const { cluster } = await startDiscoveryServer({});

    const result = await cluster.discover([{ apiVersion: 'g/v1', plural: 'things' }], signal);

    expect(result).toEqual({ kind: 'ok', value: [[]] });
  });

  test('discovers many kinds with one request for the groups, and one per relevant group version', async () => {
    const buildApiGroup = (name: string) => ({ name, versions: [{ groupVersion: `${name}/v1` }] });
    const { cluster, asked } = await startDiscoveryServer({
      '/apis': { groups: [buildApiGroup('a'), buildApiGroup('b'), buildApiGroup('other')] },
      '/api': { versions: ['v1'] },
      '/api/v1': RESOURCE_LIST,
      '/apis/a/v1': { resources: [{ name: 'things' }, { name: 'others' }] },
      '/apis/b/v1': RESOURCE_LIST,
    });
    const kinds = [
      { apiVersion: 'a/v1', plural: 'things' },
      { apiVersion: 'a/v1', plural: 'others' },
      { apiVersion: 'b/v2', plural: 'none' },
      { apiVersion: 'gone/v1', plural: 'things' },
      { apiVersion: 'v1', plural: 'things' },
    ];

    const result = await cluster.discover(kinds, signal);

    expect(result).toEqual({ kind: 'ok', value: [['a/v1'], ['a/v1'], [], [], ['v1']] });
    expect(asked.toSorted()).toEqual(['/api', '/api/v1', '/apis', '/apis/a/v1', '/apis/b/v1']);
  });
});
