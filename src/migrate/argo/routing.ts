import { byPodsRow } from '../course.ts';
import { at, entryIn, type Field, isGiven, itemsOf, keyOf, partsOf, textAt } from '../read/field.ts';
import { becomes, byHand, carried, changed, type Fates, fatesIn, lost, type Row, remark } from '../row.ts';

type Kinds = Readonly<Record<string, string>>;

/**
 * By router, the fields that name routes, with our word for their kind: argo-rollouts 9f8d111,
 * pkg/apis/rollouts/v1alpha1/types.go. Plugins are called as whoever installs them likes: their fields tell what they are.
 */
const ROUTES: Readonly<Record<string, Kinds>> = {
  istio: { virtualService: 'virtualservice', virtualServices: 'virtualservice' },
  nginx: { stableIngress: 'nginx', stableIngresses: 'nginx' },
  alb: { ingress: 'alb', ingresses: 'alb' },
  traefik: { weightedTraefikServiceName: 'traefikservice' },
  ambassador: { mappings: 'mapping' },
  apisix: { route: 'apisixroute' },
  smi: { trafficSplitName: 'trafficsplit' },
};

const OF_PLUGINS: Kinds = {
  httpRoute: 'httproute',
  httpRoutes: 'httproute',
  grpcRoute: 'grpcroute',
  grpcRoutes: 'grpcroute',
  tcpRoute: 'tcproute',
  tcpRoutes: 'tcproute',
  tlsRoute: 'tlsroute',
  tlsRoutes: 'tlsroute',
  httpProxies: 'httpproxy',
  routes: 'openshiftroute',
  routeTable: 'routetable',
  virtualService: 'gloovirtualservice',
};

const FOUND = 'Without `route` the one that leads to the Service is looked for; name it if there are several.';
const ELSEWHERE = "The route has to be in the Deployment's namespace.";

const OF_ROUTE: Fates = [
  ['routes rules', changed, 'Every rule that leads to the Service is split, not only these.'],
  ['tlsRoutes tcpRoutes', lost, 'Only the `http` rules of a VirtualService are split.'],
  ['useHeaderRoutes', carried, 'a preview is made for each route'],
];

const OF_ROUTER: Fates = [
  [
    'destinationRule',
    changed,
    'The canary has a Service of its own, and a copy of the DestinationRule: its subset is not needed.',
  ],
  ['servicePort rootService', carried, 'read from the route'],
  ['annotationPrefix', lost, 'Annotations have their usual prefix.'],
  ['stickinessConfig', lost, 'Nothing is added to keep a user on one version.'],
  [
    'additionalIngressAnnotations canaryIngressAnnotations',
    byHand,
    "The canary's Ingress gets no annotations of your choice. For testers with a header or cookie write `preview`.",
  ],
  ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', byHand, FOUND],
];

const namespaceRows = (holder: Field): readonly Row[] => {
  const isSame = textAt(holder, 'namespace') === holder.source.namespace;
  return fatesIn(holder, [isSame ? ['namespace', carried, '`namespace`'] : ['namespace', byHand, ELSEWHERE]]);
};

/**
 * `NAME.NAMESPACE`, where the name may have dots: argo-rollouts 9f8d111, utils/istio/istio.go. `NAME.NAMESPACE.svc` is a
 * host, and means the same.
 */
const virtualServiceIn = (text: string): readonly string[] => {
  const parts = text.replace(/\.cluster\.local$/, '').split('.');
  const short = parts.length > 2 && parts.at(-1) === 'svc' ? parts.slice(0, -1) : parts;
  return short.length === 1 ? short : [short.slice(0, -1).join('.'), ...short.slice(-1)];
};

/** A name, or something with one. */
const routeRows = (route: Field, kind: string): readonly Row[] => {
  const field = isGiven(at(route, 'name')) ? at(route, 'name') : route;
  const [name = '', namespace = null] = kind === 'virtualservice' ? virtualServiceIn(textAt(field)) : [textAt(field)];
  if (name === '') return [];
  const config = { route: [`${kind}/${name}`] };
  const isHere = namespace === null || namespace === route.source.namespace;
  return [
    isHere ? becomes(field, config) : byHand(field, ELSEWHERE, config),
    ...fatesIn(route, OF_ROUTE),
    ...namespaceRows(route),
  ];
};

const routerRows = (router: Field, kinds: Kinds): readonly Row[] => {
  const routes = Object.entries(kinds).flatMap(([key, kind]) => {
    const field = at(router, key);
    return (Array.isArray(field.value) ? itemsOf(field) : [field]).flatMap((route) => routeRows(route, kind));
  });
  const others = [...fatesIn(router, OF_ROUTER), ...namespaceRows(router)];
  if (routes.length > 0) return [...routes, ...others];
  if (keyOf(router) === 'smi')
    return [remark(becomes(router, { route: [`trafficsplit/${router.source.name}`] })), ...others];
  return [byHand(router, FOUND)];
};

export const routingRows = (routing: Field): readonly Row[] => {
  if (!isGiven(routing)) return [byPodsRow(routing)];
  return [
    ...partsOf(routing).flatMap((router) => {
      const kinds = entryIn(ROUTES, keyOf(router));
      return kinds === undefined ? [] : routerRows(router, kinds);
    }),
    ...partsOf(at(routing, 'plugins')).flatMap((plugin) => routerRows(plugin, OF_PLUGINS)),
    ...fatesIn(routing, [
      ['appMesh', byHand, 'Name the VirtualRouter of this VirtualService: `route: virtualrouter/NAME`.'],
      ['managedRoutes', carried, 'rules for a preview are made and removed'],
      ['maxTrafficWeight', carried, 'the weights, in percent'],
    ]),
  ];
};
