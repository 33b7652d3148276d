import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { type ConfigFinding, downgradeToWarning } from '../../base/findings/position.ts';
import { type ConfigFile, type ConfigFileResult, getRequestedEnvironment, parseConfigFile } from '../file.ts';
import { type CommandChoice, isControlCommand } from '../inputs/commands.ts';
import type { InputTexts } from '../inputs/inputs.ts';
import { parseYaml, type YamlMapEntry } from '../text/tree.ts';
import { formatBacktickList, quoteUserValue } from '../text/words.ts';
import { ENVIRONMENTS_KEY, isKeyOverridden, isSameEnvironmentName } from './environments.ts';
import { SERVICES_KEY } from './services.ts';

type Inputs = Readonly<Record<string, string>>;

interface RawConfig {
  readonly inputs: Inputs;
  readonly file: ConfigFile | null;
}

/**
 * Returns the config file's errors for these inputs. Missing inputs are not errors, because another job may set them.
 */
type PartialConfigValidator = (inputs: Inputs, file: ConfigFile) => readonly ConfigFinding[];

const hasIssueAtSamePosition = (issue: ConfigFinding, issues: readonly ConfigFinding[]): boolean =>
  issues.some(({ where }) => where === issue.where);

/** One combination of service and environment, as another job would select it from the config file. */
interface ConfigVariant {
  readonly selectingInputs: InputTexts;
  readonly overrides: readonly YamlMapEntry[];
  /**
   * Names the service and environment where they differ from this job's. It is empty for this job's own combination.
   */
  readonly label: string;
}

/**
 * Lists every combination of service and environment in the config file. This job's environment comes first, so that an
 * error that occurs in every environment is reported without an environment name.
 */
const listServiceEnvironmentCombinations = (
  { environments = [], services = [], selectedService: currentService }: ConfigFileResult,
  inputs: InputTexts,
): readonly ConfigVariant[] => {
  const currentEnvironment = getRequestedEnvironment(inputs);
  const names = [
    currentEnvironment,
    ...environments.map(({ name }) => name).filter((name) => !isSameEnvironmentName(name, currentEnvironment)),
  ];
  const orderedServices =
    currentService === undefined
      ? services
      : [currentService, ...services.filter((service) => service !== currentService)];
  const variants: ConfigVariant[] = [];
  for (const environment of names) {
    for (const service of orderedServices.length === 0 ? [undefined] : orderedServices) {
      const selectingInputs: { environment: string; deployment?: string } = { environment };
      const layers = [...environments, ...(service?.environments ?? [])].filter(({ name }) =>
        isSameEnvironmentName(name, environment),
      );
      const labels: string[] = [];
      if (service !== undefined && service !== currentService) {
        selectingInputs.deployment = service.name;
        layers.push(service);
        labels.push(`service ${quoteUserValue(service.name)}`);
      } else if (service !== undefined) selectingInputs.deployment = inputs.deployment || service.name;
      if (environment !== currentEnvironment) labels.push(`environment ${quoteUserValue(environment)}`);
      variants.push({ selectingInputs, overrides: layers.flatMap(({ entries }) => entries), label: labels.join(', ') });
    }
  }
  return variants;
};

/**
 * Validates the config file for another service or environment. An error counts only if it occurs both with and without
 * this job's inputs, because the other job may set different inputs. Errors in `manifest` are ignored, because that job
 * may generate the file.
 */
const checkConfigForServiceEnvironment = (
  { selectingInputs, overrides }: ConfigVariant,
  inputs: InputTexts,
  file: ConfigFile,
  validate: PartialConfigValidator,
): readonly ConfigFinding[] => {
  const variantInputs = { command: 'plan', ...selectingInputs, 'config-keys': inputs['config-keys'] ?? '' };
  const fileOnlyIssues = validate(variantInputs, file).filter(
    ({ position }) => position.file === file.path && position.path !== 'manifest',
  );
  if (fileOnlyIssues.length === 0) return [];
  const keys = overrides.map(({ key }) => key);
  const keptInputs = Object.entries(inputs).filter(([key]) => !isKeyOverridden(key, keys));
  const issuesWithInputs = validate({ ...Object.fromEntries(keptInputs), ...variantInputs }, file);
  return fileOnlyIssues.filter((issue) => hasIssueAtSamePosition(issue, issuesWithInputs));
};

/**
 * Finds errors in the config file's other environments and services, excluding those in `knownIssues`. They block `run`
 * and `plan`, and are only warnings for other commands.
 */
export const checkOtherEnvironments = (
  { inputs, file: rawFile }: RawConfig,
  { command, knownIssues }: { readonly command: CommandChoice; readonly knownIssues: readonly ConfigFinding[] },
  validate: PartialConfigValidator,
): { readonly issues: readonly ConfigFinding[]; readonly warnings: readonly Finding[] } => {
  if (rawFile === null || ![ENVIRONMENTS_KEY, SERVICES_KEY].some((key) => rawFile.text.includes(key)))
    return { issues: [], warnings: [] };
  const file = { ...rawFile, parsedYaml: parseYaml(rawFile.path, rawFile.text, '') };
  const fileResult = parseConfigFile(file, inputs);
  const [environments, currentEnvironment] = [fileResult.environments ?? [], getRequestedEnvironment(inputs)];
  const issues: ConfigFinding[] = [];
  for (const variant of listServiceEnvironmentCombinations(fileResult, inputs).filter(({ label }) => label !== '')) {
    const newIssues = checkConfigForServiceEnvironment(variant, inputs, file, validate).filter(
      (issue) => !hasIssueAtSamePosition(issue, [...knownIssues, ...issues]),
    );
    issues.push(...newIssues.map((issue) => ({ ...issue, message: `In ${variant.label}: ${issue.message}` })));
  }
  const warnings: Finding[] = [];
  if (currentEnvironment === '' && environments.length > 0 && !isControlCommand(command)) {
    const names = formatBacktickList(environments.map(({ name }) => name));
    const message = `\`environment\` is not set, so the config file's overrides for ${names} do not apply`;
    warnings.push(createFinding('environment-not-chosen', { where: 'environment', message }));
  }
  if (command === 'run' || command === 'plan') return { issues, warnings };
  return { issues: [], warnings: [...warnings, ...issues.map(downgradeToWarning)] };
};
