import { createFencingGuard } from '../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../src/kube/objects/objects.ts';
import { routers } from '../../src/routers/index.ts';
import type { BasisPoints } from '../../src/util/units.ts';
import { targetOf } from '../unit/routers/routes.ts';
import { driverOf, unmark } from './router-fixture.ts';
import { objectAt, type Placed, type World, worldOf } from './world.ts';

/** The user's objects as they are at one time of a release. */
export interface Stage {
  /** `at 25 %`. */
  readonly what: string;
  /** 0 to 1. */
  readonly canary: number;
  readonly objects: readonly KubeObject[];
}

export interface Release {
  /** What is said before the first write. */
  readonly findings: readonly { readonly severity: string; readonly message: string }[];
  readonly stages: readonly Stage[];
}

const WEIGHTS: readonly BasisPoints[] = [0, 500, 2500, 10_000];

/** What a router writes to a route of the Service `shop/checkout`, from before the release until after it, refused or not. */
export const releaseOf = (name: string, route: ObjectRef, placed: readonly Placed[]): Release => {
  const router = routers.find((one) => one.name === name);
  if (router === undefined) throw new Error(`there is no router ${name}`);
  const target = targetOf([route], { router: name });
  const guard = createFencingGuard('shop', 'checkout', 'token', 'r-1');
  const driver = driverOf({ router, target, written: [route] }, guard);
  const before = worldOf(placed);
  const stage = (what: string, weight: BasisPoints, world: World): Stage => ({
    what,
    canary: weight / 10_000,
    objects: placed.map(({ ref }) => objectAt(world, ref)),
  });
  const stages = [stage('before', 0, before)];
  const { world, original } = driver.start(before);
  let now = world;
  for (const weight of WEIGHTS) {
    now = driver.set(now, weight, original);
    stages.push(stage(`at ${weight / 100} %`, weight, now));
  }
  now = driver.back(now, original);
  stages.push(stage('back at 0 %', 0, now));
  now = unmark(driver.restore(now, original), [route], [guard.holder.key, guard.wayBack.key]);
  stages.push(stage('after', 0, now));
  return { findings: router.check(driver.read(before), target), stages };
};
