import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { EVERYTHING } from '../sandbox/cluster/access.ts';
import { commentEvent, pullRequestEvent } from '../sandbox/github/events.ts';
import type { Sandbox } from '../sandbox/index.ts';
import type { RunEvent, RunOptions, RunResult } from '../sandbox/runner/index.ts';
import { HEAD, type Shop } from './shop.ts';
import type { Ran } from './story.ts';
import type { Servers } from './troubles.ts';

const ROOT = join(import.meta.dirname, '../..');
/** Never read: in virtual time the program is in this process. Its name tells main from post. */
const BUNDLE = join(ROOT, 'dist/index.js');
const ON_PULL = pullRequestEvent({ number: 7, headSha: HEAD });
/** More than any promise allows: what is killed then has failed. */
const LONGEST_MS = 30 * 60_000;

export interface Asked {
  readonly name: string;
  readonly inputs: Readonly<Record<string, string>>;
  /** Only the first run meets the troubles of the servers; without them it talks to the real ones. */
  readonly through?: Pick<Servers, 'api'>;
  readonly event?: RunEvent;
  /** The image whose files a command's job has checked out. */
  readonly checkout?: string;
  readonly as?: 'older push' | 're-run' | undefined;
  readonly onStarted?: () => void;
}

export interface Running {
  readonly ended: Promise<Ran>;
  cancel(): void;
  kill(hasPost: boolean): void;
}

const withoutMasks = (stdout: string): readonly string[] =>
  stdout.split('\n').filter((line) => !line.startsWith('::add-mask::'));

/** The runner's folder and the report's in it have random names that no seed decides. */
const tidy = (text: string, { temp }: RunResult): string =>
  text.replaceAll(temp, 'TEMP').replaceAll(/TEMP\/canary-rollout-\w+/g, 'TEMP/report');

const reportOf = ({ outputs }: RunResult): string => {
  const path = outputs['report-path'] ?? '';
  return path !== '' && existsSync(path) ? readFileSync(path, 'utf8') : '';
};

const concluding = (run: RunResult): Readonly<Record<string, string>> =>
  run.outputs['status'] === undefined && run.post !== null ? run.post.outputs : run.outputs;

const toldBy = (run: RunResult): Pick<Ran, 'log' | 'lastLine' | 'everything' | 'outputs'> => {
  const main = withoutMasks(run.stdout);
  const post = run.post === null ? [] : withoutMasks(run.post.stdout);
  const log = tidy([...main, ...(post.length > 0 ? ['--- post', ...post] : [])].join('\n'), run);
  const outputs = Object.fromEntries(Object.entries(concluding(run)).map(([name, value]) => [name, tidy(value, run)]));
  const shown = [run, ...(run.post === null ? [] : [run.post])];
  const texts = shown.flatMap(({ summary, annotations }) => [summary, ...annotations.map(({ message }) => message)]);
  const everything = [log, ...texts, ...Object.values(outputs), reportOf(run)].join('\n');
  const said = run.post?.outputs['status'] === undefined ? main : post;
  return { log, outputs, everything: tidy(everything, run), lastLine: said.findLast((line) => line !== '') ?? '' };
};

const started = ({ cluster, github, whole }: Shop, asked: Asked): RunOptions => {
  const { name, inputs, through, event = ON_PULL, as, checkout = inputs['image'] } = asked;
  const config = cluster.kubeconfig(cluster.token(name, EVERYTHING));
  const kubeconfig = through === undefined ? config : config.replaceAll(cluster.url, through.api.url);
  const author = (event.payload as { comment?: { user?: { login?: string } } }).comment?.user?.login ?? 'mona';
  return {
    bundle: BUNDLE,
    actionFile: join(ROOT, 'action.yml'),
    inputs: { ...inputs, ...(checkout === undefined ? {} : whole?.inputs(checkout)), kubeconfig },
    ...(whole !== null && { workspace: whole.run.workspace }),
    event,
    github,
    // Pods are read through the API server: their own addresses are nobody's here.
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
    timeoutMs: LONGEST_MS,
  };
};

/** A run of the action, with a user of its own in the cluster, so that its writes can be told from others'. */
export const startRun = (sandbox: Shop, asked: Asked): Running => {
  const [cancel, die, crash] = [new AbortController(), new AbortController(), new AbortController()];
  const end: { interrupted: Ran['interrupted'] } = { interrupted: null };
  const startedAt = Date.now();
  const stop = (how: 'cancel' | 'kill', by: AbortController): void => {
    end.interrupted ??= { how, at: Date.now() };
    by.abort();
  };
  const follow = async (): Promise<Ran> => {
    const signals = { cancel: cancel.signal, die: die.signal, crash: crash.signal };
    const run = await sandbox.run({ ...started(sandbox, asked), ...signals });
    const told = toldBy(run);
    rmSync(run.temp, { recursive: true, force: true });
    return {
      name: asked.name,
      command: asked.inputs['command'] ?? 'run',
      image: asked.inputs['image'] ?? '',
      isOlder: asked.as === 'older push',
      startedAt,
      endedAt: Date.now(),
      code: run.code,
      ...end,
      isTooLong: run.timedOut || run.post?.timedOut === true,
      ...told,
      leaks: [...run.leaks, ...(run.post?.leaks ?? [])],
      masks: run.masks,
    };
  };
  return {
    ended: follow(),
    cancel: () => stop('cancel', cancel),
    kill: (hasPost) => stop('kill', hasPost ? crash : die),
  };
};

/** As a workflow on comments starts it. */
export const saidBy = (sandbox: Sandbox, word: string): RunEvent =>
  commentEvent(sandbox.github.say({ issue: 7, body: `/canary ${word}`, author: 'mona' }));
