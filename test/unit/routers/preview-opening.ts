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
const PREVIEW_WORKLOAD = {
  deployment: 'preview-checkout',
  service: 'preview-checkout',
  relabel: { app: 'preview-checkout' },
};

export const refOf = (apiVersion: string, kind: string, plural = `${kind.toLowerCase()}s`): ObjectRef => ({
  apiVersion,
  kind,
  plural,
  namespace: 'shop',
  name: 'checkout',
});

/** The input of a preview test: the user's route, the preview's cohort, and any other objects in the cluster. */
export interface Asked {
  readonly router: TrafficRouter;
  readonly object: KubeObject;
  readonly ref: ObjectRef;
  readonly cohort: Cohort;
  readonly others?: World;
}

const createPreviewHarness = ({ router, object, ref, cohort, others }: Asked) => {
  const target = targetOf([ref], { router: router.name, preview: { cohort, own: PREVIEW_WORKLOAD } });
  const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
  const driver = driverOf({ router, target, written: [ref] }, guard);
  const snapshot: World = new Map([...(others ?? []), ...worldOf([{ ref, object }])]);
  return { target, guard, driver, world: snapshot };
};

/** Opens the preview at canary weight 0, and returns the resulting cluster snapshot. */
export const openedWorld = (setup: Asked): World => {
  const { target, guard, driver, world: initial } = createPreviewHarness(setup);
  const { world, original } = driver.start(initial);
  const desiredTraffic = { canary: 0, cohort: setup.cohort, mirror: 0 };
  const planned = setup.router.plan(driver.read(world), target, desiredTraffic, guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return sendAll(world, planned.value);
};

const readPreviewContext = (router: TrafficRouter, ref: ObjectRef, cohort: Cohort, snapshot: World) => {
  const { target, guard, driver } = createPreviewHarness({ router, ref, cohort, object: objectAt(snapshot, ref) });
  return { target, guard, seen: driver.read(snapshot) };
};

export const isOpen = (router: TrafficRouter, ref: ObjectRef, cohort: Cohort, snapshot: World): boolean => {
  const { target, seen: cache } = readPreviewContext(router, ref, cohort, snapshot);
  const traffic = router.current(cache, target);
  return traffic.ok && traffic.value.cohort !== null;
};

/** Applies the router's rollback requests, and returns the resulting object. */
export const returned = (
  router: TrafficRouter,
  ref: ObjectRef,
  cohort: Cohort,
  snapshot: World,
  resultRef = ref,
): KubeObject => {
  const { target, guard, seen: cache } = readPreviewContext(router, ref, cohort, snapshot);
  return objectAt(sendAll(snapshot, router.planRollback(cache, target, guard, null)), resultRef);
};

export const withoutAnnotation = (snapshot: World, ref: ObjectRef, key: string): World => {
  const object = objectAt(snapshot, ref);
  const { [key]: _gone, ...annotations } = object.metadata.annotations ?? {};
  return write(snapshot, ref, { ...object, metadata: { ...object.metadata, annotations } });
};

/** Opens the preview, and returns the spec of the named route object. */
export const opened = (
  router: TrafficRouter,
  ref: ObjectRef,
  spec: UnknownRecord,
  cohort: Cohort,
  name = 'preview-checkout',
): unknown => objectAt(openedWorld({ router, ref, object: objectFor(ref, spec), cohort }), { ...ref, name })['spec'];

/** Returns the router's pre-flight errors for the preview as one string, which is empty if there are none. */
export const refusalOf = (setup: Asked): string => {
  const { target, driver, world } = createPreviewHarness(setup);
  return setup.router
    .check(driver.read(world), target)
    .filter(({ severity }) => severity === 'error')
    .map(lineOf)
    .join();
};

export const refusal = (router: TrafficRouter, ref: ObjectRef, spec: UnknownRecord, cohort: Cohort): string =>
  refusalOf({ router, ref, object: objectFor(ref, spec), cohort });

/** Lists the fields of the user's route that the router writes, as a plan shows them. */
export const writtenFields = (router: TrafficRouter, ref: ObjectRef, spec: UnknownRecord): readonly string[] => {
  const { target, driver, world } = createPreviewHarness({ router, ref, object: objectFor(ref, spec), cohort: HEADER });
  return router.fields(driver.read(world), target)[toCacheKey(ref)] ?? [];
};

/** Builds a snapshot of other objects with the same kind and namespace as `ref`, from their specs by name. */
export const beside = (ref: ObjectRef, specs: Readonly<Record<string, UnknownRecord>>): World =>
  new Map(
    Object.entries(specs).map(
      ([name, spec]) => [toCacheKey({ ...ref, name }), objectFor({ ...ref, name }, spec)] as const,
    ),
  );
