import { describe, expect, test } from 'vitest';
import { shopObjects } from '../sandbox/shop.ts';
import { BAD, expectClean, expectRejected, inShop, type Shop } from './shop.ts';

const ISTIO = 'networking.istio.io/v1';
const metadata = { name: 'checkout', namespace: 'shop' };
const INPUTS = { route: 'virtualservice/checkout', metrics: '- preset: auto', interval: '5s' };

const deployment = (name: string, version: string, tag: string) => {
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

const to = (subset: string | null, weight = 100) => ({
  destination: { host: 'checkout', ...(subset && { subset }) },
  weight,
});

/** `checkout` is v1 and `other` v2 of one Service, whose label the canary has another value of. */
const sharing = (routes: readonly object[][], body: (shop: Shop) => Promise<void>) => {
  const subsets = ['v1', 'v2'].map((version) => ({ name: version, labels: { app: 'checkout', version } }));
  const http = routes.map((route, index) => ({ match: [{ uri: { prefix: `/${index}` } }], route }));
  const objects = [
    deployment('checkout', 'v1', '1.4.1'),
    deployment('other', 'v2', 'other'),
    ...shopObjects().slice(1),
    { apiVersion: ISTIO, kind: 'DestinationRule', metadata, spec: { host: 'checkout', subsets } },
    { apiVersion: ISTIO, kind: 'VirtualService', metadata, spec: { hosts: ['shop.example'], gateways: ['web'], http } },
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

const routeOf = (shop: Shop) => structuredClone(shop.cluster.get(ISTIO, 'VirtualService', 'shop', 'checkout')?.spec);
const shareOfOther = (shop: Shop) => {
  const { sent, versions } = shop.traffic.report();
  return (versions['other']?.requests ?? 0) / sent;
};

describe('one of two Deployments behind a Service', () => {
  test(
    'is released by its subset, and the other keeps its rule and its share',
    sharing([[to('v2')], [to('v1', 80), to('v2', 20)]], async (shop) => {
      const before = routeOf(shop);
      const run = await shop.release(INPUTS);

      expect(run.outputs['status'], run.stdout).toBe('promoted');
      expect(Math.abs(shareOfOther(shop) - 0.6)).toBeLessThan(0.02);
      expect(routeOf(shop)).toEqual(before);
      await expectClean(shop);
    }),
  );

  test(
    'is aborted by another job, which knows the subsets from the state',
    sharing([[to('v2')], [to('v2', 20), to('v1', 80)]], async (shop) => {
      const before = routeOf(shop);
      const first = await shop.release({ ...INPUTS, weights: '50, 80', until: '50' });
      const second = await shop.release({ command: 'abort' });

      expect([first.outputs['status'], second.outputs['status']], second.stdout).toEqual(['paused', 'aborted']);
      expect(second.stdout).not.toContain('was added during the rollout');
      expect(routeOf(shop)).toEqual(before);
    }),
  );

  test(
    'gets the requests of a bad canary, and it alone, when the route refuses the way back',
    sharing([[to('v1'), to('v2', 0)]], async (shop) => {
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'frozen' } as const;
      const hasFailed = () => shop.traffic.records.some(({ code }) => code === 500);
      shop.cluster.faults.push({
        matches: ({ verb, resource }) => verb === 'patch' && resource === 'virtualservices' && hasFailed(),
        answer,
      });
      await shop.release({ ...INPUTS, image: BAD });
      const last = shop.traffic.records.filter(({ service }) => service === 'shop/checkout-canary').slice(-20);

      expect([...new Set(last.map(({ version }) => version))]).toEqual(['1.4.1']);
      expect(shareOfOther(shop)).toBe(0);
    }),
  );

  test.each([
    ['a destination has no subset', [[to('v1')], [to(null)]], {}, '`subset: v1`'],
    ['the route knows no subsets', [[to('v1')]], { route: 'httproute/checkout' }, 'Deployment other'],
    [
      'a preview would take the requests of the other',
      [[to('v1')], [to('v2')]],
      { preview: 'header x-try=1' },
      'subset v2',
    ],
  ])('is refused where %s', (_, routes, inputs, text) =>
    sharing(routes, async (shop) => {
      const run = await shop.release({ ...INPUTS, ...inputs });

      expectRejected(shop, run, 'ambiguous-service');
      expect(run.stdout).toContain(text);
    })(),
  );
});
