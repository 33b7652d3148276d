// Helps routers to read objects through interfaces, so that a misspelt field does not compile.

/**
 * The keys of a type, with values that still have to be checked. Use it for content that no schema has validated, such
 * as the saved state.
 */
export type Unvalidated<Fields> = { readonly [Key in keyof Fields]?: unknown };
