// Helps routers to read objects through interfaces, so that a misspelt field does not compile.
import { asArray, asRecord } from '../../../base/util/shape.ts';

/**
 * The keys of a type, with values that still have to be checked. Use it for content that no schema has validated, such
 * as the saved state.
 */
export type Unvalidated<Fields> = { readonly [Key in keyof Fields]?: unknown };

/**
 * Reads a route's list of rules or backends without throwing, because even malformed routes are searched for previews
 * and mirrors. A value that is not a list gives an empty list. An item that is not an object becomes an empty object.
 */
export const asObjectList = <Item extends object>(list: readonly Item[] | undefined): readonly Item[] =>
  asArray(list).map(asRecord) as Item[];
