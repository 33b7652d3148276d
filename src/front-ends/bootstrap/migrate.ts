import { posix } from 'node:path';
import { routeKinds } from '../../adapters/routers/index.ts';
import {
  buildWholeInputPosition,
  type ConfigFinding,
  createConfigFinding,
  formatFindingWithPosition,
} from '../../base/findings/position.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import { buildKubeconfigRejection, rejectInvalidConfig, toRejectedOutcome } from '../../base/model/rejection.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { listConfigErrors, parseConfigToSpec } from '../../config/read.ts';
import type { Settings } from '../../config/settings.ts';
import { findWorkspacePathProblem } from '../../config/text/path.ts';
import { createInputTree, splitOnCommasAndLines } from '../../config/text/tree.ts';
import { quoteUserValue } from '../../config/text/words.ts';
import { formatMigrationHeadline } from '../../migrate/print/report.ts';
import { readMigrationSourcesFromCluster } from '../../migrate/read/cluster.ts';
import { mergeSourceReadResults, readSourcesFromFile, type SourceReadResult } from '../../migrate/read/sources.ts';
import { convertAllReleases, type MigrationResult, type MigrationSources } from '../../migrate/translate.ts';
import { connectToCluster, generateRandomToken } from './compose.ts';
import { ADAPTER_CATALOG, toWorkspaceRelativePath } from './configure.ts';
import { createEarlyWarningLog } from './early-warnings.ts';
import { readWorkspaceFile } from './files/workspace-file.ts';
import { listWorkspaceYamlFiles } from './files/workspace-folder.ts';
import type { Invocation } from './invocation.ts';

const CLUSTER_SOURCE = 'cluster';
/** The size limit for a file to migrate allows for the `helm template` output of a whole platform. */
export const MAX_SOURCE_FILE_KIB = 16_384;

const buildSourceNotFoundFinding = (message: string): ConfigFinding =>
  createConfigFinding('migrate-source-not-found', buildWholeInputPosition('from'), message);

const resolveMigrationFiles = (workspace: string, inputPath: string): Result<readonly string[], string> => {
  const relativePath = inputPath === workspace ? '.' : toWorkspaceRelativePath(inputPath, workspace) || '.';
  if (relativePath === CLUSTER_SOURCE)
    return problem('`cluster` cannot be combined with paths. For a folder of that name, use `./cluster`');
  const pathError = findWorkspacePathProblem(relativePath, 'the files to migrate');
  if (pathError !== null) return problem(pathError);
  const path = posix.normalize(relativePath.replaceAll('\\', '/'));
  const yamlFiles = path.includes('*')
    ? listWorkspaceYamlFiles(workspace, '.')?.filter((file) => posix.matchesGlob(file, path))
    : listWorkspaceYamlFiles(workspace, path);
  if (yamlFiles?.length) return ok(yamlFiles);
  if (yamlFiles === null) {
    const fileResult = readWorkspaceFile(workspace, path, MAX_SOURCE_FILE_KIB);
    if (fileResult.kind === 'read') return ok([path]);
    if (fileResult.kind === 'refused') return problem(fileResult.why);
  }
  return problem(
    `No YAML file found at ${quoteUserValue(path)} in the workspace. Check the path, and that the repository is checked out`,
  );
};

const readMigrationSourcesFromFiles = (
  { context }: Invocation,
  paths: readonly string[],
): Result<MigrationSources, RunOutcome> => {
  const workspace = context.workspace ?? process.cwd();
  const files = new Set<string>();
  const issues: ConfigFinding[] = [];
  for (const path of paths) {
    const result = resolveMigrationFiles(workspace, path);
    if (result.ok) for (const file of result.value) files.add(file);
    else issues.push(buildSourceNotFoundFinding(result.problem));
  }
  if (issues.length > 0) return problem(rejectInvalidConfig(issues));
  const readSourceFile = (path: string): SourceReadResult => {
    const fileResult = readWorkspaceFile(workspace, path, MAX_SOURCE_FILE_KIB);
    if (fileResult.kind === 'read') return readSourcesFromFile({ path, text: fileResult.text });
    return { sources: [], skipped: fileResult.kind === 'refused' ? [{ location: path, reason: fileResult.why }] : [] };
  };
  return ok(mergeSourceReadResults([...files].map(readSourceFile)));
};

const connectAndReadMigrationSources = async (
  run: Invocation,
  settings: Settings,
  namespace: string | null,
): Promise<Result<MigrationSources, RunOutcome>> => {
  const cluster = connectToCluster(run, { settings, earlyWarnings: createEarlyWarningLog(run) }, generateRandomToken());
  if (!cluster.ok) return problem(buildKubeconfigRejection(cluster.problem));
  const searchNamespace = namespace === '*' ? '' : (namespace ?? cluster.value.defaultNamespace);
  const sources = await readMigrationSourcesFromCluster(
    cluster.value,
    searchNamespace,
    routeKinds.map(({ kind }) => kind),
    run.cancelSignal,
  );
  if (sources.kind === 'ok') return ok(sources.value);
  if (sources.kind !== 'forbidden') return problem(toRejectedOutcome('cluster-unreachable', sources.message));
  const text = `${sources.message}. \`migrate\` needs the \`list\` permission on these resources`;
  return problem(toRejectedOutcome('forbidden', text));
};

/**
 * Returns this action's `OWNER/REPO@REF` as the running workflow references it, or a placeholder if that is unknown.
 */
const getActionReference = ({ env }: Invocation): string => {
  const reference = `${env['GITHUB_ACTION_REPOSITORY'] ?? ''}@${env['GITHUB_ACTION_REF'] ?? ''}`;
  return /^[\w.-]+\/[\w.-]+@[\w./-]+$/.test(reference) ? reference : 'OWNER/canary-rollout@v1';
};

export const runMigrateCommand = async (run: Invocation): Promise<Result<MigrationResult, RunOutcome>> => {
  const { values, unknown } = run.inputs;
  // `migrate` ignores the config file. That file belongs to an already migrated release, and its `deployment` key would
  // exclude every other Deployment from the migration.
  const config = parseConfigToSpec({ inputs: values, unknownInputs: unknown, file: null }, ADAPTER_CATALOG);
  for (const finding of config.warnings) {
    if (finding.severity === 'note') run.log.headline(formatFindingWithPosition(finding));
    else run.log.warning(formatFindingWithPosition(finding));
  }
  if (config.kind !== 'control') return problem(rejectInvalidConfig(listConfigErrors(config)));
  const { namespace, deployment } = config.control;
  const paths = splitOnCommasAndLines(createInputTree('from', values['from']?.trim() || '.')).map(({ text }) => text);
  const readsCluster = paths.join().toLowerCase() === CLUSTER_SOURCE;
  const sources = readsCluster
    ? await connectAndReadMigrationSources(run, config.settings, namespace)
    : readMigrationSourcesFromFiles(run, paths);
  if (!sources.ok) return sources;
  const options = {
    deployment,
    namespace: namespace === '*' ? null : namespace,
    actionRef: getActionReference(run),
    catalog: ADAPTER_CATALOG,
  };
  const translation = convertAllReleases(sources.value, options);
  if (translation.migrations.length > 0) return ok(translation);

  let filterText = '';
  if (deployment !== null) filterText += ` for ${quoteUserValue(deployment)}`;
  if (options.namespace !== null) filterText += ` in ${quoteUserValue(options.namespace)}`;
  const advice = readsCluster
    ? "Use `namespace: '*'` to search all namespaces"
    : 'Set `from` to other files, or to `cluster`';
  const notFoundFinding = buildSourceNotFoundFinding(
    `No Canary, Rollout or k8s-deploy step found${filterText}. ${advice}`,
  );
  return problem(
    rejectInvalidConfig([
      notFoundFinding,
      ...translation.skipped.map(({ location, reason }) => buildSourceNotFoundFinding(`\`${location}\`: ${reason}`)),
    ]),
  );
};

export const toMigrationOutcome = (translation: Result<MigrationResult, RunOutcome>): RunOutcome => {
  if (!translation.ok) return translation.problem;
  const text = formatMigrationHeadline(translation.value);
  return { kind: 'accepted', reason: { code: 'translated', text, metric: null }, rollouts: [], failed: false };
};
