import type { IncomingMessage } from 'node:http';
import type { Finding } from '../../findings/finding.ts';
import type { AccessReviewRequest, CallResult, Cluster, ServedKind, WatchEvent } from '../../ports/cluster.ts';
import { isRecord, parseJson, type UnknownRecord } from '../../util/shape.ts';
import { type Json, ok, type Result } from '../../util/units.ts';
import type { KubeconfigProblem } from '../kubeconfig/document.ts';
import type { LoadedKubeconfig } from '../kubeconfig/load.ts';
import { loadKubeconfig, quoteNameIfPrintable } from '../kubeconfig/load.ts';
import { toGoEscapedJson } from '../objects/json-patch.ts';
import {
  getApiGroup,
  isListRef,
  type KubeObject,
  type ListRef,
  type Metadata,
  type ReadRef,
  type ResourceKind,
  type WriteRequest,
} from '../objects/objects.ts';
import {
  buildCreatePath,
  buildGroupDiscoveryPath,
  buildListPath,
  buildObjectPath,
  buildPodLogPath,
  buildPodProxyPath,
  buildServiceProxyPath,
  buildVersionDiscoveryPath,
} from './paths.ts';
import { createPodRequester } from './pod-request.ts';
import { parseKubeStatus, type RequestJson, toCallProblem, toJsonCallResult } from './responses.ts';
import {
  type ApiCall,
  type ApiSender,
  type ApiSession,
  buildGetCall,
  type ClusterOptions,
  createApiSender,
  openApiResponseStream,
} from './sender.ts';

// Implements the `Cluster` port with HTTP requests to the Kubernetes API server.

const PAGE_SIZE = 500;
const FIELD_MANAGER = 'canary-rollout';
const MAX_LOG_BYTES = 64 * 1024;
const MAX_POD_RESPONSE_BYTES = 2 * 1024 * 1024;
const PROMETHEUS_TEXT_ACCEPT = 'text/plain;version=0.0.4;q=1,*/*;q=0.1';

export interface ConnectedCluster extends Cluster {
  /** A line for the log that names the API server and where it was configured. */
  readonly chosenBy: string;
  /** The name of the kubeconfig context in use. */
  readonly context: string | null;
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
  const senderResult = createApiSender(options);
  if (!senderResult.ok) return senderResult;
  const sender = senderResult.value;
  const requestJson: RequestJson = (call, signal) => sendJsonRequest(sender, call, signal);
  return ok({
    defaultNamespace: sender.session().loaded.namespace,
    server: sender.session().loaded.server,
    chosenBy: describeClusterSource(sender.session().loaded),
    context: sender.session().loaded.context,
    warnings: sender.session().loaded.warnings,
    exportKubeconfig: () => {
      const reloadResult = loadKubeconfig(options);
      return (reloadResult.ok ? reloadResult.value : sender.session().loaded).exported();
    },
    read: async (ref, signal) =>
      stripResultToNameIfRequested(
        toKubeObjectResult(await requestJson(buildGetCall(buildObjectPath(ref), buildAcceptHeader(ref)), signal), ref),
        ref,
      ),
    list: (ref, signal) => listAllObjects(requestJson, ref, signal),
    watch: (ref, signal) => watchObjects(sender.session(), options, ref, signal),
    send: async (request, { dryRun, signal }) => {
      const call = buildWriteCall(request, dryRun);
      return toKubeObjectResult(await requestJson(call, signal), request.ref);
    },
    proxy: (service, path, signal, headers = []) =>
      fetchThroughApiProxy(sender, { ...buildGetCall(buildServiceProxyPath(service, path), '*/*'), headers }, signal),
    podProxy: async (pod, path, signal) => {
      const proxyPath = buildPodProxyPath(pod, path);
      if (proxyPath === null)
        return { kind: 'invalid', message: 'the request path points outside the pod', causes: [] };
      const call: ApiCall = {
        ...buildGetCall(proxyPath, PROMETHEUS_TEXT_ACCEPT),
        isSingleAttempt: true,
        maxResponseBytes: MAX_POD_RESPONSE_BYTES,
      };
      return fetchThroughApiProxy(sender, call, signal);
    },
    podRequest: createPodRequester(sender, options),
    can: (questions, signal) => runAccessReviews(requestJson, questions, signal),
    discover: (types, signal) => discoverServedVersions(requestJson, types, signal),
    kinds: async (apiVersions, signal) => {
      const kindsResult = await collectCallResults(
        apiVersions.map((version) => fetchServedKinds(requestJson, version, signal)),
      );
      return kindsResult.kind === 'ok' ? { kind: 'ok', value: kindsResult.value.flat() } : kindsResult;
    },
    logs: (pod, container, lines, previous, signal, seconds) => {
      const sinceOptions = seconds === undefined ? {} : { sinceSeconds: seconds, limitBytes: MAX_POD_RESPONSE_BYTES };
      const query = {
        container,
        tailLines: lines,
        previous: String(previous),
        limitBytes: MAX_LOG_BYTES,
        ...sinceOptions,
      };
      return fetchResponseText(sender, buildGetCall(buildPodLogPath(pod, query), '*/*'), signal);
    },
    credentialsExpireAt: () => sender.session().expiresAt,
  });
};

const describeClusterSource = ({ server, context, origin }: LoadedKubeconfig): string =>
  `cluster ${server}, from ${origin}${quoteNameIfPrintable(context) === '' ? '' : ` (context${quoteNameIfPrintable(context)})`}`;

const sendJsonRequest = async (sender: ApiSender, call: ApiCall, signal: AbortSignal): ReturnType<RequestJson> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'answer') return toJsonCallResult(call, outcome.answer, sender.session().redact);
  const { transient, ...problem } = outcome;
  return { ...problem, ...(!transient && { isLasting: true }) };
};

/**
 * Fills in `kind` and `apiVersion`, which list items lack. A delete may return a Status instead of the object, and its
 * name is then empty.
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
 * Requesting these kinds makes the API server return only an object's metadata:
 * https://kubernetes.io/docs/reference/using-api/api-concepts/#metadata-only-fetches
 */
const METADATA_ONLY_KINDS = { one: 'PartialObjectMetadata', many: 'PartialObjectMetadataList' } as const;
const buildAcceptHeader = (ref: ReadRef): string =>
  ref.nameOnly === true
    ? `application/json;as=${isListRef(ref) ? METADATA_ONLY_KINDS.many : METADATA_ONLY_KINDS.one};g=meta.k8s.io;v=v1`
    : 'application/json';

/**
 * A name-only read also drops the annotations, because kubectl's last-applied-configuration can contain a Secret's
 * data.
 */
const stripToNameIfRequested = (object: KubeObject, { nameOnly, apiVersion, kind }: ReadRef): KubeObject =>
  nameOnly === true ? { apiVersion, kind, metadata: { name: object.metadata.name } } : object;

const stripResultToNameIfRequested = (result: CallResult<KubeObject>, ref: ReadRef): CallResult<KubeObject> =>
  result.kind === 'ok' ? { kind: 'ok', value: stripToNameIfRequested(result.value, ref) } : result;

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
  do {
    const page: CallResult<Readonly<Record<string, unknown>>> = await requestJson(
      buildGetCall(buildListPath(ref, { limit: PAGE_SIZE, continue: token }), buildAcceptHeader(ref)),
      signal,
    );
    if (page.kind !== 'ok') return page;
    const { items, metadata } = page.value;
    if (Array.isArray(items))
      objects.push(...items.map((item) => stripToNameIfRequested(toKubeObject(item, ref), ref)));
    token = readContinueToken(metadata);
  } while (token !== null);
  return { kind: 'ok', value: objects };
};

const readContinueToken = (metadata: unknown): string | null =>
  typeof metadata === 'object' && metadata !== null && 'continue' in metadata && typeof metadata.continue === 'string'
    ? metadata.continue || null
    : null;

const buildWriteCall = (request: WriteRequest, dryRun: boolean): ApiCall => {
  const mediaTypes = { contentType: request.contentType, accept: 'application/json' };
  const query = {
    fieldManager: request.manager ?? FIELD_MANAGER,
    force: request.isForced ? 'true' : null,
    fieldValidation: request.isLenient ? 'Ignore' : 'Strict',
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
 * Returns the response of the Service or pod, whatever its HTTP status. A 401 or a Status object comes from the API
 * server itself, and is returned as an error.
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
  return isFromApiServer ? toCallProblem(call, answer, sender.session().redact) : { kind: 'ok', value: answer };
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
    : toCallProblem(call, answer, sender.session().redact);
};

/** The API server ends a watch after this long. A load balancer that cuts idle connections may end it earlier. */
const WATCH_TIMEOUT_SECONDS = 240;

/**
 * Watches objects, starting with an ADDED event for each existing one. The watch ends if the signal aborts, the API
 * server closes or rejects it, or the connection breaks. The caller must then wait before it lists again.
 */
export async function* watchObjects(
  session: ApiSession,
  options: ClusterOptions,
  ref: ListRef,
  signal: AbortSignal,
): AsyncGenerator<WatchEvent> {
  const path = buildListPath(ref, { watch: '1', timeoutSeconds: WATCH_TIMEOUT_SECONDS });
  options.onRequest?.('api');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout((WATCH_TIMEOUT_SECONDS + 30) * 1000)]);
  try {
    const response = await openApiResponseStream(session.loaded, buildGetCall(path), options.userAgent, deadline);
    if (response.statusCode !== 200) {
      response.destroy();
      return;
    }
    for await (const line of readResponseLines(response)) {
      const event = parseWatchEvent(line, ref);
      if (event === null) return;
      yield event;
    }
  } catch {
    // A connection error ends the watch in the same way as a normal close.
  }
}

/** If the caller stops iterating over the lines, the connection is closed. */
async function* readResponseLines(response: IncomingMessage): AsyncGenerator<string> {
  let partialLine = '';
  response.setEncoding('utf8');
  for await (const chunk of response) {
    const lines = (partialLine + chunk).split('\n');
    partialLine = lines.pop() ?? '';
    yield* lines.filter((line) => line !== '');
  }
}

const WATCH_EVENT_TYPES: ReadonlySet<unknown> = new Set(['ADDED', 'MODIFIED', 'DELETED']);

/**
 * Returns null for an ERROR event, such as an expired resourceVersion, or for a line that is not a watch event. No
 * useful events follow either.
 */
const parseWatchEvent = (line: string, ref: ListRef): WatchEvent | null => {
  const event = parseJson(line);
  return isWatchEvent(event)
    ? { type: event.type, object: { ...event.object, apiVersion: ref.apiVersion, kind: ref.kind } }
    : null;
};

const isWatchEvent = (value: unknown): value is { type: WatchEvent['type']; object: KubeObject } =>
  typeof value === 'object' &&
  value !== null &&
  'type' in value &&
  WATCH_EVENT_TYPES.has(value.type) &&
  'object' in value &&
  typeof value.object === 'object' &&
  value.object !== null &&
  'metadata' in value.object;

/** Access reviews are batched to be fast without being throttled by a small API server. */
const MAX_PARALLEL_ACCESS_REVIEWS = 8;
/** This path returns an APIGroupList, which has every API group and its versions, but not their resources. */
const API_GROUP_LIST_PATH = '/apis';

const asRecordArray = (value: unknown): readonly UnknownRecord[] =>
  Array.isArray(value) ? value.filter(isRecord) : [];

/**
 * Sends one SelfSubjectAccessReview for each permission, and stops at the first error. A resource may include a
 * subresource, such as `pods/log`.
 */
const runAccessReviews = async (
  requestJson: RequestJson,
  questions: readonly AccessReviewRequest[],
  signal: AbortSignal,
): Promise<CallResult<readonly boolean[]>> => {
  const decisions: boolean[] = [];
  for (let start = 0; start < questions.length; start += MAX_PARALLEL_ACCESS_REVIEWS) {
    const batch = questions.slice(start, start + MAX_PARALLEL_ACCESS_REVIEWS);
    for (const result of await Promise.all(batch.map((question) => runAccessReview(requestJson, question, signal)))) {
      if (result.kind !== 'ok') return result;
      decisions.push(result.value);
    }
  }
  return { kind: 'ok', value: decisions };
};

const runAccessReview = async (
  requestJson: RequestJson,
  question: AccessReviewRequest,
  signal: AbortSignal,
): Promise<CallResult<boolean>> => {
  const [resource = '', subresource] = question.resource.split('/');
  const attributes = {
    verb: question.verb,
    group: question.group,
    resource,
    namespace: question.namespace,
    ...(subresource === undefined ? {} : { subresource }),
    ...(question.name === null ? {} : { name: question.name }),
  };
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: attributes },
  };
  const result = await requestJson(
    {
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      contentType: 'application/json',
      body: JSON.stringify(body),
      accept: 'application/json',
      isReadOnly: true,
    },
    signal,
  );
  if (result.kind !== 'ok') return result;
  const { status } = result.value;
  return { kind: 'ok', value: isRecord(status) && status['allowed'] === true };
};

type ResourceType = Pick<ResourceKind, 'apiVersion' | 'plural'>;

const parseApiGroup = (apiVersion: string): string => getApiGroup({ apiVersion });

/** For each resource, lists the versions of its API group that serve it, with the server's preferred version first. */
const discoverServedVersions = async (
  requestJson: RequestJson,
  types: readonly ResourceType[],
  signal: AbortSignal,
): Promise<CallResult<readonly (readonly string[])[]>> => {
  const groups = [...new Set(types.map(({ apiVersion }) => parseApiGroup(apiVersion)))];
  const versionsResult = await fetchGroupVersions(requestJson, groups, signal);
  if (versionsResult.kind !== 'ok') return versionsResult;
  const kinds = await collectCallResults(
    versionsResult.value.map((version) => fetchServedKinds(requestJson, version, signal)),
  );
  if (kinds.kind !== 'ok') return kinds;
  const listVersionsServingType = ({ apiVersion, plural }: ResourceType): readonly string[] =>
    versionsResult.value.filter(
      (version, index) =>
        parseApiGroup(version) === parseApiGroup(apiVersion) &&
        kinds.value[index]?.some((servedKind) => servedKind.plural === plural) === true,
    );
  return { kind: 'ok', value: types.map(listVersionsServingType) };
};

/** Waits for all API calls, and returns either all their values or the first error. */
const collectCallResults = async <Value>(
  calls: readonly Promise<CallResult<Value>>[],
): Promise<CallResult<readonly Value[]>> => {
  const values: Value[] = [];
  for (const result of await Promise.all(calls)) {
    if (result.kind !== 'ok') return result;
    values.push(result.value);
  }
  return { kind: 'ok', value: values };
};

/**
 * Fetches the versions of these API groups. Several groups are read from the list of all groups in one request, and a
 * single group is read by name.
 */
const fetchGroupVersions = async (
  requestJson: RequestJson,
  groups: readonly string[],
  signal: AbortSignal,
): Promise<CallResult<readonly string[]>> => {
  const namedGroups = groups.filter((group) => group !== '');
  const fetchDiscoveryDocument = async (path: string): Promise<CallResult<UnknownRecord>> => {
    const result = await requestJson(buildGetCall(path), signal);
    return result.kind === 'missing' ? { kind: 'ok', value: {} } : result;
  };
  const documents = await collectCallResults([
    groups.includes('')
      ? fetchDiscoveryDocument(buildGroupDiscoveryPath(''))
      : Promise.resolve<CallResult<UnknownRecord>>({ kind: 'ok', value: {} }),
    ...(namedGroups.length > 1
      ? [fetchDiscoveryDocument(API_GROUP_LIST_PATH)]
      : namedGroups.map((group) => fetchDiscoveryDocument(buildGroupDiscoveryPath(group)))),
  ]);
  if (documents.kind !== 'ok') return documents;
  const [core = {}, ...others] = documents.value;
  const groupDocuments = others.flatMap((document) => [document, ...asRecordArray(document['groups'])]);
  const versions = namedGroups.flatMap((group) =>
    groupDocuments.flatMap((document) => readGroupVersions(group, document)),
  );
  return { kind: 'ok', value: [...new Set([...readGroupVersions('', core), ...versions])] };
};

/**
 * Reads the versions from a discovery document, which is an APIVersions for the core group and an APIGroup for any
 * other group.
 */
const readGroupVersions = (group: string, document: UnknownRecord): readonly string[] => {
  if (group === '') return Array.isArray(document['versions']) ? document['versions'].map(String) : [];
  const preferred = isRecord(document['preferredVersion']) ? document['preferredVersion'] : {};
  const versions = [preferred, ...asRecordArray(document['versions'])].map((version) =>
    String(version['groupVersion'] ?? ''),
  );
  return [...new Set(versions)].filter((version) => version.startsWith(`${group}/`));
};

/** A 404 counts as no kinds, because an API version can be removed between listing the groups and querying it. */
const fetchServedKinds = async (
  requestJson: RequestJson,
  version: string,
  signal: AbortSignal,
): Promise<CallResult<readonly ServedKind[]>> => {
  const result = await requestJson(buildGetCall(buildVersionDiscoveryPath(version)), signal);
  if (result.kind === 'missing') return { kind: 'ok', value: [] };
  if (result.kind !== 'ok') return result;
  const kinds = asRecordArray(result.value['resources'])
    .filter(({ name }) => !String(name).includes('/'))
    .map(({ name, kind, namespaced }) => ({
      apiVersion: version,
      kind: String(kind),
      plural: String(name),
      isNamespaced: namespaced === true,
    }));
  return { kind: 'ok', value: kinds };
};
