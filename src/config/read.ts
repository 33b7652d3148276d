import { withoutAllowedWarnings } from '../base/findings/allow.ts';
import type { Finding } from '../base/findings/finding.ts';
import { type ConfigFinding, createConfigFinding, downgradeToWarning } from '../base/findings/position.ts';
import type { ControlSpec, Spec } from '../base/model/spec.ts';
import { selectErrorsThatBlockCommand } from './blocking-errors.ts';
import { buildControlSpec } from './control-spec.ts';
import { type CollectedFindings, createConfigReader, listSetInputNames, type RawConfigText } from './create-reader.ts';
import type { ConfigFile } from './file.ts';
import { checkOtherEnvironments } from './fleet/other-environments.ts';
import { listDeploymentEntries, parseGroupConfig } from './group.ts';
import { type CommandChoice, isControlCommand } from './inputs/commands.ts';
import { getInputDefinition, type InputChoice } from './inputs/inputs.ts';
import { type ParsedInputs, readAllInputs } from './parsed-inputs.ts';
import { type ConfigReader, readBooleanInput, readOptionalChoiceInput } from './reader/fields.ts';
import type { AdapterCatalog } from './release/routes.ts';
import { buildSkipAnalysisStep, withoutAnalysisInputs } from './release/skip-analysis.ts';
import { buildReleaseSpec } from './release-spec.ts';
import type { ConfigResult } from './result.ts';
import { redactConfigFindings } from './secrets/without-credentials.ts';
import { readRunSettings } from './settings.ts';

/**
 * Parses the inputs and config file into a spec, or returns every error, sorted by file, line and column. For `status`,
 * `pause`, `abort` and `sweep`, errors in inputs that the command does not use become warnings. Never throws.
 */
export const parseConfigToSpec = (text: RawConfigText, catalog: AdapterCatalog): ConfigResult => {
  const selectedResult = parseConfigForCurrentJob(text, catalog);
  const completeResult = text.isGroupMember
    ? selectedResult
    : withOtherEnvironmentIssues(selectedResult, text, catalog);
  const result = redactConfigFindings(completeResult, text);
  return { ...result, warnings: withoutAllowedWarnings(result.warnings, result.allow) };
};

/** Parses the configuration of the environment and service that this job selects. */
const parseConfigForCurrentJob = (text: RawConfigText, catalog: AdapterCatalog): ConfigResult => {
  const entries = listDeploymentEntries(text);
  if (entries.length < 2) return parseConfigForOneDeployment(text, catalog);
  return parseGroupConfig(text, entries, (memberText) => parseConfigForOneDeployment(memberText, catalog));
};

const parseConfigForOneDeployment = (rawConfig: RawConfigText, catalog: AdapterCatalog): ConfigResult => {
  const findings: CollectedFindings = { issues: [], warnings: [] };
  const reader = createConfigReader(rawConfig, findings);
  if (rawConfig.shadowedFile !== undefined)
    reader.warn(
      'config-file-shadowed',
      `\`${rawConfig.shadowedFile}\` is ignored, because \`${rawConfig.file?.path}\` also exists. Remove one of them`,
    );

  const command = readCommandInput(reader);
  const context: ParseContext = { rawConfig, catalog, reader, findings };
  if (command === null || command === 'migrate' || isControlCommand(command))
    return parseNonReleaseCommandConfig(command, context);
  return parseReleaseConfig(command, context);
};

/**
 * Reads the `command` input. An invalid value is reported and returns null, because falling back to the default, `run`,
 * would start a release.
 */
const readCommandInput = (reader: ConfigReader): InputChoice<'command'> | null => {
  if (reader.getInput('command') === null) return getInputDefinition('command').defaultValue;
  return readOptionalChoiceInput(reader, 'command');
};

interface ParseContext {
  readonly rawConfig: RawConfigText;
  readonly catalog: AdapterCatalog;
  readonly reader: ConfigReader;
  readonly findings: CollectedFindings;
}

/** Parses the configuration of `run`, `plan` or `rollback`. Any error rejects the release. */
const parseReleaseConfig = (command: Spec['command'], context: ParseContext): ConfigResult => {
  const { issues, warnings } = context.findings;
  let { reader } = context;
  if (command === 'rollback') reader = withIneffectiveMetricErrorsAsWarnings(reader, warnings);

  const isAnalysisSkipped = readBooleanInput(reader, 'skip-analysis');
  if (isAnalysisSkipped) reader = withoutAnalysisInputs(reader);
  if (isAnalysisSkipped && command !== 'rollback')
    reader.warn(
      'analysis-skipped',
      '`skip-analysis` is set, so the new version gets all traffic without canary analysis',
    );

  const inputs = readAllInputs(reader, context.catalog);
  const settings = readRunSettings(reader);
  const spec = buildReleaseSpec(reader, isAnalysisSkipped ? withSkipAnalysisStep(inputs) : inputs, command);

  const { allow } = inputs.clusterOptions;
  if (spec === null || issues.length > 0)
    return { kind: 'invalid', issues: sortByPosition(issues), settings, allow, warnings };
  return { kind: 'release', spec, settings, allow, warnings };
};

const withIneffectiveMetricErrorsAsWarnings = (reader: ConfigReader, warnings: Finding[]): ConfigReader => ({
  ...reader,
  reportIneffectiveGate: (rule, place, message) =>
    warnings.push(downgradeToWarning(createConfigFinding(rule, place, message))),
});

const withSkipAnalysisStep = (inputs: ParsedInputs): ParsedInputs => ({
  ...inputs,
  skipsAnalysis: true,
  policy: { ...inputs.policy, analysis: 'skipped' },
  steps: [buildSkipAnalysisStep(inputs.splitBy === 'replicas' || inputs.clusterOptions.promoteAt === 'last-step')],
});

/** Parses the configuration of a command that does not release. `requestedCommand` is null if `command` is invalid. */
const parseNonReleaseCommandConfig = (
  requestedCommand: ControlSpec['command'] | 'migrate' | null,
  { rawConfig, catalog, reader, findings: { issues, warnings } }: ParseContext,
): ConfigResult => {
  // `migrate` is parsed like `status`, because both only need a cluster and a namespace to read. An invalid `command`
  // is parsed like `status` too, so that format errors in the other inputs are still reported.
  const command = requestedCommand === null || requestedCommand === 'migrate' ? 'status' : requestedCommand;

  // `skip-analysis` has no effect on commands that do not release a version, but an invalid value is still reported.
  readBooleanInput(reader, 'skip-analysis');
  const inputs = readAllInputs(withoutReleaseWarnings(reader), catalog);
  const settings = readRunSettings(reader);
  const control = buildControlSpec(reader, inputs, command);

  const { allow } = inputs.clusterOptions;
  const sortedIssues = sortByPosition(issues);
  if (requestedCommand === null) return { kind: 'invalid', issues: sortedIssues, settings, allow, warnings };

  const sources = { inputNames: listSetInputNames(rawConfig), filePath: rawConfig.file?.path ?? null };
  const blockingIssues = selectErrorsThatBlockCommand(sortedIssues, command, reader, sources);
  if (blockingIssues.length > 0) return { kind: 'invalid', issues: blockingIssues, settings, allow, warnings };
  if (control === null) return { kind: 'invalid', issues: sortedIssues, settings, allow, warnings };

  const ignoredErrors = sortedIssues.map((issue) =>
    downgradeToWarning({ ...issue, message: `${issue.message} (ignored by \`${requestedCommand}\`)` }),
  );
  return { kind: 'control', control, settings, allow, warnings: [...warnings, ...ignoredErrors] };
};

/** Suppresses the findings that are only about a new release, for a command that acts on an existing rollout. */
const withoutReleaseWarnings = (reader: ConfigReader): ConfigReader => ({
  ...reader,
  warn: () => undefined,
  reportIneffectiveGate: () => undefined,
});

/** Adds the errors in the config file's other environments and services, which other jobs would hit later. */
const withOtherEnvironmentIssues = (
  result: ConfigResult,
  text: RawConfigText,
  catalog: AdapterCatalog,
): ConfigResult => {
  const hasExternalController = text.hasExternalController ?? false;
  const validatePartialConfig = (inputs: RawConfigText['inputs'], file: ConfigFile): readonly ConfigFinding[] =>
    listConfigErrors(
      parseConfigForCurrentJob({ inputs, unknownInputs: [], file, hasExternalController, isPartial: true }, catalog),
    );
  const knownIssues = listConfigErrors(result);
  const otherFindings = checkOtherEnvironments(
    text,
    { command: getParsedCommand(result), knownIssues },
    validatePartialConfig,
  );

  const warnings = [...result.warnings, ...otherFindings.warnings];
  if (otherFindings.issues.length === 0) return { ...result, warnings };
  const issues = sortByPosition([...knownIssues, ...otherFindings.issues]);
  return { kind: 'invalid', issues, settings: result.settings, allow: result.allow, warnings };
};

/**
 * Returns the command of a parsed configuration. An invalid configuration counts as `run`, so that its report also
 * lists the errors in the config file's other environments.
 */
const getParsedCommand = (result: ConfigResult): CommandChoice => {
  if (result.kind === 'release') return result.spec.command;
  if (result.kind === 'control') return result.control.command;
  return 'run';
};

/** Lists the errors of an invalid configuration. The list is empty for a valid one. */
export const listConfigErrors = (result: ConfigResult): readonly ConfigFinding[] =>
  result.kind === 'invalid' ? result.issues : [];

const sortByPosition = (issues: readonly ConfigFinding[]): readonly ConfigFinding[] =>
  issues.toSorted(({ position: a }, { position: b }) => {
    if (a.file !== b.file) return a.file < b.file ? -1 : 1;
    return (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0);
  });

/**
 * Postpones configuration errors until the cluster shows whether Flagger or Argo Rollouts runs the release, in which
 * case they do not apply. For example, `deployment` may name an Argo Rollout, or `until` may name a weight from the
 * controller's own steps.
 */
export const deferControllerDependentErrors = (
  rejection: Extract<ConfigResult, { kind: 'invalid' }>,
  controllerResult: ConfigResult,
): ConfigResult => {
  if (controllerResult.kind === 'control')
    return controllerResult.control.controller === 'none' ? rejection : controllerResult;
  if (controllerResult.kind !== 'release') return rejection;
  const { controllerSettings, controller } = controllerResult.spec;
  if (
    controllerSettings === undefined ||
    controller === 'none' ||
    (controllerSettings.overriddenInputs.length > 0 && !controllerSettings.hasExplicitKind)
  )
    return rejection;
  return {
    ...controllerResult,
    spec: {
      ...controllerResult.spec,
      controllerSettings: { ...controllerSettings, errorsWithoutController: rejection.issues },
    },
  };
};
