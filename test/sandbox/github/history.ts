import { buildPagedResponse } from './paged.ts';
import type { GitHubApiRoute, GitHubResponse, RouteRequest, StoredCommitStatus } from './state.ts';

const COMMITS_PATH = '/repos/{owner}/{repo}/commits';
const COMBINED_STATUS_PATH = '/repos/{owner}/{repo}/commits/{ref}/status';
const STATUSES_PATH = '/repos/{owner}/{repo}/commits/{ref}/statuses';
export const DEPLOYMENT_RECORD_PATH = '/orgs/{org}/artifacts/metadata/deployment-record';

export const toCommitStatusBody = (
  example: object,
  { targetUrl, createdAt, sha: _sha, ...rest }: StoredCommitStatus,
): object => ({
  ...example,
  ...rest,
  target_url: targetUrl === '' ? null : targetUrl,
  created_at: createdAt,
});

const findStatusesOfCommit = ({ state, parameters }: RouteRequest): readonly StoredCommitStatus[] =>
  state.statuses.filter(({ sha }) => sha === parameters[2]);

/** The combined status holds the latest commit status of each context. */
const getCombinedStatus = (request: RouteRequest): GitHubResponse => {
  const latest = [
    ...new Map(findStatusesOfCommit(request).map((status) => [status.context.toLowerCase(), status])).values(),
  ];
  const example = request.contract.example(COMBINED_STATUS_PATH, 'GET');
  const [statusExample = {}] = example['statuses'] as readonly object[];
  const page = buildPagedResponse(
    request,
    latest.map((status) => toCommitStatusBody(statusExample, status)),
  );
  return { ...page, body: { ...example, sha: request.parameters[2], statuses: page.body, total_count: latest.length } };
};

const listCommitStatuses = (request: RouteRequest): GitHubResponse => {
  const example = request.contract.example(STATUSES_PATH, 'GET');
  return buildPagedResponse(
    request,
    findStatusesOfCommit(request)
      .toReversed()
      .map((status) => toCommitStatusBody(example, status)),
  );
};

const listCommits = (request: RouteRequest): GitHubResponse => {
  const example = request.contract.example(COMMITS_PATH, 'GET');
  const requestedBranch = request.url.searchParams.get('sha') ?? 'main';
  const commits = request.state.commits
    .filter(({ branch = 'main' }) => branch === requestedBranch)
    .map(({ sha, message }) => ({ ...example, sha, commit: { ...(example['commit'] as object), message } }));
  return buildPagedResponse(request, commits);
};

/** Keeps one record for each environment, cluster and deployment name, as GitHub's API description says. */
const saveDeploymentRecord = ({ state, body }: RouteRequest): GitHubResponse => {
  const record = body as Readonly<Record<string, string>>;
  const key = ['logical_environment', 'physical_environment', 'cluster', 'deployment_name'].map((name) => record[name]);
  state.records.set(JSON.stringify(key), record);
  return { code: 200, body: { total_count: 1 } };
};

/** The routes for commits, commit statuses and deployment records. */
export const HISTORY_ROUTES: readonly (readonly [string, string, GitHubApiRoute['handle']])[] = [
  ['GET', COMBINED_STATUS_PATH, getCombinedStatus],
  ['GET', STATUSES_PATH, listCommitStatuses],
  ['GET', COMMITS_PATH, listCommits],
  ['POST', DEPLOYMENT_RECORD_PATH, saveDeploymentRecord],
];
