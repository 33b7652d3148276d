import { CLUSTER_NAME_RULE, isClusterName, MAX_CLUSTERS } from '../../base/model/cluster-name.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { InputName } from '../inputs/inputs.ts';
import { type ConfigReader, getScalarInput, locateInput, readBooleanInput, readTextInput } from '../reader/fields.ts';
import { isDnsLabel, isDnsSubdomain } from '../text/names.ts';
import { findPathVariableProblem, findWorkspacePathProblem } from '../text/path.ts';
import { parseYaml, type ScalarTree, splitIntoLines, splitOnCommasAndLines, type Tree } from '../text/tree.ts';
import { describeUnexpandedVariable, quoteUserValue, suggestClosestName } from '../text/words.ts';
import { MAX_MONOREPO_SERVICES } from './services.ts';

export interface HistorySource {
  readonly owner: string;
  readonly repo: string;
  /** The branch to read, or null for the repository's default branch. */
  readonly branch: string | null;
}

export interface PageSettings {
  /** The status page's output folder, relative to the workspace. */
  readonly folder: string;
  /**
   * The repositories whose release history the status page shows. Null means the repository of the current workflow
   * run.
   */
  readonly history: readonly HistorySource[] | null;
}

export interface FleetSettings extends Pick<RunInfo, 'environment' | 'clusters' | 'services' | 'recordsDeployment'> {
  readonly page?: PageSettings;
}

/**
 * Reads the inputs for environments, multiple clusters, monorepos and the status page. Invalid values are reported and
 * omitted.
 */
export const readEnvironmentAndMultiClusterInputs = (reader: ConfigReader, cluster: string | null): FleetSettings => {
  const environment = readEnvironmentName(reader);
  const clusters = readClustersInput(reader, cluster);
  const services = readServicesInput(reader, cluster);
  const page = readStatusPageSettings(reader);
  const recordsDeployment = readDeploymentRecordInput(reader);
  return {
    ...(environment === null ? {} : { environment }),
    ...(clusters === null ? {} : { clusters }),
    ...(services === null ? {} : { services }),
    ...(recordsDeployment ? { recordsDeployment } : {}),
    ...(page === null ? {} : { page }),
  };
};

/**
 * Returns true if `deployment-record` is enabled and `environment` is set, so that the release gets a deployment record
 * in GitHub. Returns false for `plan`.
 */
const readDeploymentRecordInput = (reader: ConfigReader): boolean => {
  if (!readBooleanInput(reader, 'deployment-record')) return false;
  const hasEnvironment = requireRelatedInput(
    reader,
    'environment',
    '`deployment-record` needs an environment name, such as `production`',
  );
  return hasEnvironment && readTextInput(reader, 'command') !== 'plan';
};

/** Reports an error if the input `name`, which another input depends on, is unset. Returns true if it is set. */
const requireRelatedInput = (reader: ConfigReader, name: InputName, reason: string): boolean => {
  if (reader.getInput(name) === null)
    reader.report(
      locateInput(reader, name),
      `\`${name}\` is missing. ${reason}. Set it as an input or flag`,
      'missing-input',
    );
  return reader.getInput(name) !== null;
};

/**
 * GitHub's length limit for `logical_environment` in a deployment record. Source: @octokit/openapi 23.0.2,
 * orgs/create-artifact-deployment-record.
 */
const MAX_ENVIRONMENT_NAME_LENGTH = 128;

const readEnvironmentName = (reader: ConfigReader): string | null => {
  const name = readTextInput(reader, 'environment');
  if (name === null) return null;
  if (name.length > MAX_ENVIRONMENT_NAME_LENGTH || /\p{C}/u.test(name)) {
    reader.report(
      locateInput(reader, 'environment'),
      `Invalid environment ${quoteUserValue(name)}. Expected one name of at most ${MAX_ENVIRONMENT_NAME_LENGTH} characters`,
    );
    return null;
  }
  const variableHint = describeUnexpandedVariable(name);
  if (variableHint !== null)
    reader.warn(
      'environment-name-unexpanded',
      `\`environment\` is used literally, as ${quoteUserValue(name)}. ${variableHint}`,
    );
  return name;
};

/** Parses names that are separated by commas or newlines. */
export const parseNameList = (tree: Tree): readonly string[] => splitOnCommasAndLines(tree).map(({ text }) => text);

/** Splits the `clusters` input into waves, one for each line. The clusters of a wave are released together. */
const parseClusterWaves = (tree: ScalarTree): readonly (readonly string[])[] =>
  splitIntoLines(tree).map(({ text }) => parseNameList({ ...tree, text }));

const listClusterProblems = (names: readonly string[], cluster: string | null): readonly string[] => {
  if (names.length === 0) return ['`clusters` is empty. List names such as `eu-west, us-east`, with one line per wave'];
  if (names.length > MAX_CLUSTERS) return [`Too many clusters (${names.length}). The maximum is ${MAX_CLUSTERS}`];
  // Cluster names are compared in lowercase, because commit status names are case-insensitive.
  const lowerCaseNames = names.map((name) => name.toLowerCase());
  const problems: string[] = [];
  for (const [index, name] of names.entries()) {
    if (!isClusterName(name)) {
      const advice = describeUnexpandedVariable(name) ?? `Use ${CLUSTER_NAME_RULE}`;
      problems.push(`Invalid cluster name ${quoteUserValue(name)}. ${advice}`);
    } else if (lowerCaseNames.indexOf(name.toLowerCase()) < index)
      problems.push(`Cluster ${quoteUserValue(name)} is listed twice. Each cluster belongs to one wave`);
  }
  if (problems.length === 0 && cluster !== null && !names.includes(cluster))
    problems.push(
      `This run's \`cluster-name\`, ${quoteUserValue(cluster)}, is not in \`clusters\`${suggestClosestName(cluster, names)}`,
    );
  return problems;
};

const readClustersInput = (reader: ConfigReader, cluster: string | null): NonNullable<RunInfo['clusters']> | null => {
  const tree = getScalarInput(reader, 'clusters');
  if (tree === null) return null;
  const waves = parseClusterWaves(tree).filter((wave) => wave.length > 0);
  const problems = [...listClusterProblems(waves.flat(), cluster)];
  if (readTextInput(reader, 'commit-status') === 'false' && reader.getInput('page') === null)
    problems.push('`clusters` coordinates jobs through commit statuses. Remove `commit-status: false`');
  for (const problem of problems) reader.report(tree.place, problem);
  requireRelatedInput(reader, 'cluster-name', "It identifies this run's entry in `clusters`");
  const hasLocation = requireRelatedInput(
    reader,
    'namespace',
    'All `clusters` report under this name, even unreachable ones',
  );
  return problems.length === 0 && cluster !== null && hasLocation ? waves : null;
};

/** Accepts a Deployment name with an optional namespace, such as `cart` or `shop/cart`. */
const isNamespacedDeploymentName = (name: string): boolean => {
  const [deployment = '', ...namespaceParts] = name.split('/').reverse();
  return isDnsSubdomain(deployment) && namespaceParts.length <= 1 && namespaceParts.every(isDnsLabel);
};

const listServicesInputProblems = (reader: ConfigReader, names: readonly string[]): readonly string[] => {
  const problems: string[] = [];
  if (names.length === 0) problems.push('`services` is empty. List Deployments such as `cart, checkout`');
  if (names.length > MAX_MONOREPO_SERVICES)
    problems.push(`Too many services (${names.length}). The maximum is ${MAX_MONOREPO_SERVICES}`);
  const invalidName = names.find((name) => !isNamespacedDeploymentName(name));
  if (invalidName !== undefined) {
    const advice = describeUnexpandedVariable(invalidName) ?? 'Use `DEPLOYMENT` or `NAMESPACE/DEPLOYMENT`';
    problems.push(`Invalid service ${quoteUserValue(invalidName)}. ${advice}`);
  }
  if (reader.getInput('clusters') !== null)
    problems.push(
      '`services` cannot be combined with `clusters`. Keep `services` for one comment per cluster, or `clusters` for one per service',
    );
  if (readTextInput(reader, 'commit-status') === 'false')
    problems.push('`services` coordinates jobs through commit statuses. Remove `commit-status: false`');
  return problems;
};

/** Returns the entries of the `services` input as `namespace/deployment`, or null if the input is unset or invalid. */
const readServicesInput = (reader: ConfigReader, cluster: string | null): readonly string[] | null => {
  const tree = getScalarInput(reader, 'services');
  if (tree === null) return null;
  const jsonList = tree.text.trim().startsWith('[') ? parseYaml('services', tree.text, '').tree : null;
  const names = parseNameList(jsonList ?? tree);
  const problems = [...listServicesInputProblems(reader, names)];
  requireRelatedInput(reader, 'cluster-name', 'It keeps the rows of `services` apart from those of other clusters');
  requireRelatedInput(
    reader,
    'namespace',
    'All `services` report under their namespace, even if the cluster is unreachable',
  );
  const namespace = readTextInput(reader, 'namespace') ?? '';
  const qualifiedNames = [...new Set(names.map((name) => (name.includes('/') ? name : `${namespace}/${name}`)))];
  const currentDeployment = readTextInput(reader, 'deployment')?.replace(/^[^/]*\//, '');
  const hasLocation = isDnsLabel(namespace) && cluster !== null;
  if (
    hasLocation &&
    problems.length === 0 &&
    currentDeployment !== undefined &&
    !qualifiedNames.includes(`${namespace}/${currentDeployment}`)
  )
    problems.push(
      `This run's Deployment, ${quoteUserValue(`${namespace}/${currentDeployment}`)}, is not in \`services\`${suggestClosestName(currentDeployment, names)}`,
    );
  for (const problem of problems) reader.report(tree.place, problem);
  return hasLocation && problems.length === 0 ? qualifiedNames : null;
};

const readStatusPageSettings = (reader: ConfigReader): PageSettings | null => {
  const folder = readTextInput(reader, 'page');
  const history = readPageHistoryInput(reader);
  if (history !== null) requireRelatedInput(reader, 'page', '`page-history` only applies to the status page');
  if (folder === null) return null;
  const hint = /\.html?$|^(?:true|false)$/i.test(folder)
    ? `${quoteUserValue(folder)} does not look like a folder`
    : findPathVariableProblem(folder);
  if (hint !== null) reader.warn('page-folder-suspect', `\`page\` is used as a folder name, such as \`site\`. ${hint}`);
  const problems: string[] = [];
  if (readTextInput(reader, 'command') !== 'status')
    problems.push('`page` requires the `status` command. Run that separately');
  const pathProblem = findWorkspacePathProblem(folder, 'the status page folder');
  if (pathProblem !== null) problems.push(pathProblem);
  if (reader.getInput('cluster-name') === null)
    problems.push('The status page needs a name for this cluster. Add `cluster-name`');
  for (const problem of problems) reader.report(locateInput(reader, 'page'), problem);
  return problems.length === 0 ? { folder, history } : null;
};

const readPageHistoryInput = (reader: ConfigReader): PageSettings['history'] => {
  const tree = getScalarInput(reader, 'page-history');
  if (tree === null) return null;
  if (tree.text.trim() === 'off') return [];
  const sources: HistorySource[] = [];
  for (const name of new Set(parseNameList(tree))) {
    const [, owner, repo, branch = null] = /^([\w-]+)\/(\.?[\w-][\w.-]*)(?:@(\S+))?$/.exec(name) ?? [];
    if (owner !== undefined && repo !== undefined) sources.push({ owner, repo, branch });
    else
      reader.report(
        tree.place,
        `Invalid repository ${quoteUserValue(name)}. Use \`acme/cart\`, \`acme/cart@BRANCH\` or \`off\``,
      );
  }
  return sources;
};
