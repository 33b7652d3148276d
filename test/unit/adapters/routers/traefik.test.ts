import { describe, expect, test } from 'vitest';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  tryApplyRequest,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, withSpecFields } from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'traefik.io/v1alpha1',
  kind: 'TraefikService',
  plural: 'traefikservices',
  namespace: 'shop',
  name: 'checkout',
};
const target = buildRouterTarget([ref], { router: 'traefik' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = createRouterDriver({ router: traefikRouter, target, written: [ref] }, guard);

const buildSnapshot = (services: readonly unknown[], weighted: object = {}): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object: buildObjectForRef(ref, { weighted: { services, ...weighted } }) }]);
const getWeightedServices = (object: KubeObject): readonly unknown[] =>
  asArray(asRecord(asRecord(object['spec'])['weighted'])['services']);
const readServices = (snapshot: ClusterSnapshot): readonly unknown[] =>
  getWeightedServices(getSnapshotObject(snapshot, ref));
const sharedServices = [
  { name: 'search', port: 80, weight: 1 },
  { name: 'checkout', port: 'http', weight: 3 },
  { name: 'old' },
];

describe("the canary's entry in a TraefikService", () => {
  test('lists the canary only above weight 0, because an empty Service breaks the whole TraefikService', () => {
    const { world, original } = driver.start(buildSnapshot([{ name: 'checkout', port: 80 }]));

    expect(readServices(driver.set(world, 0, original))).toEqual([{ name: 'checkout', port: 80 }]);
    expect(readServices(driver.set(world, 1000, original))).toEqual([
      { name: 'checkout', port: 80, weight: 90 },
      { name: 'checkout-canary', port: 80, weight: 10 },
    ]);
    expect(readServices(driver.set(driver.set(world, 1000, original), 0, original))).toEqual([
      { name: 'checkout', port: 80, weight: 100 },
    ]);
  });

  test("a rollback removes the canary's entry in the same patch that returns the traffic", () => {
    const { world, original } = driver.start(buildSnapshot(sharedServices));
    const shifted = driver.set(world, 5000, original);

    const requests = traefikRouter.planRollback(driver.read(shifted), target, guard, original);

    expect(requests).toHaveLength(1);
    expect(listPatchOperations(requests[0] ?? throwMissingRequest()).slice(-2)).toEqual([
      { op: 'add', path: '/spec/weighted/services/1/weight', value: 3000 },
      { op: 'remove', path: '/spec/weighted/services/2' },
    ]);
  });

  test("removes only the canary's entries at weight 0, even if the entries were reordered", () => {
    const { world, original } = driver.start(
      buildSnapshot([
        { name: 'checkout', port: 80 },
        { name: 'checkout', port: 81 },
      ]),
    );
    const shifted = driver.set(world, 1000, original);
    const [first, firstCanary, second, secondCanary] = readServices(shifted);
    const search = { name: 'search', port: 80 };
    const weighted = { services: [first, second, secondCanary, firstCanary, search] };
    const edited = createClusterSnapshot([
      { ref, object: withSpecFields(getSnapshotObject(shifted, ref), { weighted }) },
    ]);

    expect(readServices(driver.set(edited, 0, original))).toEqual([
      { name: 'checkout', port: 80, weight: 100 },
      { name: 'checkout', port: 81, weight: 100 },
      search,
    ]);
  });

  test("inserts the canary right after stable's entry, and keeps its named port", () => {
    const { world, original } = driver.start(buildSnapshot(sharedServices));

    expect(readServices(driver.set(world, 5000, original))).toEqual([
      { name: 'search', port: 80, weight: 1000 },
      { name: 'checkout', port: 'http', weight: 1500 },
      { name: 'checkout-canary', port: 'http', weight: 1500 },
      { name: 'old', weight: 1000 },
    ]);
  });
});

const throwMissingRequest = (): never => {
  throw new Error('there is no request');
};

describe("the watchdog's rollback patch, planned before the first weight", () => {
  test.each([
    ['the only backend', [{ name: 'checkout', port: 80 }]],
    ['one of several backends', sharedServices],
  ])("the watchdog's patch returns all traffic from any weight if stable is %s", (_name, entries) => {
    const { world, original } = driver.start(buildSnapshot(entries));
    const requests = traefikRouter.planDeferredRollback(driver.read(world), target, guard);

    expect(requests).toHaveLength(1);
    for (const weight of [50, 1000, 5000, 10_000]) {
      const shifted = driver.set(world, weight, original);
      const rolledBack = applyRequestsOrThrow(shifted, requests);
      expect(driver.share(rolledBack, original)).toBe(0);
      expect(readServices(rolledBack)).toHaveLength(entries.length);
      expect(readServices(driver.restore(rolledBack, original))).toEqual(entries);
    }
  });

  test("the watchdog's patch fails before the canary is added, or without the rollback token", () => {
    const { world, original } = driver.start(buildSnapshot(sharedServices));
    const [request] = traefikRouter.planDeferredRollback(driver.read(world), target, guard);
    const withoutTokens = createClusterSnapshot([
      {
        ref,
        object: buildObjectForRef(ref, asRecord(getSnapshotObject(driver.set(world, 1000, original), ref)['spec'])),
      },
    ]);

    expect(tryApplyRequest(world, request ?? throwMissingRequest())).toBeNull();
    expect(tryApplyRequest(withoutTokens, request ?? throwMissingRequest())).toBeNull();
  });

  test("the watchdog's patch fails if another entry was inserted before stable's", () => {
    const { world, original } = driver.start(buildSnapshot([{ name: 'checkout', port: 80 }]));
    const [request] = traefikRouter.planDeferredRollback(driver.read(world), target, guard);
    const shifted = driver.set(world, 1000, original);
    const object = getSnapshotObject(shifted, ref);
    const edited = withSpecFields(object, {
      weighted: { services: [{ name: 'new', port: 80 }, ...getWeightedServices(object)] },
    });

    expect(
      tryApplyRequest(createClusterSnapshot([{ ref, object: edited }]), request ?? throwMissingRequest()),
    ).toBeNull();
  });
});

describe('Traefik findings and auto-detection', () => {
  const listFindings = (snapshot: ClusterSnapshot) =>
    traefikRouter.check(driver.read(snapshot), target).map(formatRouteFindingLine);

  test('warns about a sticky cookie, only before the rollout starts', () => {
    const sticky = buildSnapshot([{ name: 'checkout' }], { sticky: { cookie: {} } });

    expect(listFindings(sticky).join()).toMatch(/route-version-affinity .*sticky\.cookie/);
    expect(listFindings(driver.start(sticky).world)).toEqual([]);
  });

  test('warns that a canary without endpoints can cause 404s for all users, unless nativeLB is set', () => {
    const native = { name: 'checkout', nativeLB: true };

    expect(listFindings(buildSnapshot([{ name: 'checkout' }]))).toEqual([
      expect.stringMatching(/traefik-empty-services .*404.*allowEmpty/),
    ]);
    expect(listFindings(buildSnapshot([native]))).toEqual([]);
    expect(listFindings(driver.start(buildSnapshot([{ name: 'checkout' }])).world)).toEqual([]);
  });

  test('the Traefik router verifies only to V0, and keeps no canary entry at weight 0', () => {
    expect(traefikRouter.capabilities).toMatchObject({ verificationLevel: 'V0', allowsZeroWeight: false });
  });

  test('auto-detects only a traefik.io TraefikService that splits to the Service directly', () => {
    const buildTraefikService = (name: string, spec: unknown): KubeObject => buildObjectForRef({ ...ref, name }, spec);
    const candidates = traefikRouter.selectRoutes(
      [
        buildTraefikService('direct', { weighted: { services: [{ name: 'checkout' }] } }),
        buildTraefikService('outer', { weighted: { services: [{ name: 'direct', kind: 'TraefikService' }] } }),
        buildTraefikService('copies', { mirroring: { name: 'checkout' } }),
        {
          ...buildTraefikService('old', { weighted: { services: [{ name: 'checkout' }] } }),
          apiVersion: 'traefik.containo.us/v1alpha1',
        },
      ],
      { namespace: 'shop', name: 'checkout' },
    );

    expect(candidates.map(({ name }) => name)).toEqual(['direct']);
  });
});
