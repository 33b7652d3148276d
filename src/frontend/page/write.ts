import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import type { HistorySource, PageSettings } from '../../config/fleet/settings.ts';
import { quote } from '../../config/text/words.ts';
import { atInput, findingAt } from '../../findings/position.ts';
import type { GitHubClient, GitHubProblem } from '../../github/client.ts';
import { problemText } from '../../github/client.ts';
import { ALL_CLUSTERS } from '../../github/clusters/groups.ts';
import type { RunContext } from '../../github/context.ts';
import { textAt } from '../../github/json.ts';
import { nameOf } from '../../github/report-target.ts';
import { type CommitStatusRead, readStatuses, targetIn } from '../../github/status.ts';
import { isInterim } from '../../github/status-text.ts';
import { shortHash } from '../../kube/objects/fencing-tokens.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { STANDINGS, situationOf, statusOfRelease } from '../../report/clusters.ts';
import { plain } from '../../report/escape.ts';
import { toPlain } from '../../report/inline.ts';
import { isAbandoned, phaseText, stepCell, versionCell } from '../../report/overview.ts';
import { renderPage } from '../../report/page/render.ts';
import { type History, type Open, type Past, parseSnapshot, type Snapshot } from '../../report/page/snapshot.ts';
import { reasonOf } from '../../report/result.ts';
import { shareOfNew, versionOf } from '../../report/subject.ts';
import type { Outcome, RolloutEntry } from '../../rollout/model/outcome.ts';
import { REASONS } from '../../rollout/model/reason.ts';
import { misconfigured } from '../../rollout/model/rejection.ts';
import type { ControlSpec } from '../../rollout/model/spec.ts';
import { inBatches } from '../../util/batches.ts';
import { errorText } from '../../util/format.ts';
import { listOf } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { type Deployment, deploymentOf, isRolledOut } from '../../workloads/deployment/read/shape.ts';
import { readWorkspaceFile } from '../files/workspace-file.ts';
import { stableFinder } from '../records/find-stable.ts';

const SNAPSHOT_FILE = /^cluster-[0-9a-f]{10}\.json$/;
const SNAPSHOT_KIB = 16 * 1024;

const fileOf = ({ cluster, scope }: Snapshot): string => `cluster-${shortHash(`${cluster} ${scope}`)}.json`;

const nearestExisting = (path: string): string => (existsSync(path) ? path : nearestExisting(dirname(path)));

/** Its path, once it is there. Throws; also where a link of the checkout leads out of the workspace. */
const makeFolder = (workspace: string, folder: string): string => {
  const path = join(workspace, folder);
  const inside = relative(realpathSync(workspace), realpathSync(nearestExisting(path)));
  if (inside.split(sep)[0] === '..' || isAbsolute(inside)) throw new Error('it is outside the workspace');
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
    const message = `Cannot write the status page to ${quote(folder)}: ${why}. Choose another folder`;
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
  job.info(`Status page written to ${job.folder}/index.html`);
  return outcome;
};

interface SnapshotSource {
  /** null: it was not reached. */
  readonly cluster: Cluster | null;
  readonly name: string;
  readonly spec: Pick<ControlSpec, 'namespace' | 'deployment'>;
  readonly now: Ms;
}

type Named = Pick<Open, 'namespace' | 'deployment'>;

const openOf = (entry: RolloutEntry, now: Ms): Open => {
  const { namespace, deployment, rollout, runUrl } = entry;
  const isLost = rollout !== null && isAbandoned(entry);
  const share = rollout === null ? null : shareOfNew(rollout);
  return {
    namespace,
    deployment,
    standing: (rollout === null || isLost ? null : statusOfRelease(situationOf(rollout))) ?? 'halted',
    text: `${isLost ? 'orphaned; last status: ' : ''}${toPlain(phaseText(entry, now))}`,
    runUrl,
    versions: toPlain(versionCell(rollout)),
    percent: share === null ? null : share / 100,
    step: toPlain(stepCell(rollout)),
    savedAt: rollout?.savedAt ?? null,
  };
};

const podsNote = (stable: Deployment): string => {
  if (stable.replicas === 0) return ' (no pods)';
  // A ReplicaSet has no strategy, and no pods of another version.
  const isWhole =
    Object.keys(stable.strategy).length === 0 ? stable.status.ready >= stable.replicas : isRolledOut(stable);
  return isWhole ? '' : ' (not fully rolled out)';
};

const READ_MS = 60_000;

const readStable = async (cluster: Cluster, names: readonly Named[]): Promise<Snapshot['stable']> => {
  const find = stableFinder(cluster, AbortSignal.timeout(READ_MS));
  const each = [...new Map(names.map((one) => [nameOf(one), one])).values()];
  const found = await inBatches(each, async ({ namespace, deployment }): Promise<Snapshot['stable']> => {
    const read = await find(namespace, deployment);
    if (read.kind !== 'ok') return read.kind === 'missing' ? [] : [{ namespace, deployment, version: null }];
    const stable = deploymentOf(read.value);
    const tags = stable.containers.filter(({ list }) => list === 'containers').map(({ image }) => versionOf(image));
    return [{ namespace, deployment, version: `${tags.join(', ')}${podsNote(stable)}` }];
  });
  return found.flat();
};

/** What `status` found in this cluster, and what stable runs there of each Deployment that the page names. */
const collectSnapshot = async (
  { cluster, name, spec, now }: SnapshotSource,
  outcome: Outcome,
  { history, elsewhere }: { readonly history: History; readonly elsewhere: readonly Named[] },
): Promise<Snapshot> => {
  const namespace = spec.namespace ?? cluster?.defaultNamespace ?? 'default';
  const scope = namespace === '*' ? 'all namespaces' : [namespace, spec.deployment ?? []].flat().join('/');
  const base = { schemaVersion: 1, cluster: name, scope, at: now, history } as const;
  // Not in the words of the failure, which have the server's address: a page may be public.
  if (outcome.kind !== 'accepted' || cluster === null)
    return { ...base, open: null, stable: [], problems: [`${name} was not read. ${REASONS[reasonOf(outcome).code]}`] };
  const open = outcome.rollouts.map((entry) => openOf(entry, now));
  const isAsked = (one: Named): boolean =>
    ['*', one.namespace].includes(namespace) && [null, one.deployment].includes(spec.deployment);
  const stable = await readStable(cluster, [...open, ...elsewhere, ...history.rollouts].filter(isAsked));
  const unread = `Some versions in ${name} could not be read. Check that the ServiceAccount can \`get\` \`deployments\`.`;
  return { ...base, open, stable, problems: stable.some(({ version }) => version === null) ? [unread] : [] };
};

/** Each costs a request, of the 1000 an hour that the releases need too. */
const COMMITS = 30;
const PULLS = 10;

/** A run reports "rolling back" and then "rolled back". Only its last status is an outcome. */
const endsAmong = (newestFirst: readonly CommitStatusRead[]): readonly CommitStatusRead[] =>
  [...Map.groupBy(newestFirst, ({ context }) => context).values()].flatMap((own) =>
    own.filter(({ standing, text, runUrl }, index) => {
      if (STANDINGS[standing].state === 'pending' || isInterim(text)) return false;
      const next = own[index - 1];
      return next?.standing !== standing || next.runUrl !== runUrl;
    }),
  );

const pastOf = (statuses: readonly CommitStatusRead[], commit: string, title: string): readonly Past[] =>
  endsAmong(statuses).flatMap(({ context, standing, text, runUrl, at }) => {
    const [target, time] = [targetIn(context), Date.parse(at ?? '')];
    if (target?.namespace == null || target.cluster === ALL_CLUSTERS || Number.isNaN(time)) return [];
    const { namespace, deployment, cluster = '' } = target;
    return [{ namespace, deployment, cluster, standing, text, runUrl, at: time, commit, title }];
  });

const titleOf = (text: string | null): string => plain(text?.split('\n')[0] ?? '', 100);

const ofRepository = async (
  client: GitHubClient,
  { owner, repo, branch }: HistorySource,
): Promise<Pick<History, 'rollouts' | 'problems'>> => {
  const problems = new Set<string>();
  const missed = (problem: GitHubProblem, right: string): readonly never[] => {
    problems.add(`Past rollouts of ${owner}/${repo} are missing: ${problemText(problem, `${right}: read`)}`);
    return [];
  };
  const newest = { state: 'all', sort: 'updated', direction: 'desc', per_page: PULLS };
  const [commits, pulls] = await Promise.all([
    client.call('GET /repos/{owner}/{repo}/commits', {
      owner,
      repo,
      per_page: COMMITS,
      ...(branch === null ? {} : { sha: branch }),
    }),
    client.call('GET /repos/{owner}/{repo}/pulls', { owner, repo, ...newest }),
  ]);
  const titles = new Map<string | null, string>();
  for (const one of commits.ok ? listOf(commits.value) : missed(commits.problem, 'contents'))
    titles.set(textAt(one, 'sha'), titleOf(textAt(one, 'commit', 'message')));
  for (const one of pulls.ok ? listOf(pulls.value) : missed(pulls.problem, 'pull-requests'))
    titles.set(textAt(one, 'head', 'sha'), titleOf(textAt(one, 'title')));
  const answers = await inBatches(
    [...titles.keys()].filter((sha) => sha !== null),
    async (sha) => ({ sha, read: await readStatuses(client, { owner, repo, sha }, 'all') }),
    ({ read }) => !read.ok && read.problem.kind !== 'not-found',
  );
  const rollouts = answers.flatMap(({ sha, read }) =>
    read.ok ? pastOf(read.value, sha, titles.get(sha) ?? '') : missed(read.problem, 'statuses'),
  );
  return { rollouts, problems: [...problems] };
};

/** A rollout leaves nothing in the cluster. What is known of past ones is what they said in their commit statuses. */
const readHistory = async (
  client: GitHubClient | null,
  sources: readonly HistorySource[],
): Promise<Omit<History, 'key'>> => {
  if (sources.length === 0) return { rollouts: [], reach: null, problems: [] };
  const names = sources.map(({ owner, repo, branch }) => `${owner}/${repo}${branch === null ? '' : `@${branch}`}`);
  const reach = `the last ${COMMITS} commits and ${PULLS} pull requests of ${names.join(', ')}`;
  if (client === null)
    return { rollouts: [], reach, problems: ['Past rollouts are missing: they need `github-token`.'] };
  const all = await inBatches(sources, (source) => ofRepository(client, source));
  return {
    rollouts: all.flatMap(({ rollouts }) => rollouts),
    reach,
    problems: all.flatMap(({ problems }) => problems),
  };
};
