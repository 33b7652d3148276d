import { expect, onTestFinished, test } from 'vitest';
import { SECRET } from '../../../../src/base/kube/objects.ts';
import { createListRef, createObjectRef } from '../../../../src/base/kube/refs.ts';
import { startTestHttpServer } from '../../../isolated/http/server.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../../base/kubeconfig/fixtures.ts';

const { signal } = new AbortController();

test('`nameOnly` reads request only metadata, and discard any Secret content that arrives', async () => {
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"data":{"KEY":"c2VzYW1l"}}' };
  const secret = {
    kind: 'Secret',
    apiVersion: 'v1',
    metadata: { name: 'keys', annotations },
    data: { KEY: 'c2VzYW1l' },
  };
  const server = await startTestHttpServer(({ url }, response) => {
    const body = url?.endsWith('/keys') ? secret : { items: [secret] };
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  onTestFinished(server.close);
  const cluster = createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin) });
  const metadataOnly = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' } };

  const readResult = await cluster.read({ ...createObjectRef(SECRET, 'shop', 'keys'), nameOnly: true }, signal);
  const listResult = await cluster.list({ ...createListRef(SECRET, 'shop'), nameOnly: true }, signal);

  expect(readResult).toEqual({ kind: 'ok', value: metadataOnly });
  expect(listResult).toEqual({ kind: 'ok', value: [metadataOnly] });
  expect(server.requests.map(({ headers }) => headers['accept'])).toEqual([
    'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1',
    'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
  ]);
});
