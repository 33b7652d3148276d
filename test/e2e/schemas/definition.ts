// Definitions of our own, for kinds whose official ones no Go module carries: only documented fields, with their types,
// bounds and required members, and nothing that the API server would keep without knowing it.

/** A schema as the API server takes it. */
export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const flag: Schema = { type: 'boolean' };
export const texts: Schema = { type: 'array', items: text };
export const textMap: Schema = { type: 'object', additionalProperties: text };

export const oneOf = (...values: readonly string[]): Schema => ({ type: 'string', enum: values });

/** A whole number, both ends allowed. */
export const whole = (minimum: number, maximum: number): Schema => ({
  type: 'integer',
  ...(maximum > 2 ** 31 ? { format: 'int64' } : { format: 'int32' }),
  minimum,
  maximum,
});

export const list = (items: Schema, bounds: Schema = {}): Schema => ({ type: 'array', items, ...bounds });

/** An object with these fields and no others. */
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
  /** Has a subresource of its own. */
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
