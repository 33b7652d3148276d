import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import type { PageSettings } from '../../config/fleet/settings.ts';
import { quote } from '../../config/text/words.ts';
import { atInput, findingAt } from '../../findings/position.ts';
import type { GitHubClient } from '../../github/client.ts';
import type { RunContext } from '../../github/context.ts';
import { shortHash } from '../../kube/objects/fencing-tokens.ts';
import { renderPage } from '../../report/page/render.ts';
import type { History, Snapshot } from '../../report/page/snapshot.ts';
import { parseSnapshot } from '../../report/page/snapshot.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import { misconfigured } from '../../rollout/model/rejection.ts';
import { errorText } from '../../util/format.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { readWorkspaceFile } from '../runner/workspace-file.ts';
import { collectSnapshot, type SnapshotSource } from './collect.ts';
import { readHistory } from './history.ts';

const SNAPSHOT_FILE = /^cluster-[0-9a-f]{10}\.json$/;
const SNAPSHOT_KIB = 16 * 1024;

const fileOf = ({ cluster, scope }: Snapshot): string => `cluster-${shortHash(`${cluster} ${scope}`)}.json`;

const nearestExisting = (path: string): string => (existsSync(path) ? path : nearestExisting(dirname(path)));

/** Its path, once it is there. Throws; also where a link of the checkout leads out of the workspace. */
const makeFolder = (workspace: string, folder: string): string => {
  const path = join(workspace, folder);
  const inside = relative(realpathSync(workspace), realpathSync(nearestExisting(path)));
  if (inside.split(sep)[0] === '..' || isAbsolute(inside)) throw new Error('it leads out of the workspace');
  mkdirSync(path, { recursive: true });
  return path;
};

/** Replaces a link instead of following it, and no step beside this one reads half a file. */
const replaceFile = (folder: string, name: string, text: string): void => {
  const draft = join(folder, `.${shortHash(text)}.tmp`);
  rmSync(draft, { force: true });
  writeFileSync(draft, text, { flag: 'wx' });
  renameSync(draft, join(folder, name));
};

const readSnapshots = (
  folder: string,
): { readonly snapshots: readonly Snapshot[]; readonly problems: readonly string[] } => {
  const files = readdirSync(folder)
    .filter((name) => SNAPSHOT_FILE.test(name))
    .map((name) => {
      const file = readWorkspaceFile(folder, name, SNAPSHOT_KIB);
      return { name, snapshot: file.kind === 'read' ? parseSnapshot(file.text) : null };
    });
  return {
    snapshots: files.flatMap(({ snapshot }) => snapshot ?? []),
    problems: files
      .filter(({ snapshot }) => snapshot === null)
      .map(({ name }) => `A cluster is missing: ${name} cannot be read. Use one version of the action in all steps.`),
  };
};

interface PageJob extends SnapshotSource, PageSettings {
  readonly client: GitHubClient | null;
  readonly context: RunContext;
  /** Clusters that the page misses until a step has added them. */
  readonly expected: readonly string[];
  readonly info: (text: string) => void;
  readonly warn: (text: string) => void;
}

/** A job may write the page before a release, and again after it. */
const FRESH_MS = 60_000;

const historyOf = async ({ client, context, history, now }: PageJob, before: readonly Snapshot[]): Promise<History> => {
  const { repository, runUrl } = context;
  const own = repository === null ? [] : [{ owner: repository.owner, repo: repository.name, branch: null }];
  const key = JSON.stringify([runUrl, history]);
  const known = before.find((one) => one.history.key === key && now - one.at < FRESH_MS)?.history;
  return known?.problems.length === 0 ? known : { key, ...(await readHistory(client, history ?? own)) };
};

const onDisk = <Value>(folder: string, act: () => Value): Result<Value, Outcome> => {
  try {
    return ok(act());
  } catch (error) {
    const why = errorText(error);
    const message = `the page cannot be written into ${quote(folder)}: ${why}; name another folder`;
    return problem(misconfigured([findingAt('invalid-input', atInput('page'), message)]));
  }
};

/** Adds this cluster to the folder, and draws the page from all that are there. The outcome of the step. */
export const writePage = async (job: PageJob, outcome: Outcome): Promise<Outcome> => {
  const opened = onDisk(job.folder, () => {
    const path = makeFolder(job.context.workspace ?? '.', job.folder);
    return { path, ...readSnapshots(path) };
  });
  if (!opened.ok) return opened.problem;
  const { path, snapshots, problems } = opened.value;
  const history = await historyOf(job, snapshots);
  const own = await collectSnapshot(job, outcome, { history, elsewhere: snapshots.flatMap(({ open }) => open ?? []) });
  for (const text of [...problems, ...history.problems, ...(own.open === null ? [] : own.problems)]) job.warn(text);
  const written = onDisk(job.folder, () => {
    replaceFile(path, fileOf(own), JSON.stringify(own));
    replaceFile(path, 'index.html', renderPage({ ...readSnapshots(path), history, expected: job.expected }));
  });
  if (!written.ok) return written.problem;
  job.info(`the page is in ${job.folder}/index.html`);
  return outcome;
};
