// Builds the patches that add a backend to a list, or remove one.
import { JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { Json } from '../../../../base/util/units.ts';
import type { Backend, RouteAdapter, RouteRule } from './adapter.ts';

/** Makes a deep copy with some fields replaced. Objects from the API server hold only JSON, so nothing is lost. */
export const cloneWith = (fields: object, changes: Readonly<Record<string, Json>> = {}): Json =>
  JSON.parse(JSON.stringify({ ...fields, ...changes }));

/** Builds a JSON Patch operation that inserts a value directly after a list entry. */
export const insertAfterBackend = ({ pointer }: Pick<Backend, 'pointer'>, value: Json): PatchOperation => {
  const lastSlash = pointer.lastIndexOf('/');
  return JsonPatch.add(`${pointer.slice(0, lastSlash)}/${Number(pointer.slice(lastSlash + 1)) + 1}`, value);
};

/** Removes a backend from a plain list, which needs only one JSON Patch operation. */
export const buildBackendRemoval: RouteAdapter['removeBackend'] = (_rule, { pointer }) => [JsonPatch.remove(pointer)];

/**
 * Creates a route adapter's write functions for a plain list of backends that name their Service in one field.
 * `formatListPath` returns the list's path for display.
 */
export const createListWriters = (
  serviceField: string,
  formatListPath: (rule: RouteRule) => string,
): Pick<RouteAdapter, 'insertCanaryBackend' | 'removeBackend' | 'pointBackendAtStable' | 'listWrittenFields'> => {
  const formatEntrySelector = (name: string | null): string =>
    serviceField === 'name' ? `[${name}]` : `[${serviceField}=${name}]`;
  return {
    insertCanaryBackend: (_rule, stable, { canary }, { canaryService }) => [
      insertAfterBackend(stable, cloneWith(stable.fields, { [serviceField]: canaryService, weight: canary })),
    ],
    removeBackend: buildBackendRemoval,
    pointBackendAtStable: ({ pointer }, { service }) =>
      service === null ? [] : [JsonPatch.add(`${pointer}/${serviceField}`, service)],
    listWrittenFields: (rule, { service, canaryService }, isScaled) => {
      const list = formatListPath(rule);
      return [
        `${list}${formatEntrySelector(canaryService)}`,
        isScaled ? `${list}[].weight` : `${list}${formatEntrySelector(service)}.weight`,
      ];
    },
  };
};
