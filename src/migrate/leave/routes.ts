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
  /** The Service that has the traffic now, and the one that is to have it. */
  readonly from: string;
  readonly to: string;
  readonly canary: string;
  /** Where both versions are subsets of one Service. */
  readonly canarySubset?: string;
}

export interface Rerouted {
  readonly route: Source;
  readonly operations: readonly Operation[];
}

/** The keys under which routes list weighted backends. */
const LISTS = ['backendRefs', 'services', 'route', 'backends', 'alternateBackends'];
const NAMES = [['destination', 'host'], ['serviceName'], ['service'], ['name']];

export const pointerOf = ({ path }: Field): string => path.map((key) => `/${pointerPart(String(key))}`).join('');

const backendsIn = (field: Field): readonly Field[] =>
  LISTS.includes(keyOf(field)) && Array.isArray(field.value) ? itemsOf(field) : partsOf(field).flatMap(backendsIn);

const operationsOf = (
  backend: Field,
  { from, to, canary, canarySubset }: Rerouting,
  isAlone: boolean,
): readonly Operation[] => {
  const field = NAMES.map((path) => at(backend, ...path)).find((one) => textAt(one) !== '');
  const { namespace } = backend.source;
  const service =
    field === undefined ? null : serviceOfHost(textAt(field), textAt(backend, 'namespace') || (namespace ?? ''));
  if (field === undefined || service?.namespace !== namespace || !['', 'Service'].includes(textAt(backend, 'kind')))
    return [];
  const guard = testOf(pointerOf(field), textAt(field));
  const isCanary =
    service.name === canary || (service.name === from && textAt(backend, 'destination', 'subset') === canarySubset);
  if (isCanary) return isAlone || (numberAt(backend, 'weight') ?? 0) > 0 ? [] : [guard, removeAt(pointerOf(backend))];
  return service.name === from && from !== to
    ? [guard, addAt(pointerOf(field), hostForService(textAt(field), to))]
    : [];
};

/** A rule for the canary alone is the user's own, and would be left with nothing. OpenShift has its first backend apart. */
const isAlone = ({ source, path }: Field): boolean =>
  path.at(-2) !== 'alternateBackends' && itemsOf(at(wholeOf(source), ...path.slice(0, -1))).length === 1;

export const routesIn = ({ sources, catalogue }: World): readonly Source[] =>
  sources.filter(({ type }) => catalogue.routeKinds.some(({ kind, group }) => type === `${kind}.${group}`));

/** Entry by entry, last first, and never a whole rule: headers in a route may be secrets. */
export const reroute = (routes: readonly Source[], rerouting: Rerouting): readonly Rerouted[] =>
  routes.map((route) => ({
    route,
    operations: backendsIn(specOf(route))
      .toReversed()
      .flatMap((backend) => operationsOf(backend, rerouting, isAlone(backend))),
  }));

export const written = (all: readonly Rerouted[]): readonly Rerouted[] =>
  all.filter(({ operations }) => operations.length > 0);

export const rerouteCommands = (all: readonly Rerouted[]): readonly string[] =>
  written(all).map(({ route, operations }) => patch(route, operations));

/** Why a Service has to stay; null: no route names it any more. An ALB has its backends in annotations. */
export const stillNamed = (all: readonly Rerouted[], service: string): string | null => {
  const found = all.find(({ route, operations }) => {
    const after = wholeOf({ ...route, content: applied(route.content as Json, operations) });
    const actions = partsOf(at(after, 'metadata', 'annotations')).filter((one) => keyOf(one).includes('/actions.'));
    const text = [JSON.stringify(at(after, 'spec').value), ...actions.map((one) => textAt(one))].join();
    return text.split(/[^a-z0-9-]+/).includes(service);
  });
  return found === undefined
    ? null
    : `The Service \`${service}\` is kept and points to the Deployment, because \`${titleOf(found.route)}\` still refers to it. Remove that reference, then delete the Service.`;
};
