// Follows the path from the rollout's routes to stable's pods, after the last write of a promotion.
import { isSameKind } from '../../../base/kube/identity.ts';
import { DEPLOYMENT, type ObjectCache, SERVICE } from '../../../base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { describePathFault } from '../../../base/traffic/outage.ts';
import { followTrafficPaths, isRoutedPath } from '../../../base/traffic/paths.ts';
import type { ReconcileContext } from './context.ts';

/** Returns null if requests reach stable. A whole release has a task for this, which can also restore its own writes. */
export const describeBrokenPathToStable = (
  { router, workload }: Pick<ReconcileContext, 'router' | 'workload'>,
  { plan: { target }, record }: Rollout,
  cache: ObjectCache,
): string | null => {
  const { namespace, service } = target;
  const stable = cache.get(createObjectRef(DEPLOYMENT, namespace, target.deployment));
  if (target.wholeRelease !== undefined || service === null || stable === null) return null;
  // The user has already been told, and may have overridden the rule with `allow`.
  if (record.findings.some(({ rule }) => rule === 'stable-unreachable')) return null;
  const serviceRef = createObjectRef(SERVICE, namespace, service);
  if (!cache.objects.has(toCacheKey(serviceRef))) return null;

  const routes = target.routes.filter((ref) => !isSameKind(ref, SERVICE) && !isSameKind(ref, DEPLOYMENT));
  const { routesToService, listBackends } = router;
  const routeKinds = routes.map((type) => ({ type, routesToService, listBackends }));
  const objects = [serviceRef, ...routes].flatMap((ref) => cache.get(ref) ?? []);
  objects.push(stable, ...workload.listPods(cache, target, 'stable'));
  // The Services of a route's other backends are not read.
  const paths = followTrafficPaths({ namespace, routeKinds, objects }).filter(
    ({ backend }) => backend.name === service,
  );
  const routed = paths.filter(isRoutedPath);
  const usedPaths = routed.length > 0 ? routed : paths;
  return usedPaths[0] !== undefined && !usedPaths.some(({ fault }) => fault === null)
    ? describePathFault(usedPaths[0])
    : null;
};
