// Reads the routes and destinations of Gloo's RouteTables and VirtualServices.
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asArray, asRecord } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';
import type { Backend, ServiceNames } from '../base/weighted/adapter.ts';
import type { BackendDescription } from '../base/weighted/entries.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';

interface GlooResourceRef {
  readonly name?: string;
  readonly namespace?: string;
}

export interface GlooDestination {
  readonly kube?: { readonly ref?: GlooResourceRef; readonly port?: number };
  readonly upstream?: GlooResourceRef;
  readonly subset?: unknown;
}

export interface GlooWeightedDestination {
  readonly destination?: GlooDestination;
  readonly weight?: number;
  readonly options?: unknown;
}

export interface GlooRouteAction {
  readonly single?: GlooDestination;
  readonly multi?: { readonly destinations?: readonly GlooWeightedDestination[] };
  readonly upstreamGroup?: GlooResourceRef;
}

export interface GlooHeaderMatcher {
  readonly name?: string;
  readonly value?: string;
  readonly regex?: boolean;
}

export interface GlooMatcher {
  readonly prefix?: string;
  readonly exact?: string;
  readonly headers?: readonly GlooHeaderMatcher[];
}

export interface GlooRoute {
  readonly name?: string;
  readonly matchers?: readonly GlooMatcher[];
  readonly routeAction?: GlooRouteAction;
  readonly delegateAction?: unknown;
  readonly options?: { readonly lbHash?: unknown };
}

/** The fields that the router reads. A RouteTable has `routes`, and a VirtualService has `virtualHost`. */
interface GlooSpec {
  readonly routes?: readonly GlooRoute[];
  readonly virtualHost?: { readonly domains?: readonly string[]; readonly routes?: readonly GlooRoute[] };
}

export const getGlooSpec = (object: KubeObject): GlooSpec => asRecord(object['spec']);

/** A RouteTable's or VirtualService's list of routes, and its location in the object. */
interface GlooRouteList {
  /** The list's field path for messages, such as `spec.routes`. */
  readonly fieldPath: string;
  readonly pointer: string;
  readonly rawList: unknown;
}

export const locateGlooRouteList = (object: KubeObject): GlooRouteList => {
  const { routes, virtualHost } = getGlooSpec(object);
  if (object.kind === 'RouteTable') return { fieldPath: 'spec.routes', pointer: '/spec/routes', rawList: routes ?? [] };
  const rawList = virtualHost?.routes ?? [];
  return { fieldPath: 'spec.virtualHost.routes', pointer: '/spec/virtualHost/routes', rawList };
};

export const listGlooRoutes = (object: KubeObject): readonly GlooRoute[] =>
  asArray(locateGlooRouteList(object).rawList).map(asRecord);

export const getBackendDestination = ({ fields }: Backend): GlooDestination => {
  const entry: GlooWeightedDestination = fields;
  return asRecord(entry.destination);
};

/** Returns the port at the end of a discovered Upstream's name, such as `80` for `shop-checkout-80`. */
export const findUpstreamPort = ({ upstream }: GlooDestination): string | undefined =>
  /-([0-9]+)$/.exec(upstream?.name ?? '')?.[1];

/** Gloo truncates and hashes the name of a discovered Upstream that is longer than this (solo-kit, SanitizeNameV2). */
export const MAX_DISCOVERED_UPSTREAM_NAME_LENGTH = 63;

/** The JSON Pointer to the destination within a `multi` entry. That destination has the same structure as `single`. */
export const DESTINATION_FIELD_POINTER = '/destination';

/** The Service that a Gloo destination references, with a function that points the destination at another Service. */
export interface DestinationService {
  readonly service: string;
  readonly withService: (service: string) => Json;
  /** The JSON Pointers to the fields that name the Service, relative to the destination. */
  readonly identityPointers: BackendDescription['identityPointers'];
}

const PORT_NUMBER = /^[0-9]{1,5}$/;

/**
 * Resolves a destination to a Service in the rollout's namespace, or returns null. A destination names either the
 * Service itself or its discovered Upstream, such as `shop-checkout-80`
 * (projects/gloo/pkg/plugins/kubernetes/uds_convert.go).
 */
export const resolveDestinationService = (
  destination: GlooDestination,
  { namespace, service, canaryService }: Pick<ServiceNames, 'namespace' | 'service' | 'canaryService'>,
): DestinationService | null => {
  const { kube, upstream } = destination;
  if (kube?.ref?.name !== undefined) {
    if (kube.ref.namespace !== namespace) return null;
    const withService = (otherService: string): Json =>
      cloneWith({ ...destination, kube: { ...kube, ref: { ...kube.ref, name: otherService } } });
    return { service: kube.ref.name, withService, identityPointers: ['/kube/ref/name'] };
  }
  const upstreamName = upstream?.name ?? '';
  for (const serviceName of [service, canaryService]) {
    const prefix = `${namespace}-${serviceName}-`;
    const port = upstreamName.slice(prefix.length);
    if (serviceName === null || !upstreamName.startsWith(prefix) || !PORT_NUMBER.test(port)) continue;
    const withService = (otherService: string): Json =>
      cloneWith({ ...destination, upstream: { ...upstream, name: `${namespace}-${otherService}-${port}` } });
    return { service: serviceName, withService, identityPointers: ['/upstream/name'] };
  }
  return null;
};
