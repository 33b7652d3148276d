import {
  buildArraySchema,
  buildCrdWithSchema,
  buildObjectSchema,
  type OpenApiSchema,
  STRING_ARRAY_SCHEMA,
  STRING_MAP_SCHEMA,
  STRING_SCHEMA,
} from './definition.ts';

// The ServiceSplitter CRD follows https://developer.hashicorp.com/consul/docs/reference/config-entry/service-splitter,
// with the fields of github.com/hashicorp/consul-k8s at a507b1d, control-plane/api/v1alpha1/servicesplitter_types.go.
// No Go module proxy serves the official CRD.

const headers = buildObjectSchema({ add: STRING_MAP_SCHEMA, set: STRING_MAP_SCHEMA, remove: STRING_ARRAY_SCHEMA });

/** The weight has no bounds here, because a webhook and Consul itself enforce them. */
const weight: OpenApiSchema = { type: 'number' };

export const consulServiceSplitterCrd = buildCrdWithSchema({
  group: 'consul.hashicorp.com',
  version: 'v1alpha1',
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  spec: buildObjectSchema({
    splits: buildArraySchema(
      buildObjectSchema({
        weight,
        service: STRING_SCHEMA,
        serviceSubset: STRING_SCHEMA,
        namespace: STRING_SCHEMA,
        partition: STRING_SCHEMA,
        requestHeaders: headers,
        responseHeaders: headers,
      }),
    ),
  }),
  status: buildObjectSchema({
    conditions: buildArraySchema(
      buildObjectSchema(
        {
          type: STRING_SCHEMA,
          status: STRING_SCHEMA,
          reason: STRING_SCHEMA,
          message: STRING_SCHEMA,
          lastTransitionTime: STRING_SCHEMA,
        },
        'type',
        'status',
      ),
    ),
    lastSyncedTime: STRING_SCHEMA,
  }),
});
