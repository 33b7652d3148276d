import type { Context } from './context.ts';
import { GATEWAYS, GRPC_ROUTES, HTTP_ROUTES, later, PODS, SERVICES, soon, timestamp } from './context.ts';
import { podsOfService } from './endpoints.ts';
import { isReady } from './kubelet.ts';
import type { BackendRef, Condition, KubeObject, RouteSpec } from './objects.ts';
import { asJson, sameJson, viewSpec, viewStatus } from './objects.ts';
import type { Resource } from './resources.ts';
import { find, list, update } from './store.ts';

export const CONTROLLER_NAME = 'sandbox.example/gateway-controller';

export interface Backend {
  readonly service: string;
  /**
   * Limits the backend to the Service's pods with these labels. Null if the route names a subset that is not defined.
   */
  readonly subset?: Readonly<Record<string, string>> | null;
  readonly weight: number;
  /** The `Set-Cookie` header that this backend adds to responses. */
  readonly setCookie?: string | undefined;
}

/** A route rule, as configured in the data plane. */
export interface Rule {
  /** The route's key, such as `httproute/NAMESPACE/NAME`. `index` is the rule's position in that route. */
  readonly route: string;
  readonly index: number;
  readonly backends: readonly Backend[];
  /** The Services that get mirrored requests. Each weight is the percentage of requests that is mirrored. */
  readonly mirrors?: readonly Backend[];
  /** The rule's matches other than the `Cookie` header, serialised. `cookie` is the pattern for that header. */
  readonly matches?: string;
  readonly cookie?: RegExp | undefined;
}

/** The proxy's view of routes and endpoints, which lags behind the API server. */
export interface DataPlane {
  readonly rules: Map<string, readonly Rule[]>;
  /** Maps `NAMESPACE/SERVICE` to the uids of its ready pods. A Service that does not exist has no entry. */
  readonly endpoints: Map<string, readonly string[]>;
}

interface ParentStatus {
  parents: { parentRef: object; controllerName: string; conditions: Condition[] }[];
}

export const routeKey = (kind: string, namespace: string, name: string): string =>
  `${kind.toLowerCase()}/${namespace}/${name}`;

const buildServiceKey = (backend: BackendRef, namespace: string): string =>
  `${backend.namespace ?? namespace}/${backend.name}`;

const listMissingBackends = (context: Context, route: KubeObject): string[] => {
  const { namespace = '' } = route.metadata;
  const backends = (viewSpec<RouteSpec>(route).rules ?? []).flatMap(({ backendRefs }) => backendRefs ?? []);
  return backends
    .filter(({ kind }) => kind !== 'InferencePool')
    .filter(
      ({ kind = 'Service', name, namespace: refNamespace }) =>
        kind !== 'Service' || !find(context.store, SERVICES, refNamespace ?? namespace, name),
    )
    .map(({ name }) => name);
};

const withTransitionTime = (before: readonly Condition[], condition: Condition): Condition => {
  const old = before.find(({ type }) => type === condition.type);
  const lastTransitionTime = old?.status === condition.status ? (old.lastTransitionTime ?? timestamp()) : timestamp();
  return { ...condition, lastTransitionTime };
};

const buildRouteStatus = (context: Context, route: KubeObject): ParentStatus => {
  const { namespace = '', generation = 1, annotations = {} } = route.metadata;
  const missing = listMissingBackends(context, route);
  const rejectionReason = annotations['sandbox/not-accepted'];
  const before = viewStatus<ParentStatus>(route).parents ?? [];
  const existingParents = (viewSpec<RouteSpec>(route).parentRefs ?? []).filter(
    ({ kind = 'Gateway', name, namespace: refNamespace }) =>
      kind !== 'Gateway' || find(context.store, GATEWAYS, refNamespace ?? namespace, name),
  );
  const parents = existingParents.map((parentRef) => {
    const old = before.find((entry) => sameJson(entry.parentRef, parentRef))?.conditions ?? [];
    const accepted: Condition =
      rejectionReason === undefined
        ? { type: 'Accepted', status: 'True', reason: 'Accepted', message: '' }
        : { type: 'Accepted', status: 'False', reason: rejectionReason, message: 'refused by the sandbox' };
    const resolved: Condition =
      missing.length === 0
        ? { type: 'ResolvedRefs', status: 'True', reason: 'ResolvedRefs', message: '' }
        : {
            type: 'ResolvedRefs',
            status: 'False',
            reason: 'BackendNotFound',
            message: `Service not found: ${missing.join(', ')}`,
          };
    const conditions = [accepted, resolved].map((entry) =>
      withTransitionTime(old, { ...entry, observedGeneration: generation }),
    );
    return { parentRef, controllerName: annotations['sandbox/controller'] ?? CONTROLLER_NAME, conditions };
  });
  return { parents };
};

type Matches = NonNullable<NonNullable<RouteSpec['rules']>[number]['matches']>;

const parseRouteMatches = (matches: Matches): Pick<Rule, 'matches' | 'cookie'> => {
  const pattern = matches[0]?.headers?.find(({ name, type }) => name === 'Cookie' && type === 'RegularExpression');
  const nonCookieMatches = matches.map(({ headers = [], ...rest }) => [
    rest,
    headers.filter(({ name }) => name !== 'Cookie'),
  ]);
  return { matches: JSON.stringify(nonCookieMatches), cookie: pattern && new RegExp(pattern.value) };
};

const findSetCookieHeader = ({ filters = [] }: BackendRef): string | undefined =>
  filters.flatMap((filter) => filter.responseHeaderModifier?.add ?? []).find(({ name }) => name === 'Set-Cookie')
    ?.value;

const toDataPlaneRules = (route: KubeObject): Rule[] => {
  const { namespace = '', name } = route.metadata;
  return (viewSpec<RouteSpec>(route).rules ?? []).map(({ backendRefs = [], filters = [], matches = [] }, index) => ({
    ...parseRouteMatches(matches),
    route: routeKey(route.kind, namespace, name),
    index,
    backends: backendRefs.map((backend) => ({
      service: buildServiceKey(backend, namespace),
      weight: backend.weight ?? 1,
      setCookie: findSetCookieHeader(backend),
    })),
    mirrors: filters.flatMap(({ requestMirror: mirror }) =>
      mirror === undefined
        ? []
        : [{ service: buildServiceKey(mirror.backendRef, namespace), weight: mirror.percent ?? 100 }],
    ),
  }));
};

/** Schedules the action, and keeps postponing it while the gateway is frozen. */
const scheduleWhenUnfrozen = (context: Context, key: string, ms: number, action: () => void): void =>
  soon(context, key, ms, () =>
    context.pace.gatewayIsFrozen ? scheduleWhenUnfrozen(context, key, 50, action) : action(),
  );

const updateRouteStatus = (context: Context, resource: Resource, changedRoute: KubeObject): void => {
  const route = find(context.store, resource, changedRoute.metadata.namespace ?? '', changedRoute.metadata.name);
  if (route === undefined) return;
  const updated = { ...route, status: asJson(buildRouteStatus(context, route)) };
  update(context.store, resource, route, updated, { statusOnly: true, manager: 'sandbox-gateway' });
};

const applyRouteToDataPlane = (
  context: Context,
  plane: DataPlane,
  resource: Resource,
  changedRoute: KubeObject,
): void => {
  const { namespace = '', name } = changedRoute.metadata;
  const route = find(context.store, resource, namespace, name);
  const key = routeKey(resource.kind, namespace, name);
  if (route === undefined) plane.rules.delete(key);
  else if (route.metadata.annotations?.['sandbox/not-accepted'] === undefined)
    plane.rules.set(key, toDataPlaneRules(route));
};

const onRouteChanged = (context: Context, plane: DataPlane, resource: Resource, route: KubeObject): void => {
  const key = routeKey(route.kind, route.metadata.namespace ?? '', route.metadata.name);
  scheduleWhenUnfrozen(context, `status ${key}`, context.pace.routeStatusDelayMs, () =>
    updateRouteStatus(context, resource, route),
  );
  // Each change is applied after its own delay, so two writes in a row cause two changes of traffic.
  later(context, context.pace.routeApplyDelayMs, () => {
    if (context.pace.gatewayIsFrozen)
      scheduleWhenUnfrozen(context, `apply ${key}`, 50, () => applyRouteToDataPlane(context, plane, resource, route));
    else applyRouteToDataPlane(context, plane, resource, route);
  });
};

const refreshEndpoints = (context: Context, plane: DataPlane, namespace: string): void => {
  for (const service of list(context.store, SERVICES, namespace)) {
    const ready = podsOfService(context, service).filter(
      (pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined,
    );
    plane.endpoints.set(
      `${namespace}/${service.metadata.name}`,
      ready.map(({ metadata }) => metadata.uid ?? ''),
    );
  }
  for (const key of plane.endpoints.keys()) {
    const [serviceNamespace = '', name = ''] = key.split('/');
    if (serviceNamespace === namespace && !find(context.store, SERVICES, namespace, name)) plane.endpoints.delete(key);
  }
};

const updateGatewayStatus = (context: Context, gateway: KubeObject): void => {
  const observedGeneration = gateway.metadata.generation ?? 1;
  const conditions = ['Accepted', 'Programmed'].map((type) => ({
    type,
    status: 'True',
    reason: type,
    message: '',
    observedGeneration,
    lastTransitionTime: gateway.metadata.creationTimestamp ?? timestamp(),
  }));
  const status = asJson({ addresses: [{ type: 'IPAddress', value: '127.0.0.1' }], conditions });
  update(context.store, GATEWAYS, gateway, { ...gateway, status }, { statusOnly: true, manager: 'sandbox-gateway' });
};

const listGatewayRoutes = (context: Context, namespace: string): readonly (readonly [Resource, KubeObject])[] =>
  [HTTP_ROUTES, GRPC_ROUTES].flatMap((resource) =>
    list(context.store, resource, namespace).map((route) => [resource, route] as const),
  );

/** Simulates the gateway controller, which writes route statuses and configures the data plane. */
export const startGateway = (context: Context): DataPlane => {
  const plane: DataPlane = { rules: new Map(), endpoints: new Map() };
  context.store.listeners.add(({ resource, object, before, type }) => {
    const { namespace = '' } = object.metadata;
    if (resource === HTTP_ROUTES || resource === GRPC_ROUTES) {
      if (type === 'DELETED' || !sameJson(before?.spec, object.spec)) onRouteChanged(context, plane, resource, object);
    }
    if (resource === GATEWAYS && type !== 'DELETED') later(context, 1, () => updateGatewayStatus(context, object));
    if (resource === SERVICES && type !== 'MODIFIED') {
      for (const [kind, route] of listGatewayRoutes(context, namespace))
        scheduleWhenUnfrozen(
          context,
          `status ${routeKey(route.kind, namespace, route.metadata.name)}`,
          context.pace.routeStatusDelayMs,
          () => updateRouteStatus(context, kind, route),
        );
    }
    if (resource === SERVICES || resource === PODS)
      soon(context, `endpoints ${namespace}`, context.pace.routeApplyDelayMs, () =>
        refreshEndpoints(context, plane, namespace),
      );
  });
  return plane;
};
