import { describe, expect, test } from 'vitest';
import { apisixRouter } from '../../../../src/adapters/routers/apisix/apisix.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, mapSnapshotObjects } from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'apisix.apache.org/v2',
  kind: 'ApisixRoute',
  plural: 'apisixroutes',
  namespace: 'shop',
  name: 'checkout',
};
const target = buildRouterTarget([ref], { router: 'apisix' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = createRouterDriver({ router: apisixRouter, target, written: [ref] }, guard);
const buildUpstreamRef = (name: string): ObjectRef => ({
  ...ref,
  kind: 'ApisixUpstream',
  plural: 'apisixupstreams',
  name,
});
const buildPlacedUpstream = (name: string, spec: object = { scheme: 'grpc' }) => ({
  ref: buildUpstreamRef(name),
  object: buildObjectForRef(buildUpstreamRef(name), spec),
});

const httpRules = [
  { name: 'main', match: { paths: ['/*'] }, backends: [{ serviceName: 'checkout', servicePort: 80 }] },
];
const buildApisixRoute = (spec: object = {}): KubeObject => buildObjectForRef(ref, { http: httpRules, ...spec });
const buildSnapshot = (object: KubeObject, ...upstreams: readonly string[]): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object }, ...upstreams.map((name) => buildPlacedUpstream(name))]);

describe("weight verification by the ApisixRoute's status", () => {
  const { world, original } = driver.start(buildSnapshot(buildApisixRoute()));
  const shifted = driver.set(world, 1000, original);
  const verify = (conditions: unknown) =>
    apisixRouter.verify(
      driver.read(mapSnapshotObjects(shifted, (object) => ({ ...object, status: { conditions } }))),
      target,
      toTrafficSplit(1000),
      original,
    );

  test("confirms a weight only by an Accepted condition for the ApisixRoute's current generation", () => {
    expect(verify([{ type: 'Accepted', status: 'True', observedGeneration: 4 }])).toEqual({
      kind: 'reached',
      level: 'V1',
    });
    expect(verify([{ type: 'Accepted', status: 'True', observedGeneration: 3 }])).toMatchObject({ kind: 'pending' });
    expect(verify([{ type: 'Accepted', status: 'True' }])).toMatchObject({ kind: 'pending' });
  });

  test('falls back to the settle time (V0) if the ApisixRoute has no known condition', () => {
    expect(verify(undefined)).toEqual({ kind: 'reached', level: 'V0' });
    expect(verify([{ type: 'Other', status: 'False' }])).toEqual({ kind: 'reached', level: 'V0' });
  });
});

describe('APISIX pre-flight findings', () => {
  const listAllFindings = (snapshot: ClusterSnapshot, rolloutTarget = target) =>
    apisixRouter.check(driver.read(snapshot), rolloutTarget);
  const listFindings = (snapshot: ClusterSnapshot, rolloutTarget = target) =>
    listAllFindings(snapshot, rolloutTarget).filter(({ rule }) => rule !== 'apisix-transient-errors');

  test('reports that adding the canary can cause transient errors, only before the rollout starts', () => {
    const snapshot = buildSnapshot(buildApisixRoute());

    expect(listAllFindings(snapshot)).toHaveLength(1);
    expect(listFindings(snapshot)).toEqual([]);
    expect(listAllFindings(driver.start(snapshot).world)).toEqual([]);
  });

  test.each([
    ['an enabled plugin is rejected, because it overrides the weights', { name: 'traffic-split', enable: true }, 1],
    ['a disabled plugin is accepted', { name: 'traffic-split', enable: false }, 0],
    ['another plugin is accepted', { name: 'cors', enable: true }, 0],
  ])('rejects only an enabled traffic-split plugin: %s', (_name, plugin, count) => {
    const findings = listFindings(buildSnapshot(buildApisixRoute({ http: [{ ...httpRules[0], plugins: [plugin] }] })));

    expect(
      findings.filter((finding) =>
        /apisix-traffic-split-plugin .*spec\.http\[0\]/.test(formatRouteFindingLine(finding)),
      ),
    ).toHaveLength(count);
    expect(findings).toHaveLength(count);
  });

  test('continues a started rollout on a route with a traffic-split plugin', () => {
    const { world, original } = driver.start(
      buildSnapshot(
        buildApisixRoute({ http: [{ ...httpRules[0], plugins: [{ name: 'traffic-split', enable: true }] }] }),
      ),
    );

    expect(apisixRouter.check(driver.read(driver.set(world, 1000, original)), target, original)).toEqual([]);
  });

  test('rejects an ApisixUpstream for stable if the canary has none', () => {
    expect(listFindings(buildSnapshot(buildApisixRoute(), 'checkout'))).toEqual([
      expect.objectContaining({
        severity: 'error',
        code: 'policy-mismatch',
        allow: 'ApisixUpstream/checkout',
        advice: expect.stringMatching(/`copy.*ApisixUpstream`.*ApisixUpstream shop\/checkout-canary/),
      }),
    ]);
    expect(listFindings(buildSnapshot(buildApisixRoute(), 'checkout', 'checkout-canary'))).toEqual([]);
    expect(listFindings(buildSnapshot(buildApisixRoute(), 'checkout-canary'))).toEqual([]);
  });

  test("accepts stable's ApisixUpstream if it is copied for the canary", () => {
    const rolloutTarget = buildRouterTarget([ref], {
      router: 'apisix',
      copiedResources: [{ ref: buildUpstreamRef('checkout-canary'), manifest: { spec: { scheme: 'grpc' } } }],
    });

    expect(listFindings(buildSnapshot(buildApisixRoute(), 'checkout'), rolloutTarget)).toEqual([]);
  });

  test("warns about a canary ApisixUpstream that differs from stable's, and names the fields", () => {
    const upstreams = [
      buildPlacedUpstream('checkout', { scheme: 'https', retries: 2, passHost: 'node' }),
      buildPlacedUpstream('checkout-canary', { scheme: 'http', retries: 2 }),
    ];

    expect(listFindings(createClusterSnapshot([{ ref, object: buildApisixRoute() }, ...upstreams]))).toEqual([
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
  ])('reports pod affinity only for a chash load balancer: %j', (spec, count) => {
    const upstreams = ['checkout', 'checkout-canary'].map((name) => buildPlacedUpstream(name, spec));
    const findings = listFindings(createClusterSnapshot([{ ref, object: buildApisixRoute() }, ...upstreams]));

    expect(
      findings.filter((finding) => /route-pod-affinity .*chash/.test(formatRouteFindingLine(finding))),
    ).toHaveLength(count);
    expect(findings).toHaveLength(count);
  });

  test("warns before the rollout that a stream rule's connections stay on stable", () => {
    const stream = [{ name: 'tcp', protocol: 'TCP', backend: { serviceName: 'checkout', servicePort: 9000 } }];

    expect(listFindings(buildSnapshot(buildApisixRoute({ stream })))).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'route-partial-split',
        message: expect.stringMatching(/spec\.stream/),
      }),
    ]);
    expect(listFindings(driver.start(buildSnapshot(buildApisixRoute({ stream }))).world)).toEqual([]);
  });

  test('does not auto-detect an ApisixRoute in another namespace', () => {
    const other = { ...buildApisixRoute(), metadata: { ...buildApisixRoute().metadata, namespace: 'edge' } };

    expect(apisixRouter.selectRoutes([other, buildApisixRoute()], { namespace: 'shop', name: 'checkout' })).toEqual([
      ref,
    ]);
  });
});
