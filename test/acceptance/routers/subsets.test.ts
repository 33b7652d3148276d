import { describe, expect, test } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { BAD_IMAGE, expectCleanedUp, expectRejected, inShop, type Shop } from '../harness/shop.ts';

const ISTIO_API_VERSION = 'networking.istio.io/v1';
const metadata = { name: 'checkout', namespace: 'shop' };
const INPUTS = { route: 'virtualservice/checkout', metrics: '- preset: auto', interval: '5s' };

const buildVersionedDeployment = (name: string, version: string, tag: string) => {
  const labels = { app: 'checkout', version };
  const ports = [{ name: 'http', containerPort: 8080 }];
  const containers = [{ name, image: `registry.example/${name}:${tag}`, ports }];
  const spec = {
    replicas: 2,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { ...metadata, name }, spec };
};

const buildSubsetDestination = (subset: string | null, weight = 100) => ({
  destination: { host: 'checkout', ...(subset && { subset }) },
  weight,
});

/**
 * Wraps a test body in a shop where `checkout` (subset v1) and `other` (v2) share a Service. The canary has another
 * value for that Service's label.
 */
const inShopWithSubsets = (routes: readonly object[][], body: (shop: Shop) => Promise<void>) => {
  const subsets = ['v1', 'v2'].map((version) => ({ name: version, labels: { app: 'checkout', version } }));
  const http = routes.map((route, index) => ({ match: [{ uri: { prefix: `/${index}` } }], route }));
  const objects = [
    buildVersionedDeployment('checkout', 'v1', '1.4.1'),
    buildVersionedDeployment('other', 'v2', 'other'),
    ...buildShopObjects().slice(1),
    { apiVersion: ISTIO_API_VERSION, kind: 'DestinationRule', metadata, spec: { host: 'checkout', subsets } },
    {
      apiVersion: ISTIO_API_VERSION,
      kind: 'VirtualService',
      metadata,
      spec: { hosts: ['shop.example'], gateways: ['web'], http },
    },
  ];
  return inShop({ objects }, async (shop) => {
    for (const name of ['checkout', 'other']) await shop.ready('shop', name);
    await shop.until('the proxies', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 4);
    shop.traffic.start({ rps: 100, target: 'virtualservice/checkout' });
    await shop.measured();
    await body(shop);
    expect(shop.traffic.report().lostBy).toEqual({});
  });
};

const readVirtualServiceSpec = (shop: Shop) =>
  structuredClone(shop.cluster.get(ISTIO_API_VERSION, 'VirtualService', 'shop', 'checkout')?.spec);
const computeOtherDeploymentShare = (shop: Shop) => {
  const { sent, versions } = shop.traffic.report();
  return (versions['other']?.requests ?? 0) / sent;
};

describe('one of two Istio subsets behind a Service', () => {
  test(
    'releases one Istio subset, while the other subset keeps its rule and its share',
    inShopWithSubsets(
      [[buildSubsetDestination('v2')], [buildSubsetDestination('v1', 80), buildSubsetDestination('v2', 20)]],
      async (shop) => {
        const before = readVirtualServiceSpec(shop);
        const run = await shop.release(INPUTS);

        expect(run.outputs['status'], run.stdout).toBe('promoted');
        expect(Math.abs(computeOtherDeploymentShare(shop) - 0.6)).toBeLessThan(0.02);
        expect(readVirtualServiceSpec(shop)).toEqual(before);
        await expectCleanedUp(shop);
      },
    ),
  );

  test(
    "another job aborts a subset's release, using the subsets in the saved state",
    inShopWithSubsets(
      [[buildSubsetDestination('v2')], [buildSubsetDestination('v2', 20), buildSubsetDestination('v1', 80)]],
      async (shop) => {
        const before = readVirtualServiceSpec(shop);
        const first = await shop.release({ ...INPUTS, weights: '50, 80', until: '50' });
        const second = await shop.release({ command: 'abort' });

        expect([first.outputs['status'], second.outputs['status']], second.stdout).toEqual(['paused', 'aborted']);
        expect(second.stdout).not.toContain('was added during the rollout');
        expect(readVirtualServiceSpec(shop)).toEqual(before);
      },
    ),
  );

  test(
    "if the rollback patch is rejected, the canary's Service sends its requests to stable's subset only",
    inShopWithSubsets([[buildSubsetDestination('v1'), buildSubsetDestination('v2', 0)]], async (shop) => {
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'frozen' } as const;
      const hasFailed = () => shop.traffic.records.some(({ code }) => code === 500);
      shop.cluster.faults.push({
        matches: ({ verb, resource }) => verb === 'patch' && resource === 'virtualservices' && hasFailed(),
        answer,
      });
      await shop.release({ ...INPUTS, image: BAD_IMAGE });
      const lastRequests = shop.traffic.records.filter(({ service }) => service === 'shop/checkout-canary').slice(-20);

      expect([...new Set(lastRequests.map(({ version }) => version))]).toEqual(['1.4.1']);
      expect(computeOtherDeploymentShare(shop)).toBe(0);
    }),
  );

  test.each([
    [
      'a destination has no subset',
      [[buildSubsetDestination('v1')], [buildSubsetDestination(null)]],
      {},
      ['[istio-shared-service]', '`subset: v1`'],
    ],
    [
      "the route's kind has no subsets",
      [[buildSubsetDestination('v1')]],
      { route: 'httproute/checkout' },
      ['Deployment other'],
    ],
    [
      "a preview would take the other Deployment's requests",
      [[buildSubsetDestination('v1')], [buildSubsetDestination('v2')]],
      { preview: 'header x-try=1' },
      ['[istio-shared-service]', 'subset v2'],
    ],
  ])('rejects a Service shared by two Deployments if %s', (_, routes, inputs, texts) =>
    inShopWithSubsets(routes, async (shop) => {
      const run = await shop.release({ ...INPUTS, ...inputs });

      expectRejected(shop, run, 'ambiguous-service');
      for (const text of texts) expect(run.stdout).toContain(text);
    })(),
  );
});
