// Finds the chart of a Helm release. Helm stores the chart's name and version, but not where it came from.
import { existsSync } from 'node:fs';
import { isAbsolute, posix, relative, resolve, sep } from 'node:path';
import { asArray, asRecord, asString } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { type HelmContext, parseHelmJsonOutput, runHelm } from '../../../releases/whole-release/helm.ts';
import type { CliContext } from '../subcommand.ts';
import { readYamlMap } from '../workflow-steps.ts';
import { promptForChoice, promptForText } from './choose.ts';
import type { StopReason } from './shared.ts';

export interface ChartIdentity {
  readonly name: string;
  readonly version: string;
}

/** Returns null if Helm fails. */
export const readHelmJson = async (helm: HelmContext, words: readonly string[]): Promise<unknown> => {
  const result = await runHelm(helm, helm.tools, [...words, '--output=json']);
  return result.kind === 'succeeded' ? parseHelmJsonOutput(result.stdout) : null;
};

/** Converts a path from the command line. Returns null if a checkout of the repository would not have it. */
export const toRepositoryPath = (workspace: string, shellPath: string): string | null => {
  const path = relative(workspace, resolve(shellPath));
  if (!existsSync(shellPath) || path.split(sep)[0] === '..' || isAbsolute(path)) return null;
  return path.replaceAll(sep, '/') || '.';
};

const buildLocalChartArguments = (workspace: string, folder: string): readonly string[] => {
  const dependencies = asArray(readYamlMap(workspace, `${folder}/Chart.yaml`, 'failsafe')['dependencies']);
  const words = [folder === '.' ? folder : `./${folder}`];
  if (dependencies.some((dependency) => asRecord(dependency)['repository'])) words.push('--dependency-update');
  return words;
};

/** A runner does not have the user's `helm repo add`, so an alias is replaced with its URL. */
const resolveChartReference = async (
  { workspace }: CliContext,
  helm: HelmContext,
  { name, version }: ChartIdentity,
  reference: string,
): Promise<Result<readonly string[], string>> => {
  if (reference.startsWith('oci://'))
    return ok(/[:@][^/]*$/.test(reference) ? [reference] : [reference, '--version', version]);
  if (/^https?:\/\//.test(reference))
    return ok(reference.endsWith('.tgz') ? [reference] : [name, '--repo', reference, '--version', version]);
  const folder = toRepositoryPath(workspace, reference);
  if (folder !== null) return ok(buildLocalChartArguments(workspace, folder));
  const [alias, chart = name] = reference.split('/');
  const repositories = asArray(await readHelmJson(helm, ['repo', 'list'])).map(asRecord);
  const url = asString(repositories.find((repository) => repository['name'] === alias)?.['url']);
  if (url !== null) return ok([chart, '--repo', url, '--version', version]);
  return problem(
    'The chart is neither a path in this repository nor in `helm repo list`. Check its spelling, or give its oci:// or https:// URL',
  );
};

const listLocalCharts = (workspace: string, files: readonly string[], chart: ChartIdentity): readonly string[] => {
  const sameName = files
    .filter((path) => posix.basename(path) === 'Chart.yaml')
    .map((path) => ({ folder: posix.dirname(path), metadata: readYamlMap(workspace, path, 'failsafe') }))
    .filter(({ metadata }) => metadata['name'] === chart.name);
  const sameVersion = sameName.filter(({ metadata }) => metadata['version'] === chart.version);
  const best = sameVersion.length > 0 ? sameVersion : sameName;
  return best.map(({ folder }) => relative('.', resolve(workspace, folder)) || '.');
};

/** Searches the indexes that `helm repo add` has saved on this machine. */
const listChartsInKnownRepositories = async (helm: HelmContext, chart: ChartIdentity): Promise<readonly string[]> =>
  asArray(await readHelmJson(helm, ['search', 'repo', `/${chart.name}`, `--version=${chart.version}`]))
    .map((entry) => asString(asRecord(entry)['name']) ?? '')
    .filter((name) => name.endsWith(`/${chart.name}`));

/** Asks until the answer names a chart, or is empty. */
const promptForChart = async (
  cli: CliContext,
  helm: HelmContext,
  chart: ChartIdentity,
): Promise<Result<readonly string[], StopReason>> => {
  const forms = "an oci:// URL, a chart repository's URL or a path";
  for (;;) {
    const answer = await promptForText(cli, {
      question: `Where is the chart ${chart.name} ${chart.version}? Enter ${forms}`,
      unansweredError: `The chart ${chart.name} ${chart.version} is not in this repository. Add --chart with ${forms}`,
    });
    if (!answer.ok) return answer;
    const words = await resolveChartReference(cli, helm, chart, answer.value);
    if (words.ok) return words;
    cli.run.log.warning(words.problem);
  }
};

/** Returns the arguments that name the chart in `helm upgrade`. */
export const findChartArguments = async (
  cli: CliContext,
  helm: HelmContext,
  chart: ChartIdentity,
  files: readonly string[],
): Promise<Result<readonly string[], StopReason>> => {
  const flag = asString(cli.options['chart']);
  let references = flag === null ? listLocalCharts(cli.workspace, files, chart) : [flag];
  if (references.length === 0) references = await listChartsInKnownRepositories(helm, chart);
  const [first, ...others] = references.map((value) => ({ value, label: value, flags: `--chart ${value}` }));
  if (first === undefined) return promptForChart(cli, helm, chart);
  const reference = await promptForChoice(cli, 'chart', [first, ...others]);
  return reference.ok ? resolveChartReference(cli, helm, chart, reference.value) : reference;
};
