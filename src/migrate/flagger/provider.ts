import { DEPLOYMENT } from '../../kube/objects/objects.ts';
import { at, entryIn, type Field, isGiven, itemsOf, type Source, specOf, textAt, wholeOf } from '../read/field.ts';
import { isA, isOwnedBy } from '../read/sources.ts';
import { becomes, byHand, carried, fatesIn, type Row } from '../row.ts';

/** By the provider's name before its version: flagger 1.44.0, pkg/router/factory.go. */
const ROUTES: Readonly<Record<string, string>> = {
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

/** With these the route is the user's own, and a field names it. */
const NAMED_BY: Readonly<Record<string, string>> = { nginx: 'ingressRef', skipper: 'ingressRef', apisix: 'routeRef' };

/** A controller setting from its Deployment or HelmRelease; '' if it is absent or they disagree. */
const settingOf = (sources: readonly Source[], flag: string, key: string): string => {
  const found = sources.flatMap((source) => {
    const spec = specOf(source);
    const given = isA(source, DEPLOYMENT)
      ? itemsOf(at(spec, 'template', 'spec', 'containers'))
          .filter((container) => textAt(container, 'name') === 'flagger')
          .flatMap((container) => [...itemsOf(at(container, 'command')), ...itemsOf(at(container, 'args'))])
          .map((word) => new RegExp(`^--?${flag}=(.*)`).exec(textAt(word))?.[1] ?? '')
      : [source.type.startsWith('HelmRelease.') && source.name === 'flagger' ? textAt(spec, 'values', key) : ''];
    // A host without dots is a Service in the controller's namespace.
    const suffix = source.namespace === null ? '' : `.${source.namespace}.svc`;
    return given
      .filter(Boolean)
      .map((value) => value.replace(/^https?:\/\/[\w-]+(?=[:/]|$)/, (host) => `${host}${suffix}`));
  });
  return new Set(found).size === 1 ? (found[0] ?? '') : '';
};

export const metricsServerOf = (spec: Field, sources: readonly Source[]): string =>
  textAt(spec, 'metricsServer') || settingOf(sources, 'metrics-server', 'metricsServer');

/** Without its version; '' if unknown. */
export const providerOf = (spec: Field, sources: readonly Source[]): string => {
  const said = textAt(spec, 'provider') || settingOf(sources, 'mesh-provider', 'meshProvider');
  if (said !== '') return said.split(':')[0] ?? '';
  const owned = sources.filter((one) => isOwnedBy(one, spec.source));
  const kinds = owned.map(({ type }) => type.split('.')[0]?.toLowerCase());
  const made = Object.keys(ROUTES).find((provider) => kinds.includes(ROUTES[provider]));
  if (made !== undefined) return made;
  if (owned.some((one) => isGiven(at(wholeOf(one), 'metadata', 'annotations', 'nginx.ingress.kubernetes.io/canary'))))
    return 'nginx';
  if (isGiven(at(spec, 'service', 'gatewayRefs'))) return 'gatewayapi';
  return isGiven(at(spec, 'service', 'gateways')) ? 'istio' : '';
};

/** The Service that callers know: pkg/apis/flagger/v1beta1/canary.go, `GetServiceNames`. */
export const apexOf = (spec: Field): string => textAt(spec, 'service', 'name') || textAt(spec, 'targetRef', 'name');

/** A TrafficSplit needs a backend other than the Service that it splits. */
export const stableServiceOf = (spec: Field, provider: string): string =>
  entryIn(ROUTES, provider) === 'trafficsplit' ? `${apexOf(spec)}-primary` : apexOf(spec);

const routeRow = (spec: Field, provider: string): Row => {
  const field = at(spec, 'provider');
  if (provider === 'kubernetes') return carried(field, '`route`');
  if (provider === 'knative') return carried(field, 'A Knative Service is its own route.');
  if (provider === 'kuma')
    return byHand(field, "Kuma's TrafficRoute is not supported. Create a MeshHTTPRoute, and set it as `route`.");
  const [kind, reference] = [entryIn(ROUTES, provider), entryIn(NAMED_BY, provider)];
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
  routeRow(spec, provider),
  ...fatesIn(spec, [
    entryIn(NAMED_BY, provider) === undefined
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
