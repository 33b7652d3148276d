// Builders for this project's own CRDs, for kinds whose official CRD is in no Go module. They have only documented
// fields, with their types, bounds and required members, and never preserve unknown fields.

/** An OpenAPI v3 schema, as used in a CRD. */
export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const flag: Schema = { type: 'boolean' };
export const texts: Schema = { type: 'array', items: text };
export const textMap: Schema = { type: 'object', additionalProperties: text };

export const oneOf = (...values: readonly string[]): Schema => ({ type: 'string', enum: values });

/** Builds the schema of an integer with inclusive bounds. */
export const whole = (minimum: number, maximum: number): Schema => ({
  type: 'integer',
  ...(maximum > 2 ** 31 ? { format: 'int64' } : { format: 'int32' }),
  minimum,
  maximum,
});

export const list = (items: Schema, bounds: Schema = {}): Schema => ({ type: 'array', items, ...bounds });

/** Builds the schema of an object that has only these fields. */
export const fields = (properties: Readonly<Record<string, Schema>>, ...required: readonly string[]): Schema => ({
  type: 'object',
  properties,
  ...(required.length === 0 ? {} : { required }),
});

export interface Kind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly spec: Schema;
  /** The schema of `status`, which is served as a subresource. */
  readonly status: Schema;
}

export const definitionOf = ({ group, version, kind, plural, spec, status }: Kind): object => ({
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
        schema: { openAPIV3Schema: fields({ spec, status }, 'spec') },
      },
    ],
  },
});
