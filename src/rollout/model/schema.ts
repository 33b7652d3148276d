// Building blocks of the saved state's schemas. Each saved type is derived from the schema next to it. Files that
// the first bundle loads (command.ts, run-order.ts) must not import a schema: it would bring zod with it.
import { z } from 'zod';
import type { Json } from '../../util/units.ts';

type DeepReadonly<Value> = Json extends Value ? Value : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };

export type Infer<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;

/** For a field that can hold more in memory than is ever saved. The compiler checks that the saved form is one of its values. */
export const widened = <Value>(schema: z.ZodType<Value>): z.ZodType<Value> => schema;

/** Epoch ms, as far as a Date goes: one beyond throws where it is written out. https://tc39.es/ecma262/#sec-time-values-and-time-range */
export const instant = z.number().min(0).max(8.64e15);
/** Ms. Some thirty years: sums of it stay exact. */
export const duration = z.number().min(0).max(1e12);
/** A polling interval, never so short that the run does nothing but poll. */
export const pace = duration.min(100);
/** Ms. It may include the clock skew of two machines. */
export const elapsed = z.number().min(-1e12).max(1e12);
export const count = z.number().finite().nonnegative();
export const basisPoints = z.number().int().min(0).max(10_000);
export const text = z.string().max(16 * 1024);
/** Names go into URLs and selectors. */
export const name = z.string().regex(/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/);
export const strings = z.record(z.string().max(317), text);
export const json = widened<Json>(z.json());
/** True, or absent. */
export const flag = z.literal(true).exactOptional();
export const image = z.object({ container: text, image: text });
export const perArm = <Type extends z.ZodType>(type: Type) => z.object({ stable: type, canary: type });
