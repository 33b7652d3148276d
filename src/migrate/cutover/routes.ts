import { applyJsonPatch, escapePointerSegment, JsonPatch, type PatchOperation } from '../../base/kube/json-patch.ts';
import { parseServiceHost, replaceServiceInHost } from '../../base/kube/service-host.ts';
import type { Json } from '../../base/util/units.ts';
import { formatSourceName, getRootField, getSpecField, type SourceField, type SourceObject } from '../read/field.ts';
import type { MigrationContext } from '../release.ts';
import { formatKubectlPatch } from './script.ts';

export interface BackendRewrite {
  /**
   * The Service that currently gets the traffic. `newService` is the Service that gets it after the migration from
   * Flagger or Argo Rollouts.
   */
  readonly oldService: string;
  readonly newService: string;
  readonly canaryService: string;
  /** The canary's subset. Set only if both versions are subsets of one Service. */
  readonly canarySubset?: string;
}

export interface RoutePatch {
  readonly route: SourceObject;
  readonly operations: readonly PatchOperation[];
}

/** The fields in which the supported route kinds list their weighted backends. */
const BACKEND_LIST_KEYS = ['backendRefs', 'services', 'route', 'backends', 'alternateBackends'];
const BACKEND_NAME_PATHS = [['destination', 'host'], ['serviceName'], ['service'], ['name']];

export const toFieldJsonPointer = ({ path }: SourceField): string =>
  path.map((key) => `/${escapePointerSegment(String(key))}`).join('');

const listBackendFields = (field: SourceField): readonly SourceField[] =>
  BACKEND_LIST_KEYS.includes(field.key) && Array.isArray(field.value)
    ? field.items()
    : field.children().flatMap(listBackendFields);

const buildBackendPatchOperations = (
  backend: SourceField,
  { oldService, newService, canaryService, canarySubset }: BackendRewrite,
  isSoleBackend: boolean,
): readonly PatchOperation[] => {
  const field = BACKEND_NAME_PATHS.map((path) => backend.get(...path)).find((candidate) => candidate.text() !== '');
  if (field === undefined || !['', 'Service'].includes(backend.text('kind'))) return [];
  const { namespace } = backend.source;
  const service = parseServiceHost(field.text(), backend.text('namespace') || (namespace ?? ''));
  if (service === null || service.namespace !== namespace) return [];

  const guard = JsonPatch.test(toFieldJsonPointer(field), field.text());
  const isCanary =
    service.name === canaryService ||
    (service.name === oldService && backend.text('destination', 'subset') === canarySubset);
  if (isCanary) {
    if (isSoleBackend || (backend.number('weight') ?? 0) > 0) return [];
    return [guard, JsonPatch.remove(toFieldJsonPointer(backend))];
  }
  if (service.name !== oldService || oldService === newService) return [];
  return [guard, JsonPatch.add(toFieldJsonPointer(field), replaceServiceInHost(field.text(), newService))];
};

/**
 * True if the backend is the only one in its route rule, so that removing it would leave the rule empty. Always false
 * in an OpenShift Route's `alternateBackends`, because the Route has another backend outside that list.
 */
const isOnlyBackendOfRule = ({ source, path }: SourceField): boolean =>
  path.at(-2) !== 'alternateBackends' && getRootField(source).items(...path.slice(0, -1)).length === 1;

export const listRouteObjectsToMigrate = ({ sources, catalog }: MigrationContext): readonly SourceObject[] =>
  sources.filter(({ groupKind }) => catalog.routeKinds.some(({ kind, group }) => groupKind === `${kind}.${group}`));

/**
 * Builds the JSON patches that remove the canary backend from each route and point stable's backend at its new Service.
 * Backends are patched last to first, so that the indexes stay valid. A patch never contains a whole rule, because the
 * rule's headers may be secrets.
 */
export const buildCutoverRoutePatches = (
  routes: readonly SourceObject[],
  rewrite: BackendRewrite,
): readonly RoutePatch[] =>
  routes.map((route) => ({
    route,
    operations: listBackendFields(getSpecField(route))
      .toReversed()
      .flatMap((backend) => buildBackendPatchOperations(backend, rewrite, isOnlyBackendOfRule(backend))),
  }));

export const selectNonEmptyRoutePatches = (routePatches: readonly RoutePatch[]): readonly RoutePatch[] =>
  routePatches.filter(({ operations }) => operations.length > 0);

export const buildRoutePatchCommands = (routePatches: readonly RoutePatch[]): readonly string[] =>
  selectNonEmptyRoutePatches(routePatches).map(({ route, operations }) => formatKubectlPatch(route, operations));

/**
 * Returns a note that a Service must be kept because a route still refers to it after patching, or null if none does.
 * Annotations are searched too, because an ALB Ingress has its backends there.
 */
export const explainRemainingServiceReference = (
  routePatches: readonly RoutePatch[],
  service: string,
): string | null => {
  const referringPatch = routePatches.find(({ route, operations }) => {
    const patchedRoute = getRootField({ ...route, content: applyJsonPatch(route.content as Json, operations) });
    const actions = patchedRoute
      .children('metadata', 'annotations')
      .filter((annotation) => annotation.key.includes('/actions.'));
    const text = [JSON.stringify(patchedRoute.get('spec').value), ...actions.map((action) => action.text())].join();
    return text.split(/[^a-z0-9-]+/).includes(service);
  });
  if (referringPatch === undefined) return null;
  return `The Service \`${service}\` is kept and points to the Deployment, because \`${formatSourceName(referringPatch.route)}\` still refers to it. Remove that reference, then delete the Service.`;
};
