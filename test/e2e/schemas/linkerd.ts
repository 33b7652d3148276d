import { definitionOf, fields, list, oneOf, type Schema, text, whole } from './definition.ts';

const port = whole(1, 65_535);

const parent: Schema = fields(
  { group: text, kind: text, namespace: text, name: text, sectionName: text, port },
  'name',
);

const header = fields({ name: text, value: text }, 'name', 'value');
const mapListByName = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'], maxItems: 16 };
const modifier = fields({
  set: list(header, mapListByName),
  add: list(header, mapListByName),
  remove: list(text, { maxItems: 16 }),
});

const filter = fields(
  {
    type: oneOf('RequestHeaderModifier', 'ResponseHeaderModifier', 'RequestRedirect'),
    requestHeaderModifier: modifier,
    responseHeaderModifier: modifier,
    requestRedirect: fields({ scheme: text, hostname: text, port, statusCode: whole(300, 399) }),
  },
  'type',
);

const backend = fields(
  {
    group: { ...text, default: '' },
    kind: { ...text, default: 'Service' },
    namespace: text,
    name: text,
    port,
    weight: { ...whole(0, 1_000_000), default: 1 },
    filters: list(filter, { maxItems: 16 }),
  },
  'name',
);

const match = fields({
  path: fields({ type: oneOf('Exact', 'PathPrefix', 'RegularExpression'), value: text }),
  method: text,
  headers: list(fields({ type: text, name: text, value: text }, 'name', 'value')),
  queryParams: list(fields({ type: text, name: text, value: text }, 'name', 'value')),
});

const rule = fields({
  matches: list(match, { maxItems: 8 }),
  filters: list(filter, { maxItems: 16 }),
  backendRefs: list(backend, { maxItems: 16 }),
  timeouts: fields({ request: text, backendRequest: text }),
});

const condition = fields(
  {
    type: text,
    status: text,
    reason: text,
    message: text,
    lastTransitionTime: text,
    observedGeneration: whole(0, Number.MAX_SAFE_INTEGER),
  },
  'type',
  'status',
);

/** Linkerd's HTTPRoute is like the Gateway API's, with fewer fields: https://linkerd.io/2/reference/httproute/ */
export const linkerdHttpRoute = definitionOf({
  group: 'policy.linkerd.io',
  version: 'v1beta3',
  kind: 'HTTPRoute',
  plural: 'httproutes',
  spec: fields({
    parentRefs: list(parent, { maxItems: 32 }),
    hostnames: list(text, { maxItems: 16 }),
    rules: list(rule, { maxItems: 16 }),
  }),
  status: fields({
    parents: list(fields({ parentRef: parent, controllerName: text, conditions: list(condition) }, 'parentRef')),
  }),
});
