import { z } from 'zod';

type JsonSchema = z.core.JSONSchema.JSONSchema;
type Leaf = readonly [path: readonly string[], type: string];

/** A list has the path of its items, and `*` stands for any key. */
const listLeaves = (schema: JsonSchema, path: readonly string[], notes = ''): readonly Leaf[] => {
  const { anyOf, oneOf = anyOf, properties, required = [], items, additionalProperties: values } = schema;
  if (oneOf) return oneOf.flatMap((variant) => listLeaves(variant, path, notes));
  if (properties)
    return [
      [path, `object${notes}`],
      ...Object.entries(properties).flatMap(([key, child]) =>
        listLeaves(child as JsonSchema, [...path, key], required.includes(key) ? '' : ', optional'),
      ),
    ];
  if (typeof items === 'object') return listLeaves(items as JsonSchema, path, `, list${notes}`);
  if (typeof values === 'object') return listLeaves(values, [...path, '*'], notes);
  const type = schema.enum?.toSorted().join(' | ') ?? schema.const ?? schema.type ?? 'any';
  return [[path, `${type}${notes}`]];
};

/** Lists a schema's keys as sorted lines, such as `plan.steps.weight: integer`. */
export const listSchemaKeys = (schema: z.ZodType): readonly string[] => {
  const leaves = listLeaves(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }), []);
  const lines = leaves.filter(([path]) => path.length > 0).map(([path, type]) => `${path.join('.')}: ${type}`);
  return [...new Set(lines)].sort();
};
