// Converts a Rollout's `trafficRouting` to the `route` input.
import {
  getFieldKey,
  getOwnProperty,
  getSubfield,
  isFieldSet,
  listChildFields,
  listFieldItems,
  readFieldText,
  type SourceField,
} from '../read/field.ts';
import {
  applyFieldMappings,
  buildChangedBehaviourRow,
  buildConvertedFieldRow,
  buildManualStepRow,
  buildUnsupportedFieldRow,
  type ConversionRow,
  type FieldMappings,
  mapFieldToConfig,
  markConversionRowAsRemark,
} from '../row.ts';
import { buildReplicaSplitRow } from '../steps.ts';

type RouteKindsByField = Readonly<Record<string, string>>;

/**
 * For each Argo Rollouts router, maps the fields that name routes to this action's route kinds. Plugin names are chosen
 * at installation, so plugins are recognised by their fields. Source: argo-rollouts 9f8d111,
 * pkg/apis/rollouts/v1alpha1/types.go.
 */
const ROUTE_KINDS_BY_ROUTER: Readonly<Record<string, RouteKindsByField>> = {
  istio: { virtualService: 'virtualservice', virtualServices: 'virtualservice' },
  nginx: { stableIngress: 'nginx', stableIngresses: 'nginx' },
  alb: { ingress: 'alb', ingresses: 'alb' },
  traefik: { weightedTraefikServiceName: 'traefikservice' },
  ambassador: { mappings: 'mapping' },
  apisix: { route: 'apisixroute' },
  smi: { trafficSplitName: 'trafficsplit' },
};

const PLUGIN_ROUTE_KINDS: RouteKindsByField = {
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

const ROUTE_DISCOVERY_NOTE =
  'Without `route`, the action discovers the route from the Service. Set `route` if there are several.';
const OTHER_NAMESPACE_NOTE = "The route must be in the Deployment's namespace.";

const ROUTE_FIELD_MAPPINGS: FieldMappings = [
  ['routes rules', buildChangedBehaviourRow, 'Every rule that points to the Service is split, not only these.'],
  ['tlsRoutes tcpRoutes', buildUnsupportedFieldRow, 'Only the `http` rules of a VirtualService are split.'],
  ['useHeaderRoutes', buildConvertedFieldRow, 'A preview is created for each route.'],
];

const ROUTER_FIELD_MAPPINGS: FieldMappings = [
  [
    'destinationRule',
    buildChangedBehaviourRow,
    'The canary subset is not needed. The canary gets its own Service and a copy of the DestinationRule.',
  ],
  ['servicePort rootService', buildConvertedFieldRow, 'Read from the route.'],
  ['annotationPrefix', buildUnsupportedFieldRow, 'The annotation prefix is not configurable.'],
  [
    'stickinessConfig',
    buildUnsupportedFieldRow,
    '`sticky` does not support ALB. Each request is routed independently.',
  ],
  [
    'additionalIngressAnnotations canaryIngressAnnotations',
    buildManualStepRow,
    'Custom annotations on the canary Ingress are not supported. Use `preview` to route testers by header or cookie.',
  ],
  ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', buildManualStepRow, ROUTE_DISCOVERY_NOTE],
];

const convertRouteNamespace = (holder: SourceField): readonly ConversionRow[] => {
  const namespace = getSubfield(holder, 'namespace');
  if (!isFieldSet(namespace)) return [];
  if (readFieldText(namespace) === holder.source.namespace) return [buildConvertedFieldRow(namespace, '`namespace`')];
  return [buildManualStepRow(namespace, OTHER_NAMESPACE_NOTE)];
};

/**
 * Splits a VirtualService reference of the form `NAME.NAMESPACE`, in which the name may contain dots. The host form
 * `NAME.NAMESPACE.svc` means the same. Source: argo-rollouts 9f8d111, utils/istio/istio.go.
 */
const parseVirtualServiceReference = (text: string): readonly string[] => {
  const parts = text.replace(/\.cluster\.local$/, '').split('.');
  const nameParts = parts.length > 2 && parts.at(-1) === 'svc' ? parts.slice(0, -1) : parts;
  return nameParts.length === 1 ? nameParts : [nameParts.slice(0, -1).join('.'), ...nameParts.slice(-1)];
};

/** A route reference is either a plain name or an object with a `name` field. */
const convertRouteReference = (route: SourceField, kind: string): readonly ConversionRow[] => {
  const field = isFieldSet(getSubfield(route, 'name')) ? getSubfield(route, 'name') : route;
  const [name = '', namespace = null] =
    kind === 'virtualservice' ? parseVirtualServiceReference(readFieldText(field)) : [readFieldText(field)];
  if (name === '') return [];
  const config = { route: [`${kind}/${name}`] };
  const isSameNamespace = namespace === null || namespace === route.source.namespace;
  return [
    isSameNamespace ? mapFieldToConfig(field, config) : buildManualStepRow(field, OTHER_NAMESPACE_NOTE, config),
    ...applyFieldMappings(route, ROUTE_FIELD_MAPPINGS),
    ...convertRouteNamespace(route),
  ];
};

const convertRouterSettings = (router: SourceField, kinds: RouteKindsByField): readonly ConversionRow[] => {
  const routeRows: ConversionRow[] = [];
  for (const [key, kind] of Object.entries(kinds)) {
    const field = getSubfield(router, key);
    const references = Array.isArray(field.value) ? listFieldItems(field) : [field];
    for (const reference of references) routeRows.push(...convertRouteReference(reference, kind));
  }
  const settingRows = [...applyFieldMappings(router, ROUTER_FIELD_MAPPINGS), ...convertRouteNamespace(router)];
  if (routeRows.length > 0) return [...routeRows, ...settingRows];
  if (getFieldKey(router) === 'smi')
    return [
      markConversionRowAsRemark(mapFieldToConfig(router, { route: [`trafficsplit/${router.source.name}`] })),
      ...settingRows,
    ];
  return [buildManualStepRow(router, ROUTE_DISCOVERY_NOTE)];
};

export const convertArgoTrafficRouting = (routing: SourceField): readonly ConversionRow[] => {
  if (!isFieldSet(routing)) return [buildReplicaSplitRow(routing)];
  const rows: ConversionRow[] = [];
  for (const router of listChildFields(routing)) {
    const kinds = getOwnProperty(ROUTE_KINDS_BY_ROUTER, getFieldKey(router));
    if (kinds !== undefined) rows.push(...convertRouterSettings(router, kinds));
  }
  for (const plugin of listChildFields(getSubfield(routing, 'plugins'))) {
    rows.push(...convertRouterSettings(plugin, PLUGIN_ROUTE_KINDS));
  }
  rows.push(
    ...applyFieldMappings(routing, [
      ['appMesh', buildManualStepRow, "Name this VirtualService's VirtualRouter, as `route: virtualrouter/NAME`."],
      ['managedRoutes', buildConvertedFieldRow, 'Preview rules are created and removed automatically.'],
      ['maxTrafficWeight', buildConvertedFieldRow, 'The weights, as percentages.'],
    ]),
  );
  return rows;
};
