import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import { request as httpRequest } from 'node:http';
import { isSandboxPodReady, type PodStatus } from './kubelet.ts';
import type { KubeObject, PodTemplate } from './objects.ts';
import { viewSpec, viewStatus } from './objects.ts';
import type { RequestTarget } from './requests.ts';
import type { ApiResource } from './resources.ts';
import { findResourceByPlural } from './resources.ts';
import { sendJson, sendText } from './respond.ts';
import { ApiError, toStatusBody } from './status.ts';
import type { ObjectStore } from './store.ts';
import { getStoredObject } from './store.ts';

export interface PodRequest {
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface PodResponse {
  readonly status: number;
  readonly body: string;
  /** The delay before the response. With Infinity, the request hangs. */
  readonly afterMs: number;
  /** The pod closes the connection in the middle of a body with this framing. */
  readonly cutOff?: 'content-length' | 'chunked';
}

/** Makes the pod refuse the connection. Later handlers are ignored. */
export const CONNECTION_REFUSED: PodResponse = { status: 0, body: '', afterMs: 0 };

/**
 * Handles a request for `/path?query` on a pod's port. Returns a body, a status code or a full response, or null if it
 * does not listen there.
 */
export type PodHttpHandler = (
  pod: KubeObject,
  port: number,
  path: string,
  request: PodRequest,
) => string | number | PodResponse | null;

export interface ProxyState {
  readonly store: ObjectStore;
  /** Maps `NAMESPACE/NAME:PORT` to the URL to which the Service proxy forwards requests. */
  readonly proxied: Map<string, string>;
  /** The first handler that does not return null responds for a pod. If there is none, the connection is refused. */
  readonly podPages: PodHttpHandler[];
}

const buildUnavailableError = (message: string): ApiError =>
  new ApiError({ code: 503, reason: 'ServiceUnavailable', message });

/** Parses a proxy target of the form `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT`. */
const parseProxyTarget = ({ name: text }: RequestTarget): { readonly name: string; readonly port: string } => {
  const parts = text.split(':');
  const [name = '', port = ''] = parts.length === 3 ? parts.slice(1) : parts;
  return { name, port };
};

/** Forwards a GET to a Service's backend, and returns the backend's response with its status. */
const proxyToService = (state: ProxyState, target: RequestTarget, response: ServerResponse): ServerResponse => {
  const { name, port } = parseProxyTarget(target);
  const services = findResourceByPlural('', 'services');
  if (services) getStoredObject(state.store, services, target.namespace, name);
  const backendUrl = state.proxied.get(`${target.namespace}/${name}:${port}`);
  if (backendUrl === undefined) throw buildUnavailableError(`no endpoints available for service "${target.name}"`);
  // Like the real API server, the proxy does not forward the client's credentials.
  const { host: _host, authorization: _authorization, ...headers } = response.req.headers;
  const forwarded = httpRequest(new URL(target.rest, backendUrl), { headers }, (backendResponse) => {
    response.writeHead(backendResponse.statusCode ?? 502, backendResponse.headers);
    backendResponse.pipe(response);
  });
  const failure = {
    code: 503,
    reason: 'ServiceUnavailable',
    message: 'error trying to reach service: connection refused',
  };
  forwarded.on('error', () => sendJson(response, 503, toStatusBody(failure)));
  response.on('close', () => forwarded.destroy());
  forwarded.end();
  return response;
};

/**
 * Defaults to the first container's first port, as the API server does. A named port is not resolved, and gives NaN.
 */
const resolvePodPort = (pod: KubeObject, text: string): number => {
  const firstPort = viewSpec<PodTemplate['spec']>(pod).containers[0]?.ports?.[0]?.containerPort;
  return text === '' ? (firstPort ?? 80) : Number(text);
};

/**
 * The API server flushes a chunked response at once. It holds one with Content-Length for 200ms, so that its client sees no
 * header before the reset (k8s.io/apimachinery v0.36.1, pkg/util/proxy/upgradeaware.go).
 */
const abortResponse = (response: ServerResponse, { status, body, cutOff }: PodResponse): void => {
  if (cutOff === 'chunked') {
    response.writeHead(status);
    response.write(body.slice(0, 1));
  }
  setTimeout(() => response.destroy(), 1);
};

const sendPodResponse = (response: ServerResponse, reply: PodResponse): ServerResponse => {
  const { status, body, afterMs, cutOff } = reply;
  if (!Number.isFinite(afterMs)) return response;
  const timer = setTimeout(() => (cutOff ? abortResponse(response, reply) : sendText(response, status, body)), afterMs);
  return response.on('close', () => clearTimeout(timer));
};

const proxyToPod = (
  state: ProxyState,
  pods: ApiResource,
  target: RequestTarget,
  body: string,
  response: ServerResponse,
): ServerResponse => {
  const { name, port: text } = parseProxyTarget(target);
  const pod = getStoredObject(state.store, pods, target.namespace, name);
  const port = resolvePodPort(pod, text);
  const { podIP = '' } = viewStatus<PodStatus>(pod);
  if (podIP === '' || Number.isNaN(port))
    throw buildUnavailableError('error trying to reach service: address not allowed');
  const { authorization: _authorization, ...headers } = response.req.headers;
  const request = { method: response.req.method ?? 'GET', headers, body };
  const podResponse = isSandboxPodReady(pod)
    ? (state.podPages.map((handler) => handler(pod, port, target.rest, request)).find((result) => result !== null) ??
      null)
    : null;
  if (podResponse === null || podResponse === CONNECTION_REFUSED) {
    throw buildUnavailableError(
      `error trying to reach service: dial tcp ${podIP}:${port}: connect: connection refused`,
    );
  }
  if (typeof podResponse === 'object') return sendPodResponse(response, podResponse);
  return typeof podResponse === 'number'
    ? sendText(response, podResponse, `${podResponse}\n`)
    : sendText(response, 200, podResponse);
};

/** Handles the API server's `proxy` subresource, for a GET to a Service or any request to a pod. */
export const handleProxyRequest = (
  state: ProxyState,
  resource: ApiResource,
  target: RequestTarget,
  body: string,
  response: ServerResponse,
): ServerResponse =>
  resource.plural === 'pods'
    ? proxyToPod(state, resource, target, body, response)
    : proxyToService(state, target, response);
