import { paged } from './paged.ts';
import type { Answer, CommitStatus, Route, RouteRequest } from './state.ts';

const COMMITS = '/repos/{owner}/{repo}/commits';
const COMBINED = '/repos/{owner}/{repo}/commits/{ref}/status';
const STATUSES = '/repos/{owner}/{repo}/commits/{ref}/statuses';
export const RECORD = '/orgs/{org}/artifacts/metadata/deployment-record';

export const statusBody = (example: object, { targetUrl, createdAt, sha: _sha, ...rest }: CommitStatus): object => ({
  ...example,
  ...rest,
  target_url: targetUrl === '' ? null : targetUrl,
  created_at: createdAt,
});

const ofCommit = ({ state, parameters }: RouteRequest): readonly CommitStatus[] =>
  state.statuses.filter(({ sha }) => sha === parameters[2]);

/** The latest of each name. */
const combinedStatus = (request: RouteRequest): Answer => {
  const latest = [...new Map(ofCommit(request).map((status) => [status.context.toLowerCase(), status])).values()];
  const example = request.contract.example(COMBINED, 'GET');
  const [one = {}] = example['statuses'] as readonly object[];
  const page = paged(
    request,
    latest.map((status) => statusBody(one, status)),
  );
  return { ...page, body: { ...example, sha: request.parameters[2], statuses: page.body, total_count: latest.length } };
};

const listStatuses = (request: RouteRequest): Answer => {
  const example = request.contract.example(STATUSES, 'GET');
  return paged(
    request,
    ofCommit(request)
      .toReversed()
      .map((status) => statusBody(example, status)),
  );
};

const listCommits = (request: RouteRequest): Answer => {
  const example = request.contract.example(COMMITS, 'GET');
  const asked = request.url.searchParams.get('sha') ?? 'main';
  const commits = request.state.commits
    .filter(({ branch = 'main' }) => branch === asked)
    .map(({ sha, message }) => ({ ...example, sha, commit: { ...(example['commit'] as object), message } }));
  return paged(request, commits);
};

/** One for each place and name, as the description has it. */
const keepRecord = ({ state, body }: RouteRequest): Answer => {
  const record = body as Readonly<Record<string, string>>;
  const key = ['logical_environment', 'physical_environment', 'cluster', 'deployment_name'].map((name) => record[name]);
  state.records.set(JSON.stringify(key), record);
  return { code: 200, body: { total_count: 1 } };
};

/** What was released, and what runs. */
export const HISTORY_ROUTES: readonly (readonly [string, string, Route['handle']])[] = [
  ['GET', COMBINED, combinedStatus],
  ['GET', STATUSES, listStatuses],
  ['GET', COMMITS, listCommits],
  ['POST', RECORD, keepRecord],
];
