import { type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import type { KubeObject } from './objects.ts';

/** The condition of that type in a status, or in the part of one that has `conditions`. null: it is not there. */
export const conditionOf = (status: unknown, type: string): Fields | null =>
  listOf(fieldsOf(status)['conditions'])
    .map(fieldsOf)
    .find((condition) => condition['type'] === type) ?? null;

export const isTrue = (condition: Fields | null): boolean => condition?.['status'] === 'True';

/** Of a pod or a node. */
export const isReady = (object: KubeObject): boolean => isTrue(conditionOf(object['status'], 'Ready'));
