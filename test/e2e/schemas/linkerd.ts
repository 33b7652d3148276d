import {
  buildArraySchema,
  buildCrdWithSchema,
  buildEnumSchema,
  buildIntegerSchema,
  buildObjectSchema,
  type OpenApiSchema,
  STRING_SCHEMA,
} from './definition.ts';

const port = buildIntegerSchema(1, 65_535);

const parent: OpenApiSchema = buildObjectSchema(
  {
    group: STRING_SCHEMA,
    kind: STRING_SCHEMA,
    namespace: STRING_SCHEMA,
    name: STRING_SCHEMA,
    sectionName: STRING_SCHEMA,
    port,
  },
  'name',
);

const header = buildObjectSchema({ name: STRING_SCHEMA, value: STRING_SCHEMA }, 'name', 'value');
const mapListByName = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'], maxItems: 16 };
const modifier = buildObjectSchema({
  set: buildArraySchema(header, mapListByName),
  add: buildArraySchema(header, mapListByName),
  remove: buildArraySchema(STRING_SCHEMA, { maxItems: 16 }),
});

const filter = buildObjectSchema(
  {
    type: buildEnumSchema('RequestHeaderModifier', 'ResponseHeaderModifier', 'RequestRedirect'),
    requestHeaderModifier: modifier,
    responseHeaderModifier: modifier,
    requestRedirect: buildObjectSchema({
      scheme: STRING_SCHEMA,
      hostname: STRING_SCHEMA,
      port,
      statusCode: buildIntegerSchema(300, 399),
    }),
  },
  'type',
);

const backend = buildObjectSchema(
  {
    group: { ...STRING_SCHEMA, default: '' },
    kind: { ...STRING_SCHEMA, default: 'Service' },
    namespace: STRING_SCHEMA,
    name: STRING_SCHEMA,
    port,
    weight: { ...buildIntegerSchema(0, 1_000_000), default: 1 },
    filters: buildArraySchema(filter, { maxItems: 16 }),
  },
  'name',
);

const match = buildObjectSchema({
  path: buildObjectSchema({ type: buildEnumSchema('Exact', 'PathPrefix', 'RegularExpression'), value: STRING_SCHEMA }),
  method: STRING_SCHEMA,
  headers: buildArraySchema(
    buildObjectSchema({ type: STRING_SCHEMA, name: STRING_SCHEMA, value: STRING_SCHEMA }, 'name', 'value'),
  ),
  queryParams: buildArraySchema(
    buildObjectSchema({ type: STRING_SCHEMA, name: STRING_SCHEMA, value: STRING_SCHEMA }, 'name', 'value'),
  ),
});

const rule = buildObjectSchema({
  matches: buildArraySchema(match, { maxItems: 8 }),
  filters: buildArraySchema(filter, { maxItems: 16 }),
  backendRefs: buildArraySchema(backend, { maxItems: 16 }),
  timeouts: buildObjectSchema({ request: STRING_SCHEMA, backendRequest: STRING_SCHEMA }),
});

const condition = buildObjectSchema(
  {
    type: STRING_SCHEMA,
    status: STRING_SCHEMA,
    reason: STRING_SCHEMA,
    message: STRING_SCHEMA,
    lastTransitionTime: STRING_SCHEMA,
    observedGeneration: buildIntegerSchema(0, Number.MAX_SAFE_INTEGER),
  },
  'type',
  'status',
);

/** Linkerd's HTTPRoute is like the Gateway API's, with fewer fields: https://linkerd.io/2/reference/httproute/ */
export const linkerdHttpRouteCrd = buildCrdWithSchema({
  group: 'policy.linkerd.io',
  version: 'v1beta3',
  kind: 'HTTPRoute',
  plural: 'httproutes',
  spec: buildObjectSchema({
    parentRefs: buildArraySchema(parent, { maxItems: 32 }),
    hostnames: buildArraySchema(STRING_SCHEMA, { maxItems: 16 }),
    rules: buildArraySchema(rule, { maxItems: 16 }),
  }),
  status: buildObjectSchema({
    parents: buildArraySchema(
      buildObjectSchema(
        { parentRef: parent, controllerName: STRING_SCHEMA, conditions: buildArraySchema(condition) },
        'parentRef',
      ),
    ),
  }),
});
