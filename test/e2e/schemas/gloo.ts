import {
  BOOLEAN_SCHEMA,
  buildArraySchema,
  buildCrdWithSchema,
  buildIntegerSchema,
  buildObjectSchema,
  type OpenApiSchema,
  STRING_ARRAY_SCHEMA,
  STRING_MAP_SCHEMA,
  STRING_SCHEMA,
} from './definition.ts';

const MAX_WEIGHT = 4_294_967_295;

const reference = buildObjectSchema({ name: STRING_SCHEMA, namespace: STRING_SCHEMA }, 'name');

const destination = {
  upstream: reference,
  kube: buildObjectSchema({ ref: reference, port: buildIntegerSchema(0, 65_535) }, 'ref'),
  subset: buildObjectSchema({ values: STRING_MAP_SCHEMA }),
};

const headers = buildArraySchema(
  buildObjectSchema({
    header: buildObjectSchema({ key: STRING_SCHEMA, value: STRING_SCHEMA }),
    append: BOOLEAN_SCHEMA,
  }),
);
const headerManipulation = buildObjectSchema({
  requestHeadersToAdd: headers,
  requestHeadersToRemove: STRING_ARRAY_SCHEMA,
  responseHeadersToAdd: headers,
  responseHeadersToRemove: STRING_ARRAY_SCHEMA,
});

const weightedDestination = buildObjectSchema(
  {
    destination: buildObjectSchema(destination),
    weight: buildIntegerSchema(0, MAX_WEIGHT),
    options: buildObjectSchema({ headerManipulation }),
  },
  'destination',
);

const matcher = buildObjectSchema({
  prefix: STRING_SCHEMA,
  exact: STRING_SCHEMA,
  regex: STRING_SCHEMA,
  methods: STRING_ARRAY_SCHEMA,
  headers: buildArraySchema(
    buildObjectSchema(
      { name: STRING_SCHEMA, value: STRING_SCHEMA, regex: BOOLEAN_SCHEMA, invertMatch: BOOLEAN_SCHEMA },
      'name',
    ),
  ),
  queryParameters: buildArraySchema(
    buildObjectSchema({ name: STRING_SCHEMA, value: STRING_SCHEMA, regex: BOOLEAN_SCHEMA }, 'name'),
  ),
});

const options = buildObjectSchema({
  timeout: STRING_SCHEMA,
  prefixRewrite: STRING_SCHEMA,
  hostRewrite: STRING_SCHEMA,
  retries: buildObjectSchema({
    retryOn: STRING_SCHEMA,
    numRetries: buildIntegerSchema(0, 1000),
    perTryTimeout: STRING_SCHEMA,
  }),
  shadowing: buildObjectSchema({ upstream: reference, percentage: { type: 'number' } }),
  headerManipulation,
});

const route = buildObjectSchema({
  name: STRING_SCHEMA,
  matchers: buildArraySchema(matcher),
  routeAction: buildObjectSchema({
    single: buildObjectSchema(destination),
    multi: buildObjectSchema({ destinations: buildArraySchema(weightedDestination, { minItems: 1 }) }, 'destinations'),
    upstreamGroup: reference,
    clusterHeader: STRING_SCHEMA,
  }),
  redirectAction: buildObjectSchema({
    hostRedirect: STRING_SCHEMA,
    pathRedirect: STRING_SCHEMA,
    responseCode: STRING_SCHEMA,
    httpsRedirect: BOOLEAN_SCHEMA,
  }),
  directResponseAction: buildObjectSchema({ status: buildIntegerSchema(100, 599), body: STRING_SCHEMA }),
  delegateAction: buildObjectSchema({
    ref: reference,
    selector: buildObjectSchema({ namespaces: STRING_ARRAY_SCHEMA, labels: STRING_MAP_SCHEMA }),
  }),
  options,
});

const status: OpenApiSchema = buildObjectSchema({
  statuses: {
    type: 'object',
    additionalProperties: buildObjectSchema({
      state: STRING_SCHEMA,
      reason: STRING_SCHEMA,
      reportedBy: STRING_SCHEMA,
      messages: STRING_ARRAY_SCHEMA,
    }),
  },
});

const buildGlooCrd = (kind: string, plural: string, spec: OpenApiSchema): object =>
  buildCrdWithSchema({ group: 'gateway.solo.io', version: 'v1', kind, plural, spec, status });

/**
 * Gloo's RouteTable and VirtualService have a uint32 in `multi.destinations[].weight`:
 * https://docs.solo.io/gloo-edge/latest/reference/api/
 */
export const glooRouteTableCrd = buildGlooCrd(
  'RouteTable',
  'routetables',
  buildObjectSchema({ routes: buildArraySchema(route), weight: buildIntegerSchema(-2_147_483_648, 2_147_483_647) }),
);

export const glooVirtualServiceCrd = buildGlooCrd(
  'VirtualService',
  'virtualservices',
  buildObjectSchema({
    displayName: STRING_SCHEMA,
    virtualHost: buildObjectSchema({ domains: STRING_ARRAY_SCHEMA, routes: buildArraySchema(route), options }),
    sslConfig: buildObjectSchema({ secretRef: reference, sniDomains: STRING_ARRAY_SCHEMA }),
  }),
);
