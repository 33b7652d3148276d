/**
 * Reads a nested field of untrusted JSON, and returns null if the path is missing. The typed getters below also return
 * null for a value of another type.
 */
export const getJsonField = (json: unknown, ...path: readonly string[]): unknown =>
  path.reduce<unknown>(
    (value, key) =>
      typeof value === 'object' && value !== null && Object.hasOwn(value, key)
        ? (value as Readonly<Record<string, unknown>>)[key]
        : null,
    json,
  );

export const getJsonString = (json: unknown, ...path: readonly string[]): string | null => {
  const value = getJsonField(json, ...path);
  return typeof value === 'string' && value !== '' ? value : null;
};

export const getJsonNumber = (json: unknown, ...path: readonly string[]): number | null => {
  const value = getJsonField(json, ...path);
  return typeof value === 'number' && Number.isFinite(value) ? value : null;
};

export const getJsonBoolean = (json: unknown, ...path: readonly string[]): boolean | null => {
  const value = getJsonField(json, ...path);
  return typeof value === 'boolean' ? value : null;
};
