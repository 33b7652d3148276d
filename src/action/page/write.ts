import type { PageSettings } from '../../config/fleet/settings.ts';
import { missing } from '../../config/text/fields.ts';
import { quote } from '../../config/text/words.ts';
import type { GitHubClient } from '../../github/client.ts';
import type { RunContext } from '../../github/context.ts';
import { renderPage } from '../../report/page/render.ts';
import type { History, Snapshot } from '../../report/page/snapshot.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import { misconfigured } from '../../rollout/model/rejection.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { collectSnapshot, type SnapshotSource } from './collect.ts';
import { fileOf, makeFolder, readSnapshots, replaceFile } from './folder.ts';
import { readHistory } from './history.ts';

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
    const why = error instanceof Error ? error.message : String(error);
    const message = `the page cannot be written into ${quote(folder)}: ${why}; name another folder`;
    return problem(misconfigured([{ ...missing('page'), message }]));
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
