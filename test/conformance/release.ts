import { routers } from '../../src/adapters/routers/index.ts';
import { createFencingGuard } from '../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../src/base/kube/refs.ts';
import type { BasisPoints } from '../../src/base/util/units.ts';
import { buildRouterTarget } from '../unit/adapters/routers/routes.ts';
import { createRouterDriver, removeFencingTokens } from './router-fixture.ts';
import { type ClusterSnapshot, createClusterSnapshot, getSnapshotObject, type SnapshotEntry } from './world.ts';

/** A snapshot of the user's objects at one stage of a release. */
export interface RouteStage {
  /** A description of the stage, such as `at 25 %`. */
  readonly description: string;
  /** The canary's share of traffic, from 0 to 1. */
  readonly canary: number;
  readonly objects: readonly KubeObject[];
}

export interface SimulatedRouteRelease {
  /** The router's findings before the first write. */
  readonly findings: readonly { readonly severity: string; readonly message: string }[];
  readonly stages: readonly RouteStage[];
}

const WEIGHTS: readonly BasisPoints[] = [0, 500, 2500, 10_000];

/**
 * Simulates a router's writes to a route of the Service `shop/checkout`, from before the release until after it. It
 * runs even if the router's check rejects the route.
 */
export const simulateRouteRelease = (
  name: string,
  route: ObjectRef,
  entries: readonly SnapshotEntry[],
): SimulatedRouteRelease => {
  const router = routers.find((candidate) => candidate.name === name);
  if (router === undefined) throw new Error(`there is no router ${name}`);
  const target = buildRouterTarget([route], { router: name });
  const guard = createFencingGuard('shop', 'checkout', 'token', 'r-1');
  const driver = createRouterDriver({ router, target, written: [route] }, guard);
  const before = createClusterSnapshot(entries);
  const captureStage = (label: string, weight: BasisPoints, world: ClusterSnapshot): RouteStage => ({
    description: label,
    canary: weight / 10_000,
    objects: entries.map(({ ref }) => getSnapshotObject(world, ref)),
  });
  const stages = [captureStage('before', 0, before)];
  const { world, original } = driver.start(before);
  let snapshot = world;
  for (const weight of WEIGHTS) {
    snapshot = driver.set(snapshot, weight, original);
    stages.push(captureStage(`at ${weight / 100} %`, weight, snapshot));
  }
  snapshot = driver.back(snapshot, original);
  stages.push(captureStage('back at 0 %', 0, snapshot));
  snapshot = removeFencingTokens(
    driver.restore(snapshot, original),
    [route],
    [guard.holder.key, guard.rollbackToken.key],
  );
  stages.push(captureStage('after', 0, snapshot));
  return { findings: router.check(driver.read(before), target), stages };
};
