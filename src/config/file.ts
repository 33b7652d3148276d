import { type ConfigFinding, createConfigFinding } from '../base/findings/position.ts';
import { findPasteMistake } from '../base/kube/manifests/syntax-errors.ts';
import {
  applyOverrides,
  checkEnvironmentsShape,
  ENVIRONMENTS_KEY,
  type EnvironmentOverrides,
  isSameEnvironmentName,
  readEnvironmentOverrides,
  selectEnvironment,
} from './fleet/environments.ts';
import {
  checkServiceSelection,
  isSameDeploymentName,
  readServicesSection,
  SERVICES_KEY,
  type ServiceOverrides,
} from './fleet/services.ts';
import { parseNameList } from './fleet/settings.ts';
import { CONTROLLER_SYNTAX_MESSAGE, hasControllerResource } from './hints/controller-syntax.ts';
import { FILE_KEY_NAMES } from './inputs/config-file-shape.ts';
import { findInputDefinition, INPUT_NAMES, type InputTexts } from './inputs/inputs.ts';
import { hasUrlCredentials } from './providers/prometheus-address.ts';
import { type ReportIssue, reportIssuesTo } from './text/reporter.ts';
import {
  createInputTree,
  findMapEntry,
  type MapTree,
  type ParsedYaml,
  parseYaml,
  type SourcePosition,
  toPasteFinding,
  type YamlMapEntry,
} from './text/tree.ts';
import {
  findClosestName,
  formatBacktickList,
  quoteUserValue,
  suggestClosestName,
  suggestInputName,
} from './text/words.ts';

export interface ConfigFile {
  /** The config file's path relative to the workspace, which is the form that GitHub annotations need. */
  readonly path: string;
  readonly text: string;
  /**
   * The already parsed YAML. Set when the file is validated once for each service and environment, to avoid parsing it
   * again.
   */
  readonly parsedYaml?: ParsedYaml;
}

export interface ConfigFileResult {
  /**
   * The config file's content after its overrides are applied. Null if the file is not a valid YAML map of inputs,
   * lacks the requested environment, or has `services` of which none is selected.
   */
  readonly tree: MapTree | null;
  readonly issues: readonly ConfigFinding[];
  readonly environments?: readonly EnvironmentOverrides[];
  readonly services?: readonly ServiceOverrides[];
  readonly selectedService?: ServiceOverrides | undefined;
}

const CREDENTIAL_KEY = /token|password|passwd|secret|credential|authorization|bearer|api-?key|private-?key|headers?$/i;

/**
 * Parses the config file, and applies the overrides for the environment and service that the inputs select. Keys that
 * the file may not set are reported as errors.
 */
export const parseConfigFile = (
  file: ConfigFile,
  inputs: InputTexts = {},
  isServiceOptional = false,
): ConfigFileResult => {
  const { tree, issues } = file.parsedYaml ?? parseYaml(file.path, file.text, '');
  const start: SourcePosition = { file: file.path, line: 1, column: 1, path: '' };
  const isManifest = tree === null || (tree.kind === 'map' && findMapEntry(tree, 'apiVersion') !== null);
  if (isManifest && hasControllerResource(file.text))
    return { tree: null, issues: [createConfigFinding('invalid-config-file', start, CONTROLLER_SYNTAX_MESSAGE)] };
  const emptyMap: MapTree = { kind: 'map', entries: [], place: start };
  if (tree === null) return { tree: issues.length > 0 ? null : emptyMap, issues };
  if (tree.kind !== 'map') {
    const isBlank = tree.kind === 'scalar' && tree.text.trim() === '';
    if (isBlank) return { tree: emptyMap, issues };
    const pasted = findPasteMistake(file.text, 1);
    if (pasted !== null) return { tree: null, issues: [toPasteFinding(file.path, '', pasted)] };
    const message = 'The config file must be a map of input names to values, such as `deployment: checkout`';
    return { tree: null, issues: [...issues, createConfigFinding('invalid-config-file', tree.place, message)] };
  }
  const fileTypeProblem = findWrongFileTypeProblem(tree);
  if (fileTypeProblem !== null)
    return { tree: null, issues: [...issues, createConfigFinding('invalid-config-file', tree.place, fileTypeProblem)] };
  const result = mergeConfigLayers(tree, file.text, inputs, isServiceOptional);
  return { ...result, issues: [...issues, ...result.issues] };
};

/** Returns the `environment` input, or the empty string if it is unset. */
export const getRequestedEnvironment = (inputs: InputTexts): string => inputs.environment?.trim() ?? '';

const getRequestedDeployment = (inputs: InputTexts, defaults: readonly YamlMapEntry[]): string => {
  const fileValue = defaults.find(({ key }) => key === 'deployment')?.value;
  return inputs.deployment?.trim() || (fileValue?.kind === 'scalar' ? fileValue.text.trim() : '');
};

const isRunOrPlanCommand = (inputs: InputTexts): boolean => ['run', 'plan', ''].includes(inputs.command?.trim() ?? '');

/**
 * Merges the layers of the config file. Each overrides the one before: the top level, its environment, the service, and
 * the service's environment.
 */
const mergeConfigLayers = (
  tree: MapTree,
  text: string,
  inputs: InputTexts,
  isServiceOptional: boolean,
): ConfigFileResult => {
  const topLevel = tree.entries.filter(({ key }) => key !== ENVIRONMENTS_KEY && key !== SERVICES_KEY);
  const issues: ConfigFinding[] = [];
  const report = reportIssuesTo(issues);

  checkEnvironmentsShape(tree, report);
  const environments = readEnvironmentOverrides(tree);
  const environmentName = getRequestedEnvironment(inputs);
  const selectedEntries = selectEnvironment(tree, environmentName, report);
  const environmentLayer = selectedEntries ?? [];
  let entries = applyOverrides(topLevel, environmentLayer, text);

  const environmentNames = environments.map(({ name }) => name);
  const services = readServicesSection(tree, environmentNames, report);
  const deployment = getRequestedDeployment(inputs, entries);
  const issueCount = issues.length;
  if (!isServiceOptional) checkServiceSelection(services, deployment, isRunOrPlanCommand(inputs), report);
  const isDeploymentMissing = deployment === '' && issues.length > issueCount;
  const selectedService = services.all.find(({ name }) => isSameDeploymentName(name, deployment));
  const serviceLayer = selectedService?.entries ?? [];
  const serviceEnvironmentLayer =
    selectedService?.environments.find(({ name }) => isSameEnvironmentName(name, environmentName))?.entries ?? [];
  entries = applyOverrides(entries, serviceLayer, text);
  entries = applyOverrides(entries, serviceEnvironmentLayer, text);

  const allowedKeys = parseAllowedConfigKeys(inputs['config-keys'] ?? '', report);
  const writtenEntries = [...topLevel, ...environmentLayer, ...serviceLayer, ...serviceEnvironmentLayer];
  checkConfigKeys(writtenEntries, allowedKeys, report);
  checkCommittedCredentials(writtenEntries, report);
  const isSelectionInvalid = selectedEntries === null || isDeploymentMissing;
  return {
    tree: isSelectionInvalid ? null : { ...tree, entries: entries.filter(({ key }) => allowedKeys.includes(key)) },
    issues,
    environments,
    services: services.all,
    selectedService,
  };
};

const checkConfigKeys = (
  writtenEntries: readonly YamlMapEntry[],
  allowedKeys: readonly string[],
  report: ReportIssue,
): void => {
  for (const entry of writtenEntries) {
    const keyProblem = findMisplacedSectionProblem(entry) ?? findInvalidKeyProblem(entry);
    if (keyProblem !== null) report('invalid-config-key', entry.place, keyProblem);
    else if (!allowedKeys.includes(entry.key))
      report('config-key-fixed', entry.place, describeDisallowedKey(entry.key, allowedKeys));
  }
};

const findMisplacedSectionProblem = ({ key, value }: YamlMapEntry): string | null => {
  if (key === ENVIRONMENTS_KEY)
    return '`environments` cannot be nested. Use `<<: *anchor` to share keys between environments';
  if (key === SERVICES_KEY)
    return '`services` must be a top-level key. For one service in one environment, use `services.NAME.environments`';
  if (value.kind !== 'map') return null;
  const isEnvironments = /^envs?$/.test(key) || findClosestName(key, [ENVIRONMENTS_KEY]) !== null;
  const isServices = /^(?:apps|deployments)$/.test(key) || findClosestName(key, [SERVICES_KEY]) !== null;
  if (!isEnvironments && !isServices) return null;
  const problem = findInputDefinition(key)?.inConfigFile
    ? `${quoteUserValue(key)} cannot be a map`
    : `Unknown key ${quoteUserValue(key)}`;
  return `${problem}. Did you mean \`${isEnvironments ? ENVIRONMENTS_KEY : SERVICES_KEY}\`?`;
};

const describeDisallowedKey = (key: string, allowedKeys: readonly string[]): string =>
  `\`${key}\` cannot be set here. The workflow's \`config-keys\` allows ${formatBacktickList(allowedKeys) || 'nothing'} in this file. Remove the key`;

/**
 * Detects that the config file is really a manifest, a workflow or a `with:` block, to report one error instead of one
 * for each key.
 */
const findWrongFileTypeProblem = ({ entries }: MapTree): string | null => {
  const keys = entries.map(({ key }) => key);
  if (keys.includes('apiVersion') && keys.includes('kind'))
    return 'This is a Kubernetes manifest. The config file takes input names as keys, such as `deployment: checkout`. Pass a Deployment as `manifest`';
  if (keys.includes('jobs') && keys.includes('on'))
    return 'This is a workflow, which belongs in `.github/workflows/`. The config file takes input names as keys, such as `deployment: checkout`';
  return keys.length === 1 && ['with', 'inputs'].includes(keys[0] ?? '')
    ? `Inputs must be top-level keys in the config file. Remove \`${keys[0]}:\` and unindent its contents`
    : null;
};

/**
 * Credentials in the config file are reported even if an input overrides the key, because the value is committed to the
 * repository.
 */
const checkCommittedCredentials = (entries: readonly YamlMapEntry[], report: ReportIssue): void => {
  const message =
    'URLs in the config file must not contain credentials. Pass the URL or `prometheus-headers` as an input, from a secret';
  for (const { key, value } of entries)
    if (key === 'prometheus' && value.kind === 'scalar' && hasUrlCredentials(value.text))
      report('credentials-in-config-file', value.place, message);
};

const findInvalidKeyProblem = (entry: YamlMapEntry): string | null => {
  const definition = findInputDefinition(entry.key);
  if (definition === null) {
    if (CREDENTIAL_KEY.test(entry.key))
      return `${quoteUserValue(entry.key)} is not allowed in the config file. Pass credentials as inputs, from secrets`;
    return `Unknown key ${quoteUserValue(entry.key)}${suggestInputName(entry.key, listKeysToSuggest(entry.key))}`;
  }
  if (!definition.inConfigFile) {
    const advice = definition.secret ? '. Pass credentials as inputs, from secrets' : '. Set it as an input or flag';
    return `\`${entry.key}\` is not allowed in the config file${advice}`;
  }
  return null;
};

/**
 * Lists the names to suggest for an unknown config file key. If the key differs from an input only in case or
 * underscores, even inputs that the file may not set are included. After correcting the key, the user then learns why
 * it is not allowed there.
 */
const listKeysToSuggest = (key: string): readonly string[] =>
  INPUT_NAMES.some((name) => name.toLowerCase() === key.toLowerCase().replaceAll('_', '-'))
    ? INPUT_NAMES
    : FILE_KEY_NAMES;

/**
 * Returns the config file keys that the `config-keys` input allows. It is an allowlist, so that inputs added in later
 * versions cannot bypass a platform team's restrictions.
 */
const parseAllowedConfigKeys = (text: string, report: ReportIssue): readonly string[] => {
  if (['', 'all'].includes(text.trim())) return FILE_KEY_NAMES;
  const tree = createInputTree('config-keys', text);
  const names = parseNameList(tree).filter((name) => !['none', ENVIRONMENTS_KEY, SERVICES_KEY].includes(name));
  for (const name of names) {
    if (FILE_KEY_NAMES.includes(name)) continue;
    const message = `Unknown config file key ${quoteUserValue(name)}${suggestClosestName(name, FILE_KEY_NAMES)}`;
    report('invalid-config-key', tree.place, message);
  }
  return names.filter((name) => FILE_KEY_NAMES.includes(name));
};
