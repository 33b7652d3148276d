import type { IncomingMessage } from 'node:http';
import type { Finding } from '../../findings/finding.ts';
import type { AccessQuestion, CallResult, Cluster, ServedKind, WatchEvent } from '../../ports/cluster.ts';
import { type Fields, isFields, parseJson } from '../../util/shape.ts';
import { type Json, ok, type Result } from '../../util/units.ts';
import type { Problem } from '../kubeconfig/document.ts';
import type { LoadedKubeconfig } from '../kubeconfig/load.ts';
import { loadKubeconfig, shown } from '../kubeconfig/load.ts';
import { asGoWrites } from '../objects/json-patch.ts';
import {
  groupOf,
  isListRef,
  type KubeObject,
  type ListRef,
  type Metadata,
  type ReadRef,
  type Request,
  type ResourceKind,
} from '../objects/objects.ts';
import {
  createPath,
  discoveryPath,
  listPath,
  logPath,
  objectPath,
  podPath,
  servicePath,
  versionPath,
} from './paths.ts';
import { podRequester } from './pod-request.ts';
import { jsonOf, problemOf, type RequestJson, statusIn } from './responses.ts';
import { type Call, type ClusterOptions, createSender, get, open, type Sender, type Session } from './sender.ts';

// The `Cluster` port over HTTP.

const PAGE_SIZE = 500;
const FIELD_MANAGER = 'canary-rollout';
const LONGEST_LOG_BYTES = 64 * 1024;
const LARGEST_POD_ANSWER_BYTES = 2 * 1024 * 1024;
const METRICS_TEXT = 'text/plain;version=0.0.4;q=1,*/*;q=0.1';

export interface ConnectedCluster extends Cluster {
  /** The server and where it was configured, for the log. */
  readonly chosenBy: string;
  /** The name of the kubeconfig context in use. */
  readonly context: string | null;
  /** Why another may have been meant. */
  readonly warnings: readonly Finding[];
  /** The cluster and the current credentials of this connection, for Helm. */
  readonly exportKubeconfig: () => string;
}

/** A client of the API server that the kubeconfig names. Sends nothing yet; its calls never reject. */
export const connect = (options: ClusterOptions): Result<ConnectedCluster, Problem> => {
  const created = createSender(options);
  if (!created.ok) return created;
  const sender = created.value;
  const requestJson: RequestJson = (call, signal) => callJson(sender, call, signal);
  return ok({
    defaultNamespace: sender.session().loaded.namespace,
    server: sender.session().loaded.server,
    chosenBy: chosenBy(sender.session().loaded),
    context: sender.session().loaded.context,
    warnings: sender.session().loaded.warnings,
    exportKubeconfig: () => {
      const fresh = loadKubeconfig(options);
      return (fresh.ok ? fresh.value : sender.session().loaded).exported();
    },
    read: async (ref, signal) =>
      nameOf(asObject(await requestJson(get(objectPath(ref), acceptFor(ref)), signal), ref), ref),
    list: (ref, signal) => listAll(requestJson, ref, signal),
    watch: (ref, signal) => watchObjects(sender.session(), options, ref, signal),
    send: async (request, { dryRun, signal }) => {
      const call = writeCall(request, dryRun);
      return asObject(await requestJson(call, signal), request.ref);
    },
    proxy: (service, path, signal, headers = []) =>
      getProxied(sender, { ...get(servicePath(service, path), '*/*'), headers }, signal),
    podProxy: async (pod, path, signal) => {
      const whole = podPath(pod, path);
      if (whole === null) return { kind: 'invalid', message: 'the request path points outside the pod', causes: [] };
      const call: Call = { ...get(whole, METRICS_TEXT), isOnce: true, largestBytes: LARGEST_POD_ANSWER_BYTES };
      return getProxied(sender, call, signal);
    },
    podRequest: podRequester(sender, options),
    can: (questions, signal) => can(requestJson, questions, signal),
    discover: (types, signal) => discover(requestJson, types, signal),
    kinds: async (apiVersions, signal) => {
      const found = await all(apiVersions.map((version) => kindsOf(requestJson, version, signal)));
      return found.kind === 'ok' ? { kind: 'ok', value: found.value.flat() } : found;
    },
    logs: (pod, container, lines, previous, signal, seconds) => {
      const span = seconds === undefined ? {} : { sinceSeconds: seconds, limitBytes: LARGEST_POD_ANSWER_BYTES };
      const query = { container, tailLines: lines, previous: String(previous), limitBytes: LONGEST_LOG_BYTES, ...span };
      return getText(sender, get(logPath(pod, query), '*/*'), signal);
    },
    credentialsExpireAt: () => sender.session().expiresAt,
  });
};

const chosenBy = ({ server, context, origin }: LoadedKubeconfig): string =>
  `cluster ${server}, from ${origin}${shown(context) === '' ? '' : ` (context${shown(context)})`}`;

const callJson = async (sender: Sender, call: Call, signal: AbortSignal): ReturnType<RequestJson> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'answer') return jsonOf(call, outcome.answer, sender.session().redact);
  const { transient, ...problem } = outcome;
  return { ...problem, ...(!transient && { isLasting: true }) };
};

/** Items of a list come without kind and apiVersion: both are put back. An object without a name is a Status: a delete's. */
const asObject = (
  result: CallResult<Readonly<Record<string, unknown>>>,
  type: { readonly apiVersion: string; readonly kind: string },
): CallResult<KubeObject> => (result.kind === 'ok' ? { kind: 'ok', value: toObject(result.value, type) } : result);

const toObject = (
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

/** Without the content: https://kubernetes.io/docs/reference/using-api/api-concepts/#metadata-only-fetches */
const METADATA = { one: 'PartialObjectMetadata', many: 'PartialObjectMetadataList' } as const;
const acceptFor = (ref: ReadRef): string =>
  ref.nameOnly === true
    ? `application/json;as=${isListRef(ref) ? METADATA.many : METADATA.one};g=meta.k8s.io;v=v1`
    : 'application/json';

/** Annotations can hold the content too: the last configuration that kubectl applied. */
const named = (object: KubeObject, { nameOnly, apiVersion, kind }: ReadRef): KubeObject =>
  nameOnly === true ? { apiVersion, kind, metadata: { name: object.metadata.name } } : object;

const nameOf = (result: CallResult<KubeObject>, ref: ReadRef): CallResult<KubeObject> =>
  result.kind === 'ok' ? { kind: 'ok', value: named(result.value, ref) } : result;

/** A continue token that is too old makes the list begin again, once. */
const listAll = async (
  requestJson: RequestJson,
  ref: ListRef,
  signal: AbortSignal,
): Promise<CallResult<readonly KubeObject[]>> => {
  const first = await listPages(requestJson, ref, signal);
  return first.kind === 'conflict' ? listPages(requestJson, ref, signal) : first;
};

const listPages = async (
  requestJson: RequestJson,
  ref: ListRef,
  signal: AbortSignal,
): Promise<CallResult<readonly KubeObject[]>> => {
  const objects: KubeObject[] = [];
  let token: string | null = null;
  do {
    const page: CallResult<Readonly<Record<string, unknown>>> = await requestJson(
      get(listPath(ref, { limit: PAGE_SIZE, continue: token }), acceptFor(ref)),
      signal,
    );
    if (page.kind !== 'ok') return page;
    const { items, metadata } = page.value;
    if (Array.isArray(items)) objects.push(...items.map((item) => named(toObject(item, ref), ref)));
    token = continueToken(metadata);
  } while (token !== null);
  return { kind: 'ok', value: objects };
};

const continueToken = (metadata: unknown): string | null =>
  typeof metadata === 'object' && metadata !== null && 'continue' in metadata && typeof metadata.continue === 'string'
    ? metadata.continue || null
    : null;

const writeCall = (request: Request, dryRun: boolean): Call => {
  const common = { contentType: request.contentType, accept: 'application/json' };
  const query = {
    fieldManager: request.manager ?? FIELD_MANAGER,
    force: request.isForced ? 'true' : null,
    fieldValidation: request.isLenient ? 'Ignore' : 'Strict',
    dryRun: dryRun ? 'All' : null,
  };
  const body = asGoWrites(request.body);
  switch (request.verb) {
    case 'create':
      return { ...common, method: 'POST', path: createPath(request.ref, query), body };
    case 'patch':
      return { ...common, method: 'PATCH', path: objectPath(request.ref, query, request.subresource), body };
    case 'update':
      return { ...common, method: 'PUT', path: objectPath(request.ref, query), body };
    case 'delete':
      return {
        ...common,
        method: 'DELETE',
        contentType: 'application/json',
        path: objectPath(request.ref),
        body: JSON.stringify(deleteOptions(request.body, dryRun)),
      };
  }
};

/** The API server ignores the query of a DELETE that has a body, `dryRun` too: it must stand in the body. */
const deleteOptions = (body: Json, dryRun: boolean): Json => ({
  kind: 'DeleteOptions',
  apiVersion: 'v1',
  ...(typeof body === 'object' && body !== null && !Array.isArray(body) ? body : {}),
  ...(dryRun ? { dryRun: ['All'] } : {}),
});

/** The own answer of the Service or pod, whatever its status; a Status object is the API server's, which did not get through. */
const getProxied = async (
  sender: Sender,
  call: Call,
  signal: AbortSignal,
): Promise<CallResult<{ readonly status: number; readonly body: string; readonly retryAfterMs: number | null }>> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'unreachable')
    return { kind: 'unreachable', message: outcome.message, ...(outcome.isTooLarge && { isTooLarge: true }) };
  const { answer } = outcome;
  const isOwn = answer.status === 401 || statusIn(answer.body) !== null;
  return isOwn ? problemOf(call, answer, sender.session().redact) : { kind: 'ok', value: answer };
};

const getText = async (sender: Sender, call: Call, signal: AbortSignal): Promise<CallResult<string>> => {
  const outcome = await sender.send(call, signal);
  if (outcome.kind === 'unreachable') return { kind: 'unreachable', message: outcome.message };
  const { answer } = outcome;
  return answer.status === 200 ? { kind: 'ok', value: answer.body } : problemOf(call, answer, sender.session().redact);
};

/** The server ends a watch after this long; a load balancer that cuts idle connections does it earlier. */
const WATCH_SECONDS = 240;

/**
 * Begins with an ADDED of every object there is. Ends when the signal fires, the server ends it or refuses it, or the
 * connection breaks: the caller lists again, and must not do so without a pause.
 */
export async function* watchObjects(
  session: Session,
  options: ClusterOptions,
  ref: ListRef,
  signal: AbortSignal,
): AsyncGenerator<WatchEvent> {
  const path = listPath(ref, { watch: '1', timeoutSeconds: WATCH_SECONDS });
  options.onRequest?.('api');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout((WATCH_SECONDS + 30) * 1000)]);
  try {
    const response = await open(session.loaded, get(path), options.userAgent, deadline);
    if (response.statusCode !== 200) {
      response.destroy();
      return;
    }
    for await (const line of linesOf(response)) {
      const event = eventIn(line, ref);
      if (event === null) return;
      yield event;
    }
  } catch {
    // A connection that could not be opened, or that broke, is the end of the watch like any other.
  }
}

/** Leaving the loop early closes the connection. */
async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  let rest = '';
  response.setEncoding('utf8');
  for await (const chunk of response) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    yield* lines.filter((line) => line !== '');
  }
}

const TYPES: ReadonlySet<unknown> = new Set(['ADDED', 'MODIFIED', 'DELETED']);

/** null: an ERROR event (the history is gone) or something that is no event, after which nothing useful follows. */
const eventIn = (line: string, ref: ListRef): WatchEvent | null => {
  const event = parseJson(line);
  return isEvent(event)
    ? { type: event.type, object: { ...event.object, apiVersion: ref.apiVersion, kind: ref.kind } }
    : null;
};

const isEvent = (value: unknown): value is { type: WatchEvent['type']; object: KubeObject } =>
  typeof value === 'object' &&
  value !== null &&
  'type' in value &&
  TYPES.has(value.type) &&
  'object' in value &&
  typeof value.object === 'object' &&
  value.object !== null &&
  'metadata' in value.object;

/** Enough to be quick, few enough that a small API server does not throttle. */
const PARALLEL_REVIEWS = 8;
/** An APIGroupList: every group with its versions, without their resources. */
const ALL_GROUPS = '/apis';

const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.filter(isFields) : []);

/** One SelfSubjectAccessReview per question; the first problem ends it. A resource may name a subresource: `pods/log`. */
const can = async (
  requestJson: RequestJson,
  questions: readonly AccessQuestion[],
  signal: AbortSignal,
): Promise<CallResult<readonly boolean[]>> => {
  const answers: boolean[] = [];
  for (let start = 0; start < questions.length; start += PARALLEL_REVIEWS) {
    const batch = questions.slice(start, start + PARALLEL_REVIEWS);
    for (const result of await Promise.all(batch.map((question) => review(requestJson, question, signal)))) {
      if (result.kind !== 'ok') return result;
      answers.push(result.value);
    }
  }
  return { kind: 'ok', value: answers };
};

const review = async (
  requestJson: RequestJson,
  question: AccessQuestion,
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
      isQuestion: true,
    },
    signal,
  );
  if (result.kind !== 'ok') return result;
  const { status } = result.value;
  return { kind: 'ok', value: isFields(status) && status['allowed'] === true };
};

type Type = Pick<ResourceKind, 'apiVersion' | 'plural'>;

const groupIn = (apiVersion: string): string => groupOf({ apiVersion });

/** Versions of each kind's group that serve its plural, the server's preferred one first. */
const discover = async (
  requestJson: RequestJson,
  types: readonly Type[],
  signal: AbortSignal,
): Promise<CallResult<readonly (readonly string[])[]>> => {
  const groups = [...new Set(types.map(({ apiVersion }) => groupIn(apiVersion)))];
  const found = await groupVersions(requestJson, groups, signal);
  if (found.kind !== 'ok') return found;
  const kinds = await all(found.value.map((version) => kindsOf(requestJson, version, signal)));
  if (kinds.kind !== 'ok') return kinds;
  const versionsOf = ({ apiVersion, plural }: Type): readonly string[] =>
    found.value.filter(
      (version, index) =>
        groupIn(version) === groupIn(apiVersion) && kinds.value[index]?.some((one) => one.plural === plural) === true,
    );
  return { kind: 'ok', value: types.map(versionsOf) };
};

/** The first problem ends it. */
const all = async <Value>(calls: readonly Promise<CallResult<Value>>[]): Promise<CallResult<readonly Value[]>> => {
  const values: Value[] = [];
  for (const answer of await Promise.all(calls)) {
    if (answer.kind !== 'ok') return answer;
    values.push(answer.value);
  }
  return { kind: 'ok', value: values };
};

/** The versions of these groups. The list of all groups is one request; a single group is asked for by its name. */
const groupVersions = async (
  requestJson: RequestJson,
  groups: readonly string[],
  signal: AbortSignal,
): Promise<CallResult<readonly string[]>> => {
  const named = groups.filter((group) => group !== '');
  const reviewOnce = async (path: string): Promise<CallResult<Fields>> => {
    const answer = await requestJson(get(path), signal);
    return answer.kind === 'missing' ? { kind: 'ok', value: {} } : answer;
  };
  const answers = await all([
    groups.includes('')
      ? reviewOnce(discoveryPath(''))
      : Promise.resolve<CallResult<Fields>>({ kind: 'ok', value: {} }),
    ...(named.length > 1 ? [reviewOnce(ALL_GROUPS)] : named.map((group) => reviewOnce(discoveryPath(group)))),
  ]);
  if (answers.kind !== 'ok') return answers;
  const [core = {}, ...others] = answers.value;
  const listed = others.flatMap((one) => [one, ...listOf(one['groups'])]);
  const versions = named.flatMap((group) => listed.flatMap((one) => versionsIn(group, one)));
  return { kind: 'ok', value: [...new Set([...versionsIn('', core), ...versions])] };
};

/** APIVersions of the core group, APIGroup of others. */
const versionsIn = (group: string, found: Fields): readonly string[] => {
  if (group === '') return Array.isArray(found['versions']) ? found['versions'].map(String) : [];
  const preferred = isFields(found['preferredVersion']) ? found['preferredVersion'] : {};
  const all = [preferred, ...listOf(found['versions'])].map((version) => String(version['groupVersion'] ?? ''));
  return [...new Set(all)].filter((version) => version.startsWith(`${group}/`));
};

/** A group may be listed whose version is gone by the time it is asked for. */
const kindsOf = async (
  requestJson: RequestJson,
  version: string,
  signal: AbortSignal,
): Promise<CallResult<readonly ServedKind[]>> => {
  const found = await requestJson(get(versionPath(version)), signal);
  if (found.kind === 'missing') return { kind: 'ok', value: [] };
  if (found.kind !== 'ok') return found;
  const kinds = listOf(found.value['resources'])
    .filter(({ name }) => !String(name).includes('/'))
    .map(({ name, kind, namespaced }) => ({
      apiVersion: version,
      kind: String(kind),
      plural: String(name),
      isNamespaced: namespaced === true,
    }));
  return { kind: 'ok', value: kinds };
};
