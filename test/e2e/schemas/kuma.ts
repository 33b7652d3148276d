import { definitionOf, fields, flag, list, oneOf, type Schema, text, textMap, texts, whole } from './definition.ts';

const MAX_WEIGHT = 4_294_967_295;

const condition: Schema = fields(
  {
    type: text,
    status: text,
    reason: text,
    message: text,
    lastTransitionTime: text,
    observedGeneration: whole(0, 2 ** 53 - 1),
  },
  'type',
  'status',
);

const buildTargetRefSchema = (extraFields: Readonly<Record<string, Schema>> = {}): Schema =>
  fields(
    {
      kind: oneOf(
        'Mesh',
        'MeshSubset',
        'MeshService',
        'MeshServiceSubset',
        'MeshExternalService',
        'MeshMultiZoneService',
        'MeshGateway',
        'Dataplane',
      ),
      name: text,
      namespace: text,
      mesh: text,
      sectionName: text,
      labels: textMap,
      tags: textMap,
      proxyTypes: texts,
      ...extraFields,
    },
    'kind',
  );

const backend = buildTargetRefSchema({ port: whole(1, 65_535), weight: { ...whole(0, MAX_WEIGHT), default: 1 } });

const header = fields({ name: text, value: text }, 'name', 'value');
const mapListByName = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'], maxItems: 16 };
const modifier = fields({
  set: list(header, mapListByName),
  add: list(header, mapListByName),
  remove: list(text, { maxItems: 16 }),
});

const filter = fields(
  {
    type: oneOf('RequestHeaderModifier', 'ResponseHeaderModifier', 'RequestRedirect', 'URLRewrite', 'RequestMirror'),
    requestHeaderModifier: modifier,
    responseHeaderModifier: modifier,
    requestRedirect: fields({ scheme: text, hostname: text, port: whole(1, 65_535), statusCode: whole(300, 399) }),
    urlRewrite: fields({
      hostname: text,
      hostToBackendHostname: flag,
      path: fields({ type: text, replaceFullPath: text, replacePrefixMatch: text }, 'type'),
    }),
    requestMirror: fields({ percentage: { 'x-kubernetes-int-or-string': true }, backendRef: backend }, 'backendRef'),
  },
  'type',
);

const match = fields({
  path: fields({ type: oneOf('Exact', 'PathPrefix', 'RegularExpression'), value: text }, 'type', 'value'),
  method: text,
  headers: list(fields({ type: text, name: text, value: text }, 'name')),
  queryParams: list(fields({ type: text, name: text, value: text }, 'type', 'name', 'value')),
});

const rule = fields(
  { matches: list(match, { minItems: 1 }), default: fields({ filters: list(filter), backendRefs: list(backend) }) },
  'matches',
  'default',
);

const buildKumaCrd = (kind: string, plural: string, rules: Schema): object =>
  definitionOf({
    group: 'kuma.io',
    version: 'v1alpha1',
    kind,
    plural,
    spec: fields({
      targetRef: buildTargetRefSchema(),
      to: list(
        fields({ targetRef: buildTargetRefSchema({ port: whole(1, 65_535) }), hostnames: texts, rules }, 'targetRef'),
      ),
    }),
    status: fields({ conditions: list(condition) }),
  });

/**
 * In Kuma 2.x, a weight is from 0 to 4294967295, and defaults to 1: https://kuma.io/docs/latest/policies/meshhttproute/
 */
export const meshHttpRoute = buildKumaCrd('MeshHTTPRoute', 'meshhttproutes', list(rule));

/** The MeshTCPRoute of Kuma 2.x: https://kuma.io/docs/latest/policies/meshtcproute/ */
export const meshTcpRoute = buildKumaCrd(
  'MeshTCPRoute',
  'meshtcproutes',
  list(fields({ default: fields({ backendRefs: list(backend) }) }, 'default'), { maxItems: 1 }),
);
