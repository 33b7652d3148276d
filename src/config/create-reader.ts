// Merges the inputs and the config file into one reader, which the parser of each input uses.

import { createFinding, type Finding } from '../base/findings/finding.ts';
import {
  buildWholeInputPosition,
  type ConfigFinding,
  createConfigFinding,
  downgradeToWarning,
} from '../base/findings/position.ts';
import type { FindConversions } from '../base/kube/manifests/read.ts';
import { type ConfigFile, parseConfigFile } from './file.ts';
import { isKeyOverridden } from './fleet/environments.ts';
import { CONTROLLER_SYNTAX_MESSAGE, findControllerSyntax, hasControllerResource } from './hints/controller-syntax.ts';
import { checkInputTypes } from './inputs/config-file-shape.ts';
import { getInputDefinition, INPUT_NAMES, type InputName, isInputName } from './inputs/inputs.ts';
import { findQueryBeyondLimit } from './metrics/query-limits.ts';
import { convertMetricNumbers, normaliseYamlListInput, YAML_INPUTS } from './normalise-yaml-lists.ts';
import type { ConfigReader, InputValue } from './reader/fields.ts';
import type { WorkspaceFileResult } from './text/path.ts';
import { type ReportIssue, reportIssuesTo } from './text/reporter.ts';
import { createInputTree, type MapTree, parseEmbeddedYaml, parseYaml, type Tree } from './text/tree.ts';
import { quoteUserValue, suggestInputName } from './text/words.ts';

/** The user's inputs and config file as unparsed text. */
export interface RawConfigText {
  /** The inputs that are set, by kebab-case name. An empty string counts as unset. */
  readonly inputs: Readonly<Record<string, string>>;
  /** The keys in the step's `with:` that action.yml does not declare. */
  readonly unknownInputs: readonly string[];
  readonly file: ConfigFile | null;
  /** A second config file with the other default name. It is ignored, with a warning. */
  readonly shadowedFile?: string;
  /** The error if an expected config file could not be read. `file` is null in that case. */
  readonly fileIssue?: ConfigFinding | null;
  /** Reads a file that an input refers to. If this is unset, every file counts as missing. */
  readonly readWorkspaceFile?: (path: string) => WorkspaceFileResult;
  /**
   * Returns true for a file outside the workspace that the job may still read, such as one in the runner's temporary
   * folder. If this is unset, no such file is allowed.
   */
  readonly isAllowedOutsideFile?: (path: string) => boolean;
  readonly findConversions?: FindConversions | undefined;
  readonly onManifestObjects?: ConfigReader['onManifestObjects'];
  /** True if an external controller, Flagger or Argo Rollouts, runs the release. */
  readonly hasExternalController?: boolean;
  /** Set when validating the config file for another environment or service, whose job may set more inputs. */
  readonly isPartial?: true;
  /** Set for one Deployment in a release of several, which needs no entry in `services`. */
  readonly isGroupMember?: true;
}

/** The errors and warnings that have been reported so far, in order. */
export interface CollectedFindings {
  readonly issues: ConfigFinding[];
  readonly warnings: Finding[];
}

/**
 * Parses the inputs and config file into YAML trees, reports format errors, and returns a reader for the merged values.
 * The reader adds its own errors and warnings to the same lists.
 */
export const createConfigReader = (text: RawConfigText, { issues, warnings }: CollectedFindings): ConfigReader => {
  const file = text.file === null ? null : parseConfigFile(text.file, text.inputs, text.isGroupMember);
  const fileIssue = text.fileIssue ?? null;
  if (fileIssue !== null) issues.push(fileIssue);
  if (file !== null) issues.push(...file.issues);
  const isFileUnreadable = fileIssue !== null || (file !== null && file.tree === null);

  const report = reportIssuesTo(issues);
  checkUnknownInputs(text, report);
  const inputs = new Map<string, Tree | null>();
  for (const name of listSetInputNames(text).filter(isInputName))
    inputs.set(name, parseWorkflowInput(name, text.inputs[name] ?? '', issues));

  const values = mergeInputsOverFile(inputs, file?.tree ?? null);
  for (const name of expandYamlLists(values, issues)) inputs.set(name, null);
  for (const name of removeRefusedLists(values, issues)) inputs.set(name, null);
  const metrics = values.get('metrics');
  if (metrics !== undefined) values.set('metrics', { ...metrics, tree: convertMetricNumbers(metrics.tree) });
  const typeErrorPaths = reportTypeErrors(values, issues);

  return {
    getInput: (name) => values.get(name) ?? null,
    isPossiblyUnread: (name) => text.isPartial === true || isFileUnreadable || inputs.get(name) === null,
    report: (place, message, rule = 'invalid-input') => report(rule, place, message),
    reportIneffectiveGate: report,
    warn: (rule, message) => warnings.push(downgradeToWarning(createFinding(rule, { where: '', message }))),
    readWorkspaceFile: text.readWorkspaceFile ?? (() => ({ kind: 'missing' })),
    isJobFile: text.isAllowedOutsideFile ?? (() => false),
    findConversions: text.findConversions ?? (() => undefined),
    onManifestObjects: text.onManifestObjects,
    hasExternalController: text.hasExternalController === true,
    hasTypeError: (path) => typeErrorPaths.has(path),
  };
};

/** Lists the names of the workflow's inputs that are not blank, including unknown names. */
export const listSetInputNames = ({ inputs }: RawConfigText): readonly string[] =>
  Object.keys(inputs).filter((name) => (inputs[name] ?? '').trim() !== '');

/**
 * Parses the text of one input of the workflow. Returns null if it cannot be parsed, and adds the errors to `issues`.
 */
const parseWorkflowInput = (name: InputName, text: string, issues: ConfigFinding[]): Tree | null => {
  const syntaxProblem = findInputSyntaxProblem(name, text.trim());
  if (syntaxProblem !== null) {
    issues.push(createConfigFinding('invalid-type', buildWholeInputPosition(name), syntaxProblem));
    return null;
  }
  if (!YAML_INPUTS.includes(name)) return createInputTree(name, text);

  const parsedYaml = parseYaml(name, text, name);
  if (parsedYaml.tree === null && hasControllerResource(text)) {
    issues.push(createConfigFinding('invalid-yaml', buildWholeInputPosition(name), CONTROLLER_SYNTAX_MESSAGE));
    return null;
  }
  issues.push(...parsedYaml.issues);
  if (parsedYaml.tree !== null) return parsedYaml.tree;
  if (parsedYaml.issues.length > 0) return null;

  // YAML that has only comments is read as null, so that the input's schema rejects it.
  const blankTree = createInputTree(name, '');
  return { ...blankTree, value: null, place: { ...blankTree.place, path: name } };
};

/** GitHub renders an array or object as these words. Source: actions/runner, Expressions2/EvaluationResult.cs. */
const STRINGIFIED_ARRAY_OR_OBJECT = /^(?:Array|Object)$/;

/** Matches a JSON or YAML list, or a JSON object. A glob such as `[ab].yaml` does not match. */
const LIST_OR_OBJECT_SYNTAX = /^(?:\[.*\]$|-\s|\{\s*")/s;

/** Detects JSON, YAML and quotes in an input that takes plain text. The message never quotes the value. */
const findInputSyntaxProblem = (name: InputName, text: string): string | null => {
  if (STRINGIFIED_ARRAY_OR_OBJECT.test(text))
    return `\`${text}\` is how GitHub renders an array or object. Select one value, or use \`join(…, ',')\` for a list`;
  const { type, secret } = getInputDefinition(name);
  if (secret || type === 'yaml' || name === 'helm') return null;
  if (/^(["'`]).*\1$/s.test(text)) return 'The quotes are part of the value. Remove them';
  // `services` also takes the JSON list of a job matrix.
  if (type !== 'list' || name === 'services' || !LIST_OR_OBJECT_SYNTAX.test(text)) return null;
  return `Expected values separated by commas or newlines, not JSON or YAML. For example: \`${name}: ${getInputDefinition(name).example}\``;
};

/** Turns each YAML input in `values` into a list of maps. Removes those that are not valid YAML, and returns their names. */
const expandYamlLists = (values: Map<string, InputValue>, issues: ConfigFinding[]): readonly string[] => {
  const removedNames: string[] = [];
  for (const [name, value] of values) {
    if (!YAML_INPUTS.includes(name)) continue;
    const parsedYaml = parseEmbeddedYaml(value.tree);
    issues.push(...parsedYaml.issues);
    if (parsedYaml.tree === null) removedNames.push(name);
    else values.set(name, { ...value, tree: normaliseYamlListInput(name, parsedYaml.tree) });
  }
  for (const name of removedNames) values.delete(name);
  return removedNames;
};

/**
 * Reports a `metrics` or `steps` that cannot be read as one error, and removes it from `values` so that it causes no
 * others. Returns the names that it removed.
 */
const removeRefusedLists = (values: Map<string, InputValue>, issues: ConfigFinding[]): readonly InputName[] => {
  const skipAnalysis = values.get('skip-analysis')?.tree;
  const isAnalysisSkipped = skipAnalysis?.kind === 'scalar' && skipAnalysis.text.trim() === 'true';
  const removedNames: InputName[] = [];
  for (const name of ['metrics', 'steps'] as const) {
    const tree = values.get(name)?.tree;
    const refusal = tree === undefined ? null : findListRefusal(name, tree);
    if (refusal === null) continue;
    // A hotfix ignores both inputs, so it is not held up by them.
    if (!isAnalysisSkipped) issues.push(refusal);
    values.delete(name);
    removedNames.push(name);
  }
  return removedNames;
};

/** Returns an error that replaces all others of `metrics` or `steps`, or null. */
const findListRefusal = (name: 'metrics' | 'steps', tree: Tree): ConfigFinding | null => {
  const rule = name === 'metrics' ? 'invalid-metric' : 'invalid-steps';
  const query = findQueryBeyondLimit(tree);
  if (query !== null) return createConfigFinding(rule, query.place, query.message);
  const pastedEntry = findControllerSyntax(tree);
  if (pastedEntry === undefined) return null;
  const example = name === 'metrics' ? '- { name: errors, query: …, max: 1% }' : '- { weight: 5, interval: 60s }';
  return createConfigFinding(rule, pastedEntry.place, `${CONTROLLER_SYNTAX_MESSAGE}, or write \`${example}\``);
};

/**
 * Validates the values that were parsed as YAML against their schemas, and adds the errors to `issues`. Returns the key
 * paths that have a type error.
 */
const reportTypeErrors = (values: ReadonlyMap<string, InputValue>, issues: ConfigFinding[]): ReadonlySet<string> => {
  const paths = new Set<string>();
  for (const [name, { tree, source }] of values) {
    if (source === 'input' && !YAML_INPUTS.includes(name)) continue;
    const typeIssues = checkInputTypes(name, tree);
    issues.push(...typeIssues.filter((issue) => !issues.some((other) => isSamePosition(issue, other))));
    for (const issue of typeIssues) paths.add(issue.position.path);
  }
  return paths;
};

const checkUnknownInputs = (text: RawConfigText, report: ReportIssue): void => {
  const unknownNames = [...text.unknownInputs, ...listSetInputNames(text).filter((name) => !isInputName(name))];
  for (const name of unknownNames) {
    const advice = suggestInputName(name, INPUT_NAMES);
    report('unknown-input', buildWholeInputPosition(name), `Unknown input ${quoteUserValue(name)}${advice}`);
  }
};

const isSamePosition = (a: ConfigFinding, b: ConfigFinding): boolean =>
  a.where === b.where && a.position.path === b.position.path;

/**
 * An input overrides the same key in the config file. A `weights` input also overrides the file's `steps`, and vice
 * versa.
 */
const mergeInputsOverFile = (
  inputs: ReadonlyMap<string, Tree | null>,
  file: MapTree | null,
): Map<string, InputValue> => {
  const values = new Map<string, InputValue>();
  for (const entry of file?.entries ?? []) {
    const isOverridden = isKeyOverridden(entry.key, [...inputs.keys()]);
    if (!isOverridden)
      values.set(entry.key, {
        tree: entry.value,
        source: 'file',
      });
  }
  for (const [name, tree] of inputs) if (tree !== null) values.set(name, { tree, source: 'input' });
  return values;
};
