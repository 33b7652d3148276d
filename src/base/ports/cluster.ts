import type { KubeObject, WriteRequest } from '../kube/objects.ts';
import type { ListRef, ObjectRef, ResourceKind } from '../kube/refs.ts';

/** The cause of a failure on the runner itself, before any request reached the API server. */
export type LocalFault = 'credential-plugin' | 'kubeconfig';

/** A field on which a server-side apply failed, and the manager that owns it. */
export interface FieldConflict {
  readonly field: string;
  readonly manager: string;
}

/** A cloud login that ends during a job. */
export interface ExpiringLogin {
  /** States the kind of login and its lifetime, without a final full stop. */
  readonly description: string;
  readonly expiresAt: number;
  /** False if `expiresAt` assumes the usual lifetime, counted from now. */
  readonly isKnown: boolean;
  readonly advice: string;
}

/**
 * The reason why a Kubernetes API call failed. Reads and writes share these `kind` values, and a `message` never
 * contains credentials.
 */
export type CallProblem =
  | { readonly kind: 'conflict'; readonly message: string; readonly fields?: readonly FieldConflict[] }
  | { readonly kind: 'missing'; readonly message: string }
  | { readonly kind: 'forbidden'; readonly message: string }
  | { readonly kind: 'unauthorised'; readonly message: string }
  | { readonly kind: 'throttled'; readonly message: string; readonly retryAfterMs: number | null }
  /**
   * The call got no usable response, which includes a redirect and most 5xx statuses. `isPermanent` means that a retry
   * cannot help. The proxy methods, `podRequest` and `readLogs` never set `isPermanent` or `localFault`.
   */
  | {
      readonly kind: 'unreachable';
      readonly message: string;
      readonly isPermanent?: true;
      readonly isTooLarge?: true;
      readonly localFault?: LocalFault;
    }
  | {
      readonly kind: 'invalid';
      readonly message: string;
      readonly causes: readonly { readonly field: string; readonly message: string }[];
    };

/**
 * The result of a Kubernetes API call. Both a failed JSON Patch `test` (a 422 with empty details) and a 409
 * AlreadyExists are reported as `conflict`.
 */
export type CallResult<Value> = { readonly kind: 'ok'; readonly value: Value } | CallProblem;

export interface AccessReviewRequest {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string | null;
}

export interface ServedKind extends ResourceKind {
  readonly isNamespaced: boolean;
}

export type WatchEvent = { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: KubeObject };

/**
 * A client for the Kubernetes API server. Reads may be retried. A write is resent only after a 401, once, with reloaded
 * credentials. After any other failure, the caller must read the object again and plan a new write.
 */
export interface Cluster {
  /** The namespace of the current kubeconfig context, or `default` if it has none. */
  readonly defaultNamespace: string;
  /** The API server's URL without credentials, for use in messages. */
  readonly server: string;
  /** Reads one object. The result is `missing` if the object does not exist or the cluster does not serve its kind. */
  read(ref: ObjectRef, signal: AbortSignal): Promise<CallResult<KubeObject>>;
  /** Lists objects, and follows the `continue` token through all pages. */
  list(ref: ListRef, signal: AbortSignal): Promise<CallResult<readonly KubeObject[]>>;
  /**
   * Watches objects, starting with an ADDED event for each existing one. The watch ends without an error if the signal
   * is aborted, the API server closes or rejects it, or the connection breaks. The caller must then wait, and list the
   * objects again.
   */
  watch(ref: ListRef, signal: AbortSignal): AsyncIterable<WatchEvent>;
  /**
   * Sends a write. It uses strict field validation and this action's field manager, unless the request sets
   * `dropsUnknownFields` or `manager`. Returns the resulting object. A delete may return a Status instead.
   */
  send(
    request: WriteRequest,
    options: { readonly dryRun: boolean; readonly signal: AbortSignal },
  ): Promise<CallResult<KubeObject>>;
  /**
   * Sends a GET through the API server's Service proxy, for a `service://NAMESPACE/NAME:PORT` URL. `headers` are
   * forwarded to the Service.
   */
  proxy(
    service: { readonly namespace: string; readonly name: string; readonly port: string; readonly scheme?: 'https' },
    path: string,
    signal: AbortSignal,
    headers?: readonly (readonly [name: string, value: string])[],
  ): Promise<CallResult<{ readonly status: number; readonly body: string; readonly retryAfterMs?: number | null }>>;
  /**
   * Sends one GET to a pod through the API server's pod proxy, without retries. `port` must be a number, because port
   * names are not resolved here. `path` begins with a slash.
   *
   * A path with `..` fails as `invalid`, because it could escape the pod's URL. A response over 2 MiB fails as
   * `unreachable`.
   */
  podProxy(
    pod: {
      readonly namespace: string;
      readonly name: string;
      readonly port: number;
      readonly scheme: 'http' | 'https';
    },
    path: string,
    signal: AbortSignal,
  ): Promise<CallResult<{ readonly status: number; readonly body: string }>>;
  /**
   * Sends one HTTP request to a pod, and returns only the response's status and size. Reading stops at about 1 MiB,
   * which also limits `bytes`. The value is null if the pod was not reached or broke off the response.
   */
  podRequest(
    pod: Parameters<Cluster['podProxy']>[0],
    request: {
      readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
      readonly path: string;
      readonly headers: readonly (readonly [name: string, value: string])[];
      readonly body: string | null;
    },
    signal: AbortSignal,
  ): Promise<CallResult<{ readonly status: number; readonly bytes: number } | null>>;
  /** Checks RBAC permissions with SelfSubjectAccessReviews. Returns one boolean for each request, in order. */
  can(questions: readonly AccessReviewRequest[], signal: AbortSignal): Promise<CallResult<readonly boolean[]>>;
  /**
   * Returns the apiVersions (such as `apps/v1`) in which the cluster serves each kind, preferred version first. The
   * list is empty for a kind that is not served.
   *
   * Discovery costs one request for all API groups, plus one for each version of an installed group.
   */
  discover(
    types: readonly Pick<ResourceKind, 'apiVersion' | 'plural'>[],
    signal: AbortSignal,
  ): Promise<CallResult<readonly (readonly string[])[]>>;
  /** Lists all kinds that the cluster serves in these API versions. An API version that is not served adds none. */
  listKinds(apiVersions: readonly string[], signal: AbortSignal): Promise<CallResult<readonly ServedKind[]>>;
  /**
   * Reads the last lines of a container's log, optionally limited to the last `seconds`. The text is cut at 64 KiB, or
   * at 2 MiB with `seconds`. With `seconds`, each line starts with its timestamp. Treat the text as untrusted.
   */
  readLogs(
    pod: ObjectRef,
    container: string,
    lines: number,
    previous: boolean,
    signal: AbortSignal,
    seconds?: number,
  ): Promise<CallResult<string>>;
  /**
   * Returns when the cluster credentials expire, in epoch milliseconds. Returns null if that is unknown, or if the
   * credentials are renewed.
   */
  credentialsExpireAt(): number | null;
  /** Returns the cloud login from whose kind that time is derived, if any. */
  findExpiringLogin?(): ExpiringLogin | null;
}
