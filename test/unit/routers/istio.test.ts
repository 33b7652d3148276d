import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import type { CopiedResource, Target } from '../../../src/model/plan.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { istioRouter } from '../../../src/routers/istio/istio.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, operationsOf, seenOf, sendAll, type World, worldOf, write } from '../../conformance/world.ts';
import {
  entriesOf,
  mapEntries,
  rulesOf,
  serviceOf,
  targetOf,
  to,
  virtualService,
  worldWith,
} from './virtual-services.ts';

const ref = virtualService();
const target = targetOf([ref]);
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');

const claimed = (world: World): World => {
  const object = objectAt(world, ref);
  const annotations = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
  return write(world, ref, { ...object, metadata: { ...object.metadata, annotations } });
};
const read = (world: World, of: Target = target) => seenOf(world, istioRouter.reads(of));
const originalOf = (world: World) => istioRouter.original(read(world), target);
const requests = (world: World, weight: number, original = originalOf(world), of = target) => {
  const planned = istioRouter.plan(read(world), of, toWeightOnlyTraffic(weight), guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return planned.value;
};
const set = (world: World, weight: number, original = originalOf(world), of = target): World =>
  sendAll(world, requests(world, weight, original, of));
const entries = (world: World) => entriesOf(rulesOf(objectAt(world, ref))[0]);
const routes = (...route: readonly unknown[]): World => claimed(worldWith({ http: [{ route }] }));

const copyFor = (host: string, ...subsets: readonly string[]): CopiedResource => ({
  ref: { ...ref, kind: 'DestinationRule', plural: 'destinationrules', name: 'checkout-canary' },
  body: { spec: { host, subsets: subsets.map((name) => ({ name, labels: {} })) } },
});

describe('the entry of the canary', () => {
  test.each([
    ['checkout', 'checkout-canary'],
    ['checkout.shop', 'checkout-canary.shop'],
    ['checkout.shop.svc', 'checkout-canary.shop.svc'],
    ['checkout.shop.svc.k8s.example', 'checkout-canary.shop.svc.k8s.example'],
  ])('of the host %s has the host %s, with the port and the headers of stable', (host, canary) => {
    const headers = { request: { set: { 'x-arm': 'a' } } };
    const world = routes({ ...to(host, undefined, { port: { number: 80 } }), headers });

    expect(entries(set(world, 500))).toEqual([
      { destination: { host, port: { number: 80 } }, headers, weight: 95 },
      { destination: { host: canary, port: { number: 80 } }, headers, weight: 5 },
    ]);
  });

  test('is told from a Service of the same name in another namespace', () => {
    const world = routes(to('checkout', 50), to('checkout.other', 30), to('checkout-canary.other', 20));

    expect(entries(set(world, 1000))).toEqual([
      to('checkout', 900),
      to('checkout-canary', 100),
      to('checkout.other', 600),
      to('checkout-canary.other', 400),
    ]);
  });

  test.each([
    ['no copy is made', [], {}],
    ['the copy has no such subset', [copyFor('checkout-canary', 'v2')], {}],
    ['the copy is for another host', [copyFor('search', 'v1')], {}],
    ['the copy has it', [copyFor('checkout-canary.shop.svc.cluster.local', 'v1')], { subset: 'v1' }],
  ])('carries the subset of stable only where its host has it: %s', (_, companions, rest) => {
    const world = routes(to('checkout', 100, { subset: 'v1' }));
    const of = { ...target, companions };

    expect(entries(set(world, 1000, originalOf(world), of))).toEqual([
      to('checkout', 90, { subset: 'v1' }),
      to('checkout-canary', 10, rest),
    ]);
  });

  test('takes a lost entry of stable’s place with its host, and keeps the subset', () => {
    const of = { ...target, companions: [copyFor('checkout-canary', 'v1')] };
    const start = routes(to('checkout', 100, { subset: 'v1' }));
    const world = set(start, 1000, originalOf(start), of);
    const lost = write(
      world,
      ref,
      mapEntries(objectAt(world, ref), (all) => all.slice(1)),
    );

    const home = sendAll(lost, istioRouter.planRollback(read(lost), of, guard, originalOf(start)));

    expect(entries(home)).toEqual([to('checkout', 10, { subset: 'v1' })]);
  });
});

describe('weights', () => {
  test('add up to 100, or to 1000 where tenths are asked for', () => {
    const world = routes(to('checkout'));

    expect(entries(set(world, 2000)).map(({ weight }) => weight)).toEqual([80, 20]);
    expect(entries(set(world, 150)).map(({ weight }) => weight)).toEqual([985, 15]);
  });

  // Absent, it would count 0 beside the canary's: all traffic, or none at all, which freezes the gateway.
  test.each([9900, 9990, 10_000])('of stable is written with the entry, whatever it is: %i', (weight) => {
    for (const start of [routes(to('checkout')), routes(to('checkout', 0)), routes(to('checkout', 1))]) {
      const all = entries(set(start, weight));

      expect(all.every((entry) => typeof entry['weight'] === 'number')).toBe(true);
      expect(Number(all[0]?.['weight']) / Number(all[1]?.['weight'])).toBeCloseTo((10_000 - weight) / weight);
    }
  });

  test('of stable stays written where somebody has put another destination beside it', () => {
    for (const start of [routes(to('checkout')), routes(to('checkout', 0))]) {
      const original = originalOf(start);
      const world = set(start, 2000, original);
      const beside = write(
        world,
        ref,
        mapEntries(objectAt(world, ref), (all) => [...all, to('search', 0)]),
      );

      const restored = sendAll(beside, istioRouter.restore(read(beside), target, original, guard));

      expect(entries(restored)).toEqual([to('checkout', 100), to('search', 0)]);
      expect(istioRouter.restore(read(restored), target, original, guard)).toEqual([]);
    }
  });

  test('are set after tests of host, subset and port', () => {
    const world = set(routes(to('checkout', 100, { subset: 'v1', port: { number: 80 } })), 500);
    const tests = requests(world, 1000)
      .flatMap(operationsOf)
      .filter(({ op }) => op === 'test');

    expect(tests).toEqual(
      expect.arrayContaining([
        { op: 'test', path: '/spec/http/0/route/0/destination/host', value: 'checkout' },
        { op: 'test', path: '/spec/http/0/route/0/destination/subset', value: 'v1' },
        { op: 'test', path: '/spec/http/0/route/0/destination/port/number', value: 80 },
        { op: 'test', path: '/spec/http/0/route/1/destination/host', value: 'checkout-canary' },
      ]),
    );
  });
});

describe('the fields that a plan shows', () => {
  test('name the entries by their hosts, as they are written', () => {
    const world = worldWith({
      http: [{ route: [to('checkout.shop.svc.k8s.example')] }, { route: [to('checkout', 1), to('search', 1)] }],
    });

    expect(Object.values(istioRouter.fields(read(world), target))).toEqual([
      [
        'spec.http[0].route[destination.host=checkout-canary.shop.svc.k8s.example]',
        'spec.http[0].route[destination.host=checkout.shop.svc.k8s.example].weight',
        'spec.http[1].route[destination.host=checkout-canary]',
        'spec.http[1].route[].weight',
      ],
    ]);
  });
});

describe('subsets of stable’s host', () => {
  const v1 = (weight: number) => to('checkout', weight, { subset: 'v1' });
  const v2 = (weight: number) => to('checkout', weight, { subset: 'v2' });

  test.each([
    ['first', [v1(100), v2(0)]],
    ['last', [v2(0), v1(100)]],
  ])('the one that has all of the weight is stable, also while it has none: %s', (_, route) => {
    const start = routes(...route);
    const original = originalOf(start);
    const others = (world: World) =>
      entries(world).find(({ destination }) => JSON.stringify(destination).includes('v2'));
    let world = start;
    for (const weight of [0, 5000, 10_000]) {
      world = set(world, weight, original);
      expect(istioRouter.current(read(world), target, original)).toEqual({
        ok: true,
        value: toWeightOnlyTraffic(weight),
      });
      expect(others(world)).toEqual(v2(0));
    }
    world = sendAll(world, istioRouter.planRollback(read(world), target, guard, original));

    expect(entries(world).filter(({ weight }) => weight !== 0)).toEqual([v1(100)]);
    expect(entries(sendAll(world, istioRouter.restore(read(world), target, original, guard)))).toEqual(route);
  });

  test('a weight that somebody gives to another of them during the rollout is not stable’s', () => {
    const start = routes(v1(100), v2(0));
    const world = set(start, 5000);
    const given = write(
      world,
      ref,
      mapEntries(objectAt(world, ref), (all) => [...all.slice(0, 2), v2(30)]),
    );

    const home = sendAll(given, istioRouter.planRollback(read(given), target, guard, originalOf(start)));

    expect(entries(home)).toEqual([v1(100), to('checkout-canary', 0), v2(30)]);
  });
});

const deployment = (labels: Record<string, string>): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { selector: { matchLabels: { app: 'checkout' } }, template: { metadata: { labels } } },
});

/** What is found in a VirtualService, with a Deployment and pods beside it. */
const found = (
  spec: Record<string, unknown>,
  pods: readonly KubeObject[] = [],
  labels: Record<string, string> = {},
) => {
  const [own] = istioRouter.reads(target).filter(({ kind }) => kind === 'Deployment');
  if (own === undefined || !('name' in own)) throw new Error('the Deployment is not read');
  const world = worldOf([
    { ref, object: serviceOf(ref, spec) },
    { ref: own, object: deployment(labels) },
  ]);
  const seen = { ...read(world), lists: new Map([['pods', pods]]) };
  return istioRouter.check(seen, target);
};

describe('what surprises', () => {
  const http = [{ route: [to('checkout')] }];

  test('nothing in a plain route', () => {
    expect(found({ http })).toEqual([]);
  });

  test.each<[string, Record<string, unknown>, RegExp]>([
    [
      'faults',
      { http: [{ ...http[0], fault: { abort: { httpStatus: 500 } } }] },
      /istio-fault-injection .*spec\.http\[0\]/,
    ],
    ['connections', { tcp: [{ route: [to('checkout')] }] }, /route-splits-connections .*spec\.tcp\[0\]/],
    ['TLS connections', { tls: [{ match: [], route: [to('checkout')] }] }, /route-splits-connections .*spec\.tls\[0\]/],
    ['a half name', { http: [{ route: [to('checkout.shop')] }] }, /istio-partial-host .*checkout\.shop/],
    [
      'mirrors to stable',
      { http: [...http, { route: [to('a')], mirror: { host: 'checkout' } }] },
      /istio-existing-mirror .*spec\.http\[1\]/,
    ],
    [
      'other rules that are delegated',
      { http: [...http, { delegate: { name: 'x', namespace: 'infra' } }] },
      /istio-delegate .*spec\.http\[1\].*VirtualService infra\/x/,
    ],
  ])('%s', (_, spec, message) => {
    expect(found(spec)).toMatchObject([{ severity: 'warning' }]);
    expect(lineOf(found(spec)[0])).toMatch(message);
  });

  test.each([
    ['a mirror that is off', { mirror: { host: 'checkout' }, mirrorPercentage: { value: 0 } }],
    ['a mirror elsewhere', { mirrors: [{ destination: { host: 'audit' }, percentage: { value: 5 } }] }],
  ])('not %s', (_, rest) => {
    expect(found({ http: [{ ...http[0], ...rest }] })).toEqual([]);
  });
});

describe('what istiod’s analysis says', () => {
  const message = (code: unknown, level = 'ERROR') => ({ type: { name: 'x', code }, level });
  const statusOf = (status: unknown) => {
    const world = worldOf([{ ref, object: { ...serviceOf(ref, { http: [{ route: [to('checkout')] }] }), status } }]);
    return istioRouter.check(read(world), target).map(lineOf);
  };

  test('of a host that it does not know is a warning, with the code', () => {
    expect(statusOf({ observedGeneration: '3', validationMessages: [message('IST0101')] })).toEqual([
      expect.stringMatching(/warning route-not-accepted .*VirtualService shop\/checkout.*IST0101/),
    ]);
  });

  test.each([
    ['an older generation', { observedGeneration: '2', validationMessages: [message('IST0106')] }],
    ['no generation', { validationMessages: [message('IST0106')] }],
    ['a warning', { observedGeneration: '3', validationMessages: [message('IST0106', 'WARNING')] }],
    ['no code', { observedGeneration: '3', validationMessages: [message('<b>'), message(7), null] }],
    ['nothing', 'x'],
  ])('counts only as an error about this generation: %s', (_, status) => {
    expect(statusOf(status)).toEqual([]);
  });
});

describe('ambient mode', () => {
  const http = [{ route: [to('checkout')] }];
  const pod = (labels: Record<string, string>): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'checkout-1', labels, annotations: { 'ambient.istio.io/redirection': 'enabled' } },
  });
  const label = { 'istio.io/dataplane-mode': 'ambient' };
  const own = { app: 'checkout' };

  test.each<[string, unknown]>([
    ['no gateway', undefined],
    ['an empty list', []],
    ['the mesh', ['mesh']],
  ])('refuses a route of calls inside the mesh, with the way out: %s', (_, gateways) => {
    const [finding, ...others] = found({ http, gateways }, [], label);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', allow: 'ambient' });
    expect(lineOf(finding)).toMatch(/istio-ambient .*Deployment checkout/);
    expect(finding?.advice).toContain('parentRefs: [{group: "", kind: Service, name: checkout}]');
  });

  test('is seen on pods that a label of the namespace has put into it', () => {
    expect(found({ http, gateways: ['mesh'] }, [pod(own)])).toMatchObject([{ severity: 'error' }]);
    expect(found({ http, gateways: ['mesh'] }, [pod({ app: 'cart' })])).toEqual([]);
    expect(found({ http, gateways: ['mesh'] }, [pod(own)], { 'istio.io/dataplane-mode': 'none' })).toEqual([]);
  });

  test('is no matter for what comes through a gateway, and a warning where both do', () => {
    expect(found({ http, gateways: ['infra/public'] }, [], label)).toEqual([]);
    expect(found({ http, gateways: ['infra/public', 'mesh'] }, [], label)).toMatchObject([{ severity: 'warning' }]);
    expect(found({ http, gateways: undefined, hosts: undefined }, [], label)).toMatchObject([{ severity: 'warning' }]);
  });
});

describe('without `route`', () => {
  test('finds what leads to the Service, delegates too, and nothing else', () => {
    const objects = [
      serviceOf(virtualService('a'), { http: [{ route: [to('checkout')] }] }),
      {
        ...serviceOf(virtualService('delegate'), {}),
        spec: { tcp: [{ route: [to('checkout.shop.svc.k8s.example')] }] },
      },
      serviceOf(virtualService('root'), { http: [{ delegate: { name: 'delegate' } }] }),
      serviceOf(virtualService('other'), { http: [{ route: [to('checkout.other'), to('search', 1)] }] }),
      {
        ...serviceOf(virtualService('gloo'), { http: [{ route: [to('checkout')] }] }),
        apiVersion: 'gateway.solo.io/v1',
      },
      serviceOf(virtualService('broken'), { http: 7 }),
    ];

    const names = istioRouter.candidates(objects, { namespace: 'shop', name: 'checkout' }).map(({ name }) => name);

    expect(names).toEqual(['a', 'delegate']);
  });
});
