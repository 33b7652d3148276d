// Writes the status page's folder: one snapshot for each cluster, and the `index.html` that shows them all.

import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import type { GitHubClient } from '../../../adapters/github/client.ts';
import type { RunContext } from '../../../adapters/github/context.ts';
import { buildWholeInputPosition, createConfigFinding } from '../../../base/findings/position.ts';
import { computeShortHash } from '../../../base/kube/fencing-tokens.ts';
import type { RunOutcome } from '../../../base/model/outcome.ts';
import { rejectInvalidConfig } from '../../../base/model/rejection.ts';
import { getErrorMessage } from '../../../base/util/format.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import type { PageSettings } from '../../../config/fleet/settings.ts';
import { quoteUserValue } from '../../../config/text/words.ts';
import { renderStatusPage } from '../../../report/page/render.ts';
import { parseSnapshot, type StatusPageHistory, type StatusPageSnapshot } from '../../../report/page/snapshot.ts';
import { readWorkspaceFile } from '../files/workspace-file.ts';
import type { FrontEndLog } from '../invocation.ts';
import { collectClusterSnapshot, type SnapshotSource } from './collect.ts';
import { fetchRolloutHistory } from './history.ts';

const SNAPSHOT_FILE = /^cluster-[0-9a-f]{10}\.json$/;
const MAX_SNAPSHOT_KIB = 16 * 1024;

const getSnapshotFileName = ({ cluster, scope }: StatusPageSnapshot): string =>
  `cluster-${computeShortHash(`${cluster} ${scope}`)}.json`;

const findNearestExistingAncestor = (path: string): string =>
  existsSync(path) ? path : findNearestExistingAncestor(dirname(path));

/**
 * Creates a folder in the workspace and returns its path. Throws if that fails, or if a symlink in the checkout points
 * outside the workspace.
 */
const createWorkspaceFolder = (workspace: string, folder: string): string => {
  const path = join(workspace, folder);
  const resolvedPath = relative(realpathSync(workspace), realpathSync(findNearestExistingAncestor(path)));
  if (resolvedPath.split(sep)[0] === '..' || isAbsolute(resolvedPath)) throw new Error('it is outside the workspace');
  mkdirSync(path, { recursive: true });
  return path;
};

/**
 * Writes through a temporary file and a rename. This replaces a symlink instead of following it, and a concurrent step
 * never reads a partial file.
 */
const writeFileAtomically = (folder: string, name: string, text: string): void => {
  const tempPath = join(folder, `.${computeShortHash(text)}.tmp`);
  rmSync(tempPath, { force: true });
  writeFileSync(tempPath, text, { flag: 'wx' });
  renameSync(tempPath, join(folder, name));
};

const readClusterSnapshots = (
  folder: string,
): { readonly snapshots: readonly StatusPageSnapshot[]; readonly problems: readonly string[] } => {
  const snapshots: StatusPageSnapshot[] = [];
  const problems: string[] = [];
  for (const name of readdirSync(folder)) {
    if (!SNAPSHOT_FILE.test(name)) continue;
    const file = readWorkspaceFile(folder, name, MAX_SNAPSHOT_KIB);
    const snapshot = file.kind === 'read' ? parseSnapshot(file.text) : null;
    if (snapshot !== null) snapshots.push(snapshot);
    else problems.push(`A cluster is missing: ${name} cannot be read. Use one version of the action in all steps.`);
  }
  return { snapshots, problems };
};

interface StatusPageOptions {
  readonly page: PageSettings;
  readonly client: GitHubClient | null;
  readonly context: RunContext;
  /** The clusters that the status page shows as missing until a workflow step adds their snapshot. */
  readonly expectedClusters: readonly string[];
  readonly log: FrontEndLog;
}

/**
 * The rollout history that was fetched from GitHub is reused for only a minute. A job may write the status page both
 * before and after a release, and the second page must include that release.
 */
const HISTORY_CACHE_TTL_MS = 60_000;

const getCachedOrFreshRolloutHistory = async (
  { client, context, page: { history } }: StatusPageOptions,
  now: Ms,
  existingSnapshots: readonly StatusPageSnapshot[],
): Promise<StatusPageHistory> => {
  const { repository, runUrl } = context;
  const currentRepository =
    repository === null ? [] : [{ owner: repository.owner, repo: repository.name, branch: null }];
  const key = JSON.stringify([runUrl, history]);
  const cachedHistory = existingSnapshots.find(
    (snapshot) => snapshot.history.key === key && now - snapshot.at < HISTORY_CACHE_TTL_MS,
  )?.history;
  if (cachedHistory?.problems.length === 0) return cachedHistory;
  return { key, ...(await fetchRolloutHistory(client, history ?? currentRepository)) };
};

const catchPageWriteErrors = <Value>(folder: string, operation: () => Value): Result<Value, RunOutcome> => {
  try {
    return ok(operation());
  } catch (error) {
    const reason = getErrorMessage(error);
    const message = `Cannot write the status page to ${quoteUserValue(folder)}: ${reason}. Choose another folder`;
    return problem(
      rejectInvalidConfig([createConfigFinding('invalid-input', buildWholeInputPosition('page'), message)]),
    );
  }
};

/**
 * Saves this cluster's snapshot in the page folder, and renders the status page from all snapshots there. Returns the
 * step's outcome, which becomes a rejection if writing fails.
 */
export const writeStatusPage = async (
  options: StatusPageOptions,
  source: SnapshotSource,
  outcome: RunOutcome,
): Promise<RunOutcome> => {
  const { page, context, log } = options;
  const folderResult = catchPageWriteErrors(page.folder, () => {
    const path = createWorkspaceFolder(context.workspace ?? '.', page.folder);
    return { path, ...readClusterSnapshots(path) };
  });
  if (!folderResult.ok) return folderResult.problem;
  const { path, snapshots, problems } = folderResult.value;
  const history = await getCachedOrFreshRolloutHistory(options, source.now, snapshots);
  const snapshot = await collectClusterSnapshot(source, outcome, {
    history,
    openElsewhere: snapshots.flatMap(({ open }) => open ?? []),
  });
  const warnings = [...problems, ...history.problems];
  if (snapshot.open !== null) warnings.push(...snapshot.problems);
  for (const text of warnings) log.warning(text);

  const writeResult = catchPageWriteErrors(page.folder, () => {
    writeFileAtomically(path, getSnapshotFileName(snapshot), JSON.stringify(snapshot));
    writeFileAtomically(
      path,
      'index.html',
      renderStatusPage({ ...readClusterSnapshots(path), history, expectedClusters: options.expectedClusters }),
    );
  });
  if (!writeResult.ok) return writeResult.problem;
  log.headline(`Status page written to ${page.folder}/index.html`);
  return outcome;
};
