// Every RBAC permission of a release, from its configuration and whatever the credentials can read.

import { COPIED, copyPermissions } from '../kube/objects/copied-kinds.ts';
import {
  groupOf,
  HORIZONTAL_POD_AUTOSCALER,
  listRef,
  type ObjectCache,
  type Permission,
  type ResourceKind,
  SCALED_OBJECT,
} from '../kube/objects/objects.ts';
import { byNamespace, conditional, grantYaml, serviceAccountYaml } from '../kube/objects/rbac.ts';
import { stateName } from '../kube/objects/state-name.ts';
import type { ExternalController } from '../ports/external-controller.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Watchdog } from '../ports/watchdog.ts';
import type { WorkloadRequest } from '../ports/workload.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { CopiedKind, Spec } from '../rollout/model/spec.ts';
import { EMPTY_CACHE, readAll } from '../rollout/reconciler/observe.ts';
import { routeOf, routerNamed, withInferredService, withRoutes } from './choose-route.ts';
import type { Chosen } from './find-route.ts';
import { withPreviewAndMirror } from './preview.ts';
import { namedRoutePermissions, permissionsOfTarget, previewPermissions, routePermissions } from './rbac.ts';
import { copiedByDefault, withCopies } from './scraped-copies.ts';
import { requestOf } from './workload-request.ts';

export type NeedsInput = Parameters<typeof requestOf>[0] &
  Parameters<typeof withInferredService>[0] &
  Parameters<typeof routeOf>[0] & {
    readonly watchdog: Watchdog | null;
    readonly sourcePermissions: readonly Permission[];
    readonly controllers?: readonly ExternalController[];
  };

export interface NeededPermissions {
  /** Required, conditional and optional ones, in any namespace. */
  readonly permissions: readonly Permission[];
  /** The watchdog's own ServiceAccount, Role and RoleBinding, as YAML; null: there is no watchdog. */
  readonly watchdog: string | null;
}

/** Whether the namespace has objects of a kind. `unknown`: the kind is served, and cannot be listed. */
type Presence = 'none' | 'some' | 'unknown';

type PresenceOf = (type: Pick<ResourceKind, 'apiVersion' | 'plural'>) => Presence;

const keyOf = (type: Pick<ResourceKind, 'apiVersion' | 'plural'>): string => `${type.plural}.${groupOf(type)}`;

const presenceIn = async (
  { cluster, namespace, signal }: NeedsInput,
  types: readonly ResourceKind[],
): Promise<PresenceOf> => {
  const unique = [...new Map(types.map((type) => [keyOf(type), type])).values()];
  const served = await cluster.discover(unique, signal);
  const found = await Promise.all(
    unique.map(async (type, index): Promise<readonly [string, Presence]> => {
      const [apiVersion] = served.kind === 'ok' ? (served.value[index] ?? []) : [type.apiVersion];
      if (apiVersion === undefined) return [keyOf(type), 'none'];
      const listed = await cluster.list(listRef({ ...type, apiVersion }, namespace), signal);
      if (listed.kind === 'ok') return [keyOf(type), listed.value.length === 0 ? 'none' : 'some'];
      return [keyOf(type), listed.kind === 'missing' ? 'none' : 'unknown'];
    }),
  );
  const all = new Map(found);
  return (type) => all.get(keyOf(type)) ?? 'none';
};

interface Found {
  readonly target: Target | null;
  readonly chosen: Chosen | null;
  readonly seen: ObjectCache;
}

/** Pre-flight's discovery, as far as the credentials allow. Its errors are pre-flight's to report. */
export const discoverTarget = async (input: NeedsInput, wanted: WorkloadRequest): Promise<Found> => {
  const { cluster, workload, spec, signal } = input;
  const read = await readAll(cluster, workload.discoveryReads(wanted), signal);
  if (read.kind === 'failed') return { target: null, chosen: null, seen: EMPTY_CACHE };
  const request = await withInferredService(input, wanted, read.seen);
  const first = workload.resolve(read.seen, request).target;
  const route = await routeOf(input, first?.service ?? spec.service, request, read.seen);
  if (!route.ok) return { target: first && { ...first, router: '', routes: [] }, chosen: null, seen: read.seen };
  const { router } = route.value;
  const resolved = router.bySubsets ? workload.resolve(read.seen, { ...request, bySubsets: true }).target : first;
  const previewed = resolved && withPreviewAndMirror(resolved, spec, router, input.routers).target;
  return { target: previewed && withRoutes(previewed, route.value), chosen: route.value, seen: read.seen };
};

const ofRouter = (
  spec: Spec,
  router: TrafficRouter,
  words: readonly string[],
  found: boolean,
): readonly Permission[] => [...routePermissions(router, words, found), ...previewPermissions(spec, router, words)];

/** The permissions on the route, or on each kind that it could be. */
const ofRoute = ({ spec, routers }: NeedsInput, { chosen }: Found, presenceOf: PresenceOf): readonly Permission[] => {
  const named = routerNamed(routers, spec.route);
  const words = spec.route?.kind === 'objects' ? spec.route.routes.map(({ kind }) => kind) : [];
  if (named !== null) return [...namedRoutePermissions(named, spec.route), ...previewPermissions(spec, named, words)];
  if (chosen !== null) return ofRouter(spec, chosen.router, chosen.words, true);
  return routers.flatMap((router) => {
    // `ingress/NAME` names the kind, and leaves the router open.
    const kinds = router.kinds.filter(({ kind }) => words.length === 0 || words.includes(kind.toLowerCase()));
    return kinds
      .filter((kind) => presenceOf(kind) !== 'none')
      .flatMap(({ aliases, kind }) =>
        ofRouter(spec, router, aliases, true).map((one) => conditional(one, `if the route is of kind ${kind}`)),
      );
  });
};

const AUTOSCALERS = [
  { type: HORIZONTAL_POD_AUTOSCALER, verbs: ['get', 'create', 'patch', 'delete'] },
  { type: SCALED_OBJECT, verbs: ['get', 'patch'] },
] as const;

const ofAutoscalers = ({ spec }: NeedsInput, { target }: Found, presenceOf: PresenceOf): readonly Permission[] =>
  AUTOSCALERS.filter(({ type }) => spec.workload === undefined && target === null && presenceOf(type) !== 'none').map(
    ({ type, verbs }) =>
      conditional(
        { group: groupOf(type), resource: type.plural, verbs, why: '' },
        `if a ${type.kind} scales the Deployment`,
      ),
  );

/** Without `list` on these, the canary could run outside stable's security policies unchecked. */
const SECURITY_POLICIES: readonly CopiedKind[] = ['NetworkPolicy', 'AuthorizationPolicy', 'PeerAuthentication'];

/**
 * Once a kind can be listed, a policy that covers only stable must be copied. So a Role that grants `list` on an unread
 * kind has to allow copies too, or the next run is rejected.
 */
const ofPolicies = (kinds: readonly CopiedKind[], { target }: Found, presenceOf: PresenceOf): readonly Permission[] =>
  kinds.flatMap((kind) => {
    const presence = presenceOf(COPIED[kind]);
    if (presence === 'none' || (presence === 'some' && target !== null)) return [];
    const isUnchecked = presence === 'unknown' && !SECURITY_POLICIES.includes(kind);
    return copyPermissions([kind]).map((one) =>
      isUnchecked
        ? { ...one, verbs: [], optional: one.verbs, why: `copy stable's ${COPIED[kind].kind} for the canary` }
        : conditional(one, `if any ${COPIED[kind].kind} covers stable, to copy it for the canary`),
    );
  });

const ofControllers = ({ spec, controllers = [] }: NeedsInput, presenceOf: PresenceOf): readonly Permission[] =>
  controllers
    .filter(({ kind }) => spec.engine !== 'none' && presenceOf(kind) !== 'none')
    .flatMap(({ permissions, title }) =>
      permissions.map((one) => conditional(one, `if ${title} manages the workload`)),
    );

/** A provider's optional permission is needed unless the runner can reach the pods, which only a run can find out. */
const ofSources = ({ sourcePermissions }: NeedsInput): readonly Permission[] =>
  sourcePermissions
    .filter(({ verbs }) => verbs.length === 0)
    .map((one) => conditional(one, `if the runner cannot reach pod IPs: ${one.why}`));

/** Drops optional permissions on kinds that the cluster does not serve, to keep the Role short. */
const withoutUnserved = async (
  { cluster, signal }: NeedsInput,
  permissions: readonly Permission[],
): Promise<readonly Permission[]> => {
  const optional = permissions.filter(
    ({ verbs, group, isConditional }) => verbs.length === 0 && group && !isConditional,
  );
  const types = optional.map(({ group, resource }) => ({ apiVersion: `${group}/v1`, plural: resource }));
  const served = await cluster.discover(types, signal);
  const unserved = optional.filter((_, index) => served.kind === 'ok' && served.value[index]?.length === 0);
  return permissions.filter((one) => !unserved.includes(one));
};

const watchdogYaml = (input: NeedsInput, { target, chosen }: Found, routes: readonly Permission[]): string | null => {
  const { spec, namespace, watchdog } = input;
  if (spec.watchdog === null || watchdog === null) return null;
  const { serviceAccount } = spec.watchdog;
  const account = `# The watchdog has its own ServiceAccount.\n${serviceAccountYaml(serviceAccount, namespace)}---\n`;
  if (target !== null && chosen !== null) return `${account}${watchdog.role({ target, watchdog: spec.watchdog })}`;
  const state = { name: stateName(spec.deployment), verbs: ['get'], why: '' };
  const patched: readonly Pick<Permission, 'group' | 'resource' | 'namespace'>[] =
    spec.route?.kind === 'replicas'
      ? [{ group: 'apps', resource: 'deployments' }]
      : [
          { group: '', resource: 'services' },
          ...routes.filter((one) => [one.verbs, one.optional].flat().includes('patch')),
        ];
  const permissions = [
    { ...state, group: 'coordination.k8s.io', resource: 'leases' },
    { ...state, group: '', resource: 'configmaps' },
    ...patched.map(({ group, resource, namespace: own = namespace }) => ({
      group,
      resource,
      namespace: own,
      verbs: ['get', 'patch'],
      why: '',
    })),
  ];
  const user = `system:serviceaccount:${namespace}:${serviceAccount}`;
  const grant = byNamespace(permissions, namespace)
    .map(([one, own]) => grantYaml(own, one, user))
    .join('---\n');
  return `${account}# \`command: plan\` prints a narrower Role for it, limited to named objects.\n${grant}`;
};

/**
 * The permissions that features declare, plus those that depend on the cluster: the route, the autoscaler and policy
 * copies. Where the credentials cannot read an object, each possibility is covered by a conditional permission, so that
 * one Role is enough. Only reads.
 */
export const neededPermissions = async (
  input: NeedsInput,
  declared: readonly Permission[],
): Promise<NeededPermissions> => {
  const { spec, routers, controllers = [] } = input;
  const request = requestOf(input);
  const kinds = spec.workload === undefined ? copiedByDefault(request) : [];
  const presenceOf = await presenceIn(input, [
    ...kinds.map((kind) => COPIED[kind]),
    ...AUTOSCALERS.map(({ type }) => type),
    ...controllers.map(({ kind }) => kind),
    ...(routerNamed(routers, spec.route) === null ? routers.flatMap((router) => router.kinds) : []),
  ]);
  const present = kinds.filter((kind) => presenceOf(COPIED[kind]) === 'some');
  const found = await discoverTarget(input, withCopies(request, present, spec.surroundings.allow));
  const routes = ofRoute(input, found, presenceOf);
  const permissions = await withoutUnserved(input, [
    ...declared,
    ...routes,
    ...(found.target === null ? [] : permissionsOfTarget(found.target)),
    ...ofAutoscalers(input, found, presenceOf),
    ...ofPolicies(kinds, found, presenceOf),
    ...ofControllers(input, presenceOf),
    ...ofSources(input),
  ]);
  return { permissions, watchdog: watchdogYaml(input, found, routes) };
};
