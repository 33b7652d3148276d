import { describe, expect, test } from 'vitest';
import { istioRouter } from '../../../../src/adapters/routers/istio/istio.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { ObjectCache } from '../../../../src/base/kube/objects.ts';
import type { CopiedResource, Target } from '../../../../src/base/model/target.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  readSnapshotIntoCache,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildIstioDestination,
  buildIstioTarget,
  buildIstioVirtualService,
  buildVirtualServiceRef,
  buildVirtualServiceSnapshot,
  getIstioDestinations,
  listIstioRules,
  mapIstioDestinations,
} from './virtual-services.ts';

const ref = buildVirtualServiceRef();
const target = buildIstioTarget([ref]);
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');

const withFencingTokens = (snapshot: ClusterSnapshot): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, ref);
  const annotations = { [guard.holder.key]: guard.holder.value, [guard.rollbackToken.key]: guard.rollbackToken.value };
  return withUpdatedObject(snapshot, ref, { ...object, metadata: { ...object.metadata, annotations } });
};
const readCache = (snapshot: ClusterSnapshot, rolloutTarget: Target = target) =>
  readSnapshotIntoCache(snapshot, istioRouter.listReads(rolloutTarget));
const recordOriginal = (snapshot: ClusterSnapshot) => istioRouter.recordOriginal(readCache(snapshot), target);
const planRequests = (
  snapshot: ClusterSnapshot,
  weight: number,
  original = recordOriginal(snapshot),
  rolloutTarget = target,
) => {
  const planned = istioRouter.planTraffic(readCache(snapshot), rolloutTarget, toTrafficSplit(weight), guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return planned.value;
};
const setWeight = (
  snapshot: ClusterSnapshot,
  weight: number,
  original = recordOriginal(snapshot),
  rolloutTarget = target,
): ClusterSnapshot => applyRequestsOrThrow(snapshot, planRequests(snapshot, weight, original, rolloutTarget));
const getDestinations = (snapshot: ClusterSnapshot) =>
  getIstioDestinations(listIstioRules(getSnapshotObject(snapshot, ref))[0]);
const buildClaimedSnapshot = (...route: readonly unknown[]): ClusterSnapshot =>
  withFencingTokens(buildVirtualServiceSnapshot({ http: [{ route }] }));

const buildDestinationRuleCopy = (host: string, ...subsets: readonly string[]): CopiedResource => ({
  ref: { ...ref, kind: 'DestinationRule', plural: 'destinationrules', name: 'checkout-canary' },
  manifest: { spec: { host, subsets: subsets.map((name) => ({ name, labels: {} })) } },
});

describe("the canary's destination in a VirtualService", () => {
  test.each([
    ['checkout', 'checkout-canary'],
    ['checkout.shop', 'checkout-canary.shop'],
    ['checkout.shop.svc', 'checkout-canary.shop.svc'],
    ['checkout.shop.svc.k8s.example', 'checkout-canary.shop.svc.k8s.example'],
  ])("maps the host %s to %s for the canary, and copies stable's port and headers", (host, canary) => {
    const headers = { request: { set: { 'x-arm': 'a' } } };
    const snapshot = buildClaimedSnapshot({
      ...buildIstioDestination(host, undefined, { port: { number: 80 } }),
      headers,
    });

    expect(getDestinations(setWeight(snapshot, 500))).toEqual([
      { destination: { host, port: { number: 80 } }, headers, weight: 95 },
      { destination: { host: canary, port: { number: 80 } }, headers, weight: 5 },
    ]);
  });

  test('does not mistake Services of the same name in another namespace for stable or the canary', () => {
    const snapshot = buildClaimedSnapshot(
      buildIstioDestination('checkout', 50),
      buildIstioDestination('checkout.other', 30),
      buildIstioDestination('checkout-canary.other', 20),
    );

    expect(getDestinations(setWeight(snapshot, 1000))).toEqual([
      buildIstioDestination('checkout', 900),
      buildIstioDestination('checkout-canary', 100),
      buildIstioDestination('checkout.other', 600),
      buildIstioDestination('checkout-canary.other', 400),
    ]);
  });

  test.each([
    ['no copy is made', [], {}],
    ['the copy has no such subset', [buildDestinationRuleCopy('checkout-canary', 'v2')], {}],
    ['the copy is for another host', [buildDestinationRuleCopy('search', 'v1')], {}],
    [
      'the copy has the subset',
      [buildDestinationRuleCopy('checkout-canary.shop.svc.cluster.local', 'v1')],
      { subset: 'v1' },
    ],
  ])("gives the canary stable's subset only if its DestinationRule defines it: %s", (_, copiedResources, rest) => {
    const snapshot = buildClaimedSnapshot(buildIstioDestination('checkout', 100, { subset: 'v1' }));
    const rolloutTarget = { ...target, copiedResources };

    expect(getDestinations(setWeight(snapshot, 1000, recordOriginal(snapshot), rolloutTarget))).toEqual([
      buildIstioDestination('checkout', 90, { subset: 'v1' }),
      buildIstioDestination('checkout-canary', 10, rest),
    ]);
  });

  test("a rollback points the canary's destination at stable's host and subset if stable's was removed", () => {
    const rolloutTarget = { ...target, copiedResources: [buildDestinationRuleCopy('checkout-canary', 'v1')] };
    const start = buildClaimedSnapshot(buildIstioDestination('checkout', 100, { subset: 'v1' }));
    const snapshot = setWeight(start, 1000, recordOriginal(start), rolloutTarget);
    const lost = withUpdatedObject(
      snapshot,
      ref,
      mapIstioDestinations(getSnapshotObject(snapshot, ref), (destinations) => destinations.slice(1)),
    );

    const rolledBack = applyRequestsOrThrow(
      lost,
      istioRouter.planRollback(readCache(lost), rolloutTarget, guard, recordOriginal(start)),
    );

    expect(getDestinations(rolledBack)).toEqual([buildIstioDestination('checkout', 10, { subset: 'v1' })]);
  });
});

describe('VirtualService weights', () => {
  test('scales weights to 100, or to 1000 for tenths of a percent', () => {
    const snapshot = buildClaimedSnapshot(buildIstioDestination('checkout'));

    expect(getDestinations(setWeight(snapshot, 2000)).map(({ weight }) => weight)).toEqual([80, 20]);
    expect(getDestinations(setWeight(snapshot, 150)).map(({ weight }) => weight)).toEqual([985, 15]);
  });

  // Next to the canary's destination, a missing weight counts as 0. The canary would get all traffic, or the total
  // would be 0, which freezes the gateway's config.
  test.each([9900, 9990, 10_000])(
    'always writes an explicit weight for stable when it adds the canary at %i basis points',
    (weight) => {
      for (const start of [
        buildClaimedSnapshot(buildIstioDestination('checkout')),
        buildClaimedSnapshot(buildIstioDestination('checkout', 0)),
        buildClaimedSnapshot(buildIstioDestination('checkout', 1)),
      ]) {
        const destinations = getDestinations(setWeight(start, weight));

        expect(destinations.every((entry) => typeof entry['weight'] === 'number')).toBe(true);
        expect(Number(destinations[0]?.['weight']) / Number(destinations[1]?.['weight'])).toBeCloseTo(
          (10_000 - weight) / weight,
        );
      }
    },
  );

  test('keeps an explicit weight for stable at the end if another destination was added', () => {
    for (const start of [
      buildClaimedSnapshot(buildIstioDestination('checkout')),
      buildClaimedSnapshot(buildIstioDestination('checkout', 0)),
    ]) {
      const original = recordOriginal(start);
      const snapshot = setWeight(start, 2000, original);
      const edited = withUpdatedObject(
        snapshot,
        ref,
        mapIstioDestinations(getSnapshotObject(snapshot, ref), (destinations) => [
          ...destinations,
          buildIstioDestination('search', 0),
        ]),
      );

      const restored = applyRequestsOrThrow(edited, istioRouter.restore(readCache(edited), target, original, guard));

      expect(getDestinations(restored)).toEqual([
        buildIstioDestination('checkout', 100),
        buildIstioDestination('search', 0),
      ]);
      expect(istioRouter.restore(readCache(restored), target, original, guard)).toEqual([]);
    }
  });

  test("a weight patch tests each destination's host, subset and port", () => {
    const snapshot = setWeight(
      buildClaimedSnapshot(buildIstioDestination('checkout', 100, { subset: 'v1', port: { number: 80 } })),
      500,
    );
    const tests = planRequests(snapshot, 1000)
      .flatMap(listPatchOperations)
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

describe('the VirtualService fields that a plan lists', () => {
  test('identifies the written destinations by their hosts, spelled as in the VirtualService', () => {
    const snapshot = buildVirtualServiceSnapshot({
      http: [
        { route: [buildIstioDestination('checkout.shop.svc.k8s.example')] },
        { route: [buildIstioDestination('checkout', 1), buildIstioDestination('search', 1)] },
      ],
    });

    expect(Object.values(istioRouter.listWrittenFields(readCache(snapshot), target))).toEqual([
      [
        'spec.http[0].route[destination.host=checkout-canary.shop.svc.k8s.example]',
        'spec.http[0].route[destination.host=checkout.shop.svc.k8s.example].weight',
        'spec.http[1].route[destination.host=checkout-canary]',
        'spec.http[1].route[].weight',
      ],
    ]);
  });
});

describe("subsets of stable's host", () => {
  const v1 = (weight: number) => buildIstioDestination('checkout', weight, { subset: 'v1' });
  const v2 = (weight: number) => buildIstioDestination('checkout', weight, { subset: 'v2' });

  test.each([
    ['first', [v1(100), v2(0)]],
    ['last', [v2(0), v1(100)]],
  ])('treats the subset that had all traffic as stable throughout the rollout, if listed %s', (_, route) => {
    const start = buildClaimedSnapshot(...route);
    const original = recordOriginal(start);
    const findV2Destination = (snapshot: ClusterSnapshot) =>
      getDestinations(snapshot).find(({ destination }) => JSON.stringify(destination).includes('v2'));
    let snapshot = start;
    for (const weight of [0, 5000, 10_000]) {
      snapshot = setWeight(snapshot, weight, original);
      expect(istioRouter.readTraffic(readCache(snapshot), target, original)).toEqual({
        ok: true,
        value: toTrafficSplit(weight),
      });
      expect(findV2Destination(snapshot)).toEqual(v2(0));
    }
    snapshot = applyRequestsOrThrow(snapshot, istioRouter.planRollback(readCache(snapshot), target, guard, original));

    expect(getDestinations(snapshot).filter(({ weight }) => weight !== 0)).toEqual([v1(100)]);
    expect(
      getDestinations(
        applyRequestsOrThrow(snapshot, istioRouter.restore(readCache(snapshot), target, original, guard)),
      ),
    ).toEqual(route);
  });

  test('a rollback keeps a weight that was given to another subset during the rollout', () => {
    const start = buildClaimedSnapshot(v1(100), v2(0));
    const snapshot = setWeight(start, 5000);
    const edited = withUpdatedObject(
      snapshot,
      ref,
      mapIstioDestinations(getSnapshotObject(snapshot, ref), (destinations) => [...destinations.slice(0, 2), v2(30)]),
    );

    const rolledBack = applyRequestsOrThrow(
      edited,
      istioRouter.planRollback(readCache(edited), target, guard, recordOriginal(start)),
    );

    expect(getDestinations(rolledBack)).toEqual([v1(100), buildIstioDestination('checkout-canary', 0), v2(30)]);
  });
});

const buildDeployment = (labels: Record<string, string>): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { selector: { matchLabels: { app: 'checkout' } }, template: { metadata: { labels } } },
});

/**
 * Returns the router's findings for a VirtualService spec, given the namespace's pods and the labels of stable's pod
 * template.
 */
const runCheck = (
  spec: Record<string, unknown>,
  pods: readonly KubeObject[] = [],
  labels: Record<string, string> = {},
) => {
  const [deploymentRef] = istioRouter.listReads(target).filter(({ kind }) => kind === 'Deployment');
  if (deploymentRef === undefined || !('name' in deploymentRef)) throw new Error('the Deployment is not read');
  const snapshot = createClusterSnapshot([
    { ref, object: buildIstioVirtualService(ref, spec) },
    { ref: deploymentRef, object: buildDeployment(labels) },
  ]);
  const cache = new ObjectCache({ ...readCache(snapshot), lists: new Map([['pods', pods]]) });
  return istioRouter.check(cache, target);
};

describe('Istio pre-flight warnings', () => {
  const http = [{ route: [buildIstioDestination('checkout')] }];

  test('reports no findings for a plain VirtualService', () => {
    expect(runCheck({ http })).toEqual([]);
  });

  test.each<[string, Record<string, unknown>, RegExp]>([
    [
      'fault injection',
      { http: [{ ...http[0], fault: { abort: { httpStatus: 500 } } }] },
      /istio-fault-injection .*spec\.http\[0\]/,
    ],
    [
      'TCP routes',
      { tcp: [{ route: [buildIstioDestination('checkout')] }] },
      /route-splits-connections .*spec\.tcp\[0\]/,
    ],
    [
      'TLS routes',
      { tls: [{ match: [], route: [buildIstioDestination('checkout')] }] },
      /route-splits-connections .*spec\.tls\[0\]/,
    ],
    [
      'a partially qualified host',
      { http: [{ route: [buildIstioDestination('checkout.shop')] }] },
      /istio-partial-host .*checkout\.shop/,
    ],
    [
      'mirrors to stable',
      { http: [...http, { route: [buildIstioDestination('a')], mirror: { host: 'checkout' } }] },
      /istio-existing-mirror .*spec\.http\[1\]/,
    ],
    [
      'other rules that are delegated',
      { http: [...http, { delegate: { name: 'x', namespace: 'infra' } }] },
      /istio-delegate .*spec\.http\[1\].*VirtualService infra\/x/,
    ],
  ])('warns about a VirtualService with %s', (_, spec, message) => {
    expect(runCheck(spec)).toMatchObject([{ severity: 'warning' }]);
    expect(formatRouteFindingLine(runCheck(spec)[0])).toMatch(message);
  });

  test.each([
    ['a mirror that is off', { mirror: { host: 'checkout' }, mirrorPercentage: { value: 0 } }],
    ['a mirror to another Service', { mirrors: [{ destination: { host: 'audit' }, percentage: { value: 5 } }] }],
  ])('does not warn about %s', (_, rest) => {
    expect(runCheck({ http: [{ ...http[0], ...rest }] })).toEqual([]);
  });
});

describe("istiod's validation messages in the VirtualService's status", () => {
  const buildValidationMessage = (code: unknown, level = 'ERROR') => ({ type: { name: 'x', code }, level });
  const checkWithStatus = (status: unknown) => {
    const snapshot = createClusterSnapshot([
      {
        ref,
        object: {
          ...buildIstioVirtualService(ref, { http: [{ route: [buildIstioDestination('checkout')] }] }),
          status,
        },
      },
    ]);
    return istioRouter.check(readCache(snapshot), target).map(formatRouteFindingLine);
  };

  test("reports istiod's unknown-host message IST0101 as a warning with its code", () => {
    expect(
      checkWithStatus({ observedGeneration: '3', validationMessages: [buildValidationMessage('IST0101')] }),
    ).toEqual([expect.stringMatching(/warning route-not-accepted .*VirtualService shop\/checkout.*IST0101/)]);
  });

  test.each([
    ['an older generation', { observedGeneration: '2', validationMessages: [buildValidationMessage('IST0106')] }],
    ['no generation', { validationMessages: [buildValidationMessage('IST0106')] }],
    ['a warning', { observedGeneration: '3', validationMessages: [buildValidationMessage('IST0106', 'WARNING')] }],
    [
      'no code',
      { observedGeneration: '3', validationMessages: [buildValidationMessage('<b>'), buildValidationMessage(7), null] },
    ],
    ['a status that is not an object', 'x'],
  ])('ignores a validation status that is not a coded error for the current generation: %s', (_, status) => {
    expect(checkWithStatus(status)).toEqual([]);
  });
});

describe('Istio ambient mode', () => {
  const http = [{ route: [buildIstioDestination('checkout')] }];
  const buildAmbientPod = (labels: Record<string, string>): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'checkout-1', labels, annotations: { 'ambient.istio.io/redirection': 'enabled' } },
  });
  const ambientLabels = { 'istio.io/dataplane-mode': 'ambient' };
  const stableLabels = { app: 'checkout' };

  test.each<[string, unknown]>([
    ['no gateway', undefined],
    ['an empty list', []],
    ['the mesh', ['mesh']],
  ])('rejects a mesh-only VirtualService in ambient mode, and suggests an HTTPRoute: %s', (_, gateways) => {
    const [finding, ...others] = runCheck({ http, gateways }, [], ambientLabels);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', allow: 'ambient' });
    expect(formatRouteFindingLine(finding)).toMatch(/istio-ambient .*Deployment checkout/);
    expect(finding?.advice).toContain('parentRefs: [{group: "", kind: Service, name: checkout}]');
  });

  test("detects ambient mode from the annotation on stable's pods, unless the template opts out", () => {
    expect(runCheck({ http, gateways: ['mesh'] }, [buildAmbientPod(stableLabels)])).toMatchObject([
      { severity: 'error' },
    ]);
    expect(runCheck({ http, gateways: ['mesh'] }, [buildAmbientPod({ app: 'cart' })])).toEqual([]);
    expect(
      runCheck({ http, gateways: ['mesh'] }, [buildAmbientPod(stableLabels)], { 'istio.io/dataplane-mode': 'none' }),
    ).toEqual([]);
  });

  test('in ambient mode, accepts a gateway-only VirtualService, and warns if the mesh may use it too', () => {
    expect(runCheck({ http, gateways: ['infra/public'] }, [], ambientLabels)).toEqual([]);
    expect(runCheck({ http, gateways: ['infra/public', 'mesh'] }, [], ambientLabels)).toMatchObject([
      { severity: 'warning' },
    ]);
    expect(runCheck({ http, gateways: undefined, hosts: undefined }, [], ambientLabels)).toMatchObject([
      { severity: 'warning' },
    ]);
  });
});

describe('VirtualService auto-detection', () => {
  test('detects only Istio VirtualServices that route to the Service, including delegates', () => {
    const objects = [
      buildIstioVirtualService(buildVirtualServiceRef('a'), { http: [{ route: [buildIstioDestination('checkout')] }] }),
      {
        ...buildIstioVirtualService(buildVirtualServiceRef('delegate'), {}),
        spec: { tcp: [{ route: [buildIstioDestination('checkout.shop.svc.k8s.example')] }] },
      },
      buildIstioVirtualService(buildVirtualServiceRef('root'), { http: [{ delegate: { name: 'delegate' } }] }),
      buildIstioVirtualService(buildVirtualServiceRef('other'), {
        http: [{ route: [buildIstioDestination('checkout.other'), buildIstioDestination('search', 1)] }],
      }),
      {
        ...buildIstioVirtualService(buildVirtualServiceRef('gloo'), {
          http: [{ route: [buildIstioDestination('checkout')] }],
        }),
        apiVersion: 'gateway.solo.io/v1',
      },
      buildIstioVirtualService(buildVirtualServiceRef('broken'), { http: 7 }),
    ];

    const names = istioRouter.selectRoutes(objects, { namespace: 'shop', name: 'checkout' }).map(({ name }) => name);

    expect(names).toEqual(['a', 'delegate']);
  });
});
