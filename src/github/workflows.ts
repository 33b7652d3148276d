import type { Environment } from '../ports/host.ts';
import type { WorkflowFound, WorkflowQuestion, Workflows } from '../ports/workflows.ts';
import type { WorkflowFile, WorkflowOutcome, WorkflowRun } from '../rollout/model/checks.ts';
import { listOf } from '../util/shape.ts';
import type { Result } from '../util/units.ts';
import { type GitHubClient, type GitHubProblem, isEnterpriseServer, isTransient, problemText } from './client.ts';
import { field, numberAt, textAt } from './json.ts';

type Call = GitHubClient['call'];

const ROUTE = 'POST /repos/{owner}/{repo}/actions/workflows/{workflow_id}/dispatches';

/**
 * Starts a workflow with the inputs that its file declares. The file is read before each dispatch, which is free while it
 * does not change. GitHub refuses what it does not know and names it, and it is left out from then on:
 * - `return_run_details`, which names the run, on Enterprise Servers up to 3.19: `"return_run_details" is not a permitted
 *   key.` (benc-uk/workflow-dispatch#86). github/rest-api-description has it for github.com since 2026-02.
 * - inputs of a workflow whose file cannot be read: `Unexpected inputs provided: ["weight"]` (Codex-/return-dispatch#188).
 */
const createDispatcher = (
  call: Call,
  inputsOf: Finder['inputsOf'],
): ((question: WorkflowQuestion) => ReturnType<Call>) => {
  let hasRunDetails = true;
  const learned = new Map<string, readonly string[]>();
  return async ({ file, ref, inputs }) => {
    const declared = learned.get(file) ?? (await inputsOf(file, ref));
    let names = Object.keys(inputs).filter((name) => declared?.includes(name) ?? true);
    for (;;) {
      const details = hasRunDetails ? { return_run_details: true } : null;
      const given = Object.fromEntries(names.map((name) => [name, inputs[name]]));
      const sent = await call(ROUTE, { workflow_id: file, ref, inputs: given, ...details });
      if (sent.ok || sent.problem.kind !== 'invalid') return sent;
      const { message } = sent.problem;
      if (details !== null && message.includes('return_run_details')) hasRunDetails = false;
      else if (names.length > 0 && /unexpected inputs/i.test(message)) {
        const accepted = names.filter((name) => !message.includes(`"${name}"`));
        names = accepted.length === names.length ? [] : accepted;
        learned.set(file, names);
      } else return sent;
    }
  };
};

export interface WorkflowsOptions extends FinderOptions {
  /** `GITHUB_SERVER_URL`, where people read. */
  readonly serverUrl: string;
}

const OF_WORKFLOW = '/repos/{owner}/{repo}/actions/workflows/{workflow_id}';
const OF_RUN = '/repos/{owner}/{repo}/actions/runs/{run_id}';

export const PERMISSION = 'actions: write';

/** What keeps a run from running: github/docs@1509b28, workflow-run-statuses.md. */
const WAITS: Readonly<Record<string, string>> = {
  requested: 'it is waiting for a runner',
  queued: 'it is waiting for a runner',
  pending: 'it is queued behind another run in its concurrency group',
  waiting: 'it is waiting for an approval or another protection rule of its environment',
};

const NOT_SHOWN = 'its run was not found, because no run has the input check-id in its run-name';

export const createWorkflows = (options: WorkflowsOptions): Workflows => {
  const { client, repository, serverUrl, apiUrl } = options;
  const { owner, name } = repository;
  const call = (route: string, parameters: Readonly<Record<string, unknown>>): ReturnType<GitHubClient['call']> =>
    client.call(route, { owner, repo: name, ...parameters });
  const pageOf = (id: number): WorkflowRun => ({ id, url: `${serverUrl}/${owner}/${name}/actions/runs/${id}` });

  const stateOf = (run: unknown): WorkflowOutcome => {
    const page = pageOf(numberAt(run, 'id') ?? 0);
    const status = textAt(run, 'status') ?? '';
    return status === 'completed'
      ? { kind: 'over', run: page, conclusion: textAt(run, 'conclusion') ?? '' }
      : { kind: 'running', run: page, waitsFor: WAITS[status] ?? null };
  };

  /** The run that has the question's id in its name. Another one may test another canary, whatever else fits. */
  const seek = async ({ file, id }: WorkflowQuestion): Promise<Result<WorkflowOutcome | null, GitHubProblem>> => {
    const listed = await call(`GET ${OF_WORKFLOW}/runs`, {
      workflow_id: file,
      event: 'workflow_dispatch',
      per_page: 100,
    });
    if (!listed.ok) return listed;
    const runs = listOf(field(listed.value, 'workflow_runs'));
    const own = runs.find((run) => (textAt(run, 'display_title') ?? '').split(/[^\w-]+/).includes(id));
    return { ok: true, value: own === undefined ? null : stateOf(own) };
  };

  const look = async (question: WorkflowQuestion, run: WorkflowRun | null): Promise<WorkflowOutcome> => {
    if (run === null) {
      const found = await seek(question);
      if (!found.ok) return unasked(found.problem);
      return found.value ?? { kind: 'running', run: null, waitsFor: NOT_SHOWN };
    }
    const read = await call(`GET ${OF_RUN}`, { run_id: run.id });
    return read.ok ? stateOf(read.value) : unasked(read.problem);
  };

  const { inputsOf, ...finder } = createFinder(options);
  const dispatch = createDispatcher(call, inputsOf);
  /** By workflow, the question of this job's last dispatch if GitHub confirmed it: a later question has no run yet. */
  const confirmed = new Map<string, string>();

  return {
    ...finder,
    needsRunName: isEnterpriseServer(apiUrl),
    look,
    start: async (question) => {
      // An answer may have been lost, or the runner that waited for it.
      const isNew = (confirmed.get(question.file) ?? question.id) !== question.id;
      confirmed.delete(question.file);
      const found = isNew ? null : await seek(question);
      if (found?.ok === true && found.value !== null) return found.value;
      if (found?.ok === false && isTransient(found.problem)) return unasked(found.problem);
      const sent = await dispatch(question);
      if (!sent.ok) return { ...unasked(sent.problem), final: !isTransient(sent.problem) };
      confirmed.set(question.file, question.id);
      const id = numberAt(sent.value, 'workflow_run_id');
      return { kind: 'running', run: id === null ? null : pageOf(id), waitsFor: null };
    },
    cancel: async (question, run) => {
      const found = run === null ? await look(question, null) : { run };
      if (!('run' in found) || found.run === null) return { kind: 'cancelled' };
      const cancelled = await call(`POST ${OF_RUN}/cancel`, { run_id: found.run.id });
      // 409: it has ended by itself.
      return cancelled.ok || cancelled.problem.status === 409 ? { kind: 'cancelled' } : unasked(cancelled.problem);
    },
  };
};

const unasked = (problem: GitHubProblem): Extract<WorkflowOutcome, { kind: 'unasked' }> => ({
  kind: 'unasked',
  why: problemText(problem, PERMISSION),
  final: false,
  ...(problem.retryAt === undefined ? {} : { retryAt: problem.retryAt }),
});

interface FinderOptions {
  readonly client: GitHubClient;
  readonly apiUrl: string;
  readonly repository: { readonly owner: string; readonly name: string };
  /** `ownRef`. */
  readonly ref: string | null;
  /** What the text of a workflow says; null: it is none. */
  readonly parse: (text: string) => WorkflowFile | null;
}

const FOLDER = '.github/workflows';

/**
 * The branch or tag that this run is of, as a dispatch takes it. null where that is a pull request, in a merge queue or not:
 * GitHub starts nothing on `refs/pull/…`, and what a pull request changed must not decide about it.
 * github/docs@051718f, events-that-trigger-workflows.md
 */
export const ownRef = (environment: Environment): string | null =>
  /^refs\/(?:heads|tags)\/(?!gh-readonly-queue\/)(.+)$/.exec(environment['GITHUB_REF'] ?? '')?.[1] ?? null;

/** No branch can have this name (git-check-ref-format), so that nothing is ever started on it. */
const NO_REF = 'canary-rollout..nowhere';

interface Finder extends Pick<Workflows, 'find' | 'lack'> {
  /** The inputs that the workflow declares on that branch or tag; null: its file cannot be read. */
  inputsOf(file: string, ref: string): Promise<readonly string[] | null>;
}

/** What can be known of a workflow without starting it. */
const createFinder = ({ client, repository, ref, parse }: FinderOptions): Finder => {
  const { owner, name: repo } = repository;
  const contents = (path: string, at: string): ReturnType<GitHubClient['call']> =>
    client.call('GET /repos/{owner}/{repo}/contents/{path}', { owner, repo, path, ref: at });

  /** null: there is no such file. */
  const read = async (file: string, at: string): Promise<{ readonly text: string } | null | GitHubProblem> => {
    const found = await contents(`${FOLDER}/${file}`, at);
    if (!found.ok) return found.problem.kind === 'not-found' ? null : found.problem;
    return { text: Buffer.from(textAt(found.value, 'content') ?? '', 'base64').toString('utf8') };
  };

  /** `problem`: of the workflow itself. Who may neither read files nor workflows knows nothing. */
  const missing = async (branch: string, problem: GitHubProblem): Promise<WorkflowFound> => {
    const listed = await contents(FOLDER, branch);
    if (!listed.ok && problem.kind !== 'not-found') return { kind: 'unknown', why: saidOf(problem), ref };
    const names = listed.ok ? listOf(listed.value).flatMap((one) => textAt(one, 'name') ?? []) : [];
    return { kind: 'missing', others: names.filter((name) => /\.ya?ml$/.test(name)) };
  };

  return {
    inputsOf: async (file, at) => {
      const found = await read(file, at);
      return found === null || 'kind' in found ? null : (parse(found.text)?.inputs?.map(({ name }) => name) ?? null);
    },
    find: async (file) => {
      const [known, workflow] = await Promise.all([
        client.call('GET /repos/{owner}/{repo}', { owner, repo }),
        client.call('GET /repos/{owner}/{repo}/actions/workflows/{workflow_id}', { owner, repo, workflow_id: file }),
      ]);
      const branch = known.ok ? textAt(known.value, 'default_branch') : null;
      if (branch === null)
        return { kind: 'unknown', why: known.ok ? 'it has no default branch' : saidOf(known.problem), ref };
      const isDisabled = workflow.ok && (textAt(workflow.value, 'state') ?? '').startsWith('disabled');
      const onDefault = await read(file, branch);
      // "This event will only trigger a workflow run if the workflow file exists on the default branch":
      // github/docs@22c2c79, branch-requirement.md. Without the right to read files only the workflow itself tells.
      if (onDefault === null && !workflow.ok) return missing(branch, workflow.problem);
      if (onDefault === null || 'kind' in onDefault) return { kind: 'there', ref: branch, file: null, isDisabled };
      const onOwn = ref === null || ref === branch ? null : await read(file, ref);
      const own = onOwn === null || 'kind' in onOwn ? null : parse(onOwn.text);
      return ref === null || own === null || own.inputs === null
        ? { kind: 'there', ref: branch, file: parse(onDefault.text), isDisabled }
        : { kind: 'there', ref, file: own, isDisabled };
    },
    lack: async (file) => {
      const tried = await client.call('POST /repos/{owner}/{repo}/actions/workflows/{workflow_id}/dispatches', {
        owner,
        repo,
        workflow_id: file,
        ref: NO_REF,
      });
      // Whoever has the right hears that there is no such ref (422).
      const { problem } = tried.ok ? { problem: null } : tried;
      const isRefused = problem?.kind === 'forbidden' || problem?.kind === 'unauthorised';
      return isRefused ? `GitHub returned ${problem.status ?? ''} (${problem.message})` : null;
    },
  };
};

const saidOf = (problem: GitHubProblem): string => problemText(problem, 'actions: write');
