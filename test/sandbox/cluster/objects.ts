export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export type JsonObject = { [key: string]: Json };

export interface OwnerReference {
  apiVersion: string;
  kind: string;
  name: string;
  uid: string;
  controller?: boolean;
  blockOwnerDeletion?: boolean;
}

export interface Metadata {
  name: string;
  namespace?: string;
  generateName?: string;
  uid?: string;
  generation?: number;
  resourceVersion?: string;
  creationTimestamp?: string;
  deletionTimestamp?: string;
  deletionGracePeriodSeconds?: number;
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  finalizers?: string[];
  ownerReferences?: OwnerReference[];
  managedFields?: Json[];
}

/** A Kubernetes object as it is stored and sent. Read its `spec` and `status` with `viewSpec` and `viewStatus`. */
export interface KubeObject {
  apiVersion: string;
  kind: string;
  metadata: Metadata;
  spec?: Json;
  status?: Json;
  [field: string]: unknown;
}

export interface Container {
  name: string;
  image: string;
  terminationMessagePolicy?: string;
  ports?: { name?: string; containerPort: number; protocol?: string }[];
}

export interface PodTemplate {
  metadata?: { labels?: Record<string, string>; annotations?: Record<string, string> };
  spec: { containers: Container[] };
}

export interface LabelSelector {
  matchLabels?: Record<string, string>;
  matchExpressions?: { key: string; operator: string; values?: string[] }[];
}

export interface WorkloadSpec {
  replicas?: number;
  paused?: boolean;
  selector: LabelSelector;
  template: PodTemplate;
  progressDeadlineSeconds?: number;
  revisionHistoryLimit?: number;
}

export interface ServiceSpec {
  selector?: Record<string, string>;
  ports?: { name?: string; port: number; protocol?: string; targetPort?: number | string }[];
}

export interface BackendRef {
  group?: string;
  kind?: string;
  name: string;
  namespace?: string;
  port?: number;
  weight?: number;
  filters?: { responseHeaderModifier?: { add?: { name: string; value: string }[] } }[];
}

export interface RouteSpec {
  parentRefs?: { group?: string; kind?: string; namespace?: string; name: string; sectionName?: string }[];
  hostnames?: string[];
  rules?: {
    name?: string;
    matches?: { headers?: { type?: string; name: string; value: string }[] }[];
    backendRefs?: BackendRef[];
    filters?: { requestMirror?: { backendRef: BackendRef; percent?: number } }[];
  }[];
}

export interface Condition {
  type: string;
  status: string;
  reason?: string;
  message?: string;
  lastTransitionTime?: string;
  lastUpdateTime?: string;
  observedGeneration?: number;
}

/** Casts an object's `spec` to the type for its kind, without copying or validating it. */
export const viewSpec = <Spec>(object: KubeObject): Spec => (object.spec ?? {}) as unknown as Spec;
export const viewStatus = <Status>(object: KubeObject): Partial<Status> =>
  (object.status ?? {}) as unknown as Partial<Status>;
export const asJson = (value: object): Json => JSON.parse(JSON.stringify(value)) as Json;

/** Deep-copies a JSON value. `structuredClone` takes ten times as long, and each write makes several copies. */
export const cloneJson = <Value>(value: Value): Value => {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(cloneJson) as Value;
  const copy = { ...value } as Record<string, unknown>;
  for (const name of Object.keys(copy)) {
    if (typeof copy[name] === 'object') copy[name] = cloneJson(copy[name]);
  }
  return copy as Value;
};

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Compares two values as JSON, ignoring the order of keys. A missing key equals `undefined`. */
export const isEqualAsJson = (left: unknown, right: unknown): boolean => {
  if (left === right) return true;
  if (Array.isArray(left) && Array.isArray(right))
    return left.length === right.length && left.every((item, index) => isEqualAsJson(item, right[index]));
  if (!isObject(left) || !isObject(right)) return false;
  return (
    Object.keys(left).every((key) => isEqualAsJson(left[key], right[key])) &&
    Object.keys(right).every((key) => right[key] === undefined || left[key] !== undefined)
  );
};
