import { atInput } from '../../findings/position.ts';
import { CLUSTER_NAME_RULE, isClusterName, MOST_CLUSTERS } from '../../rollout/model/cluster-name.ts';
import type { Run } from '../../rollout/model/plan.ts';
import { choiceOf, type Reading, scalarOf, textOf } from '../text/fields.ts';
import { isDnsLabel, isDnsSubdomain } from '../text/names.ts';
import { pathProblem, variableIn } from '../text/path.ts';
import { linesOf, parseYaml, type ScalarTree, type Tree } from '../text/tree.ts';
import { quote, suggestion, unfilled } from '../text/words.ts';
import { MOST_SERVICES } from './services.ts';

export interface HistorySource {
  readonly owner: string;
  readonly repo: string;
  /** null: the default one. */
  readonly branch: string | null;
}

export interface PageSettings {
  /** Relative to the workspace. */
  readonly folder: string;
  /** null: the repository of the run. */
  readonly history: readonly HistorySource[] | null;
}

export interface FleetSettings extends Pick<Run, 'environment' | 'clusters' | 'services' | 'isRecorded'> {
  readonly page?: PageSettings;
}

/** Invalid values are reported and omitted. */
export const readFleet = (reading: Reading, cluster: string | null): FleetSettings => {
  const environment = readEnvironment(reading);
  const clusters = readClusters(reading, cluster);
  const services = readServices(reading, cluster);
  const page = readPage(reading);
  const isRecorded =
    choiceOf(reading, 'deployment-record', ['true', 'false'], 'false') === 'true' &&
    has(reading, 'environment', '`deployment-record` needs an environment name, such as `production`') &&
    textOf(reading, 'command') !== 'plan';
  return {
    ...(environment === null ? {} : { environment }),
    ...(clusters === null ? {} : { clusters }),
    ...(services === null ? {} : { services }),
    ...(isRecorded ? { isRecorded } : {}),
    ...(page === null ? {} : { page }),
  };
};

const has = (reading: Reading, name: string, why: string): boolean => {
  if (reading.given(name) === null)
    reading.report(atInput(name), `\`${name}\` is missing. ${why}. Set it in the workflow`, 'missing-input');
  return reading.given(name) !== null;
};

/** Of `logical_environment` in a deployment record: @octokit/openapi 23.0.2, orgs/create-artifact-deployment-record. */
const LONGEST_ENVIRONMENT = 128;

const readEnvironment = (reading: Reading): string | null => {
  const name = textOf(reading, 'environment');
  if (name === null) return null;
  const fits = name.length <= LONGEST_ENVIRONMENT && !/\p{C}/u.test(name);
  const expected = `Expected one name of at most ${LONGEST_ENVIRONMENT} characters`;
  if (!fits) reading.report(atInput('environment'), `Invalid environment ${quote(name)}. ${expected}`);
  const variable = fits ? unfilled(name) : null;
  if (variable !== null)
    reading.warn('environment-name-unexpanded', `\`environment\` is used literally, as ${quote(name)}. ${variable}`);
  return fits ? name : null;
};

/** Names, whether they are parted by commas, spaces or lines, or written as a list of JSON or YAML. */
export const namesIn = (tree: Tree): readonly string[] =>
  tree.kind === 'list' ? tree.items.flatMap(namesIn) : linesOf(tree).flatMap(({ text }) => wordsOf(text));

const wordsOf = (line: string): readonly string[] => line.split(/[\s,"'[\]]+/).filter((word) => !/^-?$/.test(word));

/** `toJSON(…)` of a matrix's list has a line for each name, and is one wave; a list of lists has one for each. */
const wavesIn = (tree: ScalarTree): readonly (readonly string[])[] => {
  const list = tree.text.trim().startsWith('[') ? parseYaml('clusters', tree.text, '').tree : null;
  if (list?.kind !== 'list') return linesOf(tree).map(({ text }) => wordsOf(text));
  return list.items.some(({ kind }) => kind === 'list') ? list.items.map(namesIn) : [namesIn(list)];
};

const listProblems = (names: readonly string[], cluster: string | null): readonly string[] => {
  if (names.length === 0) return ['`clusters` is empty. List names such as `eu-west, us-east`, with one line per wave'];
  if (names.length > MOST_CLUSTERS) return [`Too many clusters (${names.length}). The maximum is ${MOST_CLUSTERS}`];
  // Commit status names are case-insensitive.
  const lower = names.map((name) => name.toLowerCase());
  const wrong = names.flatMap((name, index) => {
    if (!isClusterName(name))
      return [`Invalid cluster name ${quote(name)}. ${unfilled(name) ?? `Use ${CLUSTER_NAME_RULE}`}`];
    return lower.indexOf(name.toLowerCase()) < index
      ? [`Cluster ${quote(name)} is listed twice. Each cluster belongs to one wave`]
      : [];
  });
  return wrong.length > 0 || cluster === null || names.includes(cluster)
    ? wrong
    : [`This job's \`cluster-name\`, ${quote(cluster)}, is not in \`clusters\`${suggestion(cluster, names)}`];
};

const readClusters = (reading: Reading, cluster: string | null): NonNullable<Run['clusters']> | null => {
  const tree = scalarOf(reading, 'clusters');
  if (tree === null) return null;
  const waves = wavesIn(tree).filter((wave) => wave.length > 0);
  const problems = [...listProblems(waves.flat(), cluster)];
  if (textOf(reading, 'commit-status') === 'false' && reading.given('page') === null)
    problems.push('`clusters` coordinates jobs through commit statuses. Remove `commit-status: false`');
  for (const problem of problems) reading.report(tree.place, problem);
  has(reading, 'cluster-name', "It identifies this job's entry in `clusters`");
  const isPlaced = has(reading, 'namespace', 'All `clusters` report under this name, even unreachable ones');
  return problems.length === 0 && cluster !== null && isPlaced ? waves : null;
};

/** `cart`, or `shop/cart`. */
const isServiceName = (name: string): boolean => {
  const [deployment = '', ...before] = name.split('/').reverse();
  return isDnsSubdomain(deployment) && before.length <= 1 && before.every(isDnsLabel);
};

const serviceProblems = (reading: Reading, names: readonly string[]): readonly string[] =>
  [
    names.length === 0 ? '`services` is empty. List Deployments such as `cart, checkout`' : null,
    names.length > MOST_SERVICES ? `Too many services (${names.length}). The maximum is ${MOST_SERVICES}` : null,
    ...names
      .filter((name) => !isServiceName(name))
      .slice(0, 1)
      .map(
        (name) => `Invalid service ${quote(name)}. ${unfilled(name) ?? 'Use `DEPLOYMENT` or `NAMESPACE/DEPLOYMENT`'}`,
      ),
    reading.given('clusters') === null
      ? null
      : '`services` cannot be combined with `clusters`. Keep `services` for one comment per cluster, or `clusters` for one per service',
    textOf(reading, 'commit-status') === 'false'
      ? '`services` coordinates jobs through commit statuses. Remove `commit-status: false`'
      : null,
  ].filter((problem) => problem !== null);

/** As `namespace/deployment`. */
const readServices = (reading: Reading, cluster: string | null): readonly string[] | null => {
  const tree = scalarOf(reading, 'services');
  if (tree === null) return null;
  const names = namesIn(tree);
  const problems = [...serviceProblems(reading, names)];
  has(reading, 'cluster-name', 'It keeps the rows of `services` apart from those of other clusters');
  has(reading, 'namespace', 'All `services` report under their namespace, even if the cluster is unreachable');
  const namespace = textOf(reading, 'namespace') ?? '';
  const all = [...new Set(names.map((name) => (name.includes('/') ? name : `${namespace}/${name}`)))];
  const own = textOf(reading, 'deployment')?.replace(/^[^/]*\//, '');
  const isPlaced = isDnsLabel(namespace) && cluster !== null;
  if (isPlaced && problems.length === 0 && own !== undefined && !all.includes(`${namespace}/${own}`))
    problems.push(
      `This job's Deployment, ${quote(`${namespace}/${own}`)}, is not in \`services\`${suggestion(own, names)}`,
    );
  for (const problem of problems) reading.report(tree.place, problem);
  return isPlaced && problems.length === 0 ? all : null;
};

const readPage = (reading: Reading): PageSettings | null => {
  const folder = textOf(reading, 'page');
  const history = readHistory(reading);
  if (history !== null) has(reading, 'page', '`page-history` only applies to the status page');
  if (folder === null) return null;
  const hint = /\.html?$|^(?:true|false)$/i.test(folder)
    ? `${quote(folder)} does not look like a folder`
    : variableIn(folder);
  if (hint !== null)
    reading.warn('page-folder-suspect', `\`page\` is used as a folder name, such as \`site\`. ${hint}`);
  const problems = [
    textOf(reading, 'command') === 'status' ? null : '`page` requires `command: status`. Move it to a separate step',
    pathProblem(folder, 'the status page folder'),
    reading.given('cluster-name') === null ? 'The status page needs a name for this cluster. Add `cluster-name`' : null,
  ].filter((problem) => problem !== null);
  for (const problem of problems) reading.report(atInput('page'), problem);
  return problems.length === 0 ? { folder, history } : null;
};

const readHistory = (reading: Reading): PageSettings['history'] => {
  const tree = scalarOf(reading, 'page-history');
  if (tree === null) return null;
  if (/^(?:off|false|none)$/i.test(tree.text.trim())) return [];
  return [...new Set(namesIn(tree))].flatMap((name) => {
    const [, owner, repo, branch = null] = /^([\w-]+)\/(\.?[\w-][\w.-]*)(?:@(\S+))?$/.exec(name) ?? [];
    if (owner !== undefined && repo !== undefined) return [{ owner, repo, branch }];
    reading.report(tree.place, `Invalid repository ${quote(name)}. Use \`acme/cart\` or \`acme/cart@BRANCH\``);
    return [];
  });
};
