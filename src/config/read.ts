import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { asWarning, atInput, type ConfigFinding, findingAt } from '../findings/position.ts';
import type { FindConversions } from '../kube/manifests/read.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { concernsPage, concernsTarget, controlSpec, isEverywhere } from './control-spec.ts';
import { type ConfigFile, readFile } from './file.ts';
import { isReplaced } from './fleet/environments.ts';
import { otherEnvironments } from './fleet/other-environments.ts';
import { LIST_AS_TEXT } from './hints/image.ts';
import { inputInstead } from './hints/input-aliases.ts';
import { ALL_COMMANDS, type CommandWord, isControl, isUrgent } from './inputs/commands.ts';
import { shapeIssues } from './inputs/config-file-shape.ts';
import { INPUTS, inputNamed } from './inputs/inputs.ts';
import { type Parts, readParts } from './parts.ts';
import type { Catalogue } from './release/routes.ts';
import { onlyStep, skipsAnalysis, withoutAnalysis } from './release/skip-analysis.ts';
import { releaseSpec } from './release-spec.ts';
import { withoutCredentials } from './secrets/without-credentials.ts';
import { readSettings, type Settings } from './settings.ts';
import { choiceOf, type Given, type Reading } from './text/fields.ts';
import type { WorkspaceText } from './text/path.ts';
import { inputTree, type MapTree, parseYaml, type Tree } from './text/tree.ts';
import { quote, suggestion } from './text/words.ts';
import { asList, normalisedChoice, typedInput, YAML_INPUTS } from './typed-inputs.ts';

/** The user's inputs and config file as unparsed text. */
export interface ConfigText {
  /** The inputs that are set, by kebab-case name. An empty string counts as unset. */
  readonly inputs: Readonly<Record<string, string>>;
  /** The keys in the step's `with:` that action.yml does not declare. */
  readonly unknownInputs: readonly string[];
  /** The config file, or null if there is none. */
  readonly file: ConfigFile | null;
  /** A second config file with the other default name. It is ignored, with a warning. */
  readonly spareFile?: string;
  /** The error if an expected config file could not be read. `file` is null in that case. */
  readonly fileIssue?: ConfigFinding | null;
  /** Reads a file that an input refers to. If this is unset, every file counts as missing. */
  readonly workspaceFile?: (path: string) => WorkspaceText;
  /**
   * Returns true for a file outside the workspace that the job may still read, such as one in the runner's temporary
   * folder. If this is unset, no such file is allowed.
   */
  readonly isOfJob?: (path: string) => boolean;
  readonly findConversions?: FindConversions | undefined;
  /** True if an external controller, Flagger or Argo Rollouts, runs the release. */
  readonly follows?: boolean;
  /** Set when validating the config file for another environment or service, whose job may set more inputs. */
  readonly isPartial?: true;
}

/**
 * The result of parsing the configuration. Settings are always included, with defaults for invalid values, because they
 * are needed to report a rejection too.
 */
export type ConfigRead = (
  | { readonly spec: Spec }
  | { readonly control: ControlSpec }
  | { readonly issues: readonly ConfigFinding[] }
) & { readonly settings: Settings; readonly warnings: readonly Finding[]; readonly allow: readonly string[] };

/**
 * Parses the inputs and config file into a spec, or returns every error, sorted by file, line and column. For an urgent
 * command such as `abort`, errors in inputs that it does not use become warnings. Never throws.
 */
export const readSpec = (text: ConfigText, catalog: Catalogue): ConfigRead => {
  const result = withoutCredentials(
    withOtherEnvironmentIssues(parseSelectedConfig(text, catalog), text, catalog),
    text,
  );
  return { ...result, warnings: withoutAcknowledged(result.warnings, result.allow) };
};

const getConfigIssues = (result: ConfigRead): readonly ConfigFinding[] => ('issues' in result ? result.issues : []);

const withOtherEnvironmentIssues = (result: ConfigRead, text: ConfigText, catalog: Catalogue): ConfigRead => {
  const command = 'spec' in result ? result.spec.command : 'control' in result ? result.control.command : 'run';
  const otherEnvironmentFindings = otherEnvironments(
    text,
    { command, known: getConfigIssues(result) },
    (inputs, file) =>
      getConfigIssues(
        parseSelectedConfig(
          { inputs, unknownInputs: [], file, follows: text.follows ?? false, isPartial: true },
          catalog,
        ),
      ),
  );
  const warnings = [...result.warnings, ...otherEnvironmentFindings.warnings];
  if (otherEnvironmentFindings.issues.length === 0) return { ...result, warnings };
  return {
    issues: sortByPosition([...getConfigIssues(result), ...otherEnvironmentFindings.issues]),
    settings: result.settings,
    allow: result.allow,
    warnings,
  };
};

const parseSelectedConfig = (text: ConfigText, catalog: Catalogue): ConfigRead => {
  const issues: ConfigFinding[] = [];
  const warnings: Finding[] = [];
  const baseReader = createConfigReader(text, issues, (rule, message) =>
    warnings.push(asWarning(finding(rule, '', message))),
  );
  if (text.spareFile !== undefined)
    baseReader.warn(
      'config-file-shadowed',
      `\`${text.spareFile}\` is ignored, because \`${text.file?.path}\` also exists. Remove one of them`,
    );
  const commandWord = choiceOf(
    baseReader,
    'command',
    ALL_COMMANDS,
    baseReader.given('command') === null ? 'run' : null,
  );
  // `migrate` is parsed like `status`, because it also only needs to know the cluster and namespace to read.
  const command = commandWord === 'migrate' ? 'status' : commandWord;
  const isRelease = command !== null && !isControl(command);
  const isAnalysisSkipped = skipsAnalysis(baseReader) && isRelease;
  const commandReader: Reading =
    command === 'rollback'
      ? { ...baseReader, reportBlind: (...args) => warnings.push(asWarning(findingAt(...args))) }
      : baseReader;
  const reader = isAnalysisSkipped ? withoutAnalysis(commandReader) : commandReader;
  if (isAnalysisSkipped && command !== 'rollback')
    baseReader.warn(
      'analysis-skipped',
      '`skip-analysis` is set, so the new version gets all traffic without canary analysis',
    );
  // Warnings about a new release are suppressed for commands that act on an existing rollout.
  const parts = readParts(
    isRelease ? reader : { ...reader, warn: () => undefined, reportBlind: () => undefined },
    catalog,
  );
  const commonFields = { settings: readSettings(reader), allow: parts.surroundings.allow, warnings };
  if (isRelease) {
    const spec = releaseSpec(reader, isAnalysisSkipped ? withSingleStep(parts) : parts, command);
    return spec === null || issues.length > 0
      ? { issues: sortByPosition(issues), ...commonFields }
      : { spec, ...commonFields };
  }
  // An unknown command is parsed as `status`, which requires the fewest inputs, so that other format errors are
  // reported too.
  const control = controlSpec(reader, parts, command ?? 'status');
  const { fatal, harmless } = splitIssuesByFatality(sortByPosition(issues), text, reader, command);
  if (control === null || command === null || fatal.length > 0)
    return { issues: fatal.length > 0 ? fatal : harmless, ...commonFields };
  const ignoredErrors = harmless.map((issue) =>
    asWarning({ ...issue, message: `${issue.message} (ignored by \`${commandWord}\`)` }),
  );
  return { control, ...commonFields, warnings: [...warnings, ...ignoredErrors] };
};

const withSingleStep = (parts: Parts): Parts => ({
  ...parts,
  skipsAnalysis: true,
  steps: [onlyStep(parts.splitBy === 'replicas' || parts.surroundings.promoteAt === 'last-step')],
});

const splitIssuesByFatality = (
  issues: readonly ConfigFinding[],
  text: ConfigText,
  reader: Reading,
  command: CommandWord | null,
) => {
  if (command === null || !isControl(command) || !isUrgent(command)) return { fatal: issues, harmless: [] };
  const inputs = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const scope = isEverywhere(reader, command) ? 'everywhere' : command === 'status' ? 'all' : 'one';
  const isFatal = ({ at }: ConfigFinding): boolean =>
    (command === 'status' && concernsPage(at, inputs)) ||
    concernsTarget(at, { inputs, file: text.file?.path ?? null }, scope);
  return { fatal: issues.filter(isFatal), harmless: issues.filter((issue) => !isFatal(issue)) };
};

/**
 * Parses the inputs and config file into YAML trees, reports format errors, and returns a reader for the merged values.
 */
const createConfigReader = (text: ConfigText, issues: ConfigFinding[], warn: Reading['warn']): Reading => {
  const file = text.file === null ? null : readFile(text.file, text.inputs);
  const fileIssue = text.fileIssue ?? null;
  if (fileIssue !== null) issues.push(fileIssue);
  issues.push(...(file?.issues ?? []), ...checkUnknownInputs(text));
  const inputs = parseInputTrees(text.inputs, issues);
  const values = mergeInputsOverFile(inputs, file?.tree ?? null);
  const typeErrorPaths = new Set<string>();
  for (const [name, { tree, source }] of values) {
    const typeIssues = source === 'file' || YAML_INPUTS.includes(name) ? shapeIssues(name, tree) : [];
    issues.push(...typeIssues.filter((issue) => !issues.some((other) => isSamePosition(issue, other))));
    for (const issue of typeIssues) typeErrorPaths.add(issue.at.path);
  }
  return {
    given: (name) => values.get(name) ?? null,
    unread: (name) =>
      text.isPartial === true ||
      fileIssue !== null ||
      (file !== null && file.tree === null) ||
      inputs.get(name) === null,
    report: (place, message, rule = 'invalid-input') => issues.push(findingAt(rule, place, message)),
    reportBlind: (...args) => issues.push(findingAt(...args)),
    warn,
    workspaceFile: text.workspaceFile ?? (() => ({ kind: 'missing' })),
    isOfJob: text.isOfJob ?? (() => false),
    findConversions: text.findConversions ?? (() => undefined),
    follows: text.follows === true,
    broken: (path) => typeErrorPaths.has(path),
  };
};

const isSamePosition = (a: ConfigFinding, b: ConfigFinding): boolean => a.where === b.where && a.at.path === b.at.path;

const checkUnknownInputs = (text: ConfigText): readonly ConfigFinding[] => {
  const setNames = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const names = INPUTS.map((input) => input.name);
  const unknownNames = [...text.unknownInputs, ...setNames.filter((name) => inputNamed(name) === null)];
  return unknownNames.map((name) =>
    findingAt(
      'unknown-input',
      atInput(name),
      `Unknown input ${quote(name)}${inputInstead(name) ?? suggestion(name, names)}`,
    ),
  );
};

const isBlank = (text: string | undefined): boolean => text === undefined || text.trim() === '';

const parseInputTrees = (inputs: ConfigText['inputs'], issues: ConfigFinding[]): ReadonlyMap<string, Tree | null> => {
  const trees = new Map<string, Tree | null>();
  for (const [name, text] of Object.entries(inputs)) {
    const definition = inputNamed(name);
    if (definition === null || isBlank(text)) continue;
    // Rejects an input whose value is the text `Array` or `Object`, which GitHub produces for an expression without
    // `toJSON`. `image` is exempt, because it may contain other text and has its own message for this mistake.
    if (name !== 'image' && LIST_AS_TEXT.test(text.trim())) {
      const message = `${quote(text)} is how GitHub renders an array or object. Wrap the expression in \`toJSON(…)\``;
      issues.push(findingAt('invalid-type', atInput(name), message));
      trees.set(name, null);
      continue;
    }
    if (!YAML_INPUTS.includes(name)) trees.set(name, typedInput(name, text));
    else {
      const parsedYaml = parseYaml(name, text, name);
      issues.push(...parsedYaml.issues);
      const blankTree = inputTree(name, '');
      const nullTree = { ...blankTree, value: null, place: { ...blankTree.place, path: name } };
      const tree = parsedYaml.tree ?? (parsedYaml.issues.length > 0 ? null : nullTree);
      trees.set(name, tree === null ? null : asList(name, tree));
    }
  }
  return trees;
};

/**
 * An input overrides the same key in the config file. A `weights` input also overrides the file's `steps`, and vice
 * versa.
 */
const mergeInputsOverFile = (
  inputs: ReadonlyMap<string, Tree | null>,
  file: MapTree | null,
): ReadonlyMap<string, Given> => {
  const values = new Map<string, Given>();
  for (const entry of file?.entries ?? []) {
    const isOverridden = isReplaced(entry.key, [...inputs.keys()]);
    if (!isOverridden)
      values.set(entry.key, { tree: asList(entry.key, normalisedChoice(entry.key, entry.value)), source: 'file' });
  }
  for (const [name, tree] of inputs) if (tree !== null) values.set(name, { tree, source: 'input' });
  return values;
};

const sortByPosition = (issues: readonly ConfigFinding[]): readonly ConfigFinding[] =>
  [...issues].sort(
    ({ at: a }, { at: b }) =>
      (a.file < b.file ? -1 : a.file > b.file ? 1 : 0) ||
      (a.line ?? 0) - (b.line ?? 0) ||
      (a.column ?? 0) - (b.column ?? 0),
  );

/**
 * Some errors do not apply if Flagger or Argo Rollouts runs the release, such as `until` at one of its weights, or a
 * Rollout as `deployment`. Defers these errors until the cluster has been read.
 */
export const unlessFollowed = (
  rejection: Extract<ConfigRead, { issues: unknown }>,
  controllerResult: ConfigRead,
): ConfigRead => {
  if ('control' in controllerResult) return controllerResult.control.engine === 'none' ? rejection : controllerResult;
  if (!('spec' in controllerResult)) return rejection;
  const { followed, engine } = controllerResult.spec;
  if (followed === undefined || engine === 'none' || (followed.foreign.length > 0 && !followed.isKindNamed))
    return rejection;
  return {
    ...controllerResult,
    spec: { ...controllerResult.spec, followed: { ...followed, otherwise: rejection.issues } },
  };
};
