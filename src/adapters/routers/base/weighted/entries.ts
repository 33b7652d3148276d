import { getValueAtPointer, JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { ServiceHost } from '../../../../base/kube/service-host.ts';
import { isRecord, type UnknownRecord } from '../../../../base/util/shape.ts';
import { type Json, ok, problem, type Result } from '../../../../base/util/units.ts';
import type { Backend, BackendRole, RouteRule, ServiceNames } from './adapter.ts';
import { parseBackendWeight } from './rules.ts';

/** The role, name and keys of one backend, as determined by a route adapter. */
export interface BackendDescription extends Pick<Backend, 'service'> {
  /** Whether the backend is stable, the canary or another Service. */
  readonly role: BackendRole;
  /** The backend's name in messages. */
  readonly name: string;
  /**
   * A key that is equal for a stable backend and its canary copy, because a list may have several such pairs. It is
   * usually the port.
   */
  readonly pairKey: string;
  /**
   * Identifies the backend. Backends with equal keys are distinguished by their order. The key is saved with the
   * rollout, so its format must not change.
   */
  readonly key: string;
  /**
   * The fields that identify the backend, as JSON Pointers relative to its entry, such as `/name` and `/port`. A patch
   * that addresses the backend by index first tests those of the fields that are set.
   */
  readonly identityPointers: readonly string[];
}

export interface BackendListFormat {
  readonly weightField: string;
  /** Returns the effective weight of a backend that has no weight field, given the explicit weights in its list. */
  readonly getDefaultWeight: (written: readonly (number | null)[]) => number;
  /**
   * The number of decimal places in a weight, which must match the adapter's `limits`. If unset, weights are integers.
   */
  readonly weightDecimals?: 1 | 2;
}

/**
 * Classifies a backend as stable, canary or foreign by its Service. A backend without an identifiable Service is
 * foreign.
 */
export const classifyBackend = (service: ServiceHost | null, serviceNames: ServiceNames): BackendRole => {
  if (service === null || service.namespace !== serviceNames.namespace) return 'foreign';
  if (service.name === serviceNames.service) return 'stable';
  return service.name === serviceNames.canaryService ? 'canary' : 'foreign';
};

/** Builds JSON Patch tests that the backend at this position is still the one that was read. */
export const buildBackendIdentityTests = (
  entry: UnknownRecord,
  entryPointer: string,
  identity: BackendDescription['identityPointers'],
): readonly PatchOperation[] =>
  identity.flatMap((pointer) => {
    const value = getValueAtPointer(entry, pointer) ?? '';
    return value === '' ? [] : [JsonPatch.test(`${entryPointer}${pointer}`, value as Json)];
  });

/** A list format in which a backend without a weight has weight 1. */
export const DEFAULT_WEIGHT_ONE: BackendListFormat = { weightField: 'weight', getDefaultWeight: () => 1 };
/** A list format in which a backend without a weight gets all traffic if it is the only one, and otherwise none. */
export const DEFAULT_WEIGHT_ZERO_UNLESS_ALONE: BackendListFormat = {
  weightField: 'weight',
  getDefaultWeight: (written) => (written.length === 1 ? 1 : 0),
};

/**
 * Parses the list of backends at a JSON Pointer. Returns null if the value is not a list, or if a backend or its weight
 * is invalid.
 */
export const parseBackendList = (
  list: unknown,
  listPointer: string,
  describeBackend: (entry: UnknownRecord) => BackendDescription | null,
  { weightField, getDefaultWeight, weightDecimals }: BackendListFormat = DEFAULT_WEIGHT_ONE,
): readonly Backend[] | null => {
  if (!Array.isArray(list) || !list.every(isRecord)) return null;
  const weights = list.map((entry) => entry[weightField] ?? null);
  if (!weights.every((value) => value === null || parseBackendWeight(value, weightDecimals) !== null)) return null;
  const writtenWeights = weights.map((value) => parseBackendWeight(value, weightDecimals));
  const occurrencesByKey = new Map<string, number>();
  const backends: Backend[] = [];
  for (const [index, fields] of list.entries()) {
    const description = describeBackend(fields);
    if (description === null) return null;
    const { role, name, pairKey, key, identityPointers, service } = description;
    const occurrence = occurrencesByKey.get(key) ?? 0;
    occurrencesByKey.set(key, occurrence + 1);
    const entryPointer = `${listPointer}/${index}`;
    backends.push({
      role,
      name,
      pairKey,
      pointer: entryPointer,
      weightPointer: `${entryPointer}/${weightField}`,
      weight: writtenWeights[index] ?? getDefaultWeight(writtenWeights),
      explicitWeight: writtenWeights[index] ?? null,
      key: `${key}#${occurrence}`,
      identityPreconditions: buildBackendIdentityTests(fields, entryPointer, identityPointers),
      fields,
      ...(service !== undefined && { service }),
    });
  }
  return backends;
};

/**
 * Parses a list of route rules, and fails with the first error. `parseRule` returns a rule, an error message, or null
 * for an item to skip.
 */
export const parseRouteRules = <Item>(
  list: readonly Item[],
  parseRule: (item: Item, index: number) => RouteRule | string | null,
): Result<readonly RouteRule[], string> => {
  const results = list.map(parseRule);
  const errorMessage = results.find((result) => typeof result === 'string');
  return errorMessage === undefined
    ? ok(results.filter((result): result is RouteRule => result !== null))
    : problem(errorMessage);
};
