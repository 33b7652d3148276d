// Normalises the different ways to write an input: surrounding quotes, list syntax and boolean synonyms.

import { getOwnValue } from '../base/util/shape.ts';
import { findInputDefinition, type InputName } from './inputs/inputs.ts';
import { extractImagesFromJson } from './release/build-output.ts';
import { stripSurroundingQuotes } from './text/quotes.ts';
import { createInputTree, type ListTree, parseYaml, type Tree } from './text/tree.ts';

/** The inputs that accept a list. A workflow writes the list with `toJSON(…)`, or as lines that start with `- `. */
const LIST_INPUTS: readonly string[] = [
  'image',
  'apply',
  'followers',
  'migrations',
  'route',
  'weights',
  'allow',
  'copy',
  'approvers',
] satisfies InputName[];
const LIST_SYNTAX = /^\s*(?:\[[\s\S]*\]|(?:-\s+\S.*\s*)+)$/;

/**
 * Parses an input's text into a tree, stripping surrounding quotes and parsing list syntax. Secrets, `helm` and CA
 * inputs are kept exactly as written.
 */
export const parseInputText = (name: string, text: string): Tree => {
  if (findInputDefinition(name)?.secret === true || name === 'helm' || name.endsWith('-ca'))
    return createInputTree(name, text);
  const unquotedText = stripSurroundingQuotes(text);
  const images = name === 'image' && unquotedText.trim().startsWith('{') ? extractImagesFromJson(unquotedText) : null;
  if (images !== null)
    return {
      kind: 'list',
      items: images.map((image) => createInputTree(name, image)),
      place: createInputTree(name, text).place,
    };
  const list =
    LIST_INPUTS.includes(name) && LIST_SYNTAX.test(unquotedText) ? parseScalarList(name, unquotedText) : null;
  return list ?? normaliseChoiceValue(name, createInputTree(name, unquotedText));
};

/** Parses text as a YAML list of scalars. Returns null if it only looks like one, so that it is read as plain text. */
const parseScalarList = (name: string, text: string): ListTree | null => {
  const { tree, issues } = parseYaml(name, text, '');
  const isScalarList =
    tree?.kind === 'list' && tree.items.length > 0 && tree.items.every(({ kind }) => kind === 'scalar');
  return isScalarList && issues.length === 0 ? tree : null;
};

/**
 * Normalises the value of a choice input. It ignores case and separators, and accepts YAML 1.1's words for `true` and
 * `false`.
 */
export const normaliseChoiceValue = (name: string, tree: Tree): Tree => {
  const choices = findInputDefinition(name)?.allowed ?? null;
  if (choices === null || tree.kind !== 'scalar' || typeof tree.value !== 'string') return tree;
  const value = findMatchingChoice(tree.text.trim().toLowerCase(), choices);
  return value === null ? tree : { ...tree, value, text: value };
};

// Synonyms for boolean values: everyday words such as `always` and `never`, and the words of YAML 1.1 from
// https://yaml.org/type/bool.html
const BOOLEAN_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  yes: ['true'],
  on: ['true'],
  always: ['true'],
  no: ['false', 'off'],
  off: ['false'],
  never: ['false', 'off'],
  none: ['false', 'off'],
  false: ['off'],
};

/** Removes spaces and punctuation, so that `Blue/Green`, `dry_run` and `100%` match their valid choices. */
const stripSeparators = (text: string): string => text.replaceAll(/[\s_/%-]/g, '');

export const findMatchingChoice = (lowerCaseText: string, choices: readonly string[]): string | null =>
  [lowerCaseText, ...(getOwnValue(BOOLEAN_SYNONYMS, lowerCaseText) ?? [])].find((word) => choices.includes(word)) ??
  choices.find((word) => stripSeparators(word) === stripSeparators(lowerCaseText)) ??
  null;
