import { withoutAllowedWarnings } from '../findings/allow.ts';
import { createFinding, type Finding } from '../findings/finding.ts';
import { type ConfigFinding, createConfigFinding, downgradeToWarning, getInputPosition } from '../findings/position.ts';
import type { FindConversions } from '../kube/manifests/read.ts';
import type { ControlSpec, Spec } from '../model/spec.ts';
import { affectsCommandTarget, affectsStatusPage, buildControlSpec, targetsAllNamespaces } from './control-spec.ts';
import { type ConfigFile, parseConfigFile } from './file.ts';
import { isKeyOverridden } from './fleet/environments.ts';
import { checkOtherEnvironments } from './fleet/other-environments.ts';
import { STRINGIFIED_ARRAY_OR_OBJECT } from './hints/image.ts';
import { findInputAliasAdvice } from './hints/input-aliases.ts';
import { type CommandChoice, isControlCommand, isUrgentCommand } from './inputs/commands.ts';
import { checkInputTypes } from './inputs/config-file-shape.ts';
import { findInputDefinition, getInputDefinition, INPUT_NAMES } from './inputs/inputs.ts';
import { normaliseChoiceValue, normaliseYamlListInput, parseInputText, YAML_INPUTS } from './normalise-inputs.ts';
import { type ParsedInputs, readAllInputs } from './parsed-inputs.ts';
import type { AdapterCatalog } from './release/routes.ts';
import { buildSkipAnalysisStep, withoutAnalysisInputs } from './release/skip-analysis.ts';
import { buildReleaseSpec } from './release-spec.ts';
import { redactConfigFindings } from './secrets/without-credentials.ts';
import { readRunSettings, type Settings } from './settings.ts';
import { type ConfigReader, type InputValue, readBooleanInput, readOptionalChoiceInput } from './text/fields.ts';
import type { WorkspaceFileResult } from './text/path.ts';
import { createInputTree, type MapTree, parseYaml, type Tree } from './text/tree.ts';
import { quoteUserValue, suggestClosestName } from './text/words.ts';

/** The user's inputs and config file as unparsed text. */
export interface RawConfigText {
  /** The inputs that are set, by kebab-case name. An empty string counts as unset. */
  readonly inputs: Readonly<Record<string, string>>;
  /** The keys in the step's `with:` that action.yml does not declare. */
  readonly unknownInputs: readonly string[];
  /** The config file, or null if there is none. */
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
  readonly isJobFile?: (path: string) => boolean;
  readonly findConversions?: FindConversions | undefined;
  /** True if an external controller, Flagger or Argo Rollouts, runs the release. */
  readonly hasExternalController?: boolean;
  /** Set when validating the config file for another environment or service, whose job may set more inputs. */
  readonly isPartial?: true;
}

/**
 * The result of parsing the configuration. Settings are always included, with defaults for invalid values, because they
 * are needed to report a rejection too.
 */
export type ConfigResult = (
  | { readonly spec: Spec }
  | { readonly control: ControlSpec }
  | { readonly issues: readonly ConfigFinding[] }
) & { readonly settings: Settings; readonly warnings: readonly Finding[]; readonly allow: readonly string[] };

/**
 * Parses the inputs and config file into a spec, or returns every error, sorted by file, line and column. For an urgent
 * command such as `abort`, errors in inputs that it does not use become warnings. Never throws.
 */
export const parseConfigToSpec = (text: RawConfigText, catalog: AdapterCatalog): ConfigResult => {
  const result = redactConfigFindings(
    withOtherEnvironmentIssues(parseSelectedConfig(text, catalog), text, catalog),
    text,
  );
  return { ...result, warnings: withoutAllowedWarnings(result.warnings, result.allow) };
};

const getConfigIssues = (result: ConfigResult): readonly ConfigFinding[] => ('issues' in result ? result.issues : []);

const withOtherEnvironmentIssues = (
  result: ConfigResult,
  text: RawConfigText,
  catalog: AdapterCatalog,
): ConfigResult => {
  const command = 'spec' in result ? result.spec.command : 'control' in result ? result.control.command : 'run';
  const otherEnvironmentFindings = checkOtherEnvironments(
    text,
    { command, known: getConfigIssues(result) },
    (inputs, file) =>
      getConfigIssues(
        parseSelectedConfig(
          {
            inputs,
            unknownInputs: [],
            file,
            hasExternalController: text.hasExternalController ?? false,
            isPartial: true,
          },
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

const parseSelectedConfig = (text: RawConfigText, catalog: AdapterCatalog): ConfigResult => {
  const issues: ConfigFinding[] = [];
  const warnings: Finding[] = [];
  const baseReader = createConfigReader(text, issues, (rule, message) =>
    warnings.push(downgradeToWarning(createFinding(rule, '', message))),
  );
  if (text.shadowedFile !== undefined)
    baseReader.warn(
      'config-file-shadowed',
      `\`${text.shadowedFile}\` is ignored, because \`${text.file?.path}\` also exists. Remove one of them`,
    );
  const commandWord =
    baseReader.getInput('command') === null
      ? getInputDefinition('command').defaultValue
      : readOptionalChoiceInput(baseReader, 'command');
  // `migrate` is parsed like `status`, because it also only needs to know the cluster and namespace to read.
  const command = commandWord === 'migrate' ? 'status' : commandWord;
  const isRelease = command !== null && !isControlCommand(command);
  const isAnalysisSkipped = readBooleanInput(baseReader, 'skip-analysis') && isRelease;
  const commandReader: ConfigReader =
    command === 'rollback'
      ? {
          ...baseReader,
          reportIneffectiveGate: (...args) => warnings.push(downgradeToWarning(createConfigFinding(...args))),
        }
      : baseReader;
  const reader = isAnalysisSkipped ? withoutAnalysisInputs(commandReader) : commandReader;
  if (isAnalysisSkipped && command !== 'rollback')
    baseReader.warn(
      'analysis-skipped',
      '`skip-analysis` is set, so the new version gets all traffic without canary analysis',
    );
  // Warnings about a new release are suppressed for commands that act on an existing rollout.
  const parts = readAllInputs(
    isRelease ? reader : { ...reader, warn: () => undefined, reportIneffectiveGate: () => undefined },
    catalog,
  );
  const commonFields = { settings: readRunSettings(reader), allow: parts.surroundings.allow, warnings };
  if (isRelease) {
    const spec = buildReleaseSpec(reader, isAnalysisSkipped ? withSingleStep(parts) : parts, command);
    return spec === null || issues.length > 0
      ? { issues: sortByPosition(issues), ...commonFields }
      : { spec, ...commonFields };
  }
  // An unknown command is parsed as `status`, which requires the fewest inputs, so that other format errors are
  // reported too.
  const control = buildControlSpec(reader, parts, command ?? 'status');
  const { fatal, harmless } = splitIssuesByFatality(sortByPosition(issues), text, reader, command);
  if (control === null || command === null || fatal.length > 0)
    return { issues: fatal.length > 0 ? fatal : harmless, ...commonFields };
  const ignoredErrors = harmless.map((issue) =>
    downgradeToWarning({ ...issue, message: `${issue.message} (ignored by \`${commandWord}\`)` }),
  );
  return { control, ...commonFields, warnings: [...warnings, ...ignoredErrors] };
};

const withSingleStep = (parts: ParsedInputs): ParsedInputs => ({
  ...parts,
  skipsAnalysis: true,
  steps: [buildSkipAnalysisStep(parts.splitBy === 'replicas' || parts.surroundings.promoteAt === 'last-step')],
});

const splitIssuesByFatality = (
  issues: readonly ConfigFinding[],
  text: RawConfigText,
  reader: ConfigReader,
  command: CommandChoice | null,
) => {
  if (command === null || !isControlCommand(command) || !isUrgentCommand(command))
    return { fatal: issues, harmless: [] };
  const inputs = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const scope = targetsAllNamespaces(reader, command) ? 'everywhere' : command === 'status' ? 'all' : 'one';
  const isFatal = ({ at }: ConfigFinding): boolean =>
    (command === 'status' && affectsStatusPage(at, inputs)) ||
    affectsCommandTarget(at, { inputs, file: text.file?.path ?? null }, scope);
  return { fatal: issues.filter(isFatal), harmless: issues.filter((issue) => !isFatal(issue)) };
};

/**
 * Parses the inputs and config file into YAML trees, reports format errors, and returns a reader for the merged values.
 */
const createConfigReader = (text: RawConfigText, issues: ConfigFinding[], warn: ConfigReader['warn']): ConfigReader => {
  const file = text.file === null ? null : parseConfigFile(text.file, text.inputs);
  const fileIssue = text.fileIssue ?? null;
  if (fileIssue !== null) issues.push(fileIssue);
  issues.push(...(file?.issues ?? []), ...checkUnknownInputs(text));
  const inputs = parseInputTrees(text.inputs, issues);
  const values = mergeInputsOverFile(inputs, file?.tree ?? null);
  const typeErrorPaths = new Set<string>();
  for (const [name, { tree, source }] of values) {
    const typeIssues = source === 'file' || YAML_INPUTS.includes(name) ? checkInputTypes(name, tree) : [];
    issues.push(...typeIssues.filter((issue) => !issues.some((other) => isSamePosition(issue, other))));
    for (const issue of typeIssues) typeErrorPaths.add(issue.at.path);
  }
  return {
    getInput: (name) => values.get(name) ?? null,
    isPossiblyUnread: (name) =>
      text.isPartial === true ||
      fileIssue !== null ||
      (file !== null && file.tree === null) ||
      inputs.get(name) === null,
    report: (place, message, rule = 'invalid-input') => issues.push(createConfigFinding(rule, place, message)),
    reportIneffectiveGate: (...args) => issues.push(createConfigFinding(...args)),
    warn,
    readWorkspaceFile: text.readWorkspaceFile ?? (() => ({ kind: 'missing' })),
    isJobFile: text.isJobFile ?? (() => false),
    findConversions: text.findConversions ?? (() => undefined),
    hasExternalController: text.hasExternalController === true,
    hasTypeError: (path) => typeErrorPaths.has(path),
  };
};

const isSamePosition = (a: ConfigFinding, b: ConfigFinding): boolean => a.where === b.where && a.at.path === b.at.path;

const checkUnknownInputs = (text: RawConfigText): readonly ConfigFinding[] => {
  const setNames = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const unknownNames = [...text.unknownInputs, ...setNames.filter((name) => findInputDefinition(name) === null)];
  return unknownNames.map((name) =>
    createConfigFinding(
      'unknown-input',
      getInputPosition(name),
      `Unknown input ${quoteUserValue(name)}${findInputAliasAdvice(name) ?? suggestClosestName(name, INPUT_NAMES)}`,
    ),
  );
};

const isBlank = (text: string | undefined): boolean => text === undefined || text.trim() === '';

const parseInputTrees = (
  inputs: RawConfigText['inputs'],
  issues: ConfigFinding[],
): ReadonlyMap<string, Tree | null> => {
  const trees = new Map<string, Tree | null>();
  for (const [name, text] of Object.entries(inputs)) {
    const definition = findInputDefinition(name);
    if (definition === null || isBlank(text)) continue;
    // Rejects an input whose value is the text `Array` or `Object`, which GitHub produces for an expression without
    // `toJSON`. `image` is exempt, because it may contain other text and has its own message for this mistake.
    if (name !== 'image' && STRINGIFIED_ARRAY_OR_OBJECT.test(text.trim())) {
      const message = `${quoteUserValue(text)} is how GitHub renders an array or object. Wrap the expression in \`toJSON(…)\``;
      issues.push(createConfigFinding('invalid-type', getInputPosition(name), message));
      trees.set(name, null);
      continue;
    }
    if (!YAML_INPUTS.includes(name)) trees.set(name, parseInputText(name, text));
    else {
      const parsedYaml = parseYaml(name, text, name);
      issues.push(...parsedYaml.issues);
      const blankTree = createInputTree(name, '');
      const nullTree = { ...blankTree, value: null, place: { ...blankTree.place, path: name } };
      const tree = parsedYaml.tree ?? (parsedYaml.issues.length > 0 ? null : nullTree);
      trees.set(name, tree === null ? null : normaliseYamlListInput(name, tree));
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
): ReadonlyMap<string, InputValue> => {
  const values = new Map<string, InputValue>();
  for (const entry of file?.entries ?? []) {
    const isOverridden = isKeyOverridden(entry.key, [...inputs.keys()]);
    if (!isOverridden)
      values.set(entry.key, {
        tree: normaliseYamlListInput(entry.key, normaliseChoiceValue(entry.key, entry.value)),
        source: 'file',
      });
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
export const deferControllerDependentErrors = (
  rejection: Extract<ConfigResult, { issues: unknown }>,
  controllerResult: ConfigResult,
): ConfigResult => {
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
