import { isSameKind } from '../../../base/kube/identity.ts';
import { DEPLOYMENT, POD, SERVICE } from '../../../base/kube/objects.ts';
import { aboutBrokenPath, listPathsInOutage } from '../../../base/traffic/outage.ts';
import {
  describeUnmentionedTargetPort,
  followTrafficPaths,
  hasUnmentionedTargetPort,
} from '../../../base/traffic/paths.ts';
import { findVersionDeployment } from '../../../core/workloads/pods.ts';
import { defineRule, getListedObjects } from '../define-rule.ts';
/** A canary gets copies of the route's backend and of the Service's ports, so it would be as unreachable as stable. */
export const stableReachableCheck = defineRule({
  name: 'stable-reachable',
  check: (context, report) => {
    const { cache, routeKinds, target, spec } = context;
    const objects = [
      ...target.routes.filter((ref) => !isSameKind(ref, SERVICE)).flatMap((ref) => cache.get(ref) ?? []),
      ...[SERVICE, DEPLOYMENT, POD].flatMap((kind) => getListedObjects(context, kind)),
    ];
    const stable = findVersionDeployment(cache, target, 'stable');
    if (stable === null || target.service === null) return;
    const paths = followTrafficPaths({ namespace: target.namespace, routeKinds, objects });
    const [path] = listPathsInOutage(paths, stable.object, { route: null, service: target.service });
    // The router itself reports a route without stable's Service.
    if (path?.backend.name === target.service) report('stable-unreachable', aboutBrokenPath(path));

    // The files of a whole release show which port worked before. A rollback of only the pods cannot know that.
    if (spec.command !== 'rollback' || spec.wholeRelease !== undefined) return;
    const ownPaths = paths.filter(({ backend }) => backend.name === target.service);
    if (ownPaths[0] !== undefined && ownPaths.every(hasUnmentionedTargetPort))
      report('stable-unreachable', {
        where: `Service ${target.service}`,
        message: `${describeUnmentionedTargetPort(ownPaths[0])}, and this rollback does not restore the Service.`,
        advice: 'If requests still fail, correct `targetPort`.',
        severity: 'warning',
      });
  },
});
