import { posix } from 'node:path';
import { readSpec } from '../config/read.ts';
import type { Settings } from '../config/settings.ts';
import { pathProblem } from '../config/text/path.ts';
import { inputTree, piecesOf } from '../config/text/tree.ts';
import { quote } from '../config/text/words.ts';
import { atInput, type ConfigFinding, findingAt, renderFinding } from '../findings/position.ts';
import { headlineOf } from '../migrate/print/report.ts';
import { readCluster } from '../migrate/read/cluster.ts';
import { type Read, readSources, together } from '../migrate/read/sources.ts';
import { type Found, type Translation, translate } from '../migrate/translate.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import { misconfigured, rejection, unconnected } from '../rollout/model/rejection.ts';
import { routeKinds } from '../routers/index.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { connectTo, token } from './compose.ts';
import { CATALOGUE, withinWorkspace } from './configure.ts';
import { earlyWarnings } from './early-warnings.ts';
import { readWorkspaceFile } from './files/workspace-file.ts';
import { yamlFilesIn } from './files/workspace-folder.ts';
import type { Invocation } from './invocation.ts';

const CLUSTER_SOURCE = 'cluster';
/** The size limit for a file to migrate allows for the `helm template` output of a whole platform. */
const MAX_SOURCE_FILE_KIB = 16_384;

const buildSourceNotFoundFinding = (message: string): ConfigFinding =>
  findingAt('migrate-source-not-found', atInput('from'), message);

const resolveMigrationFiles = (workspace: string, inputPath: string): Result<readonly string[], string> => {
  const relativePath = inputPath === workspace ? '.' : withinWorkspace(inputPath, workspace) || '.';
  if (relativePath === CLUSTER_SOURCE)
    return problem('`cluster` cannot be combined with paths. For a folder of that name, use `./cluster`');
  const pathError = pathProblem(relativePath, 'the files to migrate');
  if (pathError !== null) return problem(pathError);
  const path = posix.normalize(relativePath.replaceAll('\\', '/'));
  const yamlFiles = path.includes('*')
    ? yamlFilesIn(workspace, '.')?.filter((file) => posix.matchesGlob(file, path))
    : yamlFilesIn(workspace, path);
  if (yamlFiles?.length) return ok(yamlFiles);
  const fileResult = yamlFiles === null ? readWorkspaceFile(workspace, path, MAX_SOURCE_FILE_KIB) : null;
  if (fileResult?.kind === 'read') return ok([path]);
  return problem(
    fileResult?.kind === 'refused'
      ? fileResult.why
      : `No YAML file found at ${quote(path)} in the workspace. Check that the repository is checked out before this step`,
  );
};

const readMigrationSourcesFromFiles = ({ context }: Invocation, paths: readonly string[]): Result<Found, Outcome> => {
  const workspace = context.workspace ?? process.cwd();
  const results = paths.map((path) => resolveMigrationFiles(workspace, path));
  const issues = results.flatMap((result) => (result.ok ? [] : [buildSourceNotFoundFinding(result.problem)]));
  if (issues.length > 0) return problem(misconfigured(issues));
  const readSourceFile = (path: string): Read => {
    const fileResult = readWorkspaceFile(workspace, path, MAX_SOURCE_FILE_KIB);
    if (fileResult.kind === 'read') return readSources({ path, text: fileResult.text });
    return { sources: [], skipped: fileResult.kind === 'refused' ? [{ place: path, why: fileResult.why }] : [] };
  };
  return ok(together([...new Set(results.flatMap((result) => (result.ok ? result.value : [])))].map(readSourceFile)));
};

const readMigrationSourcesFromCluster = async (
  run: Invocation,
  settings: Settings,
  namespace: string | null,
): Promise<Result<Found, Outcome>> => {
  const cluster = connectTo(run, { settings, early: earlyWarnings(run) }, token());
  if (!cluster.ok) return problem(unconnected(cluster.problem));
  const searchNamespace = namespace === '*' ? '' : (namespace ?? cluster.value.defaultNamespace);
  const sources = await readCluster(
    cluster.value,
    searchNamespace,
    routeKinds.map(({ kind }) => kind),
    run.cancelled,
  );
  if (sources.kind === 'ok') return ok(sources.value);
  return problem(
    sources.kind === 'forbidden'
      ? rejection('forbidden', `${sources.message}. \`migrate\` needs the \`list\` permission on these resources`)
      : rejection('cluster-unreachable', sources.message),
  );
};

/**
 * Returns this action's `OWNER/REPO@REF` as the running workflow references it, or a placeholder if that is unknown.
 */
const getActionReference = ({ environment }: Invocation): string => {
  const reference = `${environment['GITHUB_ACTION_REPOSITORY'] ?? ''}@${environment['GITHUB_ACTION_REF'] ?? ''}`;
  return /^[\w.-]+\/[\w.-]+@[\w./-]+$/.test(reference) ? reference : 'OWNER/canary-rollout@v1';
};

export const translated = async (run: Invocation): Promise<Result<Translation, Outcome>> => {
  const { values, unknown } = run.inputs;
  // The config file is ignored, because it belongs to an already migrated release, and its `deployment` would filter
  // out all others.
  const config = readSpec({ inputs: values, unknownInputs: unknown, file: null }, CATALOGUE);
  for (const warning of config.warnings) run.log.warning(renderFinding(warning));
  if (!('control' in config)) return problem(misconfigured('issues' in config ? config.issues : []));
  const { namespace, deployment } = config.control;
  const paths = piecesOf(inputTree('from', values['from']?.trim() || '.')).map(({ text }) => text);
  const readsCluster = paths.join().toLowerCase() === CLUSTER_SOURCE;
  const sources = readsCluster
    ? await readMigrationSourcesFromCluster(run, config.settings, namespace)
    : readMigrationSourcesFromFiles(run, paths);
  if (!sources.ok) return sources;
  const options = {
    deployment,
    namespace: namespace === '*' ? null : namespace,
    action: getActionReference(run),
    catalogue: CATALOGUE,
  };
  const translation = translate(sources.value, options);
  if (translation.migrations.length > 0) return ok(translation);
  const filterText = `${deployment === null ? '' : ` for ${quote(deployment)}`}${options.namespace === null ? '' : ` in ${quote(options.namespace)}`}`;
  const advice = readsCluster
    ? "Use `namespace: '*'` to search all namespaces"
    : 'Set `from` to other files, or to `cluster`';
  const notFoundFinding = buildSourceNotFoundFinding(
    `No Canary, Rollout or k8s-deploy step found${filterText}. ${advice}`,
  );
  return problem(
    misconfigured([
      notFoundFinding,
      ...translation.skipped.map(({ place, why }) => buildSourceNotFoundFinding(`\`${place}\`: ${why}`)),
    ]),
  );
};

export const migrationOutcome = (translation: Result<Translation, Outcome>): Outcome =>
  translation.ok
    ? {
        kind: 'accepted',
        reason: { code: 'translated', text: headlineOf(translation.value), metric: null },
        rollouts: [],
        failed: false,
      }
    : translation.problem;
