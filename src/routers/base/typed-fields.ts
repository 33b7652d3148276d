// Helps routers to read objects through interfaces, so that a misspelt field does not compile.
import { asArray, asRecord } from '../../util/shape.ts';

/**
 * The keys of a type, with values that still have to be checked. Use it for content that no schema has validated, such
 * as the saved state.
 */
export type Unvalidated<Fields> = { readonly [Key in keyof Fields]?: unknown };

/**
 * Returns a route's rules or backends, or none if the field is not a list. An item that is not an object becomes an
 * empty one. A route that is reported as unreadable is still searched for previews and mirrors, which must not throw.
 */
export const asObjectList = <Item extends object>(list: readonly Item[] | undefined): readonly Item[] =>
  asArray(list).map(asRecord) as Item[];
