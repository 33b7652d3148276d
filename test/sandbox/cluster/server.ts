import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { createServer } from 'node:http';
import { withPlantedSecret } from '../../audit/planted-secret.ts';
import type { Identity } from './access.ts';
import { ANONYMOUS, isAllowedByRbac } from './access.ts';
import { API_SERVER_VERSION, buildDiscoveryResponse } from './discovery.ts';
import type { HandlerResponse, ObjectWriteRequest } from './handlers.ts';
import {
  handleAccessReview,
  handleCreate,
  handleDelete,
  handleGet,
  handleList,
  handlePatch,
  handleUpdate,
} from './handlers.ts';
import { type ContainerLog, readSandboxPodLog } from './logs.ts';
import type { Json, JsonObject } from './objects.ts';
import { isObject } from './objects.ts';
import { handleProxyRequest, type ProxyState } from './proxy.ts';
import type { AuditEntry, RequestTarget } from './requests.ts';
import {
  authorizeRequest,
  parseJsonBody,
  parseRequestTarget,
  readRequestBody,
  resolveServedResource,
} from './requests.ts';
import type { ApiResource } from './resources.ts';
import { sendJson, sendText } from './respond.ts';
import { ApiError, buildBadRequestError, buildForbiddenError, buildUnauthorizedError, toStatusBody } from './status.ts';
import type { ObjectStore } from './store.ts';
import { getStoredObject } from './store.ts';
import { serveWatch } from './watch.ts';

/** An injected API server fault. The first fault that matches a request decides its response. */
export interface ClusterFault {
  readonly matches: (call: AuditEntry) => boolean;
  readonly answer:
    | { readonly kind: 'status'; readonly code: number; readonly reason: string; readonly message: string }
    | { readonly kind: 'reset' }
    | { readonly kind: 'silence' }
    /** The write succeeds, but its response is lost. */
    | { readonly kind: 'lost-answer' };
  /** The number of requests that the fault still affects. If unset, it affects every matching request. */
  times?: number;
}

export interface ApiServerState extends ProxyState {
  readonly podLogs: Map<string, ContainerLog>;
  readonly store: ObjectStore;
  readonly tokens: Map<string, Identity>;
  readonly calls: AuditEntry[];
  readonly faults: ClusterFault[];
  readonly watches: Set<ServerResponse>;
  /** Kinds that the API server treats as not installed. */
  readonly unserved: Set<string>;
  readonly aggregatedApis: Map<string, (url: URL) => JsonObject>;
}

const authenticateRequest = (state: ApiServerState, request: IncomingMessage): Identity => {
  const { authorization } = request.headers;
  if (authorization === undefined) return ANONYMOUS;
  const identity = state.tokens.get(authorization.replace(/^Bearer /i, ''));
  if (identity === undefined) throw buildUnauthorizedError();
  const user = request.headers['impersonate-user'];
  return typeof user === 'string' ? impersonateUser(state, identity, user) : identity;
};

/**
 * An impersonated user has the permissions of its own token, or none if it has no token. Impersonated groups are
 * ignored.
 */
const impersonateUser = ({ tokens }: ApiServerState, caller: Identity, user: string): Identity => {
  const [, namespace = '', account] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? [];
  const [plural, name] = account === undefined ? ['users', user] : ['serviceaccounts', account];
  if (!isAllowedByRbac(caller, { verb: 'impersonate', group: '', resource: plural, name, namespace }))
    throw buildForbiddenError(caller.user, 'impersonate', { group: '', plural, subresource: '' }, name, namespace);
  return [...tokens.values()].findLast((identity) => identity.user === user) ?? { user, rules: [] };
};

const parseBodyForAuditLog = (text: string): Json => {
  try {
    return text === '' ? null : (JSON.parse(text) as Json);
  } catch {
    return text;
  }
};

const isDryRun = (url: URL, method: string, body: Json): boolean =>
  method === 'DELETE' && isObject(body) ? body['dryRun'] !== undefined : url.searchParams.has('dryRun');

const buildAuditEntry = (
  request: IncomingMessage,
  url: URL,
  target: RequestTarget | null,
  user: string,
  text: string,
): AuditEntry => {
  const { method = 'GET' } = request;
  const resource = target === null ? '' : [target.plural, target.subresource].filter((part) => part !== '').join('/');
  const body = parseBodyForAuditLog(text);
  return {
    at: Date.now(),
    verb: target?.verb ?? method.toLowerCase(),
    method,
    path: `${url.pathname}${url.search}`,
    resource,
    namespace: target?.namespace ?? '',
    name: target?.name ?? '',
    user,
    userAgent: request.headers['user-agent'] ?? '',
    contentType: request.headers['content-type'] ?? '',
    dryRun: isDryRun(url, method, body),
    body,
    code: 0,
  };
};

const handleWriteRequest = (verb: string, request: ObjectWriteRequest): HandlerResponse => {
  switch (verb) {
    case 'create':
      return handleCreate(request);
    case 'update':
      return handleUpdate(request);
    case 'patch':
      return handlePatch(request);
    case 'delete':
      if (request.target.name !== '') return handleDelete(request);
      throw new ApiError({ code: 405, reason: 'MethodNotAllowed', message: 'collections are not deleted here' });
    default:
      throw buildBadRequestError(`verb ${verb} is not served`);
  }
};

const serveResource = (
  state: ApiServerState,
  resource: ApiResource,
  target: RequestTarget,
  call: AuditEntry,
  text: string,
  response: ServerResponse,
): ServerResponse => {
  const { store } = state;
  const sendResponse = ({ code, body }: HandlerResponse): ServerResponse => sendJson(response, code, body);
  if (target.subresource === 'proxy') return handleProxyRequest(state, resource, target, text, response);
  if (target.subresource === 'log')
    return sendText(
      response,
      200,
      readSandboxPodLog(
        getStoredObject(store, resource, target.namespace, target.name),
        target.query,
        state.podLogs.get(target.name),
      ),
    );
  if (target.verb === 'watch') return serveWatch(store, resource, target, response, state.watches);
  if (target.verb === 'list') return sendResponse(handleList(store, resource, target));
  if (target.verb === 'get') return sendResponse(handleGet(store, resource, target));
  const { contentType, userAgent } = call;
  return sendResponse(handleWriteRequest(target.verb, { store, resource, target, contentType, text, userAgent }));
};

const serveNonResourcePath = (
  url: URL,
  identity: Identity,
  unserved: ReadonlySet<string>,
  response: ServerResponse,
): ServerResponse => {
  const { pathname } = url;
  if (pathname === '/version') return sendJson(response, 200, API_SERVER_VERSION);
  if (['/readyz', '/healthz', '/livez'].includes(pathname)) return sendText(response, 200, 'ok');
  if (identity === ANONYMOUS) {
    const message = `forbidden: User "${ANONYMOUS.user}" cannot get path "${pathname}"`;
    throw new ApiError({ code: 403, reason: 'Forbidden', message, details: {} });
  }
  const segments = pathname.split('/').filter((part) => part !== '');
  const body = /^\/apis?(\/|$)/.test(pathname) ? buildDiscoveryResponse(segments, unserved) : null;
  return body === null ? sendText(response, 404, '404 page not found\n') : sendJson(response, 200, body);
};

const takeMatchingFault = (state: ApiServerState, call: AuditEntry): ClusterFault['answer'] | null => {
  const fault = state.faults.find(({ matches, times }) => times !== 0 && matches(call));
  if (fault === undefined) return null;
  if (fault.times !== undefined) fault.times -= 1;
  return fault.answer;
};

/** Applies the fault to the response. Returns true if the request must not be processed further. */
const injectClusterFault = (fault: ClusterFault['answer'] | null, response: ServerResponse): boolean => {
  if (fault?.kind === 'status') {
    const headers = fault.code === 429 ? { 'retry-after': '1' } : {};
    sendJson(response, fault.code, toStatusBody({ ...fault, message: withPlantedSecret(fault.message) }), headers);
  } else if (fault?.kind === 'reset') response.destroy();
  return fault !== null && fault.kind !== 'lost-answer';
};

const serveApiRequest = async (
  state: ApiServerState,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<ServerResponse> => {
  const url = new URL(request.url ?? '/', 'http://cluster');
  const target = parseRequestTarget(request.method ?? 'GET', url);
  const text = await readRequestBody(request);
  const call = buildAuditEntry(request, url, target, '', text);
  response.on('close', () => {
    call.code = response.headersSent ? response.statusCode : 0;
  });
  const identity = authenticateRequest(state, request);
  const entry = Object.assign(call, { user: identity.user });
  state.calls.push(entry);
  const fault = takeMatchingFault(state, entry);
  if (injectClusterFault(fault, response)) return response;
  if (fault?.kind === 'lost-answer') response.end = () => response.destroy();
  if (target === null) return serveNonResourcePath(url, identity, state.unserved, response);
  if (target.plural === 'selfsubjectaccessreviews')
    return sendJson(response, 201, handleAccessReview(identity, parseJsonBody(text, 'error decoding body')).body);
  authorizeRequest(identity, target);
  const serveAggregatedApi = state.aggregatedApis.get(url.pathname);
  if (serveAggregatedApi !== undefined) return sendJson(response, 200, serveAggregatedApi(url));
  return serveResource(state, resolveServedResource(target, state.unserved), target, call, text, response);
};

const sendErrorResponse = (response: ServerResponse, error: unknown): ServerResponse => {
  if (error instanceof ApiError && error.failure.reason === 'PageNotFound')
    return sendText(response, 404, '404 page not found\n');
  const failure =
    error instanceof ApiError
      ? error.failure
      : { code: 500, reason: 'InternalError', message: error instanceof Error ? `${error.stack}` : String(error) };
  return sendJson(response, failure.code, toStatusBody(failure));
};

export const createApiServer = (state: ApiServerState): Server =>
  createServer((request, response) => {
    serveApiRequest(state, request, response).catch((error: unknown) => sendErrorResponse(response, error));
  });
