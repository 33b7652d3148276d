import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { apisixRouter } from '../../../src/routers/apisix.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { mapWorld, objectFor } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'apisix.apache.org/v2',
  kind: 'ApisixRoute',
  plural: 'apisixroutes',
  namespace: 'shop',
  name: 'checkout',
};
const target = targetOf([ref], { router: 'apisix' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = driverOf({ router: apisixRouter, target, written: [ref] }, guard);
const upstreamRef = (name: string): ObjectRef => ({ ...ref, kind: 'ApisixUpstream', plural: 'apisixupstreams', name });
const upstream = (name: string, spec: object = { scheme: 'grpc' }) => ({
  ref: upstreamRef(name),
  object: objectFor(upstreamRef(name), spec),
});

const http = [{ name: 'main', match: { paths: ['/*'] }, backends: [{ serviceName: 'checkout', servicePort: 80 }] }];
const route = (spec: object = {}): KubeObject => objectFor(ref, { http, ...spec });
const worldWith = (object: KubeObject, ...upstreams: readonly string[]): World =>
  worldOf([{ ref, object }, ...upstreams.map((name) => upstream(name))]);

describe('what the controller says', () => {
  const { world, original } = driver.start(worldWith(route()));
  const now = driver.set(world, 1000, original);
  const verify = (conditions: unknown) =>
    apisixRouter.verify(
      driver.read(mapWorld(now, (object) => ({ ...object, status: { conditions } }))),
      target,
      toWeightOnlyTraffic(1000),
      original,
    );

  test('of this generation confirms, of an earlier one does not', () => {
    expect(verify([{ type: 'Accepted', status: 'True', observedGeneration: 4 }])).toEqual({
      kind: 'reached',
      rung: 'V1',
    });
    expect(verify([{ type: 'Accepted', status: 'True', observedGeneration: 3 }])).toMatchObject({ kind: 'pending' });
    expect(verify([{ type: 'Accepted', status: 'True' }])).toMatchObject({ kind: 'pending' });
  });

  test('nothing at all is less than a confirmation: the settle time is waited for', () => {
    expect(verify(undefined)).toEqual({ kind: 'reached', rung: 'V0' });
    expect(verify([{ type: 'Other', status: 'False' }])).toEqual({ kind: 'reached', rung: 'V0' });
  });
});

describe('what is refused or warned of', () => {
  const told = (world: World, to = target) => apisixRouter.check(driver.read(world), to);
  const findings = (world: World, to = target) =>
    told(world, to).filter(({ rule }) => rule !== 'apisix-transient-errors');

  test('that the entry of the canary can disturb stable is told before it is there, and not after', () => {
    const world = worldWith(route());

    expect(told(world)).toHaveLength(1);
    expect(findings(world)).toEqual([]);
    expect(told(driver.start(world).world)).toEqual([]);
  });

  test.each([
    [
      'a plugin of its own that splits is refused, as it takes the place of the weights',
      { name: 'traffic-split', enable: true },
      1,
    ],
    ['one that is disabled is not', { name: 'traffic-split', enable: false }, 0],
    ['nor another', { name: 'cors', enable: true }, 0],
  ])('%s', (_name, plugin, count) => {
    const found = findings(worldWith(route({ http: [{ ...http[0], plugins: [plugin] }] })));

    expect(found.filter((one) => /apisix-traffic-split-plugin .*spec\.http\[0\]/.test(lineOf(one)))).toHaveLength(
      count,
    );
    expect(found).toHaveLength(count);
  });

  test('a rollout that is open on a route with such a plugin goes on', () => {
    const { world, original } = driver.start(
      worldWith(route({ http: [{ ...http[0], plugins: [{ name: 'traffic-split', enable: true }] }] })),
    );

    expect(apisixRouter.check(driver.read(driver.set(world, 1000, original)), target, original)).toEqual([]);
  });

  test('an ApisixUpstream of the Service, where the canary has none', () => {
    expect(findings(worldWith(route(), 'checkout'))).toEqual([
      expect.objectContaining({
        severity: 'error',
        code: 'policy-mismatch',
        allow: 'ApisixUpstream/checkout',
        advice: expect.stringMatching(/`copy.*ApisixUpstream`.*ApisixUpstream shop\/checkout-canary/),
      }),
    ]);
    expect(findings(worldWith(route(), 'checkout', 'checkout-canary'))).toEqual([]);
    expect(findings(worldWith(route(), 'checkout-canary'))).toEqual([]);
  });

  test('an ApisixUpstream that is copied for the canary is in nobody’s way', () => {
    const to = targetOf([ref], {
      router: 'apisix',
      companions: [{ ref: upstreamRef('checkout-canary'), body: { spec: { scheme: 'grpc' } } }],
    });

    expect(findings(worldWith(route(), 'checkout'), to)).toEqual([]);
  });

  test('an ApisixUpstream of the canary that was left behind is told by what it has otherwise', () => {
    const upstreams = [
      upstream('checkout', { scheme: 'https', retries: 2, passHost: 'node' }),
      upstream('checkout-canary', { scheme: 'http', retries: 2 }),
    ];

    expect(findings(worldOf([{ ref, object: route() }, ...upstreams]))).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'apisix-upstream-mismatch',
        message: expect.stringMatching(
          /ApisixUpstream shop\/checkout-canary.*ApisixUpstream shop\/checkout.*scheme.*passHost/,
        ),
      }),
    ]);
  });

  test.each([
    [{ loadbalancer: { type: 'chash', hashOn: 'cookie', key: 'a' } }, 1],
    [{ portLevelSettings: [{ port: 80, loadbalancer: { type: 'chash', key: 'remote_addr' } }] }, 1],
    [{ loadbalancer: { type: 'ewma' } }, 0],
  ])('users who are held on a pod are not held on a version: %j', (spec, count) => {
    const upstreams = ['checkout', 'checkout-canary'].map((name) => upstream(name, spec));
    const found = findings(worldOf([{ ref, object: route() }, ...upstreams]));

    expect(found.filter((one) => /route-pod-affinity .*chash/.test(lineOf(one)))).toHaveLength(count);
    expect(found).toHaveLength(count);
  });

  test('a stream rule has one backend: its connections stay with stable', () => {
    const stream = [{ name: 'tcp', protocol: 'TCP', backend: { serviceName: 'checkout', servicePort: 9000 } }];

    expect(findings(worldWith(route({ stream })))).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'route-partial-split',
        message: expect.stringMatching(/spec\.stream/),
      }),
    ]);
    expect(findings(driver.start(worldWith(route({ stream }))).world)).toEqual([]);
  });

  test('a route of another namespace leads to Services of its own', () => {
    const other = { ...route(), metadata: { ...route().metadata, namespace: 'edge' } };

    expect(apisixRouter.candidates([other, route()], { namespace: 'shop', name: 'checkout' })).toEqual([ref]);
  });
});
