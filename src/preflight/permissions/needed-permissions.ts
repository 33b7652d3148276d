// Collects every RBAC permission that a release needs, from its configuration and the objects that the credentials can
// read.

import { readObjects } from '../../base/calls/read-objects.ts';
import { COPIED_RESOURCE_KINDS, listCopyPermissions } from '../../base/kube/copied-kinds.ts';
import { getApiGroup, HPA_KIND, ObjectCache, type Permission, SCALED_OBJECT } from '../../base/kube/objects.ts';
import {
  formatRoleAndBindingYaml,
  formatServiceAccountYaml,
  groupPermissionsByNamespace,
  toConditionalPermission,
} from '../../base/kube/rbac.ts';
import { createListRef, type ResourceKind } from '../../base/kube/refs.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import { getStateOwner } from '../../base/model/group.ts';
import type { CopiedKind, Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { ExternalController } from '../../base/ports/external-controller.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import type { Watchdog } from '../../base/ports/watchdog.ts';
import type { WorkloadRequest } from '../../base/ports/workload.ts';
import {
  chooseRouteForWorkload,
  findNamedRouter,
  withChosenRoutes,
  withInferredService,
} from '../routes/choose-route.ts';
import type { RouteSelection } from '../routes/find-route.ts';
import { formatGroupResource } from '../routes/path-kinds.ts';
import { applyPreviewMirrorAndStickyInputs } from '../routes/preview.ts';
import { listKindsCopiedByDefault, withKindsToCopyForCanary } from '../target/default-copies.ts';
import { buildWorkloadRequest } from '../target/workload-request.ts';
import {
  listAutoscalerAndPolicyCopyPermissions,
  listNamedRoutePermissions,
  listPreviewPermissions,
  listRoutePermissions,
} from './target-permissions.ts';

export type PermissionDiscoveryInput = Parameters<typeof buildWorkloadRequest>[0] &
  Parameters<typeof withInferredService>[0] &
  Parameters<typeof chooseRouteForWorkload>[0] & {
    readonly watchdog: Watchdog | null;
    readonly providerPermissions: readonly Permission[];
    readonly controllers?: readonly ExternalController[];
  };

export interface NeededPermissions {
  /** The required, conditional and optional RBAC permissions, in all namespaces. */
  readonly permissions: readonly Permission[];
  /** The watchdog's own ServiceAccount, Role and RoleBinding as YAML, or null if there is no watchdog. */
  readonly watchdogRbacYaml: string | null;
}

/** Whether the namespace has objects of a kind. `unknown` means that the kind is served but cannot be listed. */
type Presence = 'none' | 'some' | 'unknown';

type PresenceLookup = (type: Pick<ResourceKind, 'apiVersion' | 'plural'>) => Presence;

const discoverKindsPresentInNamespace = async (
  { cluster, namespace, signal }: PermissionDiscoveryInput,
  types: readonly ResourceKind[],
): Promise<PresenceLookup> => {
  const uniqueTypes = [...new Map(types.map((type) => [formatGroupResource(type), type])).values()];
  const discovery = await cluster.discover(uniqueTypes, signal);
  const entries = await Promise.all(
    uniqueTypes.map(async (type, index): Promise<readonly [string, Presence]> => {
      const [apiVersion] = discovery.kind === 'ok' ? (discovery.value[index] ?? []) : [type.apiVersion];
      if (apiVersion === undefined) return [formatGroupResource(type), 'none'];
      const response = await cluster.list(createListRef({ ...type, apiVersion }, namespace), signal);
      if (response.kind === 'ok') return [formatGroupResource(type), response.value.length === 0 ? 'none' : 'some'];
      return [formatGroupResource(type), response.kind === 'missing' ? 'none' : 'unknown'];
    }),
  );
  const presenceByKind = new Map(entries);
  return (type) => presenceByKind.get(formatGroupResource(type)) ?? 'none';
};

interface DiscoveredTarget {
  readonly target: Target | null;
  readonly routeSelection: RouteSelection | null;
  readonly cache: ObjectCache;
}

/**
 * Discovers the workload and its route as far as the credentials allow. Errors are ignored here, because the pre-flight
 * checks report them.
 */
export const discoverWorkloadAndRoute = async (
  input: PermissionDiscoveryInput,
  initialRequest: WorkloadRequest,
): Promise<DiscoveredTarget> => {
  const { cluster, workload, spec, signal } = input;
  const readResult = await readObjects(cluster, workload.discoveryReads(initialRequest), signal);
  if (readResult.kind === 'failed') return { target: null, routeSelection: null, cache: ObjectCache.EMPTY };
  const request = await withInferredService(input, initialRequest, readResult.cache);
  const initialTarget = workload.resolve(readResult.cache, request).target;
  const route = await chooseRouteForWorkload(input, initialTarget?.service ?? spec.service, request, readResult.cache);
  if (!route.ok)
    return {
      target: initialTarget && { ...initialTarget, router: '', routes: [] },
      routeSelection: null,
      cache: readResult.cache,
    };
  const { router } = route.value;
  const resolvedTarget = router.supportsSubsets
    ? workload.resolve(readResult.cache, { ...request, supportsSubsets: true }).target
    : initialTarget;
  const targetWithPreview =
    resolvedTarget && applyPreviewMirrorAndStickyInputs(resolvedTarget, spec, router, input.routers, () => {});
  return {
    target: targetWithPreview && withChosenRoutes(targetWithPreview, route.value),
    routeSelection: route.value,
    cache: readResult.cache,
  };
};

const listRouterPermissions = (
  spec: Spec,
  router: TrafficRouter,
  routePrefixes: readonly string[],
  isRouteDiscovered: boolean,
): readonly Permission[] => [
  ...listRoutePermissions(router, routePrefixes, isRouteDiscovered),
  ...listPreviewPermissions(spec, router, routePrefixes),
];

/**
 * Lists the RBAC permissions for the route. If the route is unknown, lists conditional permissions for each kind that
 * it could be.
 */
const listPossibleRoutePermissions = (
  { spec, routers }: PermissionDiscoveryInput,
  { routeSelection }: DiscoveredTarget,
  getPresence: PresenceLookup,
): readonly Permission[] => {
  const namedRouter = findNamedRouter(routers, spec.route);
  const routePrefixes = spec.route?.kind === 'objects' ? spec.route.routes.map(({ kind }) => kind) : [];
  if (namedRouter !== null)
    return [
      ...listNamedRoutePermissions(namedRouter, spec.route),
      ...listPreviewPermissions(spec, namedRouter, routePrefixes),
    ];
  if (routeSelection !== null)
    return listRouterPermissions(spec, routeSelection.router, routeSelection.routePrefixes, true);
  return routers.flatMap((router) => {
    // `ingress/NAME` names the route's kind, but not its router.
    const kinds = router.kinds.filter(
      ({ kind }) => routePrefixes.length === 0 || routePrefixes.includes(kind.toLowerCase()),
    );
    return kinds
      .filter((kind) => getPresence(kind) !== 'none')
      .flatMap(({ aliases, kind }) =>
        listRouterPermissions(spec, router, aliases, true).map((permission) =>
          toConditionalPermission(permission, `if the route is of kind ${kind}`),
        ),
      );
  });
};

const AUTOSCALERS = [
  { type: HPA_KIND, verbs: ['get', 'create', 'patch', 'delete'] },
  { type: SCALED_OBJECT, verbs: ['get', 'patch'] },
] as const;

const listPossibleAutoscalerPermissions = (
  { spec }: PermissionDiscoveryInput,
  { target }: DiscoveredTarget,
  getPresence: PresenceLookup,
): readonly Permission[] =>
  AUTOSCALERS.filter(
    ({ type }) => spec.workloadAdapter === undefined && target === null && getPresence(type) !== 'none',
  ).map(({ type, verbs }) =>
    toConditionalPermission(
      { group: getApiGroup(type), resource: type.plural, verbs, why: '' },
      `if a ${type.kind} scales the Deployment`,
    ),
  );

/**
 * The security policy kinds. Without the `list` permission on them, the canary could run outside stable's policies
 * unnoticed.
 */
const SECURITY_POLICIES: readonly CopiedKind[] = ['NetworkPolicy', 'AuthorizationPolicy', 'PeerAuthentication'];

/**
 * Lists the RBAC permissions for copying policies that the release may turn out to need, such as kinds that cannot be
 * listed yet. Once the printed Role grants `list`, the next run may find a policy that covers only stable. That run
 * would be rejected unless the Role also allows copying the policy for the canary.
 */
const listPolicyCopyPermissions = (
  kinds: readonly CopiedKind[],
  { target }: DiscoveredTarget,
  getPresence: PresenceLookup,
): readonly Permission[] => {
  const permissions: Permission[] = [];
  for (const kind of kinds) {
    const type = COPIED_RESOURCE_KINDS[kind];
    const presence = getPresence(type);
    if (presence === 'none' || (presence === 'some' && target !== null)) continue;
    const isOptional = presence === 'unknown' && !SECURITY_POLICIES.includes(kind);
    for (const permission of listCopyPermissions([kind])) {
      if (isOptional) {
        const why = `copy stable's ${type.kind} for the canary`;
        permissions.push({ ...permission, verbs: [], optional: permission.verbs, why });
      } else {
        const condition = `if any ${type.kind} covers stable, to copy it for the canary`;
        permissions.push(toConditionalPermission(permission, condition));
      }
    }
  }
  return permissions;
};

const listExternalControllerPermissions = (
  { spec, controllers = [] }: PermissionDiscoveryInput,
  getPresence: PresenceLookup,
): readonly Permission[] =>
  controllers
    .filter(({ kind }) => spec.controller !== 'none' && getPresence(kind) !== 'none')
    .flatMap(({ permissions, title }) =>
      permissions.map((permission) => toConditionalPermission(permission, `if ${title} manages the workload`)),
    );

/**
 * Lists the metrics provider's optional RBAC permissions as conditional ones. They are needed if the runner cannot
 * reach pod IPs, which is only known at run time.
 */
const listProviderPermissions = ({ providerPermissions }: PermissionDiscoveryInput): readonly Permission[] =>
  providerPermissions
    .filter(({ verbs }) => verbs.length === 0)
    .map((permission) => toConditionalPermission(permission, `if the runner cannot reach pod IPs: ${permission.why}`));

/** Drops optional permissions on kinds that the cluster does not serve, to keep the Role short. */
const withoutPermissionsForUnservedKinds = async (
  { cluster, signal }: PermissionDiscoveryInput,
  permissions: readonly Permission[],
): Promise<readonly Permission[]> => {
  const optionalPermissions = permissions.filter(
    ({ verbs, group, isConditional }) => verbs.length === 0 && group && !isConditional,
  );
  const types = optionalPermissions.map(({ group, resource }) => ({ apiVersion: `${group}/v1`, plural: resource }));
  const discovery = await cluster.discover(types, signal);
  const unservedPermissions = optionalPermissions.filter(
    (_, index) => discovery.kind === 'ok' && discovery.value[index]?.length === 0,
  );
  return permissions.filter((permission) => !unservedPermissions.includes(permission));
};

const buildWatchdogRbacYaml = (
  input: PermissionDiscoveryInput,
  { target, routeSelection }: DiscoveredTarget,
  routeRbac: readonly Permission[],
): string | null => {
  const { spec, namespace, watchdog } = input;
  if (spec.watchdog === null || watchdog === null) return null;
  const { serviceAccount } = spec.watchdog;
  const serviceAccountManifest = `# The watchdog has its own ServiceAccount.\n${formatServiceAccountYaml(serviceAccount, namespace)}---\n`;
  if (target !== null && routeSelection !== null) {
    const { groupDeployments } = spec;
    const member = { ...target, ...(groupDeployments && { groupDeployments }) };
    return `${serviceAccountManifest}${watchdog.formatRole({ target: member, watchdog: spec.watchdog })}`;
  }
  const statePermission = { resourceName: buildStateObjectName(getStateOwner(spec)), verbs: ['get'], why: '' };
  const patchedResources: readonly Pick<Permission, 'group' | 'resource' | 'namespace'>[] =
    spec.route?.kind === 'replicas'
      ? [{ group: 'apps', resource: 'deployments' }]
      : [
          { group: '', resource: 'services' },
          ...routeRbac.filter((permission) => [permission.verbs, permission.optional].flat().includes('patch')),
        ];
  const permissions = [
    { ...statePermission, group: 'coordination.k8s.io', resource: 'leases' },
    { ...statePermission, group: '', resource: 'configmaps' },
    ...patchedResources.map(({ group, resource, namespace: routeNamespace = namespace }) => ({
      group,
      resource,
      namespace: routeNamespace,
      verbs: ['get', 'patch'],
      why: '',
    })),
  ];
  const user = `system:serviceaccount:${namespace}:${serviceAccount}`;
  const grant = groupPermissionsByNamespace(permissions, namespace)
    .map(([roleNamespace, rolePermissions]) => formatRoleAndBindingYaml(rolePermissions, roleNamespace, user))
    .join('---\n');
  return `${serviceAccountManifest}# The \`plan\` command prints a narrower Role for it, limited to named objects.\n${grant}`;
};

/**
 * Returns the RBAC permissions that the configured features need, plus those for the route, the autoscaler and policy
 * copies in this cluster. If an object cannot be read, a conditional permission covers each possibility, so that one
 * Role is enough. Writes nothing.
 */
export const discoverNeededPermissions = async (
  input: PermissionDiscoveryInput,
  declaredPermissions: readonly Permission[],
): Promise<NeededPermissions> => {
  const { spec, routers, controllers = [] } = input;
  const request = buildWorkloadRequest(input);
  const kinds = spec.workloadAdapter === undefined ? listKindsCopiedByDefault(request) : [];
  const types: ResourceKind[] = [
    ...kinds.map((kind) => COPIED_RESOURCE_KINDS[kind]),
    ...AUTOSCALERS.map(({ type }) => type),
    ...controllers.map(({ kind }) => kind),
  ];
  if (findNamedRouter(routers, spec.route) === null) types.push(...routers.flatMap((router) => router.kinds));
  const getPresence = await discoverKindsPresentInNamespace(input, types);
  const presentKinds = kinds.filter((kind) => getPresence(COPIED_RESOURCE_KINDS[kind]) === 'some');
  const discovered = await discoverWorkloadAndRoute(
    input,
    withKindsToCopyForCanary(request, presentKinds, spec.clusterOptions.allow),
  );
  const routeRbac = listPossibleRoutePermissions(input, discovered, getPresence);
  const permissions = [...declaredPermissions, ...routeRbac];
  if (discovered.target !== null) permissions.push(...listAutoscalerAndPolicyCopyPermissions(discovered.target));
  permissions.push(
    ...listPossibleAutoscalerPermissions(input, discovered, getPresence),
    ...listPolicyCopyPermissions(kinds, discovered, getPresence),
    ...listExternalControllerPermissions(input, getPresence),
    ...listProviderPermissions(input),
  );
  return {
    permissions: await withoutPermissionsForUnservedKinds(input, permissions),
    watchdogRbacYaml: buildWatchdogRbacYaml(input, discovered, routeRbac),
  };
};
