import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { GitHubApiContract } from './contract.ts';
import { loadGitHubApiContract } from './contract.ts';
import { DEPLOYMENT_RECORD_PATH } from './history.ts';
import { computeEtag, createRateLimit, type RateLimit } from './rate-limit.ts';
import { findGitHubApiRoute, storeComment } from './routes.ts';
import type { Comment, GitHubResponse, GitHubState } from './state.ts';

export type { Comment, MockWorkflow, MockWorkflowRun, Reaction, StoredCommitStatus } from './state.ts';

export interface GitHubRequest {
  readonly at: number;
  readonly method: string;
  /** The request's path and query, without the base path. */
  readonly path: string;
  readonly body: unknown;
  readonly userAgent: string;
  code: number;
}

export interface GitHubFault {
  /** Selects the requests that the fault affects. If unset, it affects every request. */
  readonly matches?: (request: GitHubRequest) => boolean;
  readonly answer:
    | { readonly kind: 'status'; readonly code: number; readonly message?: string; readonly retryAfterSeconds?: number }
    | { readonly kind: 'reset' }
    | { readonly kind: 'stall' };
  times?: number;
}

export interface GitHubOptions {
  readonly repository?: string;
  readonly isPrivate?: boolean;
  readonly commits?: GitHubState['commits'];
  readonly pulls?: GitHubState['pulls'];
  /** Each user's role, by login: `admin`, `maintain`, `write`, `triage` or `read`. */
  readonly roles?: Readonly<Record<string, string>>;
  readonly workflows?: GitHubState['workflows'];
  readonly lacks?: GitHubState['lacks'];
  readonly hasRunDetails?: boolean;
  /** The API's base path: `/api/v3` as on GitHub Enterprise Server, or empty as on github.com. */
  readonly basePath?: string;
  /** The rate limit. Defaults to 1,000, as for `GITHUB_TOKEN`. */
  readonly requestsPerHour?: number;
}

export interface MockGitHub extends GitHubState {
  /** The value for `GITHUB_API_URL`. */
  readonly url: string;
  readonly serverUrl: string;
  readonly token: string;
  readonly requests: GitHubRequest[];
  readonly faults: GitHubFault[];
  readonly rateLimit: RateLimit;
  /** The requests and mock responses that violated GitHub's OpenAPI description. Tests expect this to be empty. */
  readonly violations: string[];
  /** Adds a comment as if a user had written it in the browser, at the time `at`. */
  say(comment: {
    readonly issue: number;
    readonly body: string;
    readonly author: string;
    readonly at?: number;
  }): Comment;
  stop(): Promise<void>;
}

interface ServerState {
  readonly state: GitHubState;
  readonly requests: GitHubRequest[];
  readonly faults: GitHubFault[];
  readonly rateLimit: RateLimit;
  readonly violations: string[];
  readonly basePath: string;
  readonly token: string;
  readonly contract: () => GitHubApiContract;
}

const DOCUMENTATION_URL = 'https://docs.github.com/rest';

const sendResponse = (response: ServerResponse, { code, body, headers = {} }: GitHubResponse): void => {
  const date = new Date().toUTCString();
  response.writeHead(code, { 'content-type': 'application/json; charset=utf-8', date, ...headers });
  response.end(code === 204 || code === 304 ? undefined : JSON.stringify(body));
};

const buildErrorResponse = (code: number, message: string, headers: Record<string, string> = {}): GitHubResponse => ({
  code,
  body: { message, documentation_url: DOCUMENTATION_URL, status: String(code) },
  headers,
});

const readJsonBody = async (request: IncomingMessage): Promise<unknown> => {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  const text = Buffer.concat(chunks).toString('utf8');
  return text === '' ? null : JSON.parse(text);
};

/** Applies the first matching fault to the response. Returns true if the request must not be processed further. */
const injectGitHubFault = (server: ServerState, request: GitHubRequest, response: ServerResponse): boolean => {
  const fault = server.faults.find(({ matches, times }) => times !== 0 && (matches?.(request) ?? true));
  if (fault === undefined) return false;
  if (fault.times !== undefined) fault.times -= 1;
  const { answer } = fault;
  if (answer.kind === 'reset') response.destroy();
  if (answer.kind === 'status') {
    const { code, message = 'by order of the sandbox', retryAfterSeconds } = answer;
    sendResponse(
      response,
      buildErrorResponse(
        code,
        message,
        retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) },
      ),
    );
  }
  return true;
};

const dispatchToRoute = (server: ServerState, entry: GitHubRequest, url: URL): GitHubResponse => {
  const route = findGitHubApiRoute(entry.method, url.pathname.slice(server.basePath.length));
  if (route === null) {
    server.violations.push(`${entry.method} ${entry.path} is not played`);
    return buildErrorResponse(404, 'Not Found');
  }
  const contract = server.contract();
  server.violations.push(...contract.request(route.template, entry.method, entry.body));
  const [owner, repository] = route.parameters;
  const repositoryName = server.state.repository;
  const isKnownRepository =
    route.template === DEPLOYMENT_RECORD_PATH
      ? repositoryName.startsWith(`${owner}/`)
      : `${owner}/${repository}` === repositoryName;
  if (route.template !== '/user' && !isKnownRepository) return buildErrorResponse(404, 'Not Found');
  const routeResponse = route.handle({
    state: server.state,
    contract,
    url,
    parameters: route.parameters,
    body: entry.body,
  });
  if (routeResponse.code !== 204)
    server.violations.push(...contract.answer(route.template, entry.method, routeResponse.code, routeResponse.body));
  return routeResponse;
};

/** Every authenticated request counts against the rate limit, even if it fails, unless the response is 304. */
const respondWithRateLimit = (
  server: ServerState,
  entry: GitHubRequest,
  url: URL,
  ifNoneMatch: string | undefined,
): GitHubResponse => {
  const { rateLimit } = server;
  if (rateLimit.isExceeded())
    return buildErrorResponse(403, 'API rate limit exceeded for installation.', rateLimit.headers());
  const routeResponse = dispatchToRoute(server, entry, url);
  const etag = entry.method === 'GET' && routeResponse.code === 200 ? computeEtag(routeResponse.body) : null;
  const isUnchanged = etag !== null && etag === ifNoneMatch;
  if (!isUnchanged) rateLimit.count();
  const headers = { ...routeResponse.headers, ...rateLimit.headers(), ...(etag === null ? {} : { etag }) };
  return { ...routeResponse, code: isUnchanged ? 304 : routeResponse.code, headers };
};

const serveGitHubRequest = async (
  server: ServerState,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> => {
  const url = new URL(request.url ?? '/', `http://${request.headers.host}`);
  const entry: GitHubRequest = {
    at: Date.now(),
    method: request.method ?? 'GET',
    path: `${url.pathname.slice(server.basePath.length)}${url.search}`,
    body: await readJsonBody(request),
    userAgent: request.headers['user-agent'] ?? '',
    code: 0,
  };
  server.requests.push(entry);
  response.on('close', () => {
    entry.code = response.headersSent ? response.statusCode : 0;
  });
  if (injectGitHubFault(server, entry, response)) return;
  if (!url.pathname.startsWith(server.basePath)) return sendResponse(response, buildErrorResponse(404, 'Not Found'));
  const credentials = (request.headers.authorization ?? '').replace(/^(token|bearer) /i, '');
  if (credentials !== server.token) return sendResponse(response, buildErrorResponse(401, 'Bad credentials'));
  return sendResponse(response, respondWithRateLimit(server, entry, url, request.headers['if-none-match']));
};

const memoizeOnce = <Value>(create: () => Value): (() => Value) => {
  const cache: Value[] = [];
  return () => {
    if (cache.length === 0) cache.push(create());
    return cache[0] as Value;
  };
};

/** All mock servers share one contract, so that the schemas are compiled once per process. */
const getContract = memoizeOnce(loadGitHubApiContract);

/**
 * Starts a mock of the parts of GitHub's REST API that a release uses, on 127.0.0.1. It is validated against
 * @octokit/openapi.
 */
export const startMockGitHub = async (options: GitHubOptions = {}): Promise<MockGitHub> => {
  const state: GitHubState = {
    repository: options.repository ?? 'acme/checkout',
    isPrivate: options.isPrivate ?? false,
    pulls: options.pulls ?? [],
    comments: [],
    deleted: [],
    commits: options.commits ?? [],
    records: new Map(),
    reactions: [],
    roles: { ...options.roles },
    statuses: [],
    workflows: options.workflows ?? [],
    runs: [],
    lacks: options.lacks ?? [],
    hasRunDetails: options.hasRunDetails ?? true,
  };
  const token = 'ghs_sandbox0123456789abcdefghijklmnopqrstuv';
  const basePath = options.basePath ?? '/api/v3';
  const shared = { requests: [], faults: [], violations: [], rateLimit: createRateLimit(options.requestsPerHour) };
  const server: ServerState = { state, ...shared, basePath, token, contract: getContract };
  const http = createServer((request, response) => {
    serveGitHubRequest(server, request, response).catch((error: unknown) =>
      sendResponse(response, buildErrorResponse(500, String(error))),
    );
  });
  http.keepAliveTimeout = 180_000;
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  const serverUrl = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  return {
    ...state,
    ...shared,
    url: `${serverUrl}${basePath}`,
    serverUrl,
    token,
    say: (comment) => storeComment(state, comment),
    stop: async () => {
      const closed = new Promise<void>((resolve) => http.close(() => resolve()));
      http.closeAllConnections();
      await closed;
    },
  };
};
