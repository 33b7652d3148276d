import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { KubeObject } from './objects.ts';

/** The condition of that type in a status, or in the part of one that has `conditions`. null: it is not there. */
export const conditionOf = (status: unknown, type: string): Fields | null =>
  listOf(fieldsOf(status)['conditions'])
    .map(fieldsOf)
    .find((condition) => condition['type'] === type) ?? null;

export const isTrue = (condition: Fields | null): boolean => condition?.['status'] === 'True';

/** Of a pod or a node. */
export const isReady = (object: KubeObject): boolean => isTrue(conditionOf(object['status'], 'Ready'));

/** `Reason: message` of a condition or a container state; '' if it has neither. */
export const reasonAndMessage = (
  of: { readonly reason?: unknown; readonly message?: unknown } | null | undefined,
): string => [textOf(of?.reason), textOf(of?.message)].filter(Boolean).join(': ');
