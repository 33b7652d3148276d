import { findClosestName } from './name-suggestions.ts';
import { asArray, asRecord } from './shape.ts';
import { ok, problem, type Result } from './units.ts';

type PathStep =
  | { readonly kind: 'key'; readonly key: string }
  | { readonly kind: 'index'; readonly index: number }
  /** Selects the array elements whose `field` has this value, as `[?(@.name=="a")]` does. */
  | { readonly kind: 'filter'; readonly field: string; readonly value: string };

/** A path in the subset of JSONPath that selects a single value. No part of the path is evaluated as code. */
export interface JsonPath {
  readonly steps: readonly PathStep[];
  /**
   * The literal after `==` at the end of the JSONPath, with which the selected value is compared. Null if the path has
   * no comparison, in which case the selected value is the metric's value.
   */
  readonly equals: string | null;
}

const KEY_PATTERN = String.raw`(?:[\p{L}\p{N}_:@-]|\\.)+`;
const QUOTED_STRING_PATTERN = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`;
const LITERAL_PATTERN = String.raw`${QUOTED_STRING_PATTERN}|[\w.-]+`;
const PATH_STEP_PATTERN = String.raw`\.(${KEY_PATTERN})|\.?\[\s*(?:(${QUOTED_STRING_PATTERN})|(-?\d+)|\?\(?\s*@\.(${KEY_PATTERN})\s*==\s*(${LITERAL_PATTERN})\s*\)?)\s*\]`;
const TRAILING_COMPARISON_PATTERN = new RegExp(String.raw`^(?:\s*==\s*(${LITERAL_PATTERN}))?$`, 'u');

const unquoteLiteral = (text: string): string =>
  (/^["']/.test(text) ? text.slice(1, -1) : text).replace(/\\(.)/g, '$1');

/**
 * Parses a JSONPath such as `$.a.b`, or its kubectl and jq spellings `{.a.b}`, `.a.b` and `a.b`. On failure, returns
 * the rest of the text that could not be parsed.
 */
export const parseJsonPath = (input: string): Result<JsonPath, string> => {
  const withoutBraces = input.trim().replace(/^\{(.*)\}$/, '$1');
  const text = /^[$.[]/.test(withoutBraces) ? withoutBraces.replace(/^\$/, '') : `.${withoutBraces}`;
  const matches = [...text.matchAll(new RegExp(PATH_STEP_PATTERN, 'guy'))];
  const rest = text.slice(matches.reduce((length, [match]) => length + match.length, 0));
  const comparison = TRAILING_COMPARISON_PATTERN.exec(rest);
  if (comparison === null) return problem(rest);
  const steps = matches.map(([, word, quoted, index, field, value = '']): PathStep => {
    if (index !== undefined) return { kind: 'index', index: Number(index) };
    if (field !== undefined) return { kind: 'filter', field: unquoteLiteral(field), value: unquoteLiteral(value) };
    return { kind: 'key', key: unquoteLiteral(word ?? quoted ?? '') };
  });
  return ok({ steps, equals: comparison[1] === undefined ? null : unquoteLiteral(comparison[1]) });
};

const scalarToString = (value: unknown): string | null =>
  ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : null;

const applyJsonPathStep = (value: unknown, step: PathStep): readonly unknown[] => {
  if (step.kind === 'key') return Object.hasOwn(asRecord(value), step.key) ? [asRecord(value)[step.key]] : [];
  if (step.kind === 'index') return [asArray(value).at(step.index)].filter((element) => element !== undefined);
  return asArray(value).filter((item) => scalarToString(asRecord(item)[step.field]) === step.value);
};

/**
 * Converts a JSON value to a number, or to 1 or 0 if the path has a comparison. Returns NaN for a non-numeric value, so
 * `null` and `""` do not count as 0.
 */
const toMetricValue = (value: unknown, equals: string | null): number => {
  const text = scalarToString(value);
  if (text === null || text.trim() === '') return Number.NaN;
  return Number(equals === null ? value : text === equals);
};

/** Returns one number for each value that the JSONPath selects. */
export const readNumbersAtJsonPath = (content: unknown, { steps, equals }: JsonPath): readonly number[] => {
  let values: readonly unknown[] = [content];
  for (const step of steps) values = values.flatMap((value) => applyJsonPathStep(value, step));
  return values.map((value) => toMetricValue(value, equals));
};

const MAX_KEYS_TO_COMPARE = 1_000;

/** Suggests the key that was probably meant when a JSONPath selects nothing. Returns null if no key is similar. */
export const suggestJsonKey = (content: unknown, [step, ...rest]: JsonPath['steps']): string | null => {
  if (step === undefined) return null;
  const [next] = applyJsonPathStep(content, step);
  if (next !== undefined) return suggestJsonKey(next, rest);
  const keys = Object.keys(asRecord(content)).filter((key) => /^[\w.-]{1,60}$/.test(key));
  return step.kind === 'key' ? findClosestName(step.key, keys.slice(0, MAX_KEYS_TO_COMPARE)) : null;
};
