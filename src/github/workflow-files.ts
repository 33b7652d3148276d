import type { Environment } from '../ports/host.ts';
import type { WorkflowFound, Workflows } from '../ports/workflows.ts';
import type { WorkflowFile } from '../rollout/model/checks.ts';
import { listOf } from '../util/shape.ts';
import { problemText } from './api-errors.ts';
import type { GitHubClient, GitHubProblem } from './client.ts';
import { textAt } from './json.ts';

export interface FinderOptions {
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

export interface Finder extends Pick<Workflows, 'find' | 'lack'> {
  /** The inputs that the workflow declares on that branch or tag; null: its file cannot be read. */
  inputsOf(file: string, ref: string): Promise<readonly string[] | null>;
}

/** What can be known of a workflow without starting it. */
export const createFinder = ({ client, repository, ref, parse }: FinderOptions): Finder => {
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
      return isRefused ? `GitHub answered ${problem.status ?? ''} (${problem.message})` : null;
    },
  };
};

const saidOf = (problem: GitHubProblem): string => problemText(problem, 'actions: write');
