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

const CLUSTER = 'cluster';
/** What `helm template` prints of a whole platform. */
const LARGEST_KIB = 16_384;

const mistake = (message: string): ConfigFinding => findingAt('migrate-source-not-found', atInput('from'), message);

const filesAt = (workspace: string, given: string): Result<readonly string[], string> => {
  const written = given === workspace ? '.' : withinWorkspace(given, workspace) || '.';
  if (written === CLUSTER)
    return problem('`cluster` cannot be combined with paths. For a folder of that name, use `./cluster`');
  const wrong = pathProblem(written, 'the files to migrate');
  if (wrong !== null) return problem(wrong);
  const path = posix.normalize(written.replaceAll('\\', '/'));
  const all = path.includes('*')
    ? yamlFilesIn(workspace, '.')?.filter((one) => posix.matchesGlob(one, path))
    : yamlFilesIn(workspace, path);
  if (all?.length) return ok(all);
  const read = all === null ? readWorkspaceFile(workspace, path, LARGEST_KIB) : null;
  if (read?.kind === 'read') return ok([path]);
  return problem(
    read?.kind === 'refused'
      ? read.why
      : `No YAML file found at ${quote(path)} in the workspace. Check that the repository is checked out before this step`,
  );
};

const fromFiles = ({ context }: Invocation, paths: readonly string[]): Result<Found, Outcome> => {
  const workspace = context.workspace ?? process.cwd();
  const all = paths.map((path) => filesAt(workspace, path));
  const issues = all.flatMap((one) => (one.ok ? [] : [mistake(one.problem)]));
  if (issues.length > 0) return problem(misconfigured(issues));
  const readOne = (path: string): Read => {
    const read = readWorkspaceFile(workspace, path, LARGEST_KIB);
    if (read.kind === 'read') return readSources({ path, text: read.text });
    return { sources: [], skipped: read.kind === 'refused' ? [{ place: path, why: read.why }] : [] };
  };
  return ok(together([...new Set(all.flatMap((one) => (one.ok ? one.value : [])))].map(readOne)));
};

const fromCluster = async (
  run: Invocation,
  settings: Settings,
  namespace: string | null,
): Promise<Result<Found, Outcome>> => {
  const cluster = connectTo(run, { settings, early: earlyWarnings(run) }, token());
  if (!cluster.ok) return problem(unconnected(cluster.problem));
  const where = namespace === '*' ? '' : (namespace ?? cluster.value.defaultNamespace);
  const found = await readCluster(
    cluster.value,
    where,
    routeKinds.map(({ kind }) => kind),
    run.cancelled,
  );
  if (found.kind === 'ok') return ok(found.value);
  return problem(
    found.kind === 'forbidden'
      ? rejection('forbidden', `${found.message}. \`migrate\` needs the \`list\` permission on these resources`)
      : rejection('cluster-unreachable', found.message),
  );
};

/** As the workflow that runs it names this action. */
const actionOf = ({ environment }: Invocation): string => {
  const own = `${environment['GITHUB_ACTION_REPOSITORY'] ?? ''}@${environment['GITHUB_ACTION_REF'] ?? ''}`;
  return /^[\w.-]+\/[\w.-]+@[\w./-]+$/.test(own) ? own : 'OWNER/canary-rollout@v1';
};

export const translated = async (run: Invocation): Promise<Result<Translation, Outcome>> => {
  const { values, unknown } = run.inputs;
  // Ignore the config file: it belongs to an already migrated release, and its `deployment` would filter out the
  // others.
  const read = readSpec({ inputs: values, unknownInputs: unknown, file: null }, CATALOGUE);
  for (const warning of read.warnings) run.log.warning(renderFinding(warning));
  if (!('control' in read)) return problem(misconfigured('issues' in read ? read.issues : []));
  const { namespace, deployment } = read.control;
  const paths = piecesOf(inputTree('from', values['from']?.trim() || '.')).map(({ text }) => text);
  const isLive = paths.join().toLowerCase() === CLUSTER;
  const found = isLive ? await fromCluster(run, read.settings, namespace) : fromFiles(run, paths);
  if (!found.ok) return found;
  const asked = {
    deployment,
    namespace: namespace === '*' ? null : namespace,
    action: actionOf(run),
    catalogue: CATALOGUE,
  };
  const translation = translate(found.value, asked);
  if (translation.migrations.length > 0) return ok(translation);
  const which = `${deployment === null ? '' : ` for ${quote(deployment)}`}${asked.namespace === null ? '' : ` in ${quote(asked.namespace)}`}`;
  const next = isLive ? "Use `namespace: '*'` to search all namespaces" : 'Set `from` to other files, or to `cluster`';
  const nothing = mistake(`No Canary, Rollout or k8s-deploy step found${which}. ${next}`);
  return problem(
    misconfigured([nothing, ...translation.skipped.map(({ place, why }) => mistake(`\`${place}\`: ${why}`))]),
  );
};

export const migrationOutcome = (made: Result<Translation, Outcome>): Outcome =>
  made.ok
    ? {
        kind: 'accepted',
        reason: { code: 'translated', text: headlineOf(made.value), metric: null },
        rollouts: [],
        failed: false,
      }
    : made.problem;
