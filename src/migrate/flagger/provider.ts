import { DEPLOYMENT } from '../../base/kube/objects.ts';
import { getOwnValue } from '../../base/util/shape.ts';
import { getOwnProperty, getRootField, getSpecField, type SourceField, type SourceObject } from '../read/field.ts';
import { isSourceOfKind, isSourceOwnedBy } from '../read/sources.ts';
import { applyFieldMappings, Row } from '../row.ts';

/**
 * Maps each Flagger provider, without its version suffix, to a route kind. Source: flagger 1.44.0,
 * pkg/router/factory.go.
 */
const ROUTE_KINDS_BY_PROVIDER: Readonly<Record<string, string>> = {
  gatewayapi: 'httproute',
  istio: 'virtualservice',
  traefik: 'traefikservice',
  contour: 'httpproxy',
  gloo: 'routetable',
  smi: 'trafficsplit',
  linkerd: 'trafficsplit',
  osm: 'trafficsplit',
  appmesh: 'virtualrouter',
  nginx: 'nginx',
  skipper: 'skipper',
  apisix: 'apisixroute',
};

/** For Flagger providers whose route the user creates, the field of the Canary that names that route. */
const ROUTE_REFERENCE_FIELDS: Readonly<Record<string, string>> = {
  nginx: 'ingressRef',
  skipper: 'ingressRef',
  apisix: 'routeRef',
};

/**
 * Lists the values of one Flagger controller setting, from the command-line `flag` in its Deployment or from `key` in
 * its HelmRelease values.
 */
const listFlaggerControllerSettingValues = (source: SourceObject, flag: string, key: string): readonly string[] => {
  const spec = getSpecField(source);
  if (source.groupKind.startsWith('HelmRelease.') && source.name === 'flagger') return [spec.text('values', key)];
  if (!isSourceOfKind(source, DEPLOYMENT)) return [];
  return spec
    .items('template', 'spec', 'containers')
    .filter((container) => container.text('name') === 'flagger')
    .flatMap((container) => [...container.items('command'), ...container.items('args')])
    .map((word) => new RegExp(`^--?${flag}=(.*)`).exec(word.text())?.[1] ?? '');
};

/**
 * Reads a setting of the Flagger controller from its Deployment or HelmRelease. Returns an empty string if it is
 * missing or the sources disagree.
 */
const readFlaggerControllerSetting = (sources: readonly SourceObject[], flag: string, key: string): string => {
  const values = sources.flatMap((source) => {
    // A host without dots is a Service in the Flagger controller's namespace.
    const suffix = source.namespace === null ? '' : `.${source.namespace}.svc`;
    return listFlaggerControllerSettingValues(source, flag, key)
      .filter(Boolean)
      .map((value) => value.replace(/^https?:\/\/[\w-]+(?=[:/]|$)/, (host) => `${host}${suffix}`));
  });
  return new Set(values).size === 1 ? (values[0] ?? '') : '';
};

export const resolveFlaggerMetricsServer = (spec: SourceField, sources: readonly SourceObject[]): string =>
  spec.text('metricsServer') || readFlaggerControllerSetting(sources, 'metrics-server', 'metricsServer');

/** Returns Flagger's mesh provider without its version suffix, or an empty string if it is unknown. */
export const detectFlaggerMeshProvider = (spec: SourceField, sources: readonly SourceObject[]): string => {
  const configuredProvider =
    spec.text('provider') || readFlaggerControllerSetting(sources, 'mesh-provider', 'meshProvider');
  if (configuredProvider !== '') return configuredProvider.split(':')[0] ?? '';
  const ownedObjects = sources.filter((source) => isSourceOwnedBy(source, spec.source));
  const kinds = ownedObjects.map(({ groupKind }) => groupKind.split('.')[0]?.toLowerCase());
  const inferredProvider = Object.keys(ROUTE_KINDS_BY_PROVIDER).find((provider) =>
    kinds.includes(getOwnValue(ROUTE_KINDS_BY_PROVIDER, provider)),
  );
  if (inferredProvider !== undefined) return inferredProvider;
  if (
    ownedObjects.some((source) =>
      getRootField(source).isSet('metadata', 'annotations', 'nginx.ingress.kubernetes.io/canary'),
    )
  )
    return 'nginx';
  if (spec.isSet('service', 'gatewayRefs')) return 'gatewayapi';
  return spec.isSet('service', 'gateways') ? 'istio' : '';
};

/**
 * Returns the name of the apex Service, which clients call. Source: `GetServiceNames` in Flagger's
 * pkg/apis/flagger/v1beta1/canary.go.
 */
export const getApexServiceName = (spec: SourceField): string =>
  spec.text('service', 'name') || spec.text('targetRef', 'name');

/**
 * Returns the name of stable's Service once Flagger is removed. That is normally the Service that clients call
 * (Flagger's apex). With a TrafficSplit it is the `-primary` Service, because the split needs a backend other than its
 * root Service.
 */
export const getServiceNameAfterCutover = (spec: SourceField, provider: string): string =>
  getOwnProperty(ROUTE_KINDS_BY_PROVIDER, provider) === 'trafficsplit'
    ? `${getApexServiceName(spec)}-primary`
    : getApexServiceName(spec);

const convertProviderToRoute = (spec: SourceField, provider: string): Row => {
  const field = spec.get('provider');
  if (provider === 'kubernetes') return Row.converted(field, '`route`');
  if (provider === 'knative') return Row.converted(field, 'A Knative Service is its own route.');
  if (provider === 'kuma')
    return Row.manual(field, "Kuma's TrafficRoute is not supported. Create a MeshHTTPRoute, and set it as `route`.");
  const kind = getOwnProperty(ROUTE_KINDS_BY_PROVIDER, provider);
  const reference = getOwnProperty(ROUTE_REFERENCE_FIELDS, provider);
  if (kind === undefined)
    return Row.manual(
      field,
      "The sources do not name the router (Flagger's `-mesh-provider`). Without `route`, the action discovers it from the Service.",
    );
  return Row.config(field, {
    route: `${kind}/${reference === undefined ? getApexServiceName(spec) : spec.text(reference, 'name')}`,
  });
};

export const convertFlaggerRouting = (spec: SourceField, provider: string): readonly Row[] => {
  const rows = [convertProviderToRoute(spec, provider)];
  if (getOwnProperty(ROUTE_REFERENCE_FIELDS, provider) === undefined) {
    const text = 'If this object splits traffic, set `route` to `nginx/NAME`, `skipper/NAME` or `apisixroute/NAME`.';
    rows.push(...applyFieldMappings(spec, [['ingressRef routeRef', Row.manual, text]]));
  } else {
    rows.push(...applyFieldMappings(spec, [['ingressRef routeRef', Row.converted, '`route`']]));
  }
  if (provider !== 'knative') {
    const service = getServiceNameAfterCutover(spec, provider);
    rows.push(Row.config(spec.get('service', 'name'), { service }));
  }
  return rows;
};
