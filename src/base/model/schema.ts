// Building blocks for the zod schemas of the saved state. Each saved type is derived from the schema next to it.
// command.ts and run-order.ts must not import a schema, because that would pull zod into the bundle that loads at
// startup.
import { z } from 'zod';
import type { Json } from '../util/units.ts';

type DeepReadonly<Value> = Json extends Value ? Value : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };

export type Infer<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;

/**
 * Widens a schema's type, for a field that can hold more in memory than is ever saved. The compiler checks that the
 * saved form fits the wider type.
 */
export const widenSchemaType = <Value>(schema: z.ZodType<Value>): z.ZodType<Value> => schema;

/**
 * A time in epoch ms. It is limited to the range of a Date, because formatting a larger value throws:
 * https://tc39.es/ecma262/#sec-time-values-and-time-range
 */
export const instantSchema = z.number().min(0).max(8.64e15);
/** A duration in ms. The limit of about thirty years keeps sums of durations exact. */
export const durationSchema = z.number().min(0).max(1e12);
/**
 * A polling interval in ms. The minimum prevents a saved value such as 0 from making the action poll in a busy loop.
 */
export const pollIntervalSchema = durationSchema.min(100);
/** An elapsed time in ms. It can be negative, because it may include the clock skew between two machines. */
export const elapsedSchema = z.number().min(-1e12).max(1e12);
export const countSchema = z.number().finite().nonnegative();
export const basisPointsSchema = z.number().int().min(0).max(10_000);
export const textSchema = z.string().max(16 * 1024);
/** A Kubernetes object name. The pattern is enforced because names are inserted into URLs and selectors. */
export const objectNameSchema = z.string().regex(/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/);
export const stringMapSchema = z.record(z.string().max(317), textSchema);
export const jsonSchema = widenSchemaType<Json>(z.json());
/** An optional flag that is either true or unset, and never false. */
export const flagSchema = z.literal(true).exactOptional();
export const containerImageSchema = z.object({ container: textSchema, image: textSchema });
export const buildPerVersionSchema = <Type extends z.ZodType>(schema: Type) =>
  z.object({ stable: schema, canary: schema });
export const ratioSchema = z.number().min(0).max(1);

const managedFieldsEntrySchema = z.object({
  manager: textSchema.exactOptional(),
  operation: textSchema.exactOptional(),
  apiVersion: textSchema.exactOptional(),
  subresource: textSchema.exactOptional(),
  time: textSchema.exactOptional(),
  fieldsType: textSchema.exactOptional(),
  fieldsV1: jsonSchema.exactOptional(),
});
export const fieldOwnersSchema = z.record(z.string().max(1024), z.array(managedFieldsEntrySchema));
