import type { WorkflowFile, WorkflowOutcome, WorkflowRun } from '../../base/model/checks.ts';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import type { WorkflowLookupResult, WorkflowRunRequest, Workflows } from '../../base/ports/workflows.ts';
import { asArray } from '../../base/util/shape.ts';
import { ok, type Result } from '../../base/util/units.ts';
import {
  describeGitHubProblem,
  type GitHubClient,
  type GitHubProblem,
  isGitHubEnterpriseServer,
  isTransientProblem,
} from './client.ts';
import { getJsonField, getJsonNumber, getJsonString } from './json.ts';

type GitHubCall = GitHubClient['call'];

const DISPATCH_ROUTE = 'POST /repos/{owner}/{repo}/actions/workflows/{workflow_id}/dispatches';

/**
 * Creates the function that starts a workflow with the inputs that its file declares. The file is read before each
 * dispatch, which does not count against the rate limit while the file is unchanged. A parameter that GitHub rejects as
 * unknown is omitted from then on.
 *
 * Enterprise Server up to 3.19 rejects `return_run_details`, which returns the run's id: `"return_run_details" is not a
 * permitted key.` (benc-uk/workflow-dispatch#86). github/rest-api-description lists it for github.com since 2026-02.
 *
 * If the workflow's file cannot be read, GitHub may reject undeclared inputs: `Unexpected inputs provided: ["weight"]`
 * (Codex-/return-dispatch#188).
 */
const createWorkflowDispatcher = (
  call: GitHubCall,
  fetchDeclaredInputs: WorkflowFinder['fetchDeclaredInputs'],
): ((request: WorkflowRunRequest) => ReturnType<GitHubCall>) => {
  let hasRunDetails = true;
  const acceptedInputsByFile = new Map<string, readonly string[]>();
  return async ({ file, gitRef, inputs }) => {
    const declaredInputs = acceptedInputsByFile.get(file) ?? (await fetchDeclaredInputs(file, gitRef));
    let names = Object.keys(inputs).filter((name) => declaredInputs?.includes(name) ?? true);
    for (;;) {
      const details = hasRunDetails ? { return_run_details: true } : null;
      const sentInputs = Object.fromEntries(names.map((name) => [name, inputs[name]]));
      const response = await call(DISPATCH_ROUTE, { workflow_id: file, ref: gitRef, inputs: sentInputs, ...details });
      if (response.ok || response.problem.kind !== 'invalid') return response;
      const { message } = response.problem;
      if (details !== null && message.includes('return_run_details')) hasRunDetails = false;
      else if (names.length > 0 && /unexpected inputs/i.test(message)) {
        const acceptedNames = names.filter((name) => !message.includes(`"${name}"`));
        names = acceptedNames.length === names.length ? [] : acceptedNames;
        acceptedInputsByFile.set(file, names);
      } else return response;
    }
  };
};

export interface WorkflowsOptions extends WorkflowFinderOptions {
  /** The value of `GITHUB_SERVER_URL`, used for links to workflow runs. */
  readonly serverUrl: string;
}

const WORKFLOW_PATH = '/repos/{owner}/{repo}/actions/workflows/{workflow_id}';
const RUN_PATH = '/repos/{owner}/{repo}/actions/runs/{run_id}';

export const WORKFLOWS_PERMISSION = 'actions: write';

/**
 * The reason why a workflow run has not started, for each run status. Source: github/docs@1509b28,
 * workflow-run-statuses.md.
 */
const WAIT_REASONS_BY_STATUS: Readonly<Record<string, string>> = {
  requested: 'it is waiting for a runner',
  queued: 'it is waiting for a runner',
  pending: 'it is queued behind another run in its concurrency group',
  waiting: 'it is waiting for an approval or another protection rule of its environment',
};

const RUN_NOT_FOUND_REASON = 'its run was not found, because no run has the input check-id in its run-name';

export const createWorkflowsClient = (options: WorkflowsOptions): Workflows => {
  const { client, repository, serverUrl, apiUrl } = options;
  const { owner, name } = repository;
  const call = (route: string, parameters: Readonly<Record<string, unknown>>): ReturnType<GitHubClient['call']> =>
    client.call(route, { owner, repo: name, ...parameters });
  const toWorkflowRun = (id: number): WorkflowRun => ({ id, url: `${serverUrl}/${owner}/${name}/actions/runs/${id}` });

  const parseRunOutcome = (run: unknown): WorkflowOutcome => {
    const workflowRun = toWorkflowRun(getJsonNumber(run, 'id') ?? 0);
    const status = getJsonString(run, 'status') ?? '';
    return status === 'completed'
      ? { kind: 'over', run: workflowRun, conclusion: getJsonString(run, 'conclusion') ?? '' }
      : { kind: 'running', run: workflowRun, waitsFor: WAIT_REASONS_BY_STATUS[status] ?? null };
  };

  /**
   * Finds the workflow run whose name contains the id of the requested check. A run without that id is never accepted,
   * even if everything else matches, because it may be testing a different canary.
   */
  const findRunByCheckId = async ({
    file,
    correlationId,
  }: WorkflowRunRequest): Promise<Result<WorkflowOutcome | null, GitHubProblem>> => {
    const listing = await call(`GET ${WORKFLOW_PATH}/runs`, {
      workflow_id: file,
      event: 'workflow_dispatch',
      per_page: 100,
    });
    if (!listing.ok) return listing;
    const runs = asArray(getJsonField(listing.value, 'workflow_runs'));
    const matchingRun = runs.find((run) =>
      (getJsonString(run, 'display_title') ?? '').split(/[^\w-]+/).includes(correlationId),
    );
    return ok(matchingRun === undefined ? null : parseRunOutcome(matchingRun));
  };

  const pollRun = async (request: WorkflowRunRequest, run: WorkflowRun | null): Promise<WorkflowOutcome> => {
    if (run === null) {
      const lookup = await findRunByCheckId(request);
      if (!lookup.ok) return toFailedOutcome(lookup.problem);
      return lookup.value ?? { kind: 'running', run: null, waitsFor: RUN_NOT_FOUND_REASON };
    }
    const response = await call(`GET ${RUN_PATH}`, { run_id: run.id });
    return response.ok ? parseRunOutcome(response.value) : toFailedOutcome(response.problem);
  };

  const { fetchDeclaredInputs, ...finder } = createWorkflowInspector(options);
  const dispatch = createWorkflowDispatcher(call, fetchDeclaredInputs);
  /**
   * Maps each workflow file to the `check-id` input of this job's last dispatch that GitHub confirmed. A request with a
   * different id has not been dispatched yet, so there is no need to search for its run.
   */
  const lastConfirmedIds = new Map<string, string>();

  return {
    ...finder,
    needsRunName: isGitHubEnterpriseServer(apiUrl),
    poll: pollRun,
    start: async (request) => {
      // Search for an existing workflow run first, unless this request is known to be new. A run may exist if the
      // response to an earlier dispatch was lost, or if the runner that sent it died.
      const isNew = (lastConfirmedIds.get(request.file) ?? request.correlationId) !== request.correlationId;
      lastConfirmedIds.delete(request.file);
      const lookup = isNew ? null : await findRunByCheckId(request);
      if (lookup?.ok === true && lookup.value !== null) return lookup.value;
      if (lookup?.ok === false && isTransientProblem(lookup.problem)) return toFailedOutcome(lookup.problem);
      const response = await dispatch(request);
      if (!response.ok) return { ...toFailedOutcome(response.problem), final: !isTransientProblem(response.problem) };
      lastConfirmedIds.set(request.file, request.correlationId);
      const id = getJsonNumber(response.value, 'workflow_run_id');
      return { kind: 'running', run: id === null ? null : toWorkflowRun(id), waitsFor: null };
    },
    cancel: async (request, run) => {
      let runToCancel = run;
      if (runToCancel === null) {
        const outcome = await pollRun(request, null);
        if (outcome.kind === 'running' || outcome.kind === 'over') runToCancel = outcome.run;
      }
      if (runToCancel === null) return { kind: 'cancelled' };
      const response = await call(`POST ${RUN_PATH}/cancel`, { run_id: runToCancel.id });
      // GitHub returns 409 if the workflow run has already finished.
      return response.ok || response.problem.status === 409 ? { kind: 'cancelled' } : toFailedOutcome(response.problem);
    },
  };
};

const toFailedOutcome = (problem: GitHubProblem): Extract<WorkflowOutcome, { kind: 'unasked' }> => ({
  kind: 'unasked',
  why: describeGitHubProblem(problem, WORKFLOWS_PERMISSION),
  final: false,
  ...(problem.retryAt === undefined ? {} : { retryAt: problem.retryAt }),
});

interface WorkflowFinderOptions {
  readonly client: GitHubClient;
  readonly apiUrl: string;
  readonly repository: { readonly owner: string; readonly name: string };
  /** The branch or tag of the current run, from `readDispatchableRef`. */
  readonly gitRef: string | null;
  /** Returns null if the text is not a workflow. */
  readonly parseWorkflow: (text: string) => WorkflowFile | null;
}

const WORKFLOWS_FOLDER = '.github/workflows';

/**
 * Returns the current run's branch or tag, in the form that a workflow dispatch accepts. Returns null for a pull
 * request or a merge queue. GitHub cannot dispatch on `refs/pull/…`, and a pull request must not be able to change its
 * own checks. Source: github/docs@051718f, events-that-trigger-workflows.md.
 */
export const readDispatchableRef = (environment: EnvironmentVariables): string | null =>
  /^refs\/(?:heads|tags)\/(?!gh-readonly-queue\/)(.+)$/.exec(environment['GITHUB_REF'] ?? '')?.[1] ?? null;

/**
 * A Git ref that no branch can have (see git-check-ref-format). Dispatching a workflow on it tests the token's
 * permission without starting a run.
 */
const INVALID_REF = 'canary-rollout..nowhere';

interface WorkflowFinder extends Pick<Workflows, 'find' | 'explainCannotDispatch'> {
  /** Returns the inputs that the workflow declares on that branch or tag, or null if its file cannot be read. */
  fetchDeclaredInputs(file: string, ref: string): Promise<readonly string[] | null>;
}

/** Creates the functions that inspect a workflow without starting it. */
const createWorkflowInspector = (options: WorkflowFinderOptions): WorkflowFinder => {
  const { client, repository, gitRef: ref, parseWorkflow } = options;
  const { owner, name: repo } = repository;
  const fetchContents = (path: string, gitRef: string): ReturnType<GitHubClient['call']> =>
    client.call('GET /repos/{owner}/{repo}/contents/{path}', { owner, repo, path, ref: gitRef });

  const fetchWorkflowText = async (file: string, gitRef: string): Promise<Result<string, GitHubProblem>> => {
    const response = await fetchContents(`${WORKFLOWS_FOLDER}/${file}`, gitRef);
    if (!response.ok) return response;
    return ok(Buffer.from(getJsonString(response.value, 'content') ?? '', 'base64').toString('utf8'));
  };

  /**
   * Builds the lookup result for a workflow that could not be fetched. It is `missing`, with the names of the workflow
   * files that do exist. It is `unknown` if the workflows folder cannot be listed and `problem` is not a 404.
   */
  const explainMissingWorkflow = async (branch: string, problem: GitHubProblem): Promise<WorkflowLookupResult> => {
    const listing = await fetchContents(WORKFLOWS_FOLDER, branch);
    if (!listing.ok && problem.kind !== 'not-found')
      return { kind: 'unknown', why: describeWorkflowsApiError(problem), ref };
    const names = listing.ok ? asArray(listing.value).flatMap((entry) => getJsonString(entry, 'name') ?? []) : [];
    return { kind: 'missing', others: names.filter((name) => /\.ya?ml$/.test(name)) };
  };

  return {
    fetchDeclaredInputs: async (file, gitRef) => {
      const text = await fetchWorkflowText(file, gitRef);
      if (!text.ok) return null;
      return parseWorkflow(text.value)?.inputs?.map(({ name }) => name) ?? null;
    },
    find: async (file) => {
      const [repositoryResponse, workflow] = await Promise.all([
        client.call('GET /repos/{owner}/{repo}', { owner, repo }),
        client.call('GET /repos/{owner}/{repo}/actions/workflows/{workflow_id}', { owner, repo, workflow_id: file }),
      ]);
      if (!repositoryResponse.ok)
        return { kind: 'unknown', why: describeWorkflowsApiError(repositoryResponse.problem), ref };
      const branch = getJsonString(repositoryResponse.value, 'default_branch');
      if (branch === null) return { kind: 'unknown', why: 'it has no default branch', ref };
      const isDisabled = workflow.ok && (getJsonString(workflow.value, 'state') ?? '').startsWith('disabled');
      const defaultBranchText = await fetchWorkflowText(file, branch);
      // GitHub only dispatches a workflow whose file is on the default branch (github/docs@22c2c79,
      // branch-requirement.md). If the token cannot read files, only the workflows API shows whether the workflow
      // exists.
      if (!defaultBranchText.ok) {
        const isFileMissing = defaultBranchText.problem.kind === 'not-found';
        if (isFileMissing && !workflow.ok) return explainMissingWorkflow(branch, workflow.problem);
        return { kind: 'there', ref: branch, file: null, isDisabled };
      }
      if (ref !== null && ref !== branch) {
        const currentRefText = await fetchWorkflowText(file, ref);
        const currentRefWorkflow = currentRefText.ok ? parseWorkflow(currentRefText.value) : null;
        if (currentRefWorkflow !== null && currentRefWorkflow.inputs !== null)
          return { kind: 'there', ref, file: currentRefWorkflow, isDisabled };
      }
      return { kind: 'there', ref: branch, file: parseWorkflow(defaultBranchText.value), isDisabled };
    },
    explainCannotDispatch: async (file) => {
      const response = await client.call('POST /repos/{owner}/{repo}/actions/workflows/{workflow_id}/dispatches', {
        owner,
        repo,
        workflow_id: file,
        ref: INVALID_REF,
      });
      // A token with permission to dispatch gets a 422 for the invalid ref, instead of a 401 or 403.
      const { problem } = response.ok ? { problem: null } : response;
      const isRefused = problem?.kind === 'forbidden' || problem?.kind === 'unauthorised';
      return isRefused ? `GitHub returned ${problem.status ?? ''} (${problem.message})` : null;
    },
  };
};

const describeWorkflowsApiError = (problem: GitHubProblem): string => describeGitHubProblem(problem, 'actions: write');
