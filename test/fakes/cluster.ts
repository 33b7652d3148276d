import type { KubeObject, WriteRequest } from '../../src/base/kube/objects.ts';
import type { ListRef, ObjectRef } from '../../src/base/kube/refs.ts';
import { toCacheKey } from '../../src/base/kube/refs.ts';
import type {
  AccessReviewRequest,
  CallProblem,
  CallResult,
  Cluster,
  WatchEvent,
} from '../../src/base/ports/cluster.ts';
import { applyJsonPatchLikeApiServer } from './json-patch.ts';

type Verb = 'read' | 'list' | 'watch' | WriteRequest['verb'];
type StoredObject = KubeObject & { readonly metadata: { readonly uid: string; readonly resourceVersion: string } };

/** Returns an error that replaces the cluster's response, or undefined to let the call through. */
export type ClusterFaultInjector = (
  verb: Verb,
  ref: ObjectRef | ListRef,
  request: WriteRequest | null,
) => CallProblem | undefined;

export interface FakeClusterOptions {
  readonly objects?: readonly (KubeObject & { readonly metadata: { readonly namespace?: string } })[];
  /** The resource types that the API server does not serve. It serves all others. */
  readonly absent?: readonly { readonly apiVersion: string; readonly plural: string }[];
  readonly allowed?: (review: AccessReviewRequest) => boolean;
  readonly proxy?: (path: string) => { status: number; body: string };
  readonly podProxy?: (
    pod: Parameters<Cluster['podProxy']>[0],
    path: string,
  ) => { status: number; body: string } | CallProblem;
}

export interface FakeCluster extends Cluster {
  /** Every write request in order, including dry runs. */
  readonly writes: readonly { readonly request: WriteRequest; readonly dryRun: boolean; readonly result: string }[];
  get(ref: ObjectRef): KubeObject | null;
  /**
   * Writes an object as another client would. Keeps its uid and bumps its resourceVersion, and its generation if the
   * spec differs.
   */
  put(ref: ObjectRef, object: KubeObject): void;
  remove(ref: ObjectRef): void;
  /** Sets the fault injector that runs before each read, list, watch and write. Pass null to remove it. */
  interfere(faultInjector: ClusterFaultInjector | null): void;
}

/**
 * Creates an in-memory API server with uid, resourceVersion and generation, JSON Patch with `test`, merge patch,
 * preconditions, dry runs, label selectors and watches. It has no controllers, admission or defaulting.
 */
export const createFakeCluster = (options: FakeClusterOptions = {}): FakeCluster => {
  const objects = new Map<string, StoredObject>();
  const writes: { request: WriteRequest; dryRun: boolean; result: string }[] = [];
  const watchers = new Set<(event: WatchEvent) => void>();
  let lastResourceVersion = 1000;
  let faultInjector: ClusterFaultInjector | null = null;
  const isKindNotServed = (ref: ListRef | ObjectRef): boolean =>
    options.absent?.some((kind) => kind.apiVersion === ref.apiVersion && kind.plural === ref.plural) ?? false;
  const nextResourceVersion = (): string => {
    lastResourceVersion += 1;
    return String(lastResourceVersion);
  };
  const notifyWatchers = (type: WatchEvent['type'], object: KubeObject): void => {
    for (const watcher of watchers) watcher({ type, object });
  };
  const storeObject = (key: string, object: KubeObject, existing: StoredObject | undefined): StoredObject => {
    const storedObject = withServerMetadata(object, existing, nextResourceVersion());
    objects.set(key, storedObject);
    notifyWatchers(existing === undefined ? 'ADDED' : 'MODIFIED', storedObject);
    return storedObject;
  };
  for (const object of options.objects ?? []) {
    const { namespace = '', name } = object.metadata;
    storeObject(`${object.apiVersion}/${object.kind}/${namespace}/${name}`, object, undefined);
  }
  const listObjects = (ref: ListRef): readonly KubeObject[] =>
    [...objects.values()].filter(
      (object) =>
        object.apiVersion === ref.apiVersion &&
        object.kind === ref.kind &&
        (ref.namespace === '' || object.metadata.namespace === ref.namespace) &&
        matchesListSelectors(ref, object),
    );
  const applyWrite = (request: WriteRequest, dryRun: boolean): CallResult<KubeObject> => {
    const key = toCacheKey(request.ref);
    const existing = objects.get(key);
    const writeResult = computeWriteResult(request, existing);
    if (writeResult.kind !== 'ok') return writeResult;
    if (dryRun)
      return {
        kind: 'ok',
        value: writeResult.value ?? existing ?? { ...request.ref, metadata: { name: request.ref.name } },
      };
    if (writeResult.value !== null) return { kind: 'ok', value: storeObject(key, writeResult.value, existing) };
    objects.delete(key);
    if (existing !== undefined) notifyWatchers('DELETED', existing);
    return { kind: 'ok', value: { apiVersion: 'v1', kind: 'Status', metadata: { name: '' } } };
  };
  return {
    defaultNamespace: 'default',
    server: 'https://cluster.example',
    writes,
    get: (ref) => objects.get(toCacheKey(ref)) ?? null,
    put: (ref, object) => void storeObject(toCacheKey(ref), object, objects.get(toCacheKey(ref))),
    remove: (ref) => {
      const existing = objects.get(toCacheKey(ref));
      objects.delete(toCacheKey(ref));
      if (existing !== undefined) notifyWatchers('DELETED', existing);
    },
    interfere: (injector) => {
      faultInjector = injector;
    },
    read: async (ref) => {
      const injectedFault = faultInjector?.('read', ref, null);
      if (injectedFault !== undefined) return injectedFault;
      const object = isKindNotServed(ref) ? undefined : objects.get(toCacheKey(ref));
      return object === undefined ? buildNotFoundError(ref) : { kind: 'ok', value: structuredClone(object) };
    },
    list: async (ref) => {
      const injectedFault = faultInjector?.('list', ref, null);
      if (injectedFault !== undefined) return injectedFault;
      return isKindNotServed(ref) ? buildNotFoundError(ref) : { kind: 'ok', value: structuredClone(listObjects(ref)) };
    },
    watch: (ref, signal) =>
      faultInjector?.('watch', ref, null) === undefined
        ? watchObjects(() => listObjects(ref), watchers, ref, signal)
        : createEmptyWatch(),
    send: async (request, { dryRun }) => {
      const injectedFault = faultInjector?.(request.verb, request.ref, request);
      const result =
        injectedFault ?? (isKindNotServed(request.ref) ? buildNotFoundError(request.ref) : applyWrite(request, dryRun));
      writes.push({ request, dryRun, result: result.kind });
      return result.kind === 'ok' ? { kind: 'ok', value: structuredClone(result.value) } : result;
    },
    proxy: async (_service, path) =>
      options.proxy === undefined
        ? { kind: 'unreachable', message: 'no endpoints available for service' }
        : { kind: 'ok', value: options.proxy(path) },
    podProxy: async (pod, path) => {
      const response = options.podProxy?.(pod, path) ?? { kind: 'unreachable' as const, message: 'connection refused' };
      return 'kind' in response ? response : { kind: 'ok', value: response };
    },
    podRequest: async () => ({ kind: 'ok', value: null }),
    can: async (reviews) => ({ kind: 'ok', value: reviews.map((review) => options.allowed?.(review) ?? true) }),
    listKinds: async () => ({ kind: 'ok', value: [] }),
    discover: async (types) => ({
      kind: 'ok',
      value: types.map((type) =>
        options.absent?.some((kind) => kind.plural === type.plural) ? [] : [type.apiVersion],
      ),
    }),
    readLogs: async (pod) => ({ kind: 'ok', value: `log of ${pod.name}\n` }),
    credentialsExpireAt: () => null,
  };
};

const withServerMetadata = (
  object: KubeObject,
  existing: StoredObject | undefined,
  resourceVersion: string,
): StoredObject => {
  const isSameSpec = JSON.stringify(object['spec']) === JSON.stringify(existing?.['spec']);
  const generation = existing === undefined ? 1 : (existing.metadata.generation ?? 1) + (isSameSpec ? 0 : 1);
  const uid = existing?.metadata.uid ?? object.metadata.uid ?? `uid-${resourceVersion}`;
  return { ...structuredClone(object), metadata: { ...object.metadata, uid, resourceVersion, generation } };
};

const buildNotFoundError = (ref: ObjectRef | ListRef): CallProblem => ({
  kind: 'missing',
  message: `${ref.plural} ${'name' in ref ? JSON.stringify(ref.name) : ''} not found`,
});
const buildConflictError = (message: string): CallProblem => ({ kind: 'conflict', message });

/** Computes the object as it would be after the write. The value is null after a delete. */
const computeWriteResult = (
  request: WriteRequest,
  existing: StoredObject | undefined,
): CallResult<KubeObject | null> => {
  const { verb, ref, contentType } = request;
  const body = structuredClone(request.body);
  if (verb === 'create') {
    return existing === undefined && isJsonObject(body)
      ? { kind: 'ok', value: body }
      : buildConflictError(`${ref.plural} "${ref.name}" already exists`);
  }
  if (existing === undefined) return buildNotFoundError(ref);
  if (verb === 'delete') {
    const { uid = existing.metadata.uid, resourceVersion = existing.metadata.resourceVersion } =
      readDeletePreconditions(body);
    const arePreconditionsMet = uid === existing.metadata.uid && resourceVersion === existing.metadata.resourceVersion;
    return arePreconditionsMet ? { kind: 'ok', value: null } : buildConflictError('the preconditions do not hold');
  }
  if (contentType === 'application/merge-patch+json') {
    const merged = applyMergePatch(structuredClone(existing), body);
    return isJsonObject(merged)
      ? { kind: 'ok', value: merged }
      : buildConflictError('a merge patch must leave an object');
  }
  try {
    return { kind: 'ok', value: applyJsonPatchLikeApiServer(existing, body) };
  } catch {
    return buildConflictError('the object is not as it was when the change was planned');
  }
};

const isJsonObject = (value: unknown): value is KubeObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const readDeletePreconditions = (body: unknown): { uid?: string; resourceVersion?: string } =>
  isJsonObject(body) ? Object(body['preconditions']) : {};

/** Applies a JSON merge patch (RFC 7396). */
const applyMergePatch = (target: unknown, patch: unknown): unknown => {
  if (!isJsonObject(patch)) return patch;
  const result: Record<string, unknown> = isJsonObject(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = applyMergePatch(result[key], value);
  }
  return result;
};

/** Supports the label selectors `a=b`, `a==b`, `a!=b`, `a in (b,c)`, `a notin (b)`, `a` and `!a`, joined by commas. */
const matchesLabelSelector = (selector: string, labels: Readonly<Record<string, string>>): boolean =>
  (selector.match(/[^,(]+(\([^)]*\))?/g) ?? []).every((requirement) => {
    const setMatch = /^\s*(\S+)\s+(in|notin)\s+\(([^)]*)\)/.exec(requirement);
    if (setMatch !== null) {
      const values = (setMatch[3] ?? '').split(',').map((value) => value.trim());
      const value = labels[setMatch[1] ?? ''];
      return (value !== undefined && values.includes(value)) === (setMatch[2] === 'in');
    }
    const [, key = '', operator = '', value = ''] = /^\s*!?([^=!\s]+)\s*(==?|!=)?\s*(\S*)/.exec(requirement) ?? [];
    if (operator === '') return Object.hasOwn(labels, key) !== requirement.trim().startsWith('!');
    return (labels[key] === value) === (operator !== '!=');
  });

const matchesListSelectors = ({ labelSelector, fieldSelector }: ListRef, { metadata }: KubeObject): boolean =>
  matchesLabelSelector(labelSelector, metadata.labels ?? {}) &&
  (fieldSelector === undefined || fieldSelector === `metadata.name=${metadata.name}`);

async function* createEmptyWatch(): AsyncGenerator<never> {}

async function* watchObjects(
  listObjects: () => readonly KubeObject[],
  watchers: Set<(event: WatchEvent) => void>,
  ref: ListRef,
  signal: AbortSignal,
): AsyncGenerator<WatchEvent> {
  const queue: WatchEvent[] = listObjects().map((object) => ({ type: 'ADDED', object }));
  let wake = (): void => {};
  const watcher = (event: WatchEvent): void => {
    const { apiVersion, kind, metadata } = event.object;
    const isWatchedKind = apiVersion === ref.apiVersion && kind === ref.kind && metadata.namespace === ref.namespace;
    if (isWatchedKind && matchesListSelectors(ref, event.object)) queue.push(event);
    wake();
  };
  const onAbort = (): void => wake();
  watchers.add(watcher);
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    while (!signal.aborted) {
      const event = queue.shift();
      if (event !== undefined) yield structuredClone(event);
      else {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    }
  } finally {
    watchers.delete(watcher);
    signal.removeEventListener('abort', onAbort);
  }
}
