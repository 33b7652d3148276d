import { asArray, asRecord, asString, type UnknownRecord } from '../util/shape.ts';
import type { KubeObject } from './objects.ts';

/**
 * Finds the condition of this type in a status, or in any object that has `conditions`. Returns null if it is missing.
 */
export const findStatusCondition = (status: unknown, type: string): UnknownRecord | null =>
  asArray(asRecord(status)['conditions'])
    .map(asRecord)
    .find((condition) => condition['type'] === type) ?? null;

export const isConditionTrue = (condition: UnknownRecord | null): boolean => condition?.['status'] === 'True';

/** True if a pod or a node has the condition `Ready`. */
export const isReadyConditionTrue = (object: KubeObject): boolean =>
  isConditionTrue(findStatusCondition(object['status'], 'Ready'));

/**
 * Knative copies a container's termination message into its conditions, where `pod-logs` would not cover it (source:
 * knative/serving, `RevisionContainerExitingMessage`).
 */
const QUOTED_TERMINATION_MESSAGE = /(?<=Container failed) with: .*/s;

/** Formats a condition or a container state as `Reason: message`. Returns an empty string if it has neither. */
export const formatReasonAndMessage = (
  source: { readonly reason?: unknown; readonly message?: unknown } | null | undefined,
): string =>
  [asString(source?.reason), asString(source?.message)?.replace(QUOTED_TERMINATION_MESSAGE, '')]
    .filter(Boolean)
    .join(': ');
