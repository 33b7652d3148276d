import { buildWholeInputPosition } from '../../base/findings/position.ts';
import type { FindConversions } from '../../base/kube/manifests/read.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { getOwnValue } from '../../base/util/shape.ts';
import type { Ms } from '../../base/util/units.ts';
import { getInputDefinition, type InputChoice, type InputName, type InputNameWith } from '../inputs/inputs.ts';
import { MAX_DURATION_MS, MS_PER_SECOND, parseDurationConstant, parseDurationInput } from '../text/durations.ts';
import type { WorkspaceFileResult } from '../text/path.ts';
import type { ConfigReporter } from '../text/reporter.ts';
import { findMapEntry, type MapTree, type ScalarTree, type SourcePosition, type Tree } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';

/** The value of an input, and whether it came from the workflow or from the config file. */
export interface InputValue {
  readonly tree: Tree;
  readonly source: 'input' | 'file';
}

export interface ConfigReader extends ConfigReporter {
  /** Returns null if the input is set neither in the workflow nor in the config file. */
  readonly getInput: (name: InputName) => InputValue | null;
  /**
   * Returns true if the user may have set the input somewhere that could not be parsed, such as an invalid config file.
   * The input must then not be reported as missing.
   */
  readonly isPossiblyUnread: (name: InputName) => boolean;
  readonly readWorkspaceFile: (path: string) => WorkspaceFileResult;
  readonly isJobFile: (path: string) => boolean;
  readonly findConversions: FindConversions;
  /** Receives the objects of `manifest`, because the spec does not keep the data of its Secrets. */
  readonly onManifestObjects?: ((objects: readonly KubeObject[]) => void) | undefined;
  /** True if an external controller, Flagger or Argo Rollouts, runs the release. */
  readonly hasExternalController?: boolean;
}

/** Returns an input's scalar node. Returns null if the input is unset, is not a scalar, or already has a type error. */
export const getScalarInput = (reader: ConfigReader, name: InputName): ScalarTree | null => {
  const tree = reader.getInput(name)?.tree;
  return tree?.kind === 'scalar' && !reader.hasTypeError(tree.place.path) ? tree : null;
};

/** Returns the scalar at a key of a list entry. Returns null if it is unset, is not a scalar, or has a type error. */
export const getScalarField = (reader: ConfigReader, entry: MapTree, key: string): ScalarTree | null => {
  const value = findMapEntry(entry, key)?.value;
  return value?.kind === 'scalar' && !reader.hasTypeError(value.place.path) ? value : null;
};

export const readTextInput = (reader: ConfigReader, name: InputName): string | null => {
  const text = getScalarInput(reader, name)?.text.trim() ?? '';
  return text === '' ? null : text;
};

/** Returns an input's parsed value. Returns null if the input is unset or already has a type error. */
export const getValidInput = (reader: ConfigReader, name: InputName): Tree | null => {
  const tree = reader.getInput(name)?.tree ?? null;
  return tree === null || reader.hasTypeError(tree.place.path) ? null : tree;
};

/** Returns the position of an input's value. If the input is unset, the position only has its name. */
export const locateInput = (reader: ConfigReader, name: InputName): SourcePosition =>
  reader.getInput(name)?.tree.place ?? buildWholeInputPosition(name);

/** Reads a duration within the input's limits. Returns null if it is unset, or is invalid and was reported. */
export const readOptionalDurationInput = (
  reader: ConfigReader,
  name: InputNameWith<{ type: 'duration' }>,
): Ms | null => {
  const tree = getScalarInput(reader, name);
  if (tree === null) return null;
  const { minDuration, maxDuration } = getInputDefinition(name);
  const minMs = minDuration === null ? MS_PER_SECOND : parseDurationConstant(minDuration);
  const maxMs = maxDuration === null ? MAX_DURATION_MS : parseDurationConstant(maxDuration);
  const duration = parseDurationInput(tree.text.trim(), minMs, maxMs);
  if (duration.ok) return duration.value;
  reader.report(tree.place, duration.problem, 'invalid-duration');
  return null;
};

type DurationWithDefault = InputNameWith<{ type: 'duration'; defaultValue: string }>;

export const getDefaultDuration = (name: DurationWithDefault): Ms =>
  parseDurationConstant(getInputDefinition(name).defaultValue);

/** Reads a duration input. Returns its default if it is unset, or is invalid and was reported. */
export const readDurationInput = (reader: ConfigReader, name: DurationWithDefault): Ms =>
  readOptionalDurationInput(reader, name) ?? getDefaultDuration(name);

/** Reads an integer of at least 1. Returns null if the input is unset, or is invalid and was reported. */
export const readCountInput = (reader: ConfigReader, name: InputNameWith<{ type: 'number' }>): number | null => {
  const tree = getScalarInput(reader, name);
  if (tree === null) return null;
  const text = tree.text.trim();
  if (/^\d{1,15}$/.test(text) && Number(text) >= 1) return Number(text);
  reader.report(tree.place, `Expected an integer of at least 1, got ${quoteUserValue(text)}`);
  return null;
};

/** Maps words that other tools use to the equivalent value here, for "Did you mean" suggestions. */
const CHOICE_SYNONYMS: Readonly<Record<string, string>> = {
  'dry-run': 'plan',
  validate: 'plan',
  check: 'plan',
  preview: 'plan',
  deploy: 'run',
  release: 'run',
  start: 'run',
  cancel: 'abort',
  stop: 'abort',
  reject: 'abort',
  approve: 'resume',
  continue: 'resume',
  undo: 'rollback',
};

const suggestChoice = (text: string, choices: readonly string[]): string => {
  const synonym = getOwnValue(CHOICE_SYNONYMS, text.toLowerCase()) ?? '';
  return choices.includes(synonym) ? `. Did you mean \`${synonym}\`?` : suggestClosestName(text, choices);
};

/** Reads an input that must be one of `choices`. Returns null if it is unset, or has another value and was reported. */
export const readInputAsOneOf = <const Choice extends string>(
  reader: ConfigReader,
  name: InputName,
  choices: readonly Choice[],
): Choice | null => {
  const tree = getScalarInput(reader, name);
  if (tree === null) return null;
  const text = tree.text.trim();
  const matchingChoice = choices.find((choice) => choice === text);
  if (matchingChoice !== undefined) return matchingChoice;
  reader.report(tree.place, `Unknown value ${quoteUserValue(text)}${suggestChoice(text, choices)}`, 'unknown-value');
  return null;
};

/** Reads a choice input. Returns null if it is unset, or is invalid and was reported. */
export const readOptionalChoiceInput = <Name extends InputNameWith<{ allowed: readonly string[] }>>(
  reader: ConfigReader,
  name: Name,
): InputChoice<Name> | null => readInputAsOneOf(reader, name, getInputDefinition(name).allowed);

/** Reads a choice input. Returns its default if it is unset, or is invalid and was reported. */
export const readChoiceInput = <Name extends InputNameWith<{ allowed: readonly string[]; defaultValue: string }>>(
  reader: ConfigReader,
  name: Name,
): InputChoice<Name> => readOptionalChoiceInput(reader, name) ?? getInputDefinition(name).defaultValue;

export const readBooleanInput = (reader: ConfigReader, name: InputNameWith<{ type: 'boolean' }>): boolean =>
  readChoiceInput(reader, name) === 'true';

/**
 * Returns true if the input is certainly unset: it has no value, and there is no unreadable config file or other
 * unparsed text that might set it.
 */
export const isInputCertainlyUnset = (reader: ConfigReader, name: InputName): boolean =>
  reader.getInput(name) === null && !reader.isPossiblyUnread(name);

/** Reports an error at the input's value. Does nothing if the input is unset. */
export const rejectInputIfSet = (reader: ConfigReader, name: InputName, message: string): void => {
  const input = reader.getInput(name);
  if (input !== null) reader.report(input.tree.place, message);
};

/** Reports a missing input, unless it may be in a file that could not be read. */
export const requireInput = (reader: ConfigReader, name: InputName, hint = ''): void => {
  if (isInputCertainlyUnset(reader, name))
    reader.report(
      buildWholeInputPosition(name),
      `\`${name}\` is missing. Set it as an input or flag, or in the config file${hint}`,
      'missing-input',
    );
};
