import type { Json } from '../../util/units.ts';

/**
 * Identifies a Kubernetes kind. It includes the plural for the URL, so that no API discovery is needed to address an
 * object.
 */
export interface ResourceKind {
  /** The API group and version, such as `v1`, `apps/v1` or `gateway.networking.k8s.io/v1`. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
}

export interface ObjectRef extends ResourceKind {
  readonly namespace: string;
  readonly name: string;
  /**
   * If true, the read only checks that the object exists. The result has just its name, because the object may be a
   * Secret.
   */
  readonly nameOnly?: true;
}

/**
 * Refers to all objects of a kind in a namespace that match a label selector, such as `a=b,c in (d)`. An empty selector
 * matches every object.
 */
export interface ListRef extends ResourceKind {
  /** The namespace to list. Empty for all namespaces, or for a cluster-scoped kind. */
  readonly namespace: string;
  readonly labelSelector: string;
  /**
   * A field selector such as `metadata.name=a`. With it, an RBAC rule limited by `resourceNames` is enough to list and
   * watch.
   */
  readonly fieldSelector?: string;
  /** If true, only the names of the objects are fetched. */
  readonly nameOnly?: true;
}

export type ReadRef = ObjectRef | ListRef;

export interface Metadata {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly generation?: number;
  readonly resourceVersion?: string;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly {
    readonly apiVersion: string;
    readonly kind: string;
    readonly name: string;
    readonly uid: string;
    readonly controller?: boolean;
  }[];
  readonly managedFields?: readonly ManagedFieldsEntry[];
}

export type ManagedFieldsEntry = {
  readonly manager?: string;
  readonly operation?: string;
  readonly apiVersion?: string;
  readonly subresource?: string;
  /** An RFC 3339 timestamp with a precision of one second. */
  readonly time?: string;
  readonly fieldsType?: string;
  readonly fieldsV1?: Json;
};

/**
 * An object as the API server sends it. The shape of `spec` and `status` is not checked, so readers must validate it.
 */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata;
  readonly [field: string]: unknown;
}

/**
 * The objects and lists read from the cluster, keyed by `toCacheKey`. A null value means that the object does not
 * exist. A missing key means that it was not read.
 */
export interface ObjectCache {
  readonly objects: ReadonlyMap<string, KubeObject | null>;
  readonly lists: ReadonlyMap<string, readonly KubeObject[]>;
}

/**
 * A write to the Kubernetes API that is safe to retry. The body is the object for `create` and `update`, the patch for
 * `patch`, and DeleteOptions for `delete`.
 *
 * A 409 on creating this rollout's own object, or a 404 on a delete, counts as success. The caller confirms that with a
 * fresh read.
 */
export interface WriteRequest {
  readonly verb: 'create' | 'patch' | 'update' | 'delete';
  readonly ref: ObjectRef;
  /** The subresource to patch. Only valid with the verb `patch`. */
  readonly subresource?: 'status';
  /** True if the API server should drop unknown fields instead of rejecting them, as it does for Helm 3. */
  readonly isLenient?: true;
  /** The field manager name, if the write is made on behalf of another tool. */
  readonly manager?: string;
  /** True if a server-side apply should take over fields that other managers own. */
  readonly isForced?: true;
  readonly contentType:
    | 'application/json'
    | 'application/json-patch+json'
    | 'application/merge-patch+json'
    | 'application/apply-patch+yaml';
  readonly body: Json;
}

/** An RBAC permission that the rollout needs. */
export interface Permission {
  readonly group: string;
  readonly resource: string;
  readonly verbs: readonly string[];
  /**
   * Verbs that the generated Role also grants, but whose absence does not fail the pre-flight checks, because there is
   * a slower fallback.
   */
  readonly optional?: readonly string[];
  /**
   * True if the `optional` verbs are required under a condition that could not be checked. `why` states the condition,
   * for example that the `followers` input matches a StatefulSet.
   */
  readonly isConditional?: true;
  /** The permission's purpose in a few words, for the documentation. */
  readonly why: string;
  /** The entry in `resourceNames` that limits the RBAC rule. Unset if the rule applies to every object. */
  readonly name?: string;
  /** The namespace of the permission. Unset if it is the rollout's namespace. */
  readonly namespace?: string;
}

export const DEPLOYMENT: ResourceKind = { apiVersion: 'apps/v1', kind: 'Deployment', plural: 'deployments' };
export const NAMESPACE: ResourceKind = { apiVersion: 'v1', kind: 'Namespace', plural: 'namespaces' };
export const REPLICA_SET: ResourceKind = { apiVersion: 'apps/v1', kind: 'ReplicaSet', plural: 'replicasets' };
export const POD: ResourceKind = { apiVersion: 'v1', kind: 'Pod', plural: 'pods' };
export const JOB: ResourceKind = { apiVersion: 'batch/v1', kind: 'Job', plural: 'jobs' };
export const NODE: ResourceKind = { apiVersion: 'v1', kind: 'Node', plural: 'nodes' };
export const RESOURCE_QUOTA: ResourceKind = { apiVersion: 'v1', kind: 'ResourceQuota', plural: 'resourcequotas' };
export const SERVICE: ResourceKind = { apiVersion: 'v1', kind: 'Service', plural: 'services' };
export const CONFIG_MAP: ResourceKind = { apiVersion: 'v1', kind: 'ConfigMap', plural: 'configmaps' };
export const SECRET: ResourceKind = { apiVersion: 'v1', kind: 'Secret', plural: 'secrets' };
export const LEASE: ResourceKind = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', plural: 'leases' };
export const ENDPOINT_SLICE: ResourceKind = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  plural: 'endpointslices',
};
export const HORIZONTAL_POD_AUTOSCALER: ResourceKind = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  plural: 'horizontalpodautoscalers',
};
export const SCALED_OBJECT: ResourceKind = {
  apiVersion: 'keda.sh/v1alpha1',
  kind: 'ScaledObject',
  plural: 'scaledobjects',
};

export const isListRef = (ref: ReadRef): ref is ListRef => 'labelSelector' in ref;

export const toCacheKey = (ref: ReadRef): string => {
  const prefix = `${ref.apiVersion}/${ref.kind}/${ref.namespace}`;
  if (!isListRef(ref)) return `${prefix}/${ref.name}`;
  const fieldSelectorSuffix = ref.fieldSelector === undefined ? '' : `&${ref.fieldSelector}`;
  return `${prefix}?${ref.labelSelector}${fieldSelectorSuffix}`;
};

/** Formats an object's name for messages, such as `Deployment shop/checkout`. */
export const formatObjectRef = (ref: ObjectRef): string => `${ref.kind} ${ref.namespace}/${ref.name}`;

export const getCachedObject = (cache: ObjectCache, ref: ObjectRef): KubeObject | null =>
  cache.objects.get(toCacheKey(ref)) ?? null;
export const getCachedList = (cache: ObjectCache, ref: ListRef): readonly KubeObject[] =>
  cache.lists.get(toCacheKey(ref)) ?? [];
export const createObjectRef = (type: ResourceKind, namespace: string, name: string): ObjectRef => ({
  ...type,
  namespace,
  name,
});
export const createListRef = (type: ResourceKind, namespace: string, labelSelector = ''): ListRef => ({
  ...type,
  namespace,
  labelSelector,
});
/** Returns the API group: `apps` for `apps/v1`, and an empty string for `v1`. */
export const getApiGroup = (type: Pick<ResourceKind, 'apiVersion'>): string =>
  type.apiVersion.includes('/') ? (type.apiVersion.split('/')[0] ?? '') : '';

/** Finds the object's owner reference that has `controller: true`. */
export const findControllerOwnerRef = ({
  metadata,
}: KubeObject): NonNullable<Metadata['ownerReferences']>[number] | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true);

export const getObjectAnnotation = (object: KubeObject | null, key: string): string | undefined =>
  object?.metadata.annotations?.[key];

export const EMPTY_CACHE: ObjectCache = { objects: new Map(), lists: new Map() };

/** Merges two object caches. Entries in the newer one replace those in the older one. */
export const mergeCaches = (older: ObjectCache, newer: ObjectCache): ObjectCache => ({
  objects: new Map([...older.objects, ...newer.objects]),
  lists: new Map([...older.lists, ...newer.lists]),
});
