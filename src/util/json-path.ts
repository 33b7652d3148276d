import { nearest } from './nearest.ts';
import { fieldsOf, listOf } from './shape.ts';
import { ok, problem, type Result } from './units.ts';

type Step = { readonly key: string } | { readonly index: number } | { readonly field: string; readonly is: string };

/** The part of JSONPath that leads to one value. Nothing in it is evaluated. */
export interface JsonPath {
  readonly steps: readonly Step[];
  /** What the value is compared with; null: it is the number itself. */
  readonly equals: string | null;
}

const WORD = String.raw`(?:[\p{L}\p{N}_:@-]|\\.)+`;
const QUOTED = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`;
const LITERAL = String.raw`${QUOTED}|[\w.-]+`;
const STEP = String.raw`\.(${WORD})|\.?\[\s*(?:(${QUOTED})|(-?\d+)|\?\(?\s*@\.(${WORD})\s*==\s*(${LITERAL})\s*\)?)\s*\]`;
const END = new RegExp(String.raw`^(?:\s*==\s*(${LITERAL}))?$`, 'u');

const plain = (text: string): string => (/^["']/.test(text) ? text.slice(1, -1) : text).replace(/\\(.)/g, '$1');

/** `$.a.b`, also as kubectl and jq write it: `{.a.b}`, `.a.b`, `a.b`. The problem is the rest that cannot be read. */
export const parseJsonPath = (written: string): Result<JsonPath, string> => {
  const bare = written.trim().replace(/^\{(.*)\}$/, '$1');
  const text = /^[$.[]/.test(bare) ? bare.replace(/^\$/, '') : `.${bare}`;
  const found = [...text.matchAll(new RegExp(STEP, 'guy'))];
  const rest = text.slice(found.reduce((length, [all]) => length + all.length, 0));
  const end = END.exec(rest);
  if (end === null) return problem(rest);
  const steps = found.map(([, word, quoted, index, field, is = '']): Step => {
    if (index !== undefined) return { index: Number(index) };
    return field === undefined ? { key: plain(word ?? quoted ?? '') } : { field: plain(field), is: plain(is) };
  });
  return ok({ steps, equals: end[1] === undefined ? null : plain(end[1]) });
};

const wordOf = (value: unknown): string | null =>
  ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : null;

const below = (value: unknown, step: Step): readonly unknown[] => {
  if ('key' in step) return Object.hasOwn(fieldsOf(value), step.key) ? [fieldsOf(value)[step.key]] : [];
  if ('index' in step) return [listOf(value).at(step.index)].filter((one) => one !== undefined);
  return listOf(value).filter((item) => wordOf(fieldsOf(item)[step.field]) === step.is);
};

/** NaN for what is no number: `null` and `""` are not 0. */
const numberOf = (value: unknown, equals: string | null): number => {
  const word = wordOf(value);
  if (word === null || word.trim() === '') return Number.NaN;
  return Number(equals === null ? value : word === equals);
};

/** One for each value that the path leads to. */
export const numbersAt = (content: unknown, { steps, equals }: JsonPath): readonly number[] =>
  steps
    .reduce<readonly unknown[]>((values, step) => values.flatMap((value) => below(value, step)), [content])
    .map((value) => numberOf(value, equals));

const MOST_KEYS = 1_000;

/** Of a path that leads nowhere: the key that was probably meant. */
export const meantKey = (content: unknown, [step, ...rest]: JsonPath['steps']): string | null => {
  if (step === undefined) return null;
  const [next] = below(content, step);
  if (next !== undefined) return meantKey(next, rest);
  const keys = Object.keys(fieldsOf(content)).filter((key) => /^[\w.-]{1,60}$/.test(key));
  return 'key' in step ? nearest(step.key, keys.slice(0, MOST_KEYS)) : null;
};
