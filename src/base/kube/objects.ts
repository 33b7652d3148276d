import { asRecord, isRecord, parseJson, type UnknownRecord } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import { type ListRef, type ObjectRef, type ResourceKind, toCacheKey } from './refs.ts';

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
export class ObjectCache {
  static readonly EMPTY = new ObjectCache({ objects: new Map(), lists: new Map() });

  readonly objects: ReadonlyMap<string, KubeObject | null>;
  readonly lists: ReadonlyMap<string, readonly KubeObject[]>;

  constructor({ objects, lists }: Pick<ObjectCache, 'objects' | 'lists'>) {
    this.objects = objects;
    this.lists = lists;
  }

  get(ref: ObjectRef): KubeObject | null {
    return this.objects.get(toCacheKey(ref)) ?? null;
  }

  list(ref: ListRef): readonly KubeObject[] {
    return this.lists.get(toCacheKey(ref)) ?? [];
  }

  /** Returns a cache with the entries of both. Those of `newer` win. */
  merge(newer: ObjectCache): ObjectCache {
    const objects = new Map([...this.objects, ...newer.objects]);
    return new ObjectCache({ objects, lists: new Map([...this.lists, ...newer.lists]) });
  }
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
  readonly dropsUnknownFields?: true;
  /** The field manager name, if the write is made on behalf of another tool. */
  readonly manager?: string;
  /** True if a server-side apply should take over fields that other managers own. */
  readonly forcesConflicts?: true;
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
  readonly resourceName?: string;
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
export const HPA_KIND: ResourceKind = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  plural: 'horizontalpodautoscalers',
};
export const SCALED_OBJECT: ResourceKind = {
  apiVersion: 'keda.sh/v1alpha1',
  kind: 'ScaledObject',
  plural: 'scaledobjects',
};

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

export const readLastAppliedConfig = (live: KubeObject | null): KubeObject | null => {
  const content = parseJson(getObjectAnnotation(live, LAST_APPLIED_ANNOTATION) ?? '');
  return isRecord(content) && isRecord(content['metadata']) ? (content as KubeObject) : null;
};

export const withSpecFields = (object: KubeObject, fields: UnknownRecord): KubeObject => ({
  ...object,
  spec: { ...asRecord(object['spec']), ...fields },
});

/** The annotation in which a client-side `kubectl apply` records the fields that it manages. */
export const LAST_APPLIED_ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration';
