import { afterEach, describe, expect, test } from 'vitest';
import { startServer } from '../../system/http/server.ts';
import { connected, kubeconfigFor } from '../kubeconfig/fixtures.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

const { signal } = new AbortController();

/** A server that answers these paths, and 404 to all others. */
const serve = async (answers: Readonly<Record<string, unknown>>) => {
  const asked: string[] = [];
  const server = await startServer((request, response) => {
    const path = request.url ?? '';
    asked.push(path);
    if (!Object.hasOwn(answers, path)) response.writeHead(404).end('404 page not found');
    else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(answers[path]));
  });
  closing.push(server.close);
  return { cluster: connected({ kubeconfig: kubeconfigFor(server.origin) }), asked };
};

const THINGS = { resources: [{ name: 'things' }, { name: 'things/status' }] };

describe('discovery', () => {
  test('gives the versions that serve a kind, the preferred one first', async () => {
    const versions = ['g/v2', 'g/v1beta1', 'g/v1'].map((groupVersion) => ({ groupVersion }));
    const { cluster } = await serve({
      '/apis/g': { versions, preferredVersion: { groupVersion: 'g/v1' } },
      '/apis/g/v2': { resources: [] },
      '/apis/g/v1beta1': THINGS,
      '/apis/g/v1': THINGS,
    });

    const found = await cluster.discover([{ apiVersion: 'g/v1', plural: 'things' }], signal);

    expect(found).toEqual({ kind: 'ok', value: [['g/v1', 'g/v1beta1']] });
  });

  test('of a group that is not there gives nothing', async () => {
    const { cluster } = await serve({});

    const found = await cluster.discover([{ apiVersion: 'g/v1', plural: 'things' }], signal);

    expect(found).toEqual({ kind: 'ok', value: [[]] });
  });

  test('of many kinds asks once for all groups, and once for each version of those that are there', async () => {
    const group = (name: string) => ({ name, versions: [{ groupVersion: `${name}/v1` }] });
    const { cluster, asked } = await serve({
      '/apis': { groups: [group('a'), group('b'), group('other')] },
      '/api': { versions: ['v1'] },
      '/api/v1': THINGS,
      '/apis/a/v1': { resources: [{ name: 'things' }, { name: 'others' }] },
      '/apis/b/v1': THINGS,
    });
    const kinds = [
      { apiVersion: 'a/v1', plural: 'things' },
      { apiVersion: 'a/v1', plural: 'others' },
      { apiVersion: 'b/v2', plural: 'none' },
      { apiVersion: 'gone/v1', plural: 'things' },
      { apiVersion: 'v1', plural: 'things' },
    ];

    const found = await cluster.discover(kinds, signal);

    expect(found).toEqual({ kind: 'ok', value: [['a/v1'], ['a/v1'], [], [], ['v1']] });
    expect(asked.toSorted()).toEqual(['/api', '/api/v1', '/apis', '/apis/a/v1', '/apis/b/v1']);
  });
});
