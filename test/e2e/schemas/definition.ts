// Builders for this project's own CRDs, for kinds whose official CRD is in no Go module. They have only documented
// fields, with their types, bounds and required members, and never preserve unknown fields.

/** An OpenAPI v3 schema, as used in a CRD. */
export type OpenApiSchema = Readonly<Record<string, unknown>>;

export const STRING_SCHEMA: OpenApiSchema = { type: 'string' };
export const BOOLEAN_SCHEMA: OpenApiSchema = { type: 'boolean' };
export const STRING_ARRAY_SCHEMA: OpenApiSchema = { type: 'array', items: STRING_SCHEMA };
export const STRING_MAP_SCHEMA: OpenApiSchema = { type: 'object', additionalProperties: STRING_SCHEMA };

export const buildEnumSchema = (...values: readonly string[]): OpenApiSchema => ({ type: 'string', enum: values });

/** Builds the schema of an integer with inclusive bounds. */
export const buildIntegerSchema = (minimum: number, maximum: number): OpenApiSchema => ({
  type: 'integer',
  ...(maximum > 2 ** 31 ? { format: 'int64' } : { format: 'int32' }),
  minimum,
  maximum,
});

export const buildArraySchema = (items: OpenApiSchema, bounds: OpenApiSchema = {}): OpenApiSchema => ({
  type: 'array',
  items,
  ...bounds,
});

/** Builds the schema of an object that has only these fields. */
export const buildObjectSchema = (
  properties: Readonly<Record<string, OpenApiSchema>>,
  ...required: readonly string[]
): OpenApiSchema => ({
  type: 'object',
  properties,
  ...(required.length === 0 ? {} : { required }),
});

export interface CrdOptions {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly spec: OpenApiSchema;
  /** The schema of `status`, which is served as a subresource. */
  readonly status: OpenApiSchema;
}

export const buildCrdWithSchema = ({ group, version, kind, plural, spec, status }: CrdOptions): object => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.${group}`, annotations: { 'example.com/schema': 'our own, from the documentation' } },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind, plural, singular: kind.toLowerCase(), listKind: `${kind}List` },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: buildObjectSchema({ spec, status }, 'spec') },
      },
    ],
  },
});
