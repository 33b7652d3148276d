import { parse } from 'yaml';
import { NOT_FOUND_RESPONSE } from './people.ts';
import type { GitHubApiRoute, GitHubResponse, MockWorkflow, MockWorkflowRun, RouteRequest } from './state.ts';

const WORKFLOW_PATH = '/repos/{owner}/{repo}/actions/workflows/{workflow_id}';
const RUN_PATH = '/repos/{owner}/{repo}/actions/runs/{run_id}';
const CONTENTS_PATH = '/repos/{owner}/{repo}/contents/{path}';

const WORKFLOWS_FOLDER = '.github/workflows';
const DEFAULT_BRANCH = 'main';

const buildErrorResponse = (code: number, message: string): GitHubResponse => ({
  code,
  body: { message, documentation_url: 'https://docs.github.com/rest', status: String(code) },
});

const FORBIDDEN_RESPONSE = buildErrorResponse(403, 'Resource not accessible by integration');

const getWorkflowBranches = ({ on = [DEFAULT_BRANCH] }: MockWorkflow): readonly string[] => on;
const toShortRef = (ref: string): string => ref.replace(/^refs\/(heads|tags)\//, '');

/**
 * A workflow can only be dispatched if it exists on the default branch (github/docs@22c2c79, branch-requirement.md).
 */
const findWorkflow = ({ state, parameters }: RouteRequest): MockWorkflow | undefined =>
  state.workflows.find(
    (candidate) => candidate.file === parameters[2] && getWorkflowBranches(candidate).includes(DEFAULT_BRANCH),
  );

const readWorkflow = (request: RouteRequest): GitHubResponse => {
  const workflow = findWorkflow(request);
  if (request.state.lacks.includes('actions')) return FORBIDDEN_RESPONSE;
  if (workflow === undefined) return NOT_FOUND_RESPONSE;
  const { file, isDisabled } = workflow;
  const example = request.contract.example(WORKFLOW_PATH, 'GET');
  const state = isDisabled === true ? 'disabled_manually' : 'active';
  return { code: 200, body: { ...example, name: file, path: `${WORKFLOWS_FOLDER}/${file}`, state } };
};

const getRepositoryContents = ({ state, contract, parameters, url }: RouteRequest): GitHubResponse => {
  const path = parameters[2] ?? '';
  const ref = toShortRef(url.searchParams.get('ref') ?? DEFAULT_BRANCH);
  // In a private repository, a token without `contents` permission gets 404 instead of 403.
  if (state.lacks.includes('contents')) return state.isPrivate ? NOT_FOUND_RESPONSE : FORBIDDEN_RESPONSE;
  const workflowsAtRef = state.workflows.filter((candidate) => getWorkflowBranches(candidate).includes(ref));
  const { content: _content, encoding: _encoding, ...example } = contract.example(CONTENTS_PATH, 'GET');
  const toContentsEntry = ({ file }: MockWorkflow): object => ({
    ...example,
    name: file,
    path: `${WORKFLOWS_FOLDER}/${file}`,
  });
  if (path === WORKFLOWS_FOLDER)
    return workflowsAtRef.length === 0 ? NOT_FOUND_RESPONSE : { code: 200, body: workflowsAtRef.map(toContentsEntry) };
  const workflow = workflowsAtRef.find(({ file }) => `${WORKFLOWS_FOLDER}/${file}` === path);
  if (workflow === undefined) return NOT_FOUND_RESPONSE;
  const content = Buffer.from(workflow.text).toString('base64').replaceAll(/.{60}/g, '$&\n');
  return { code: 200, body: { ...toContentsEntry(workflow), content, encoding: 'base64' } };
};

interface DispatchTrigger {
  readonly inputs?: Readonly<Record<string, { readonly required?: boolean; readonly default?: unknown } | null>>;
}

/** Returns undefined if the workflow has no `workflow_dispatch` trigger. */
const parseDispatchTrigger = (text: string): DispatchTrigger | undefined => {
  const { on } = parse(text) as { readonly on?: unknown };
  if (on === 'workflow_dispatch' || (Array.isArray(on) && on.includes('workflow_dispatch'))) return {};
  const triggers = (typeof on === 'object' ? on : {}) as Readonly<Record<string, DispatchTrigger | null>>;
  return 'workflow_dispatch' in triggers ? (triggers['workflow_dispatch'] ?? {}) : undefined;
};

const formatRunTitle = ({ text, file }: MockWorkflow, inputs: MockWorkflowRun['inputs']): string => {
  const { 'run-name': name = file } = parse(text) as { readonly 'run-name'?: string };
  return name.replaceAll(/\$\{\{\s*inputs\.([\w-]+)\s*\}\}/g, (_, input: string) => inputs[input] ?? '');
};

/**
 * Returns GitHub's error message for an invalid dispatch, or null if it starts a run. The messages come from user
 * reports: benc-uk/workflow-dispatch#86, #65, #72 and #51, and Codex-/return-dispatch#188.
 */
const findDispatchError = ({ state }: RouteRequest, workflow: MockWorkflow, body: DispatchBody): string | null => {
  if (!state.hasRunDetails && body.return_run_details !== undefined)
    return 'Invalid request.\n\n"return_run_details" is not a permitted key.';
  const ref = toShortRef(body.ref);
  if (!state.workflows.some((candidate) => getWorkflowBranches(candidate).includes(ref)))
    return `No ref found for: ${body.ref}`;
  const workflowAtRef = state.workflows.find(
    (candidate) => candidate.file === workflow.file && getWorkflowBranches(candidate).includes(ref),
  );
  const trigger = workflowAtRef === undefined ? undefined : parseDispatchTrigger(workflowAtRef.text);
  if (trigger === undefined) return "Workflow does not have 'workflow_dispatch' trigger";
  if (workflow.isDisabled === true) return "Cannot trigger a 'workflow_dispatch' on a disabled workflow";
  const { inputs: declaredInputs = {} } = trigger;
  const unexpectedInputs = Object.keys(body.inputs ?? {}).filter((name) => !(name in declaredInputs));
  if (unexpectedInputs.length > 0) return `Unexpected inputs provided: ${JSON.stringify(unexpectedInputs)}`;
  const missing = Object.entries(declaredInputs).find(
    ([name, input]) => input?.required === true && input.default === undefined && body.inputs?.[name] === undefined,
  );
  return missing === undefined ? null : `Required input '${missing[0]}' not provided`;
};

interface DispatchBody {
  readonly ref: string;
  readonly inputs?: Readonly<Record<string, string>>;
  readonly return_run_details?: boolean;
}

const dispatchWorkflow = (request: RouteRequest): GitHubResponse => {
  const { state, url } = request;
  if (state.lacks.includes('actions')) return FORBIDDEN_RESPONSE;
  const workflow = findWorkflow(request);
  if (workflow === undefined) return NOT_FOUND_RESPONSE;
  const body = request.body as DispatchBody;
  const dispatchError = findDispatchError(request, workflow, body);
  if (dispatchError !== null) return buildErrorResponse(422, dispatchError);
  const { inputs = {} } = body;
  const ref = toShortRef(body.ref);
  const workflowAtRef =
    state.workflows.find(
      (candidate) => candidate.file === workflow.file && getWorkflowBranches(candidate).includes(ref),
    ) ?? workflow;
  const id = 9_000 + state.runs.length;
  const run: MockWorkflowRun = {
    ...{
      id,
      file: workflowAtRef.file,
      ref,
      inputs,
      title: formatRunTitle(workflowAtRef, inputs),
      startedAt: Date.now(),
      cancelledAt: null,
    },
    ...{ queuedMs: 1_000, takesMs: 5_000, waits: 'queued', conclusion: 'success' },
  };
  state.runs.push({ ...run, ...workflowAtRef.customiseRun?.(run) });
  if (body.return_run_details !== true) return { code: 204, body: null };
  const page = `${url.origin}/${state.repository}/actions/runs/${id}`;
  return { code: 200, body: { workflow_run_id: id, run_url: `${url.origin}/runs/${id}`, html_url: page } };
};

/** Returns a workflow run's current status and conclusion (github/docs@1509b28, workflow-run-statuses.md). */
export const getMockRunStatus = (
  run: MockWorkflowRun,
): { readonly status: string; readonly conclusion: string | null } => {
  const elapsedMs = Date.now() - run.startedAt;
  if (run.cancelledAt !== null) return { status: 'completed', conclusion: 'cancelled' };
  if (elapsedMs < run.queuedMs) return { status: run.waits, conclusion: null };
  if (elapsedMs < run.queuedMs + run.takesMs) return { status: 'in_progress', conclusion: null };
  return { status: 'completed', conclusion: run.conclusion };
};

const toRunResponseBody = ({ contract, state, url }: RouteRequest, run: MockWorkflowRun): object => ({
  ...contract.example(RUN_PATH, 'GET'),
  ...getMockRunStatus(run),
  id: run.id,
  name: run.file,
  display_title: run.title,
  event: 'workflow_dispatch',
  head_branch: run.ref,
  html_url: `${url.origin}/${state.repository}/actions/runs/${run.id}`,
});

const listWorkflowRuns = (request: RouteRequest): GitHubResponse => {
  if (request.state.lacks.includes('actions')) return FORBIDDEN_RESPONSE;
  if (findWorkflow(request) === undefined) return NOT_FOUND_RESPONSE;
  const runs = request.state.runs.filter(({ file }) => file === request.parameters[2]).reverse();
  return {
    code: 200,
    body: { total_count: runs.length, workflow_runs: runs.map((run) => toRunResponseBody(request, run)) },
  };
};

const findRequestedRun = ({ state, parameters }: RouteRequest): MockWorkflowRun | undefined =>
  state.runs.find(({ id }) => id === Number(parameters[2]));

const getWorkflowRun = (request: RouteRequest): GitHubResponse => {
  const run = findRequestedRun(request);
  return run === undefined ? NOT_FOUND_RESPONSE : { code: 200, body: toRunResponseBody(request, run) };
};

const cancelWorkflowRun = (request: RouteRequest): GitHubResponse => {
  const run = findRequestedRun(request);
  if (request.state.lacks.includes('actions')) return FORBIDDEN_RESPONSE;
  if (run === undefined) return NOT_FOUND_RESPONSE;
  if (getMockRunStatus(run).status === 'completed')
    return buildErrorResponse(409, 'Cannot cancel a workflow run that is completed.');
  run.cancelledAt = Date.now();
  return { code: 202, body: {} };
};

export const WORKFLOW_ROUTES: readonly (readonly [string, string, GitHubApiRoute['handle']])[] = [
  ['GET', CONTENTS_PATH, getRepositoryContents],
  ['GET', WORKFLOW_PATH, readWorkflow],
  ['POST', `${WORKFLOW_PATH}/dispatches`, dispatchWorkflow],
  ['GET', `${WORKFLOW_PATH}/runs`, listWorkflowRuns],
  ['GET', RUN_PATH, getWorkflowRun],
  ['POST', `${RUN_PATH}/cancel`, cancelWorkflowRun],
];
