import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CLUSTER_ADMIN_RULES } from '../sandbox/cluster/access.ts';
import { buildCommentEvent, buildPullRequestEvent } from '../sandbox/github/events.ts';
import type { Sandbox } from '../sandbox/index.ts';
import type { ActionBundleOptions, RunEvent, RunResult } from '../sandbox/runner/index.ts';
import type { FaultableServers } from './server-faults.ts';
import { PULL_HEAD_SHA, type ShopSandbox } from './shop.ts';
import type { RunRecord } from './trace.ts';

const ROOT = join(import.meta.dirname, '../..');
/**
 * The bundle is never read, because in virtual time the program runs in this process. Its name only distinguishes the
 * main step from the post step.
 */
const BUNDLE = join(ROOT, 'dist/index.js');
const PULL_REQUEST_EVENT = buildPullRequestEvent({ number: 7, headSha: PULL_HEAD_SHA });
/** Longer than any invariant allows, so a run that is killed by this timeout has already failed. */
const RUN_TIMEOUT_MS = 30 * 60_000;

export interface ExploreRunRequest {
  readonly name: string;
  readonly inputs: Readonly<Record<string, string>>;
  /** The fault proxy for the API server. Only the first run uses it, and other runs connect directly. */
  readonly through?: Pick<FaultableServers, 'api'>;
  readonly event?: RunEvent;
  /** The image whose files a command's job has checked out. */
  readonly checkout?: string;
  readonly as?: 'older push' | 're-run' | undefined;
  readonly onStarted?: () => void;
}

export interface ActiveRun {
  readonly ended: Promise<RunRecord>;
  cancel(): void;
  kill(hasPost: boolean): void;
}

const dropMaskCommands = (stdout: string): readonly string[] =>
  stdout.split('\n').filter((line) => !line.startsWith('::add-mask::'));

/**
 * Replaces the names of the runner's folder and the report's folder, which are random and not derived from the seed.
 */
const normaliseTempPaths = (text: string, { temp }: RunResult): string =>
  text.replaceAll(temp, 'TEMP').replaceAll(/TEMP\/canary-rollout-\w+/g, 'TEMP/report');

const readReportFile = ({ outputs }: RunResult): string => {
  const path = outputs['report-path'] ?? '';
  return path !== '' && existsSync(path) ? readFileSync(path, 'utf8') : '';
};

const getFinalOutputs = (run: RunResult): Readonly<Record<string, string>> =>
  run.outputs['status'] === undefined && run.post !== null ? run.post.outputs : run.outputs;

const collectRunOutput = (run: RunResult): Pick<RunRecord, 'log' | 'lastLine' | 'everything' | 'outputs'> => {
  const main = dropMaskCommands(run.stdout);
  const post = run.post === null ? [] : dropMaskCommands(run.post.stdout);
  const log = normaliseTempPaths([...main, ...(post.length > 0 ? ['--- post', ...post] : [])].join('\n'), run);
  const outputs = Object.fromEntries(
    Object.entries(getFinalOutputs(run)).map(([name, value]) => [name, normaliseTempPaths(value, run)]),
  );
  const steps = [run, ...(run.post === null ? [] : [run.post])];
  const texts = steps.flatMap(({ summary, annotations }) => [summary, ...annotations.map(({ message }) => message)]);
  const everything = [log, ...texts, ...Object.values(outputs), readReportFile(run)].join('\n');
  const finalStepLines = run.post?.outputs['status'] === undefined ? main : post;
  return {
    log,
    outputs,
    everything: normaliseTempPaths(everything, run),
    lastLine: finalStepLines.findLast((line) => line !== '') ?? '',
  };
};

const buildRunOptions = ({ cluster, github, whole }: ShopSandbox, request: ExploreRunRequest): ActionBundleOptions => {
  const { name, inputs, through, event = PULL_REQUEST_EVENT, as, checkout = inputs['image'] } = request;
  const config = cluster.kubeconfig(cluster.token(name, CLUSTER_ADMIN_RULES));
  const kubeconfig = through === undefined ? config : config.replaceAll(cluster.url, through.api.url);
  const author = (event.payload as { comment?: { user?: { login?: string } } }).comment?.user?.login ?? 'mona';
  return {
    bundle: BUNDLE,
    actionFile: join(ROOT, 'action.yml'),
    inputs: { ...inputs, ...(checkout === undefined ? {} : whole?.inputs(checkout)), kubeconfig },
    ...(whole !== null && { workspace: whole.run.workspace }),
    event,
    github,
    // The proxy setting makes the run scrape pods through the API server, because pod IPs are unreachable in the
    // sandbox.
    env: {
      ...whole?.run.env,
      http_proxy: 'http://127.0.0.1:9',
      GITHUB_ACTOR: author,
      GITHUB_TRIGGERING_ACTOR: author,
      GITHUB_WORKFLOW_REF: 'acme/checkout/.github/workflows/release.yml@refs/heads/main',
      GITHUB_RUN_ID: name.replace(/\D/g, '').padStart(4, '4'),
      GITHUB_RUN_NUMBER: as === 'older push' ? '41' : '42',
      GITHUB_RUN_ATTEMPT: as === 're-run' ? '2' : '1',
    },
    timeoutMs: RUN_TIMEOUT_MS,
  };
};

/** Starts a run of the action as its own cluster user, so that the audit log shows which run made each write. */
export const startExploreRun = (sandbox: ShopSandbox, request: ExploreRunRequest): ActiveRun => {
  const [cancel, die, crash] = [new AbortController(), new AbortController(), new AbortController()];
  const ending: { interrupted: RunRecord['interrupted'] } = { interrupted: null };
  const startedAt = Date.now();
  const stop = (how: 'cancel' | 'kill', controller: AbortController): void => {
    ending.interrupted ??= { how, at: Date.now() };
    controller.abort();
  };
  const runToCompletion = async (): Promise<RunRecord> => {
    const signals = { cancel: cancel.signal, die: die.signal, crash: crash.signal };
    const run = await sandbox.run({ ...buildRunOptions(sandbox, request), ...signals });
    const output = collectRunOutput(run);
    rmSync(run.temp, { recursive: true, force: true });
    return {
      name: request.name,
      command: request.inputs['command'] ?? 'run',
      image: request.inputs['image'] ?? '',
      isOlder: request.as === 'older push',
      startedAt,
      endedAt: Date.now(),
      code: run.code,
      ...ending,
      isTooLong: run.timedOut || run.post?.timedOut === true,
      ...output,
      leaks: [...run.leaks, ...(run.post?.leaks ?? [])],
      masks: run.masks,
    };
  };
  return {
    ended: runToCompletion(),
    cancel: () => stop('cancel', cancel),
    kill: (hasPost) => stop('kill', hasPost ? crash : die),
  };
};

/** Posts a `/canary` command as a comment, and returns the `issue_comment` event for it. */
export const postCommandComment = (sandbox: Sandbox, word: string): RunEvent =>
  buildCommentEvent(sandbox.github.say({ issue: 7, body: `/canary ${word}`, author: 'mona' }));
