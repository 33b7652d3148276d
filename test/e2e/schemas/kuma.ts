import {
  BOOLEAN_SCHEMA,
  buildArraySchema,
  buildCrdWithSchema,
  buildEnumSchema,
  buildIntegerSchema,
  buildObjectSchema,
  type OpenApiSchema,
  STRING_ARRAY_SCHEMA,
  STRING_MAP_SCHEMA,
  STRING_SCHEMA,
} from './definition.ts';

const MAX_WEIGHT = 4_294_967_295;

const condition: OpenApiSchema = buildObjectSchema(
  {
    type: STRING_SCHEMA,
    status: STRING_SCHEMA,
    reason: STRING_SCHEMA,
    message: STRING_SCHEMA,
    lastTransitionTime: STRING_SCHEMA,
    observedGeneration: buildIntegerSchema(0, 2 ** 53 - 1),
  },
  'type',
  'status',
);

const buildTargetRefSchema = (extraFields: Readonly<Record<string, OpenApiSchema>> = {}): OpenApiSchema =>
  buildObjectSchema(
    {
      kind: buildEnumSchema(
        'Mesh',
        'MeshSubset',
        'MeshService',
        'MeshServiceSubset',
        'MeshExternalService',
        'MeshMultiZoneService',
        'MeshGateway',
        'Dataplane',
      ),
      name: STRING_SCHEMA,
      namespace: STRING_SCHEMA,
      mesh: STRING_SCHEMA,
      sectionName: STRING_SCHEMA,
      labels: STRING_MAP_SCHEMA,
      tags: STRING_MAP_SCHEMA,
      proxyTypes: STRING_ARRAY_SCHEMA,
      ...extraFields,
    },
    'kind',
  );

const backend = buildTargetRefSchema({
  port: buildIntegerSchema(1, 65_535),
  weight: { ...buildIntegerSchema(0, MAX_WEIGHT), default: 1 },
});

const header = buildObjectSchema({ name: STRING_SCHEMA, value: STRING_SCHEMA }, 'name', 'value');
const mapListByName = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'], maxItems: 16 };
const modifier = buildObjectSchema({
  set: buildArraySchema(header, mapListByName),
  add: buildArraySchema(header, mapListByName),
  remove: buildArraySchema(STRING_SCHEMA, { maxItems: 16 }),
});

const filter = buildObjectSchema(
  {
    type: buildEnumSchema(
      'RequestHeaderModifier',
      'ResponseHeaderModifier',
      'RequestRedirect',
      'URLRewrite',
      'RequestMirror',
    ),
    requestHeaderModifier: modifier,
    responseHeaderModifier: modifier,
    requestRedirect: buildObjectSchema({
      scheme: STRING_SCHEMA,
      hostname: STRING_SCHEMA,
      port: buildIntegerSchema(1, 65_535),
      statusCode: buildIntegerSchema(300, 399),
    }),
    urlRewrite: buildObjectSchema({
      hostname: STRING_SCHEMA,
      hostToBackendHostname: BOOLEAN_SCHEMA,
      path: buildObjectSchema(
        { type: STRING_SCHEMA, replaceFullPath: STRING_SCHEMA, replacePrefixMatch: STRING_SCHEMA },
        'type',
      ),
    }),
    requestMirror: buildObjectSchema(
      { percentage: { 'x-kubernetes-int-or-string': true }, backendRef: backend },
      'backendRef',
    ),
  },
  'type',
);

const match = buildObjectSchema({
  path: buildObjectSchema(
    { type: buildEnumSchema('Exact', 'PathPrefix', 'RegularExpression'), value: STRING_SCHEMA },
    'type',
    'value',
  ),
  method: STRING_SCHEMA,
  headers: buildArraySchema(
    buildObjectSchema({ type: STRING_SCHEMA, name: STRING_SCHEMA, value: STRING_SCHEMA }, 'name'),
  ),
  queryParams: buildArraySchema(
    buildObjectSchema({ type: STRING_SCHEMA, name: STRING_SCHEMA, value: STRING_SCHEMA }, 'type', 'name', 'value'),
  ),
});

const rule = buildObjectSchema(
  {
    matches: buildArraySchema(match, { minItems: 1 }),
    default: buildObjectSchema({ filters: buildArraySchema(filter), backendRefs: buildArraySchema(backend) }),
  },
  'matches',
  'default',
);

const buildKumaCrd = (kind: string, plural: string, rules: OpenApiSchema): object =>
  buildCrdWithSchema({
    group: 'kuma.io',
    version: 'v1alpha1',
    kind,
    plural,
    spec: buildObjectSchema({
      targetRef: buildTargetRefSchema(),
      to: buildArraySchema(
        buildObjectSchema(
          {
            targetRef: buildTargetRefSchema({ port: buildIntegerSchema(1, 65_535) }),
            hostnames: STRING_ARRAY_SCHEMA,
            rules,
          },
          'targetRef',
        ),
      ),
    }),
    status: buildObjectSchema({ conditions: buildArraySchema(condition) }),
  });

/**
 * In Kuma 2.x, a weight is from 0 to 4294967295, and defaults to 1: https://kuma.io/docs/latest/policies/meshhttproute/
 */
export const kumaMeshHttpRouteCrd = buildKumaCrd('MeshHTTPRoute', 'meshhttproutes', buildArraySchema(rule));

/** The MeshTCPRoute of Kuma 2.x: https://kuma.io/docs/latest/policies/meshtcproute/ */
export const kumaMeshTcpRouteCrd = buildKumaCrd(
  'MeshTCPRoute',
  'meshtcproutes',
  buildArraySchema(
    buildObjectSchema({ default: buildObjectSchema({ backendRefs: buildArraySchema(backend) }) }, 'default'),
    { maxItems: 1 },
  ),
);
