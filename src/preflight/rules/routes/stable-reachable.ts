import { isSameKind } from '../../../base/kube/identity.ts';
import { DEPLOYMENT, POD, SERVICE } from '../../../base/kube/objects.ts';
import { findVersionDeployment } from '../../../core/workloads/pods.ts';
import { aboutBrokenPath, listPathsInOutage } from '../../traffic/outage.ts';
import { followTrafficPaths } from '../../traffic/paths.ts';
import { defineRule, getListedObjects } from '../define-rule.ts';
/** A canary gets copies of the route's backend and of the Service's ports, so it would be as unreachable as stable. */
export const stableReachableCheck = defineRule({
  name: 'stable-reachable',
  check: (context, report) => {
    const { cache, routeKinds, target } = context;
    const objects = [
      ...target.routes.filter((ref) => !isSameKind(ref, SERVICE)).flatMap((ref) => cache.get(ref) ?? []),
      ...[SERVICE, DEPLOYMENT, POD].flatMap((kind) => getListedObjects(context, kind)),
    ];
    const stable = findVersionDeployment(cache, target, 'stable');
    if (stable === null || target.service === null) return;
    const paths = followTrafficPaths({ namespace: target.namespace, routeKinds, objects });
    const [path] = listPathsInOutage(paths, stable.object, { route: null, service: target.service });
    if (path !== undefined) report('stable-unreachable', aboutBrokenPath(path));
  },
});
