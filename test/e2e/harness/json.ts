export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly kind: string; readonly name: string }[];
  };
  readonly spec?: Json;
  readonly status?: Json;
}

export type JsonRecord = Readonly<Record<string, unknown>>;

const isRecord = (value: unknown): value is JsonRecord =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns the value if it is an object, and otherwise an empty record. */
export const toJsonRecord = (value: unknown): JsonRecord => (isRecord(value) ? value : {});
export const toStringOrNull = (value: unknown): string | null => (typeof value === 'string' ? value : null);

/** Returns the value at a path in a JSON document, or undefined if the path does not exist. */
export const getValueAtPath = (document: unknown, ...path: readonly (string | number)[]): unknown => {
  let value = document;
  for (const key of path) {
    if (typeof key === 'number' && Array.isArray(value)) value = value[key];
    else if (typeof key === 'string' && isRecord(value)) value = value[key];
    else return undefined;
  }
  return value;
};

export const getStringAtPath = (document: unknown, ...path: readonly (string | number)[]): string =>
  String(getValueAtPath(document, ...path) ?? '');

export const getNumberAtPath = (document: unknown, ...path: readonly (string | number)[]): number =>
  Number(getValueAtPath(document, ...path) ?? Number.NaN);

export const getArrayAtPath = (document: unknown, ...path: readonly (string | number)[]): readonly unknown[] => {
  const value = getValueAtPath(document, ...path);
  return Array.isArray(value) ? value : [];
};
