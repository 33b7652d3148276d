import type { Labels } from '../counters.ts';
import { getCachedSeriesKey } from './samples.ts';
import type { PromqlValue, VectorSample } from './values.ts';
import { dropLabels, ExecutionError, pickLabels, withoutMetricName } from './values.ts';

export interface VectorMatching {
  readonly kind: 'on' | 'ignoring';
  readonly labels: readonly string[];
}

export interface BinaryOperation {
  readonly op: string;
  readonly bool: boolean;
  readonly matching: VectorMatching;
}

const ARITHMETIC: Readonly<Record<string, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
  '%': (left, right) => left % right,
  '^': (left, right) => left ** right,
};

const COMPARISON: Readonly<Record<string, (left: number, right: number) => boolean>> = {
  '==': (left, right) => left === right,
  '!=': (left, right) => left !== right,
  '>': (left, right) => left > right,
  '<': (left, right) => left < right,
  '>=': (left, right) => left >= right,
  '<=': (left, right) => left <= right,
};

/** Applies a binary operator to two numbers. Returns null if a comparison filters the sample out. */
const applyOperator = (
  { op, bool }: BinaryOperation,
  left: number,
  right: number,
  valueIfTrue: number,
): number | null => {
  const compare = COMPARISON[op];
  if (compare === undefined) return (ARITHMETIC[op] ?? (() => Number.NaN))(left, right);
  if (bool) return compare(left, right) ? 1 : 0;
  return compare(left, right) ? valueIfTrue : null;
};

const keepsMetricName = ({ op, bool }: BinaryOperation): boolean => COMPARISON[op] !== undefined && !bool;

const buildMatchGroupKey = (labels: Labels, { kind, labels: names }: VectorMatching): string =>
  getCachedSeriesKey(kind === 'on' ? pickLabels(labels, names) : dropLabels(labels, names));

const buildResultLabels = (labels: Labels, operation: BinaryOperation): Labels => {
  if (keepsMetricName(operation)) return labels;
  const { kind, labels: names } = operation.matching;
  return kind === 'on' ? pickLabels(labels, names) : dropLabels(labels, names);
};

const indexByMatchGroup = (
  samples: readonly VectorSample[],
  matching: VectorMatching,
  side: string,
): Map<string, VectorSample> => {
  const groups = new Map<string, VectorSample>();
  for (const sample of samples) {
    const key = buildMatchGroupKey(sample.labels, matching);
    if (groups.has(key))
      throw new ExecutionError(
        `found duplicate series for the match group {${key}} on the ${side} hand-side of the operation;many-to-many matching not allowed: matching labels must be unique on one side`,
      );
    groups.set(key, sample);
  }
  return groups;
};

const applyVectorOperation = (
  operation: BinaryOperation,
  left: readonly VectorSample[],
  right: readonly VectorSample[],
): VectorSample[] => {
  const { matching } = operation;
  const rightSamples = indexByMatchGroup(right, matching, 'right');
  indexByMatchGroup(left, matching, 'left');
  return left.flatMap(({ labels, value }) => {
    const other = rightSamples.get(buildMatchGroupKey(labels, matching));
    const result = other === undefined ? null : applyOperator(operation, value, other.value, value);
    return result === null ? [] : [{ labels: buildResultLabels(labels, operation), value: result }];
  });
};

const applySetOperation = (
  { op, matching }: BinaryOperation,
  left: readonly VectorSample[],
  right: readonly VectorSample[],
): VectorSample[] => {
  const collectGroupKeys = (samples: readonly VectorSample[]): Set<string> =>
    new Set(samples.map(({ labels }) => buildMatchGroupKey(labels, matching)));
  if (op === 'or') {
    const leftKeys = collectGroupKeys(left);
    return [...left, ...right.filter(({ labels }) => !leftKeys.has(buildMatchGroupKey(labels, matching)))];
  }
  const rightKeys = collectGroupKeys(right);
  return left.filter(({ labels }) => rightKeys.has(buildMatchGroupKey(labels, matching)) === (op === 'and'));
};

const applyScalarOperation = (
  operation: BinaryOperation,
  samples: readonly VectorSample[],
  scalar: number,
  scalarIsLeft: boolean,
): VectorSample[] =>
  samples.flatMap(({ labels, value }) => {
    const [left, right] = scalarIsLeft ? [scalar, value] : [value, scalar];
    const result = applyOperator(operation, left, right, value);
    return result === null
      ? []
      : [{ labels: keepsMetricName(operation) ? labels : withoutMetricName(labels), value: result }];
  });

export const isSetOperator = (op: string): boolean => ['and', 'or', 'unless'].includes(op);
export const isComparisonOperator = (op: string): boolean => COMPARISON[op] !== undefined;

/** The operands must be scalars or instant vectors. The caller has checked their types. */
export const applyBinaryOperation = (
  operation: BinaryOperation,
  left: PromqlValue,
  right: PromqlValue,
): PromqlValue => {
  if (left.kind === 'vector' && right.kind === 'vector') {
    const compute = isSetOperator(operation.op) ? applySetOperation : applyVectorOperation;
    return { kind: 'vector', samples: compute(operation, left.samples, right.samples) };
  }
  if (left.kind === 'vector' && right.kind === 'scalar')
    return { kind: 'vector', samples: applyScalarOperation(operation, left.samples, right.value, false) };
  if (left.kind === 'scalar' && right.kind === 'vector')
    return { kind: 'vector', samples: applyScalarOperation(operation, right.samples, left.value, true) };
  const [a, b] = [left.kind === 'scalar' ? left.value : 0, right.kind === 'scalar' ? right.value : 0];
  return { kind: 'scalar', value: applyOperator(operation, a, b, a) ?? 0 };
};

const AGGREGATES: Readonly<Record<string, (values: readonly number[]) => number>> = {
  sum: (values) => values.reduce((sum, value) => sum + value, 0),
  avg: (values) => values.reduce((sum, value) => sum + value, 0) / values.length,
  max: (values) => Math.max(...values),
  min: (values) => Math.min(...values),
  count: (values) => values.length,
  group: () => 1,
};

export interface AggregationGrouping {
  readonly kind: 'by' | 'without';
  readonly labels: readonly string[];
}

const groupSamples = (samples: readonly VectorSample[], { kind, labels: names }: AggregationGrouping) => {
  const groups = new Map<string, { readonly labels: Labels; readonly samples: VectorSample[] }>();
  for (const sample of samples) {
    const labels = kind === 'by' ? pickLabels(sample.labels, names) : dropLabels(sample.labels, names);
    const group = groups.get(getCachedSeriesKey(labels)) ?? { labels, samples: [] };
    groups.set(getCachedSeriesKey(labels), group);
    group.samples.push(sample);
  }
  return [...groups.values()];
};

/**
 * Applies an aggregation operator. `count` is the parameter of `topk` and `bottomk`, which return the selected samples
 * unchanged.
 */
export const aggregateSamples = (
  name: string,
  samples: readonly VectorSample[],
  grouping: AggregationGrouping,
  count: number,
): VectorSample[] => {
  const groups = groupSamples(samples, grouping);
  if (name === 'topk' || name === 'bottomk') {
    const sign = name === 'topk' ? -1 : 1;
    return groups.flatMap((group) => group.samples.sort((a, b) => sign * (a.value - b.value)).slice(0, count));
  }
  const compute = AGGREGATES[name];
  if (compute === undefined) throw new ExecutionError(`the sandbox does not implement the aggregation ${name}`);
  return groups.map((group) => ({ labels: group.labels, value: compute(group.samples.map(({ value }) => value)) }));
};
