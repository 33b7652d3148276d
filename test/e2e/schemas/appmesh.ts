import { definitionOf, fields, list, oneOf, type Schema, text, textMap, whole } from './definition.ts';

const buildReferenceField = (name: string): Readonly<Record<string, Schema>> => ({
  [name]: fields({ name: text, namespace: text }, 'name'),
});

const target = fields(
  { ...buildReferenceField('virtualNodeRef'), weight: whole(0, 100), port: whole(1, 65_535) },
  'virtualNodeRef',
  'weight',
);
const action = fields({ weightedTargets: list(target, { minItems: 1, maxItems: 10 }) }, 'weightedTargets');
const duration = fields({ unit: oneOf('s', 'ms'), value: whole(0, 2_147_483_647) }, 'unit', 'value');
const timeout = fields({ idle: duration, perRequest: duration });
const portMapping = fields(
  { port: whole(1, 65_535), protocol: oneOf('grpc', 'http', 'http2', 'tcp') },
  'port',
  'protocol',
);

const retryPolicy = fields({
  httpRetryEvents: list(text, { minItems: 1, maxItems: 25 }),
  tcpRetryEvents: list(text, { minItems: 1, maxItems: 1 }),
  maxRetries: whole(0, 2_147_483_647),
  perRetryTimeout: duration,
});
const httpMatch = fields({
  prefix: text,
  method: text,
  scheme: oneOf('http', 'https'),
  headers: list(
    fields({ name: text, match: fields({ exact: text, prefix: text, regex: text, suffix: text }) }, 'name'),
    {
      minItems: 1,
      maxItems: 10,
    },
  ),
});
const httpRoute = fields({ match: httpMatch, action, retryPolicy, timeout }, 'match', 'action');
const grpcRoute = fields(
  { match: fields({ serviceName: text, methodName: text }), action, retryPolicy, timeout },
  'match',
  'action',
);

const condition = fields(
  { type: text, status: text, reason: text, message: text, lastTransitionTime: text },
  'type',
  'status',
);
const observedGeneration = whole(0, Number.MAX_SAFE_INTEGER);

/**
 * App Mesh weights are relative, from 0 to 100:
 * https://docs.aws.amazon.com/app-mesh/latest/APIReference/API_WeightedTarget.html
 */
export const virtualRouter = definitionOf({
  group: 'appmesh.k8s.aws',
  version: 'v1beta2',
  kind: 'VirtualRouter',
  plural: 'virtualrouters',
  spec: fields({
    awsName: text,
    listeners: list(fields({ portMapping }, 'portMapping'), { minItems: 1, maxItems: 1 }),
    routes: list(
      fields(
        {
          name: text,
          priority: whole(0, 1000),
          httpRoute,
          http2Route: httpRoute,
          grpcRoute,
          tcpRoute: fields({ action, timeout: fields({ idle: duration }) }, 'action'),
        },
        'name',
      ),
    ),
    ...buildReferenceField('meshRef'),
  }),
  status: fields({
    virtualRouterARN: text,
    routeARNs: textMap,
    conditions: list(condition),
    observedGeneration,
  }),
});

/** Defines only the fields that a VirtualNode for a Kubernetes Service needs. */
export const virtualNode = definitionOf({
  group: 'appmesh.k8s.aws',
  version: 'v1beta2',
  kind: 'VirtualNode',
  plural: 'virtualnodes',
  spec: fields({
    awsName: text,
    podSelector: fields({ matchLabels: textMap }),
    listeners: list(fields({ portMapping }, 'portMapping')),
    serviceDiscovery: fields({ dns: fields({ hostname: text }, 'hostname') }),
    ...buildReferenceField('meshRef'),
  }),
  status: fields({ virtualNodeARN: text, conditions: list(condition), observedGeneration }),
});
