import { parse } from 'yaml';
import { notFound } from './people.ts';
import type { Answer, PlayedRun, PlayedWorkflow, Route, RouteRequest } from './state.ts';

const WORKFLOW = '/repos/{owner}/{repo}/actions/workflows/{workflow_id}';
const RUN = '/repos/{owner}/{repo}/actions/runs/{run_id}';
const CONTENTS = '/repos/{owner}/{repo}/contents/{path}';

const FOLDER = '.github/workflows';
const DEFAULT_BRANCH = 'main';

const refused = (code: number, message: string): Answer => ({
  code,
  body: { message, documentation_url: 'https://docs.github.com/rest', status: String(code) },
});

const NO_RIGHT = refused(403, 'Resource not accessible by integration');

const branchesOf = ({ on = [DEFAULT_BRANCH] }: PlayedWorkflow): readonly string[] => on;
const short = (ref: string): string => ref.replace(/^refs\/(heads|tags)\//, '');

/** Only what stands on the default branch can be started: github/docs@22c2c79, branch-requirement.md. */
const findWorkflow = ({ state, parameters }: RouteRequest): PlayedWorkflow | undefined =>
  state.workflows.find((one) => one.file === parameters[2] && branchesOf(one).includes(DEFAULT_BRANCH));

const readWorkflow = (request: RouteRequest): Answer => {
  const found = findWorkflow(request);
  if (request.state.lacks.includes('actions')) return NO_RIGHT;
  if (found === undefined) return notFound;
  const { file, isDisabled } = found;
  const example = request.contract.example(WORKFLOW, 'GET');
  const state = isDisabled === true ? 'disabled_manually' : 'active';
  return { code: 200, body: { ...example, name: file, path: `${FOLDER}/${file}`, state } };
};

const readContents = ({ state, contract, parameters, url }: RouteRequest): Answer => {
  const path = parameters[2] ?? '';
  const ref = short(url.searchParams.get('ref') ?? DEFAULT_BRANCH);
  // In a private repository what may not be read is not there.
  if (state.lacks.includes('contents')) return state.isPrivate ? notFound : NO_RIGHT;
  const there = state.workflows.filter((one) => branchesOf(one).includes(ref));
  const { content: _content, encoding: _encoding, ...example } = contract.example(CONTENTS, 'GET');
  const entry = ({ file }: PlayedWorkflow): object => ({ ...example, name: file, path: `${FOLDER}/${file}` });
  if (path === FOLDER) return there.length === 0 ? notFound : { code: 200, body: there.map(entry) };
  const found = there.find(({ file }) => `${FOLDER}/${file}` === path);
  if (found === undefined) return notFound;
  const content = Buffer.from(found.text).toString('base64').replaceAll(/.{60}/g, '$&\n');
  return { code: 200, body: { ...entry(found), content, encoding: 'base64' } };
};

interface Trigger {
  readonly inputs?: Readonly<Record<string, { readonly required?: boolean; readonly default?: unknown } | null>>;
}

/** undefined: there is none. */
const triggerOf = (text: string): Trigger | undefined => {
  const { on } = parse(text) as { readonly on?: unknown };
  if (on === 'workflow_dispatch' || (Array.isArray(on) && on.includes('workflow_dispatch'))) return {};
  const triggers = (typeof on === 'object' ? on : {}) as Readonly<Record<string, Trigger | null>>;
  return 'workflow_dispatch' in triggers ? (triggers['workflow_dispatch'] ?? {}) : undefined;
};

const titleOf = ({ text, file }: PlayedWorkflow, inputs: PlayedRun['inputs']): string => {
  const { 'run-name': name = file } = parse(text) as { readonly 'run-name'?: string };
  return name.replaceAll(/\$\{\{\s*inputs\.([\w-]+)\s*\}\}/g, (_, input: string) => inputs[input] ?? '');
};

/**
 * What GitHub says to a dispatch that it refuses; null: it starts one. The messages are those that people report:
 * benc-uk/workflow-dispatch#86, #65, #72 and #51, Codex-/return-dispatch#188.
 */
const objection = ({ state }: RouteRequest, found: PlayedWorkflow, body: Sent): string | null => {
  if (!state.hasRunDetails && body.return_run_details !== undefined)
    return 'Invalid request.\n\n"return_run_details" is not a permitted key.';
  const ref = short(body.ref);
  if (!state.workflows.some((one) => branchesOf(one).includes(ref))) return `No ref found for: ${body.ref}`;
  const own = state.workflows.find((one) => one.file === found.file && branchesOf(one).includes(ref));
  const trigger = own === undefined ? undefined : triggerOf(own.text);
  if (trigger === undefined) return "Workflow does not have 'workflow_dispatch' trigger";
  if (found.isDisabled === true) return "Cannot trigger a 'workflow_dispatch' on a disabled workflow";
  const { inputs: known = {} } = trigger;
  const foreign = Object.keys(body.inputs ?? {}).filter((name) => !(name in known));
  if (foreign.length > 0) return `Unexpected inputs provided: ${JSON.stringify(foreign)}`;
  const missing = Object.entries(known).find(
    ([name, input]) => input?.required === true && input.default === undefined && body.inputs?.[name] === undefined,
  );
  return missing === undefined ? null : `Required input '${missing[0]}' not provided`;
};

interface Sent {
  readonly ref: string;
  readonly inputs?: Readonly<Record<string, string>>;
  readonly return_run_details?: boolean;
}

const startRun = (request: RouteRequest): Answer => {
  const { state, url } = request;
  if (state.lacks.includes('actions')) return NO_RIGHT;
  const found = findWorkflow(request);
  if (found === undefined) return notFound;
  const body = request.body as Sent;
  const why = objection(request, found, body);
  if (why !== null) return refused(422, why);
  const { inputs = {} } = body;
  const ref = short(body.ref);
  const own = state.workflows.find((one) => one.file === found.file && branchesOf(one).includes(ref)) ?? found;
  const id = 9_000 + state.runs.length;
  const run: PlayedRun = {
    ...{ id, file: own.file, ref, inputs, title: titleOf(own, inputs), startedAt: Date.now(), cancelledAt: null },
    ...{ queuedMs: 1_000, takesMs: 5_000, waits: 'queued', conclusion: 'success' },
  };
  state.runs.push({ ...run, ...own.plays?.(run) });
  if (body.return_run_details !== true) return { code: 204, body: null };
  const page = `${url.origin}/${state.repository}/actions/runs/${id}`;
  return { code: 200, body: { workflow_run_id: id, run_url: `${url.origin}/runs/${id}`, html_url: page } };
};

/** Where a run is now: github/docs@1509b28, workflow-run-statuses.md. */
export const statusOf = (run: PlayedRun): { readonly status: string; readonly conclusion: string | null } => {
  const gone = Date.now() - run.startedAt;
  if (run.cancelledAt !== null) return { status: 'completed', conclusion: 'cancelled' };
  if (gone < run.queuedMs) return { status: run.waits, conclusion: null };
  if (gone < run.queuedMs + run.takesMs) return { status: 'in_progress', conclusion: null };
  return { status: 'completed', conclusion: run.conclusion };
};

const runBody = ({ contract, state, url }: RouteRequest, run: PlayedRun): object => ({
  ...contract.example(RUN, 'GET'),
  ...statusOf(run),
  id: run.id,
  name: run.file,
  display_title: run.title,
  event: 'workflow_dispatch',
  head_branch: run.ref,
  html_url: `${url.origin}/${state.repository}/actions/runs/${run.id}`,
});

const listRuns = (request: RouteRequest): Answer => {
  if (request.state.lacks.includes('actions')) return NO_RIGHT;
  if (findWorkflow(request) === undefined) return notFound;
  const own = request.state.runs.filter(({ file }) => file === request.parameters[2]).reverse();
  return { code: 200, body: { total_count: own.length, workflow_runs: own.map((run) => runBody(request, run)) } };
};

const runOf = ({ state, parameters }: RouteRequest): PlayedRun | undefined =>
  state.runs.find(({ id }) => id === Number(parameters[2]));

const readRun = (request: RouteRequest): Answer => {
  const run = runOf(request);
  return run === undefined ? notFound : { code: 200, body: runBody(request, run) };
};

const cancelRun = (request: RouteRequest): Answer => {
  const run = runOf(request);
  if (request.state.lacks.includes('actions')) return NO_RIGHT;
  if (run === undefined) return notFound;
  if (statusOf(run).status === 'completed') return refused(409, 'Cannot cancel a workflow run that is completed.');
  run.cancelledAt = Date.now();
  return { code: 202, body: {} };
};

export const WORKFLOW_ROUTES: readonly (readonly [string, string, Route['handle']])[] = [
  ['GET', CONTENTS, readContents],
  ['GET', WORKFLOW, readWorkflow],
  ['POST', `${WORKFLOW}/dispatches`, startRun],
  ['GET', `${WORKFLOW}/runs`, listRuns],
  ['GET', RUN, readRun],
  ['POST', `${RUN}/cancel`, cancelRun],
];
