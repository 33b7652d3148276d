// Names a Kubernetes object, or a list of objects.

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
  readonly nameOnly?: true;
}

export type ReadRef = ObjectRef | ListRef;

export const isListRef = (ref: ReadRef): ref is ListRef => 'labelSelector' in ref;

export const toCacheKey = (ref: ReadRef): string => {
  const prefix = `${ref.apiVersion}/${ref.kind}/${ref.namespace}`;
  if (!isListRef(ref)) return `${prefix}/${ref.name}`;
  const fieldSelectorSuffix = ref.fieldSelector === undefined ? '' : `&${ref.fieldSelector}`;
  return `${prefix}?${ref.labelSelector}${fieldSelectorSuffix}`;
};

/** Formats an object's name for messages, such as `Deployment shop/checkout`. */
export const formatObjectRef = (ref: ObjectRef): string => `${ref.kind} ${ref.namespace}/${ref.name}`;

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
