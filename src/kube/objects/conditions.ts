import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { KubeObject } from './objects.ts';

/**
 * Finds the condition of this type in a status, or in any object that has `conditions`. Returns null if it is missing.
 */
export const conditionOf = (status: unknown, type: string): Fields | null =>
  listOf(fieldsOf(status)['conditions'])
    .map(fieldsOf)
    .find((condition) => condition['type'] === type) ?? null;

export const isTrue = (condition: Fields | null): boolean => condition?.['status'] === 'True';

/** True if a pod or a node has the condition `Ready`. */
export const isReady = (object: KubeObject): boolean => isTrue(conditionOf(object['status'], 'Ready'));

/** Formats a condition or a container state as `Reason: message`. Returns an empty string if it has neither. */
export const reasonAndMessage = (
  source: { readonly reason?: unknown; readonly message?: unknown } | null | undefined,
): string => [textOf(source?.reason), textOf(source?.message)].filter(Boolean).join(': ');
