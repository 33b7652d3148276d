import { definitionOf, fields, flag, list, type Schema, text, textMap, texts, whole } from './definition.ts';

const MAX_WEIGHT = 4_294_967_295;

const reference = fields({ name: text, namespace: text }, 'name');

const destination = {
  upstream: reference,
  kube: fields({ ref: reference, port: whole(0, 65_535) }, 'ref'),
  subset: fields({ values: textMap }),
};

const headers = list(fields({ header: fields({ key: text, value: text }), append: flag }));
const headerManipulation = fields({
  requestHeadersToAdd: headers,
  requestHeadersToRemove: texts,
  responseHeadersToAdd: headers,
  responseHeadersToRemove: texts,
});

const weightedDestination = fields(
  { destination: fields(destination), weight: whole(0, MAX_WEIGHT), options: fields({ headerManipulation }) },
  'destination',
);

const matcher = fields({
  prefix: text,
  exact: text,
  regex: text,
  methods: texts,
  headers: list(fields({ name: text, value: text, regex: flag, invertMatch: flag }, 'name')),
  queryParameters: list(fields({ name: text, value: text, regex: flag }, 'name')),
});

const options = fields({
  timeout: text,
  prefixRewrite: text,
  hostRewrite: text,
  retries: fields({ retryOn: text, numRetries: whole(0, 1000), perTryTimeout: text }),
  shadowing: fields({ upstream: reference, percentage: { type: 'number' } }),
  headerManipulation,
});

const route = fields({
  name: text,
  matchers: list(matcher),
  routeAction: fields({
    single: fields(destination),
    multi: fields({ destinations: list(weightedDestination, { minItems: 1 }) }, 'destinations'),
    upstreamGroup: reference,
    clusterHeader: text,
  }),
  redirectAction: fields({ hostRedirect: text, pathRedirect: text, responseCode: text, httpsRedirect: flag }),
  directResponseAction: fields({ status: whole(100, 599), body: text }),
  delegateAction: fields({ ref: reference, selector: fields({ namespaces: texts, labels: textMap }) }),
  options,
});

const status: Schema = fields({
  statuses: {
    type: 'object',
    additionalProperties: fields({ state: text, reason: text, reportedBy: text, messages: texts }),
  },
});

const buildGlooCrd = (kind: string, plural: string, spec: Schema): object =>
  definitionOf({ group: 'gateway.solo.io', version: 'v1', kind, plural, spec, status });

/**
 * Gloo's RouteTable and VirtualService have a uint32 in `multi.destinations[].weight`:
 * https://docs.solo.io/gloo-edge/latest/reference/api/
 */
export const glooRouteTable = buildGlooCrd(
  'RouteTable',
  'routetables',
  fields({ routes: list(route), weight: whole(-2_147_483_648, 2_147_483_647) }),
);

export const glooVirtualService = buildGlooCrd(
  'VirtualService',
  'virtualservices',
  fields({
    displayName: text,
    virtualHost: fields({ domains: texts, routes: list(route), options }),
    sslConfig: fields({ secretRef: reference, sniDomains: texts }),
  }),
);
