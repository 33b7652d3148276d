import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { HeaderRouting } from '../../../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef } from './weighted-backends.ts';

export const HEADER_ROUTING: HeaderRouting = { kind: 'header', name: 'x-canary', value: 'always' };
export const COOKIE_ROUTING: HeaderRouting = { kind: 'cookie', name: 'canary', value: 'always' };
export const PREVIEW_COOKIE_PATTERN = '^(.*; *)?canary=always(;.*)?$';
const PREVIEW_WORKLOAD = {
  deployment: 'preview-checkout',
  service: 'preview-checkout',
  labelOverrides: { app: 'preview-checkout' },
};

export const buildCheckoutRef = (apiVersion: string, kind: string, plural = `${kind.toLowerCase()}s`): ObjectRef => ({
  apiVersion,
  kind,
  plural,
  namespace: 'shop',
  name: 'checkout',
});

/** The input of a preview test: the user's route, the preview's cohort, and any other objects in the cluster. */
export interface PreviewSetup {
  readonly router: TrafficRouter;
  readonly object: KubeObject;
  readonly ref: ObjectRef;
  readonly cohort: HeaderRouting;
  readonly others?: ClusterSnapshot;
}

const createPreviewHarness = ({ router, object, ref, cohort, others }: PreviewSetup) => {
  const target = buildRouterTarget([ref], {
    router: router.name,
    preview: { headerRouting: cohort, pod: PREVIEW_WORKLOAD },
  });
  const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
  const driver = createRouterDriver({ router, target, written: [ref] }, guard);
  const snapshot: ClusterSnapshot = new Map([...(others ?? []), ...createClusterSnapshot([{ ref, object }])]);
  return { target, guard, driver, world: snapshot };
};

/** Opens the preview at canary weight 0, and returns the resulting cluster snapshot. */
export const openPreviewInSnapshot = (setup: PreviewSetup): ClusterSnapshot => {
  const { target, guard, driver, world: initial } = createPreviewHarness(setup);
  const { world, original } = driver.start(initial);
  const desiredTraffic = { canary: 0, headerRouting: setup.cohort, mirror: 0 };
  const planned = setup.router.planTraffic(driver.read(world), target, desiredTraffic, guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return applyRequestsOrThrow(world, planned.value);
};

const readPreviewContext = (
  router: TrafficRouter,
  ref: ObjectRef,
  headerRouting: HeaderRouting,
  snapshot: ClusterSnapshot,
) => {
  const { target, guard, driver } = createPreviewHarness({
    router,
    ref,
    cohort: headerRouting,
    object: getSnapshotObject(snapshot, ref),
  });
  return { target, guard, seen: driver.read(snapshot) };
};

export const isPreviewOpenInSnapshot = (
  router: TrafficRouter,
  ref: ObjectRef,
  headerRouting: HeaderRouting,
  snapshot: ClusterSnapshot,
): boolean => {
  const { target, seen: cache } = readPreviewContext(router, ref, headerRouting, snapshot);
  const traffic = router.readTraffic(cache, target);
  return traffic.ok && traffic.value.headerRouting !== null;
};

/** Applies the router's rollback requests, and returns the resulting object. */
export const rollBackPreview = (
  router: TrafficRouter,
  ref: ObjectRef,
  headerRouting: HeaderRouting,
  snapshot: ClusterSnapshot,
  resultRef = ref,
): KubeObject => {
  const { target, guard, seen: cache } = readPreviewContext(router, ref, headerRouting, snapshot);
  return getSnapshotObject(applyRequestsOrThrow(snapshot, router.planRollback(cache, target, guard, null)), resultRef);
};

export const withAnnotationRemoved = (snapshot: ClusterSnapshot, ref: ObjectRef, key: string): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, ref);
  const { [key]: _gone, ...annotations } = object.metadata.annotations ?? {};
  return withUpdatedObject(snapshot, ref, { ...object, metadata: { ...object.metadata, annotations } });
};

/** Opens the preview, and returns the spec of the named route object. */
export const openPreviewAndGetSpec = (
  router: TrafficRouter,
  ref: ObjectRef,
  spec: UnknownRecord,
  headerRouting: HeaderRouting,
  name = 'preview-checkout',
): unknown =>
  getSnapshotObject(
    openPreviewInSnapshot({ router, ref, object: buildObjectForRef(ref, spec), cohort: headerRouting }),
    {
      ...ref,
      name,
    },
  )['spec'];

/** Returns the router's pre-flight errors for the preview as one string, which is empty if there are none. */
export const getPreviewErrors = (setup: PreviewSetup): string => {
  const { target, driver, world } = createPreviewHarness(setup);
  return setup.router
    .check(driver.read(world), target)
    .filter(({ severity }) => severity === 'error')
    .map(formatRouteFindingLine)
    .join();
};

export const getPreviewErrorsForSpec = (
  router: TrafficRouter,
  ref: ObjectRef,
  spec: UnknownRecord,
  headerRouting: HeaderRouting,
): string => getPreviewErrors({ router, ref, object: buildObjectForRef(ref, spec), cohort: headerRouting });

/** Lists the fields of the user's route that the router writes, as a plan shows them. */
export const listPreviewWrittenFields = (
  router: TrafficRouter,
  ref: ObjectRef,
  spec: UnknownRecord,
): readonly string[] => {
  const { target, driver, world } = createPreviewHarness({
    router,
    ref,
    object: buildObjectForRef(ref, spec),
    cohort: HEADER_ROUTING,
  });
  return router.listWrittenFields(driver.read(world), target)[toCacheKey(ref)] ?? [];
};

/** Builds a snapshot of other objects with the same kind and namespace as `ref`, from their specs by name. */
export const buildSameKindObjects = (ref: ObjectRef, specs: Readonly<Record<string, UnknownRecord>>): ClusterSnapshot =>
  new Map(
    Object.entries(specs).map(
      ([name, spec]) => [toCacheKey({ ...ref, name }), buildObjectForRef({ ...ref, name }, spec)] as const,
    ),
  );
