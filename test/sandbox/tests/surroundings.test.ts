import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { SandboxCluster } from '../../sandbox/cluster/index.ts';
import { startCluster } from '../../sandbox/cluster/index.ts';

const fixture = {} as { cluster: SandboxCluster };
beforeEach(async () => {
  fixture.cluster = await startCluster();
});
afterEach(() => fixture.cluster.stop());

const callApiServer = async (method: string, path: string, body?: object): Promise<{ code: number; body: unknown }> => {
  const { url, adminToken } = fixture.cluster;
  const response = await fetch(`${url}${path}`, {
    method,
    headers: {
      authorization: `Bearer ${adminToken}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    },
    ...(body && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  return {
    code: response.status,
    body: response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : text,
  };
};

const buildShopCollectionPath = (group: string, plural: string): string =>
  `${group === 'v1' ? '/api/v1' : `/apis/${group}`}/namespaces/shop/${plural}`;

const KINDS: readonly (readonly [kind: string, apiVersion: string, collection: string])[] = [
  ['ResourceQuota', 'v1', buildShopCollectionPath('v1', 'resourcequotas')],
  ['LimitRange', 'v1', buildShopCollectionPath('v1', 'limitranges')],
  ['PersistentVolumeClaim', 'v1', buildShopCollectionPath('v1', 'persistentvolumeclaims')],
  ['Node', 'v1', '/api/v1/nodes'],
  ['StatefulSet', 'apps/v1', buildShopCollectionPath('apps/v1', 'statefulsets')],
  ['DaemonSet', 'apps/v1', buildShopCollectionPath('apps/v1', 'daemonsets')],
  ['PriorityClass', 'scheduling.k8s.io/v1', '/apis/scheduling.k8s.io/v1/priorityclasses'],
  ['Ingress', 'networking.k8s.io/v1', buildShopCollectionPath('networking.k8s.io/v1', 'ingresses')],
  ['NetworkPolicy', 'networking.k8s.io/v1', buildShopCollectionPath('networking.k8s.io/v1', 'networkpolicies')],
  ['PodDisruptionBudget', 'policy/v1', buildShopCollectionPath('policy/v1', 'poddisruptionbudgets')],
  ['HorizontalPodAutoscaler', 'autoscaling/v2', buildShopCollectionPath('autoscaling/v2', 'horizontalpodautoscalers')],
  ['ScaledObject', 'keda.sh/v1alpha1', buildShopCollectionPath('keda.sh/v1alpha1', 'scaledobjects')],
  [
    'VerticalPodAutoscaler',
    'autoscaling.k8s.io/v1',
    buildShopCollectionPath('autoscaling.k8s.io/v1', 'verticalpodautoscalers'),
  ],
  [
    'ServiceMonitor',
    'monitoring.coreos.com/v1',
    buildShopCollectionPath('monitoring.coreos.com/v1', 'servicemonitors'),
  ],
  ['PodMonitor', 'monitoring.coreos.com/v1', buildShopCollectionPath('monitoring.coreos.com/v1', 'podmonitors')],
  ['DestinationRule', 'networking.istio.io/v1', buildShopCollectionPath('networking.istio.io/v1', 'destinationrules')],
  ['Sidecar', 'networking.istio.io/v1', buildShopCollectionPath('networking.istio.io/v1', 'sidecars')],
  [
    'AuthorizationPolicy',
    'security.istio.io/v1',
    buildShopCollectionPath('security.istio.io/v1', 'authorizationpolicies'),
  ],
  [
    'PeerAuthentication',
    'security.istio.io/v1',
    buildShopCollectionPath('security.istio.io/v1', 'peerauthentications'),
  ],
  [
    'BackendTLSPolicy',
    'gateway.networking.k8s.io/v1',
    buildShopCollectionPath('gateway.networking.k8s.io/v1', 'backendtlspolicies'),
  ],
];

describe('kinds that commonly accompany an application', () => {
  test.each(KINDS)('creates, patches, lists and deletes a %s in the sandbox', async (kind, apiVersion, collection) => {
    const name = kind.toLowerCase();
    const object = {
      apiVersion,
      kind,
      metadata: { name },
      ...(kind === 'PriorityClass' ? { value: 7 } : { spec: { a: 1 } }),
    };

    const dryRun = await callApiServer('POST', `${collection}?dryRun=All`, object);
    const before = await callApiServer('GET', `${collection}/${name}`);
    const created = await callApiServer('POST', collection, object);
    const patched = await callApiServer('PATCH', `${collection}/${name}`, { metadata: { labels: { b: 'c' } } });
    const listed = await callApiServer('GET', collection);
    const deleted = await callApiServer('DELETE', `${collection}/${name}`);

    expect([dryRun, before, created, patched, deleted].map(({ code }) => code)).toEqual([201, 404, 201, 200, 200]);
    expect(created.body).toMatchObject(object);
    expect((listed.body as { items: object[] }).items).toMatchObject([{ metadata: { name, labels: { b: 'c' } } }]);
  });

  test('returns 404 for a kind whose CRD is not installed, and omits it from discovery', async () => {
    fixture.cluster.unserved.add('ServiceMonitor').add('PodMonitor');
    const listed = await callApiServer('GET', buildShopCollectionPath('monitoring.coreos.com/v1', 'servicemonitors'));
    const groups = await callApiServer('GET', '/apis');
    fixture.cluster.unserved.clear();

    expect(listed).toEqual({ code: 404, body: '404 page not found\n' });
    expect(JSON.stringify(groups.body)).not.toContain('monitoring.coreos.com');
    expect(
      (await callApiServer('GET', buildShopCollectionPath('monitoring.coreos.com/v1', 'servicemonitors'))).code,
    ).toBe(200);
  });
});
