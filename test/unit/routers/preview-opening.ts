import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectRef, toCacheKey } from '../../../src/kube/objects/objects.ts';
import type { Cohort } from '../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import type { UnknownRecord } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, sendAll, type World, worldOf, write } from '../../conformance/world.ts';
import { objectFor } from './lists.ts';
import { targetOf } from './routes.ts';

export const HEADER: Cohort = { kind: 'header', name: 'x-canary', value: 'always' };
export const COOKIE: Cohort = { kind: 'cookie', name: 'canary', value: 'always' };
export const PATTERN = '^(.*; *)?canary=always(;.*)?$';
const OWN = { deployment: 'preview-checkout', service: 'preview-checkout', relabel: { app: 'preview-checkout' } };

export const refOf = (apiVersion: string, kind: string, plural = `${kind.toLowerCase()}s`): ObjectRef => ({
  apiVersion,
  kind,
  plural,
  namespace: 'shop',
  name: 'checkout',
});

/** The user's route, and what else is in the cluster. */
export interface Asked {
  readonly router: TrafficRouter;
  readonly object: KubeObject;
  readonly ref: ObjectRef;
  readonly cohort: Cohort;
  readonly others?: World;
}

const startOf = ({ router, object, ref, cohort, others }: Asked) => {
  const target = targetOf([ref], { router: router.name, preview: { cohort, own: OWN } });
  const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
  const driver = driverOf({ router, target, written: [ref] }, guard);
  const world: World = new Map([...(others ?? []), ...worldOf([{ ref, object }])]);
  return { target, guard, driver, world };
};

/** The cluster once chosen requests are led to the preview, while no user gets the new version. */
export const openedWorld = (asked: Asked): World => {
  const { target, guard, driver, world: found } = startOf(asked);
  const { world, original } = driver.start(found);
  const want = { canary: 0, cohort: asked.cohort, mirror: 0 };
  const planned = asked.router.plan(driver.read(world), target, want, guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return sendAll(world, planned.value);
};

const readIn = (router: TrafficRouter, ref: ObjectRef, cohort: Cohort, world: World) => {
  const { target, guard, driver } = startOf({ router, ref, cohort, object: objectAt(world, ref) });
  return { target, guard, seen: driver.read(world) };
};

export const isOpen = (router: TrafficRouter, ref: ObjectRef, cohort: Cohort, world: World): boolean => {
  const { target, seen } = readIn(router, ref, cohort, world);
  const now = router.current(seen, target);
  return now.ok && now.value.cohort !== null;
};

/** The object after the way back. */
export const returned = (router: TrafficRouter, ref: ObjectRef, cohort: Cohort, world: World, at = ref): KubeObject => {
  const { target, guard, seen } = readIn(router, ref, cohort, world);
  return objectAt(sendAll(world, router.planRollback(seen, target, guard, null)), at);
};

export const withoutAnnotation = (world: World, ref: ObjectRef, key: string): World => {
  const object = objectAt(world, ref);
  const { [key]: _gone, ...annotations } = object.metadata.annotations ?? {};
  return write(world, ref, { ...object, metadata: { ...object.metadata, annotations } });
};

/** The spec of the object that leads them there. */
export const opened = (
  router: TrafficRouter,
  ref: ObjectRef,
  spec: UnknownRecord,
  cohort: Cohort,
  name = 'preview-checkout',
): unknown => objectAt(openedWorld({ router, ref, object: objectFor(ref, spec), cohort }), { ...ref, name })['spec'];

/** Why a preview is refused; empty: it is not. */
export const refusalOf = (asked: Asked): string => {
  const { target, driver, world } = startOf(asked);
  return asked.router
    .check(driver.read(world), target)
    .filter(({ severity }) => severity === 'error')
    .map(lineOf)
    .join();
};

export const refusal = (router: TrafficRouter, ref: ObjectRef, spec: UnknownRecord, cohort: Cohort): string =>
  refusalOf({ router, ref, object: objectFor(ref, spec), cohort });

/** What is written to the user's route, as a plan tells it. */
export const writtenFields = (router: TrafficRouter, ref: ObjectRef, spec: UnknownRecord): readonly string[] => {
  const { target, driver, world } = startOf({ router, ref, object: objectFor(ref, spec), cohort: HEADER });
  return router.fields(driver.read(world), target)[toCacheKey(ref)] ?? [];
};

/** Other objects of the kind in the namespace. */
export const beside = (ref: ObjectRef, specs: Readonly<Record<string, UnknownRecord>>): World =>
  new Map(
    Object.entries(specs).map(
      ([name, spec]) => [toCacheKey({ ...ref, name }), objectFor({ ...ref, name }, spec)] as const,
    ),
  );
