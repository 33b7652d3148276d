import { annotationPath, type Operation } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical } from '../../util/shape.ts';
import { DECODED, encodeAnnotation } from '../base/weighted/annotation.ts';

const ENTRY = /^\/spec\/rules\/(\d+)\/http\/paths\/(\d+)$/;

/** From the end of each list on, so that places are still those that were read; what goes goes before what comes. */
const lastFirst = (operations: readonly Operation[]): readonly Operation[] => {
  const rank = ({ path, op }: Operation): readonly [number, number, number] => {
    const [, rule, entry] = ENTRY.exec(path) ?? [];
    return [Number(rule), Number(entry), op === 'remove' ? 1 : 0];
  };
  return [...operations].sort((one, other) => {
    const [a, b] = [rank(one), rank(other)];
    return b[0] - a[0] || b[1] - a[1] || b[2] - a[2];
  });
};

const distinct = (operations: readonly Operation[]): readonly Operation[] => [
  ...new Map(operations.map((operation) => [canonical(operation), operation])).values(),
];

/**
 * The changes of all paths as one patch: paths of one list share its places, and all share the annotation. A text that is
 * put back outranks changes of single weights.
 */
export const encodeWeights = (
  object: KubeObject,
  key: string,
  operations: readonly Operation[],
  exact: boolean,
): readonly Operation[] => {
  const isMove = ({ path, op }: Operation): boolean => op !== 'test' && ENTRY.test(path);
  const isText = ({ path, op }: Operation): boolean => op !== 'test' && path === annotationPath(key);
  const isWeight = ({ path }: Operation): boolean => path.startsWith(`${DECODED}/`);
  const moves = lastFirst(distinct(operations.filter(isMove)));
  const texts = distinct(operations.filter(isText));
  const weights = texts.length > 0 ? [] : operations.filter(isWeight);
  const others = distinct(operations.filter((one) => !isMove(one) && !isText(one) && !isWeight(one)));
  return [...encodeAnnotation(object, key, [...others, ...weights], exact), ...moves, ...texts];
};
