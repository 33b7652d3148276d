import { addAt, applied, type Operation, pointerPart, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { hostForService, serviceOfHost } from '../../kube/objects/service-host.ts';
import type { Json } from '../../util/units.ts';
import {
  at,
  type Field,
  itemsOf,
  keyOf,
  numberAt,
  partsOf,
  type Source,
  specOf,
  textAt,
  titleOf,
  wholeOf,
} from '../read/field.ts';
import type { World } from '../release.ts';
import { patch } from './order.ts';

export interface Rerouting {
  /** The Service that currently gets the traffic. `to` is the Service that gets it after the cutover. */
  readonly from: string;
  readonly to: string;
  readonly canary: string;
  /** The canary's subset. Set only if both versions are subsets of one Service. */
  readonly canarySubset?: string;
}

export interface Rerouted {
  readonly route: Source;
  readonly operations: readonly Operation[];
}

/** The fields in which the supported route kinds list their weighted backends. */
const BACKEND_LIST_KEYS = ['backendRefs', 'services', 'route', 'backends', 'alternateBackends'];
const BACKEND_NAME_PATHS = [['destination', 'host'], ['serviceName'], ['service'], ['name']];

export const pointerOf = ({ path }: Field): string => path.map((key) => `/${pointerPart(String(key))}`).join('');

const listBackendFields = (field: Field): readonly Field[] =>
  BACKEND_LIST_KEYS.includes(keyOf(field)) && Array.isArray(field.value)
    ? itemsOf(field)
    : partsOf(field).flatMap(listBackendFields);

const buildBackendPatchOperations = (
  backend: Field,
  { from, to, canary, canarySubset }: Rerouting,
  isSoleBackend: boolean,
): readonly Operation[] => {
  const field = BACKEND_NAME_PATHS.map((path) => at(backend, ...path)).find((candidate) => textAt(candidate) !== '');
  const { namespace } = backend.source;
  const service =
    field === undefined ? null : serviceOfHost(textAt(field), textAt(backend, 'namespace') || (namespace ?? ''));
  if (field === undefined || service?.namespace !== namespace || !['', 'Service'].includes(textAt(backend, 'kind')))
    return [];
  const guard = testOf(pointerOf(field), textAt(field));
  const isCanary =
    service.name === canary || (service.name === from && textAt(backend, 'destination', 'subset') === canarySubset);
  if (isCanary)
    return isSoleBackend || (numberAt(backend, 'weight') ?? 0) > 0 ? [] : [guard, removeAt(pointerOf(backend))];
  return service.name === from && from !== to
    ? [guard, addAt(pointerOf(field), hostForService(textAt(field), to))]
    : [];
};

/**
 * A rule whose only backend is the canary was written by the user, and removing that backend would leave it empty. An
 * OpenShift Route always has another backend outside `alternateBackends`.
 */
const isOnlyBackendOfRule = ({ source, path }: Field): boolean =>
  path.at(-2) !== 'alternateBackends' && itemsOf(at(wholeOf(source), ...path.slice(0, -1))).length === 1;

export const routesIn = ({ sources, catalogue }: World): readonly Source[] =>
  sources.filter(({ type }) => catalogue.routeKinds.some(({ kind, group }) => type === `${kind}.${group}`));

/**
 * Patches one backend at a time, last first so that the indexes stay valid. A whole rule is never written, because its
 * headers may be secrets.
 */
export const reroute = (routes: readonly Source[], rewrite: Rerouting): readonly Rerouted[] =>
  routes.map((route) => ({
    route,
    operations: listBackendFields(specOf(route))
      .toReversed()
      .flatMap((backend) => buildBackendPatchOperations(backend, rewrite, isOnlyBackendOfRule(backend))),
  }));

export const written = (routePatches: readonly Rerouted[]): readonly Rerouted[] =>
  routePatches.filter(({ operations }) => operations.length > 0);

export const rerouteCommands = (routePatches: readonly Rerouted[]): readonly string[] =>
  written(routePatches).map(({ route, operations }) => patch(route, operations));

/**
 * Returns a note on why a Service must be kept, or null if no patched route refers to it. Annotations are searched too,
 * because an ALB Ingress has its backends there.
 */
export const stillNamed = (routePatches: readonly Rerouted[], service: string): string | null => {
  const referringPatch = routePatches.find(({ route, operations }) => {
    const patchedRoute = wholeOf({ ...route, content: applied(route.content as Json, operations) });
    const actions = partsOf(at(patchedRoute, 'metadata', 'annotations')).filter((annotation) =>
      keyOf(annotation).includes('/actions.'),
    );
    const text = [JSON.stringify(at(patchedRoute, 'spec').value), ...actions.map((action) => textAt(action))].join();
    return text.split(/[^a-z0-9-]+/).includes(service);
  });
  return referringPatch === undefined
    ? null
    : `The Service \`${service}\` is kept and points to the Deployment, because \`${titleOf(referringPatch.route)}\` still refers to it. Remove that reference, then delete the Service.`;
};
