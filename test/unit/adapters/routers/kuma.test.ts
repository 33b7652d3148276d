import { describe, expect, test } from 'vitest';
import { kumaRouter } from '../../../../src/adapters/routers/kuma.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
} from '../../../conformance/world.ts';
import {
  buildBackendByLabels,
  buildBackendByName,
  buildBackendByTag,
  buildKumaDestination,
  buildKumaRoute,
  buildKumaRouteRef,
  buildKumaRule,
  buildKumaSnapshot,
  getKumaBackendRefs,
  listKumaRules,
} from './kuma-routes.ts';
import { buildRouterTarget } from './routes.ts';

const ref = buildKumaRouteRef();
const target = buildRouterTarget([ref], { router: 'kuma' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const withFencingTokens = (snapshot: ClusterSnapshot): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, ref);
  const annotations = { [guard.holder.key]: 'token-1', [guard.rollbackToken.key]: 'r-1' };
  return new Map(snapshot).set(toCacheKey(ref), { ...object, metadata: { ...object.metadata, annotations } });
};
const readCache = (snapshot: ClusterSnapshot) => readSnapshotIntoCache(snapshot, kumaRouter.listReads(target));
const setWeight = (snapshot: ClusterSnapshot, weight: number): ClusterSnapshot => {
  const result = kumaRouter.planTraffic(
    readCache(snapshot),
    target,
    toTrafficSplit(weight),
    guard,
    kumaRouter.recordOriginal(readCache(snapshot), target),
  );
  if (!result.ok) throw new Error(result.problem);
  return applyRequestsOrThrow(snapshot, result.value);
};
const getBackendsAfterSplit = (entry: unknown): readonly unknown[] =>
  listKumaRules(
    getSnapshotObject(
      setWeight(withFencingTokens(buildKumaSnapshot([buildKumaDestination([buildKumaRule([entry])])])), 1000),
      ref,
    ),
  ).flatMap(getKumaBackendRefs);
const runCheck = (object: KubeObject) =>
  kumaRouter.check(readCache(createClusterSnapshot([{ ref, object }])), target).map(formatRouteFindingLine);
const stableOnlyDestinations = [buildKumaDestination([buildKumaRule([buildBackendByName('checkout')])])];

describe("the canary's backend in a MeshHTTPRoute", () => {
  test.each([
    [
      'name',
      buildBackendByName('checkout', { namespace: 'shop' }),
      buildBackendByName('checkout-canary', { namespace: 'shop' }),
    ],
    ['tag', buildBackendByTag('checkout'), buildBackendByTag('checkout-canary')],
    ['labels', buildBackendByLabels('checkout'), buildBackendByLabels('checkout-canary')],
  ])("copies stable's backend for the canary, and identifies its Service by %s too", (_way, stable, canary) => {
    expect(getBackendsAfterSplit(stable)).toEqual([
      { ...stable, weight: 90 },
      { ...canary, weight: 10 },
    ]);
  });

  test.each([
    ['another namespace', buildBackendByName('checkout', { namespace: 'edge' })],
    ['another namespace in the tag', { kind: 'MeshService', name: 'checkout_edge_svc_80' }],
    ['labels without a namespace', { kind: 'MeshService', labels: { 'kuma.io/display-name': 'checkout' } }],
    ['the kind MeshMultiZoneService', { kind: 'MeshMultiZoneService', name: 'checkout' }],
    ['the kind MeshExternalService', { kind: 'MeshExternalService', name: 'checkout' }],
  ])('does not treat a Kuma backend with %s as stable', (_name, entry) => {
    const [first] = runCheck(buildKumaRoute([buildKumaDestination([buildKumaRule([entry])], 'search')]));

    expect(first).toMatch(/route-no-stable-backend .*Service checkout/);
  });
});

describe('the scope of a MeshHTTPRoute policy', () => {
  test('warns that a policy for only some proxies leaves the other callers on stable', () => {
    const object = buildKumaRoute(stableOnlyDestinations);

    expect(runCheck(object)).toEqual([]);
    expect(
      runCheck({
        ...object,
        spec: { targetRef: { kind: 'Dataplane', labels: { app: 'web' } }, to: stableOnlyDestinations },
      }),
    ).toEqual([
      expect.stringMatching(/warning route-partial-split .*MeshHTTPRoute shop\/checkout.*\(spec\.targetRef\)/),
    ]);
  });

  test('warns that a consumer policy only splits callers in its own namespace', () => {
    expect(
      runCheck(buildKumaRoute(stableOnlyDestinations, ref, { labels: { 'kuma.io/policy-role': 'consumer' } })),
    ).toEqual([expect.stringMatching(/warning route-partial-split .*MeshHTTPRoute shop\/checkout.*consumer policy/)]);
  });

  test('accepts a MeshHTTPRoute that originates in the zone', () => {
    expect(runCheck(buildKumaRoute(stableOnlyDestinations, ref, { labels: { 'kuma.io/origin': 'zone' } }))).toEqual([]);
  });
});

describe('MeshHTTPRoute rules without backendRefs', () => {
  const ruleWithoutBackends = { matches: [{ path: { type: 'Exact', value: '/x' } }], default: {} };

  test('suggests the backendRefs to add to a rule for stable that has none', () => {
    const snapshot = createClusterSnapshot([
      {
        ref,
        object: buildKumaRoute([
          buildKumaDestination([buildKumaRule([buildBackendByName('checkout')]), ruleWithoutBackends]),
        ]),
      },
    ]);

    expect(kumaRouter.check(readCache(snapshot), target).map(({ advice }) => advice)).toEqual([
      'Add `backendRefs: [{ kind: MeshService, name: checkout, namespace: shop, port: PORT }]`.',
    ]);
  });

  test('accepts a rule without backendRefs if it redirects or is for another destination', () => {
    const redirect = {
      ...ruleWithoutBackends,
      default: { filters: [{ type: 'RequestRedirect', requestRedirect: {} }] },
    };

    expect(
      runCheck(
        buildKumaRoute([
          buildKumaDestination([ruleWithoutBackends], 'search'),
          buildKumaDestination([buildKumaRule([buildBackendByName('checkout')]), redirect]),
        ]),
      ),
    ).toEqual([]);
  });
});

test("reports that a MeshTCPRoute's open connections stay on their current version", () => {
  const tcp = buildKumaRouteRef('MeshTCPRoute', 'meshtcproutes');
  const tcpTarget = buildRouterTarget([tcp], { router: 'kuma' });
  const snapshot = buildKumaSnapshot(
    [buildKumaDestination([{ default: { backendRefs: [buildBackendByName('checkout')] } }])],
    tcp,
  );

  expect(
    kumaRouter
      .check(readSnapshotIntoCache(snapshot, kumaRouter.listReads(tcpTarget)), tcpTarget)
      .map(formatRouteFindingLine),
  ).toEqual([expect.stringMatching(/route-splits-connections .*MeshTCPRoute shop\/checkout/)]);
});

test('waits a settle time of 15s, because Kuma does not confirm that its proxies have a weight', () => {
  const written = setWeight(withFencingTokens(buildKumaSnapshot(stableOnlyDestinations)), 1000);

  expect(kumaRouter.verify(readCache(written), target, toTrafficSplit(1000))).toEqual({
    kind: 'reached',
    level: 'V0',
  });
  expect(kumaRouter.capabilities).toMatchObject({ verificationLevel: 'V0', settleMs: 15_000 });
});

test.each([
  null,
  7,
  [null],
  [{ rules: [null, 7] }],
  [{ targetRef: 7, rules: [{ default: { backendRefs: [{ kind: 'MeshService', labels: 7 }, {}] } }] }],
])('does not throw on a malformed `spec.to`: %j', (to) => {
  expect(() => runCheck(buildKumaRoute(to))).not.toThrow();
});

test('rejects rescaled weights whose sum is too large for Envoy', () => {
  const largeWeightBackends = [
    buildBackendByName('checkout', { weight: 3_000_001 }),
    buildBackendByName('search', { weight: 2_000_001 }),
  ];

  expect(runCheck(buildKumaRoute([buildKumaDestination([buildKumaRule(largeWeightBackends)])])).join('\n')).toMatch(
    /error route-weights-inexact .*MeshHTTPRoute shop\/checkout.*spec\.to\[0\]\.rules\[0\].*1000.*100000000/,
  );
});
