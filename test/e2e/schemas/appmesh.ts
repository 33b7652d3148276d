import {
  buildArraySchema,
  buildCrdWithSchema,
  buildEnumSchema,
  buildIntegerSchema,
  buildObjectSchema,
  type OpenApiSchema,
  STRING_MAP_SCHEMA,
  STRING_SCHEMA,
} from './definition.ts';

const buildReferenceField = (name: string): Readonly<Record<string, OpenApiSchema>> => ({
  [name]: buildObjectSchema({ name: STRING_SCHEMA, namespace: STRING_SCHEMA }, 'name'),
});

const target = buildObjectSchema(
  { ...buildReferenceField('virtualNodeRef'), weight: buildIntegerSchema(0, 100), port: buildIntegerSchema(1, 65_535) },
  'virtualNodeRef',
  'weight',
);
const action = buildObjectSchema(
  { weightedTargets: buildArraySchema(target, { minItems: 1, maxItems: 10 }) },
  'weightedTargets',
);
const duration = buildObjectSchema(
  { unit: buildEnumSchema('s', 'ms'), value: buildIntegerSchema(0, 2_147_483_647) },
  'unit',
  'value',
);
const timeout = buildObjectSchema({ idle: duration, perRequest: duration });
const portMapping = buildObjectSchema(
  { port: buildIntegerSchema(1, 65_535), protocol: buildEnumSchema('grpc', 'http', 'http2', 'tcp') },
  'port',
  'protocol',
);

const retryPolicy = buildObjectSchema({
  httpRetryEvents: buildArraySchema(STRING_SCHEMA, { minItems: 1, maxItems: 25 }),
  tcpRetryEvents: buildArraySchema(STRING_SCHEMA, { minItems: 1, maxItems: 1 }),
  maxRetries: buildIntegerSchema(0, 2_147_483_647),
  perRetryTimeout: duration,
});
const httpMatch = buildObjectSchema({
  prefix: STRING_SCHEMA,
  method: STRING_SCHEMA,
  scheme: buildEnumSchema('http', 'https'),
  headers: buildArraySchema(
    buildObjectSchema(
      {
        name: STRING_SCHEMA,
        match: buildObjectSchema({
          exact: STRING_SCHEMA,
          prefix: STRING_SCHEMA,
          regex: STRING_SCHEMA,
          suffix: STRING_SCHEMA,
        }),
      },
      'name',
    ),
    {
      minItems: 1,
      maxItems: 10,
    },
  ),
});
const httpRoute = buildObjectSchema({ match: httpMatch, action, retryPolicy, timeout }, 'match', 'action');
const grpcRoute = buildObjectSchema(
  { match: buildObjectSchema({ serviceName: STRING_SCHEMA, methodName: STRING_SCHEMA }), action, retryPolicy, timeout },
  'match',
  'action',
);

const condition = buildObjectSchema(
  {
    type: STRING_SCHEMA,
    status: STRING_SCHEMA,
    reason: STRING_SCHEMA,
    message: STRING_SCHEMA,
    lastTransitionTime: STRING_SCHEMA,
  },
  'type',
  'status',
);
const observedGeneration = buildIntegerSchema(0, Number.MAX_SAFE_INTEGER);

/**
 * App Mesh weights are relative, from 0 to 100:
 * https://docs.aws.amazon.com/app-mesh/latest/APIReference/API_WeightedTarget.html
 */
export const appMeshVirtualRouterCrd = buildCrdWithSchema({
  group: 'appmesh.k8s.aws',
  version: 'v1beta2',
  kind: 'VirtualRouter',
  plural: 'virtualrouters',
  spec: buildObjectSchema({
    awsName: STRING_SCHEMA,
    listeners: buildArraySchema(buildObjectSchema({ portMapping }, 'portMapping'), { minItems: 1, maxItems: 1 }),
    routes: buildArraySchema(
      buildObjectSchema(
        {
          name: STRING_SCHEMA,
          priority: buildIntegerSchema(0, 1000),
          httpRoute,
          http2Route: httpRoute,
          grpcRoute,
          tcpRoute: buildObjectSchema({ action, timeout: buildObjectSchema({ idle: duration }) }, 'action'),
        },
        'name',
      ),
    ),
    ...buildReferenceField('meshRef'),
  }),
  status: buildObjectSchema({
    virtualRouterARN: STRING_SCHEMA,
    routeARNs: STRING_MAP_SCHEMA,
    conditions: buildArraySchema(condition),
    observedGeneration,
  }),
});

/** Defines only the fields that a VirtualNode for a Kubernetes Service needs. */
export const appMeshVirtualNodeCrd = buildCrdWithSchema({
  group: 'appmesh.k8s.aws',
  version: 'v1beta2',
  kind: 'VirtualNode',
  plural: 'virtualnodes',
  spec: buildObjectSchema({
    awsName: STRING_SCHEMA,
    podSelector: buildObjectSchema({ matchLabels: STRING_MAP_SCHEMA }),
    listeners: buildArraySchema(buildObjectSchema({ portMapping }, 'portMapping')),
    serviceDiscovery: buildObjectSchema({ dns: buildObjectSchema({ hostname: STRING_SCHEMA }, 'hostname') }),
    ...buildReferenceField('meshRef'),
  }),
  status: buildObjectSchema({
    virtualNodeARN: STRING_SCHEMA,
    conditions: buildArraySchema(condition),
    observedGeneration,
  }),
});
