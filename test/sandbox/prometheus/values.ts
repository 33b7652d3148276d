import type { Labels } from '../counters.ts';

export interface VectorSample {
  readonly labels: Labels;
  readonly value: number;
  /** The time of the stored sample. Only the result of a plain selector has it. */
  readonly atMs?: number;
}

export interface RangeSeries {
  readonly labels: Labels;
  readonly points: readonly (readonly [atMs: number, value: number])[];
  readonly fromMs: number;
  readonly toMs: number;
}

export type PromqlValue =
  | { readonly kind: 'scalar'; readonly value: number }
  | { readonly kind: 'string'; readonly value: string }
  | { readonly kind: 'vector'; readonly samples: readonly VectorSample[] }
  | { readonly kind: 'matrix'; readonly series: readonly RangeSeries[] };

/** An invalid query, which gets 400 `bad_data`. The position is 1-based. */
export class ParseError extends Error {
  constructor(position: number | null, message: string) {
    super(`${position === null ? 'unknown position' : `1:${position}`}: parse error: ${message}`);
  }
}

/** A valid query that cannot be evaluated, which gets 422 `execution`. */
export class ExecutionError extends Error {}

export const withoutMetricName = (labels: Labels): Labels => {
  const { __name__: _name, ...rest } = labels;
  return rest;
};

export const pickLabels = (labels: Labels, names: readonly string[]): Labels =>
  Object.fromEntries(names.flatMap((name) => (labels[name] === undefined ? [] : [[name, labels[name]]])));

export const dropLabels = (labels: Labels, names: readonly string[]): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([name]) => name !== '__name__' && !names.includes(name)));

export const TYPE_NAMES: Readonly<Record<PromqlValue['kind'], string>> = {
  scalar: 'scalar',
  string: 'string',
  vector: 'instant vector',
  matrix: 'range vector',
};
