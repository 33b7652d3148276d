import { MAX_LIST_PAGES, MAX_RECENT_LOG_BYTES, MAX_SCRAPE_BODY_BYTES } from '../../base/calls/response-limits.ts';
import type { Finding } from '../../base/findings/finding.ts';
import { toGoEscapedJson } from '../../base/kube/json-patch.ts';
import type { KubeObject, Metadata, WriteRequest } from '../../base/kube/objects.ts';
import { isListRef, type ListRef, type ReadRef } from '../../base/kube/refs.ts';
import { quoteNameIfPrintable } from '../../base/kubeconfig/context.ts';
import type { KubeconfigProblem } from '../../base/kubeconfig/document.ts';
import { type LoadedKubeconfig, loadKubeconfig } from '../../base/kubeconfig/load.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import { asRecord, asString } from '../../base/util/shape.ts';
import { type Json, ok, type Result } from '../../base/util/units.ts';
import { runAccessReviews } from './access-reviews.ts';
import { awaitAllApiCalls, discoverServedVersions, fetchServedKinds } from './discovery.ts';
import {
  buildCreatePath,
  buildListPath,
  buildObjectPath,
  buildPodLogPath,
  buildPodProxyPath,
  buildServiceProxyPath,
} from './paths.ts';
import { createPodRequester } from './pod-request.ts';
import { parseApiJsonResponse, parseKubeStatus, type RequestJson, toApiCallError } from './responses.ts';
import { type ApiSender, type ClusterOptions, createApiRequestSender } from './sender.ts';
import { type ApiCall, buildApiGetRequest } from './transport.ts';
import { watchObjects } from './watch.ts';

// Implements the `Cluster` interface with HTTP requests to the Kubernetes API server.

const PAGE_SIZE = 500;
const FIELD_MANAGER = 'canary-rollout';
const MAX_LOG_BYTES = 64 * 1024;
const PROMETHEUS_TEXT_ACCEPT = 'text/plain;version=0.0.4;q=1,*/*;q=0.1';
const OVER_LIMIT_ADVICE =
  'Check that `server` in the kubeconfig is the API server, or delete unused objects of this kind';

export interface ConnectedCluster extends Cluster {
  /** A line for the log that names the API server and where it was configured. */
  readonly connectionLogLine: string;
  readonly contextName: string | null;
  /** Warnings that the user may have meant a different cluster or context. */
  readonly warnings: readonly Finding[];
  /** Returns a kubeconfig for Helm with this connection's cluster and current credentials. */
  readonly exportKubeconfig: () => string;
}

/**
 * Creates a client for the API server in the kubeconfig, without sending a request. The client's methods return errors
 * instead of rejecting.
 */
export const createClusterClient = (options: ClusterOptions): Result<ConnectedCluster, KubeconfigProblem> => {
  const senderResult = createApiRequestSender(options);
  if (!senderResult.ok) return senderResult;
  const sender = senderResult.value;
  const requestJson: RequestJson = (call, signal) => sendJsonRequest(sender, call, signal);
  return ok({
    defaultNamespace: sender.session().kubeconfig.namespace,
    server: sender.session().kubeconfig.server,
    connectionLogLine: describeApiServerAndKubeconfig(sender.session().kubeconfig),
    contextName: sender.session().kubeconfig.contextName,
    warnings: sender.session().kubeconfig.warnings,
    exportKubeconfig: () => {
      const reloadResult = loadKubeconfig(options);
      return (reloadResult.ok ? reloadResult.value : sender.session().kubeconfig).exportContext();
    },
    read: async (ref, signal) => {
      const call = buildApiGetRequest(buildObjectPath(ref), buildAcceptHeader(ref));
      const result = await requestJson(call, signal);
      if (result.kind !== 'ok') return result;
      return { kind: 'ok', value: stripToNameIfRequested(toKubeObject(result.value, ref), ref) };
    },
    list: (ref, signal) => listAllObjects(requestJson, ref, signal),
    watch: (ref, signal) => watchObjects(sender.session(), options, ref, signal),
    send: async (request, { dryRun, signal }) => {
      const call = buildApiWriteRequest(request, dryRun);
      return toKubeObjectResult(await requestJson(call, signal), request.ref);
    },
    proxy: (service, path, signal, headers = []) =>
      fetchThroughApiProxy(
        sender,
        { ...buildApiGetRequest(buildServiceProxyPath(service, path), '*/*'), headers },
        signal,
      ),
    podProxy: async (pod, path, signal) => {
      const proxyPath = buildPodProxyPath(pod, path);
      if (proxyPath === null)
        return { kind: 'invalid', message: 'the request path points outside the pod', causes: [] };
      const call: ApiCall = {
        ...buildApiGetRequest(proxyPath, PROMETHEUS_TEXT_ACCEPT),
        isSingleAttempt: true,
        maxResponseBytes: MAX_SCRAPE_BODY_BYTES,
      };
      return fetchThroughApiProxy(sender, call, signal);
    },
    podRequest: createPodRequester(sender, options),
    can: (questions, signal) => runAccessReviews(requestJson, questions, signal),
    discover: (types, signal) => discoverServedVersions(requestJson, types, signal),
    listKinds: async (apiVersions, signal) => {
      const kindsResult = await awaitAllApiCalls(
        apiVersions.map((version) => fetchServedKinds(requestJson, version, signal)),
      );
      return kindsResult.kind === 'ok' ? { kind: 'ok', value: kindsResult.value.flat() } : kindsResult;
    },
    readLogs: (pod, container, lines, previous, signal, seconds) => {
      const sinceOptions =
        seconds === undefined ? {} : { sinceSeconds: seconds, timestamps: 'true', limitBytes: MAX_RECENT_LOG_BYTES };
      const query = {
        container,
        tailLines: lines,
        previous: String(previous),
        limitBytes: MAX_LOG_BYTES,
        ...sinceOptions,
      };
      return fetchResponseText(sender, buildApiGetRequest(buildPodLogPath(pod, query), '*/*'), signal);
    },
    findExpiringLogin: () => sender.session().cloudLogin,
    credentialsExpireAt: () => sender.session().expiresAt,
  });
};

const describeApiServerAndKubeconfig = ({ server, contextName, sourceDescription }: LoadedKubeconfig): string =>
  `cluster ${server}, from ${sourceDescription}${quoteNameIfPrintable(contextName) === '' ? '' : ` (context${quoteNameIfPrintable(contextName)})`}`;

const sendJsonRequest = async (sender: ApiSender, call: ApiCall, signal: AbortSignal): ReturnType<RequestJson> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'answer') return parseApiJsonResponse(call, outcome.answer, sender.session().redact);
  const { isTransient, ...problem } = outcome;
  const message = problem.isTooLarge ? `${problem.message}. ${OVER_LIMIT_ADVICE}` : problem.message;
  return { ...problem, message, ...(!isTransient && { isPermanent: true }) };
};

/**
 * Converts an API response to a Kubernetes object, and fills in a missing `kind` and `apiVersion`. A delete may return
 * a Status instead of the object, and the result's name is then empty.
 */
const toKubeObjectResult = (
  result: CallResult<Readonly<Record<string, unknown>>>,
  type: { readonly apiVersion: string; readonly kind: string },
): CallResult<KubeObject> => (result.kind === 'ok' ? { kind: 'ok', value: toKubeObject(result.value, type) } : result);

const toKubeObject = (
  fields: Readonly<Record<string, unknown>>,
  type: { readonly apiVersion: string; readonly kind: string },
): KubeObject => ({
  ...fields,
  apiVersion: typeof fields['apiVersion'] === 'string' ? fields['apiVersion'] : type.apiVersion,
  kind: typeof fields['kind'] === 'string' ? fields['kind'] : type.kind,
  metadata: toMetadata(fields['metadata']),
});

const toMetadata = (value: unknown): Metadata =>
  typeof value === 'object' && value !== null ? { name: '', ...value } : { name: '' };

/**
 * Requesting a `PartialObjectMetadata` kind makes the API server return only an object's metadata:
 * https://kubernetes.io/docs/reference/using-api/api-concepts/#metadata-only-fetches
 */
const buildAcceptHeader = (ref: ReadRef): string => {
  if (ref.nameOnly !== true) return 'application/json';
  const kind = isListRef(ref) ? 'PartialObjectMetadataList' : 'PartialObjectMetadata';
  return `application/json;as=${kind};g=meta.k8s.io;v=v1`;
};

/**
 * Reduces an object to its name if only the name was requested. Even the annotations are dropped, because kubectl's
 * last-applied-configuration can contain a Secret's data.
 */
const stripToNameIfRequested = (object: KubeObject, { nameOnly, apiVersion, kind }: ReadRef): KubeObject =>
  nameOnly === true ? { apiVersion, kind, metadata: { name: object.metadata.name } } : object;

/** If the continue token expires during pagination, the list is restarted once. */
const listAllObjects = async (
  requestJson: RequestJson,
  ref: ListRef,
  signal: AbortSignal,
): Promise<CallResult<readonly KubeObject[]>> => {
  const firstAttempt = await fetchAllListPages(requestJson, ref, signal);
  return firstAttempt.kind === 'conflict' ? fetchAllListPages(requestJson, ref, signal) : firstAttempt;
};

const fetchAllListPages = async (
  requestJson: RequestJson,
  ref: ListRef,
  signal: AbortSignal,
): Promise<CallResult<readonly KubeObject[]>> => {
  const objects: KubeObject[] = [];
  let token: string | null = null;
  for (let pageCount = 0; pageCount < MAX_LIST_PAGES; pageCount += 1) {
    const page: CallResult<Readonly<Record<string, unknown>>> = await requestJson(
      buildApiGetRequest(buildListPath(ref, { limit: PAGE_SIZE, continue: token }), buildAcceptHeader(ref)),
      signal,
    );
    if (page.kind !== 'ok') return page;
    const { items, metadata } = page.value;
    if (Array.isArray(items))
      objects.push(...items.map((item) => stripToNameIfRequested(toKubeObject(item, ref), ref)));
    token = readContinueToken(metadata);
    if (token === null) return { kind: 'ok', value: objects };
  }
  const message = `the list of ${ref.plural} has more than ${MAX_LIST_PAGES} pages. ${OVER_LIMIT_ADVICE}`;
  return { kind: 'unreachable', message, isPermanent: true };
};

const readContinueToken = (metadata: unknown): string | null => asString(asRecord(metadata)['continue']) || null;

const buildApiWriteRequest = (request: WriteRequest, dryRun: boolean): ApiCall => {
  const mediaTypes = { contentType: request.contentType, acceptHeader: 'application/json' };
  const query = {
    fieldManager: request.manager ?? FIELD_MANAGER,
    force: request.forcesConflicts ? 'true' : null,
    fieldValidation: request.dropsUnknownFields ? 'Ignore' : 'Strict',
    dryRun: dryRun ? 'All' : null,
  };
  const body = toGoEscapedJson(request.body);
  switch (request.verb) {
    case 'create':
      return { ...mediaTypes, method: 'POST', path: buildCreatePath(request.ref, query), body };
    case 'patch':
      return { ...mediaTypes, method: 'PATCH', path: buildObjectPath(request.ref, query, request.subresource), body };
    case 'update':
      return { ...mediaTypes, method: 'PUT', path: buildObjectPath(request.ref, query), body };
    case 'delete':
      return {
        ...mediaTypes,
        method: 'DELETE',
        contentType: 'application/json',
        path: buildObjectPath(request.ref),
        body: JSON.stringify(buildDeleteOptions(request.body, dryRun)),
      };
  }
};

/** `dryRun` must be in the body, because the API server ignores the query string of a DELETE that has a body. */
const buildDeleteOptions = (body: Json, dryRun: boolean): Json => ({
  kind: 'DeleteOptions',
  apiVersion: 'v1',
  ...(typeof body === 'object' && body !== null && !Array.isArray(body) ? body : {}),
  ...(dryRun ? { dryRun: ['All'] } : {}),
});

/**
 * Sends a request to a Service or pod through the API server's proxy, and returns the response with any HTTP status. A
 * 401 or a Status object is attributed to the API server itself, and is returned as an error.
 */
const fetchThroughApiProxy = async (
  sender: ApiSender,
  call: ApiCall,
  signal: AbortSignal,
): Promise<CallResult<{ readonly status: number; readonly body: string; readonly retryAfterMs: number | null }>> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'unreachable')
    return { kind: 'unreachable', message: outcome.message, ...(outcome.isTooLarge && { isTooLarge: true }) };
  const { answer } = outcome;
  const isFromApiServer = answer.status === 401 || parseKubeStatus(answer.body) !== null;
  return isFromApiServer ? toApiCallError(call, answer, sender.session().redact) : { kind: 'ok', value: answer };
};

const fetchResponseText = async (
  sender: ApiSender,
  call: ApiCall,
  signal: AbortSignal,
): Promise<CallResult<string>> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'unreachable') return { kind: 'unreachable', message: outcome.message };
  const { answer } = outcome;
  return answer.status === 200
    ? { kind: 'ok', value: answer.body }
    : toApiCallError(call, answer, sender.session().redact);
};
