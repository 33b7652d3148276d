import { DEPLOYMENT } from '../../kube/objects/objects.ts';
import { at, entryIn, type Field, isGiven, itemsOf, type Source, specOf, textAt, wholeOf } from '../read/field.ts';
import { isA, isOwnedBy } from '../read/sources.ts';
import { becomes, byHand, carried, fatesIn, type Row } from '../row.ts';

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

/** With these providers the user creates the route, and this field of the Canary refers to it. */
const ROUTE_REFERENCE_FIELDS: Readonly<Record<string, string>> = {
  nginx: 'ingressRef',
  skipper: 'ingressRef',
  apisix: 'routeRef',
};

/**
 * Reads a setting of the Flagger controller from its Deployment or HelmRelease. Returns an empty string if it is
 * missing or the sources disagree.
 */
const readFlaggerControllerSetting = (sources: readonly Source[], flag: string, key: string): string => {
  const values = sources.flatMap((source) => {
    const spec = specOf(source);
    const sourceValues = isA(source, DEPLOYMENT)
      ? itemsOf(at(spec, 'template', 'spec', 'containers'))
          .filter((container) => textAt(container, 'name') === 'flagger')
          .flatMap((container) => [...itemsOf(at(container, 'command')), ...itemsOf(at(container, 'args'))])
          .map((word) => new RegExp(`^--?${flag}=(.*)`).exec(textAt(word))?.[1] ?? '')
      : [source.type.startsWith('HelmRelease.') && source.name === 'flagger' ? textAt(spec, 'values', key) : ''];
    // A host without dots is a Service in the Flagger controller's namespace.
    const suffix = source.namespace === null ? '' : `.${source.namespace}.svc`;
    return sourceValues
      .filter(Boolean)
      .map((value) => value.replace(/^https?:\/\/[\w-]+(?=[:/]|$)/, (host) => `${host}${suffix}`));
  });
  return new Set(values).size === 1 ? (values[0] ?? '') : '';
};

export const metricsServerOf = (spec: Field, sources: readonly Source[]): string =>
  textAt(spec, 'metricsServer') || readFlaggerControllerSetting(sources, 'metrics-server', 'metricsServer');

/** Returns Flagger's mesh provider without its version suffix, or an empty string if it is unknown. */
export const providerOf = (spec: Field, sources: readonly Source[]): string => {
  const configuredProvider =
    textAt(spec, 'provider') || readFlaggerControllerSetting(sources, 'mesh-provider', 'meshProvider');
  if (configuredProvider !== '') return configuredProvider.split(':')[0] ?? '';
  const ownedObjects = sources.filter((source) => isOwnedBy(source, spec.source));
  const kinds = ownedObjects.map(({ type }) => type.split('.')[0]?.toLowerCase());
  const inferredProvider = Object.keys(ROUTE_KINDS_BY_PROVIDER).find((provider) =>
    kinds.includes(ROUTE_KINDS_BY_PROVIDER[provider]),
  );
  if (inferredProvider !== undefined) return inferredProvider;
  if (
    ownedObjects.some((source) =>
      isGiven(at(wholeOf(source), 'metadata', 'annotations', 'nginx.ingress.kubernetes.io/canary')),
    )
  )
    return 'nginx';
  if (isGiven(at(spec, 'service', 'gatewayRefs'))) return 'gatewayapi';
  return isGiven(at(spec, 'service', 'gateways')) ? 'istio' : '';
};

/**
 * Returns the name of the apex Service, which clients call. Source: `GetServiceNames` in Flagger's
 * pkg/apis/flagger/v1beta1/canary.go.
 */
export const apexOf = (spec: Field): string => textAt(spec, 'service', 'name') || textAt(spec, 'targetRef', 'name');

/**
 * A TrafficSplit needs a backend other than the Service that it splits, so stable keeps the `-primary` Service there.
 */
export const stableServiceOf = (spec: Field, provider: string): string =>
  entryIn(ROUTE_KINDS_BY_PROVIDER, provider) === 'trafficsplit' ? `${apexOf(spec)}-primary` : apexOf(spec);

const convertProviderToRoute = (spec: Field, provider: string): Row => {
  const field = at(spec, 'provider');
  if (provider === 'kubernetes') return carried(field, '`route`');
  if (provider === 'knative') return carried(field, 'A Knative Service is its own route.');
  if (provider === 'kuma')
    return byHand(field, "Kuma's TrafficRoute is not supported. Create a MeshHTTPRoute, and set it as `route`.");
  const [kind, reference] = [entryIn(ROUTE_KINDS_BY_PROVIDER, provider), entryIn(ROUTE_REFERENCE_FIELDS, provider)];
  if (kind === undefined)
    return byHand(
      field,
      "The sources do not name the router (Flagger's `-mesh-provider`). Without `route`, the action discovers it from the Service.",
    );
  return becomes(field, {
    route: `${kind}/${reference === undefined ? apexOf(spec) : textAt(spec, reference, 'name')}`,
  });
};

export const routeRows = (spec: Field, provider: string): readonly Row[] => [
  convertProviderToRoute(spec, provider),
  ...fatesIn(spec, [
    entryIn(ROUTE_REFERENCE_FIELDS, provider) === undefined
      ? [
          'ingressRef routeRef',
          byHand,
          'If this object splits traffic, set `route` to `nginx/NAME`, `skipper/NAME` or `apisixroute/NAME`.',
        ]
      : ['ingressRef routeRef', carried, '`route`'],
  ]),
  ...(provider === 'knative'
    ? []
    : [becomes(at(spec, 'service', 'name'), { service: stableServiceOf(spec, provider) })]),
];
