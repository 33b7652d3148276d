// Lists the RBAC permissions that follow from the configuration, before the workload or its route is read.

import { listCopyPermissions } from '../../base/kube/copied-kinds.ts';
import type { Permission } from '../../base/kube/objects.ts';
import { BASE_PERMISSIONS } from '../../base/kube/rbac.ts';
import { listLoadTestPermissions } from '../checks/load.ts';
import { listSmokeTestPermissions } from '../checks/smoke.ts';
import type { PreflightContext } from '../context.ts';
import { listLogsPresetPermissions } from '../metrics/logs.ts';
import { findNamedRouter } from '../routes/choose-route.ts';
import { listPermissionsToDetectBypassingRoutes } from '../routes/path-kinds.ts';
import { listClusterCheckPermissions } from '../run-rules.ts';
import { REFERENCE_PERMISSIONS } from '../target/validate-references.ts';
import { listNamedRoutePermissions } from './target-permissions.ts';

export const listDeclaredPermissions = (input: PreflightContext): readonly Permission[] => {
  const { spec, routers, workload, clusterChecks, watchdog, providerPermissions, routeKinds } = input;
  const permissions = [
    ...BASE_PERMISSIONS.filter(({ resource }) => spec.podLogs !== 'off' || resource !== 'pods/log'),
    ...workload.permissions,
    ...listCopyPermissions(spec.clusterOptions.copiedKinds),
    ...listSmokeTestPermissions(spec),
    ...listLoadTestPermissions(spec),
    ...listLogsPresetPermissions(spec),
  ];
  // The router's RBAC permissions can be listed only if `route` names the router. Otherwise they are checked after
  // route discovery.
  const namedRouter = findNamedRouter(routers, spec.route);
  if (namedRouter !== null) permissions.push(...listNamedRoutePermissions(namedRouter, spec.route));
  permissions.push(...providerPermissions);
  if (spec.watchdog !== null && watchdog !== null) permissions.push(...watchdog.permissions);
  permissions.push(...listClusterCheckPermissions(clusterChecks));
  if (spec.manifest !== null) permissions.push(...REFERENCE_PERMISSIONS);
  permissions.push(...listPermissionsToDetectBypassingRoutes(routeKinds));
  return permissions;
};
