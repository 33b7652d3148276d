import type { ListRef, ObjectRef, ResourceKind } from '../../base/kube/refs.ts';

type Query = Readonly<Record<string, string | number | null>>;

/** Returns `/api/v1` for the core API group, and a path such as `/apis/apps/v1` for other groups. */
const buildGroupVersionPath = (apiVersion: string): string => {
  const segments = apiVersion.split('/').map(encodeURIComponent);
  return segments.length === 1 ? `/api/${segments.join('/')}` : `/apis/${segments.join('/')}`;
};

const buildCollectionPath = (ref: ResourceKind & { readonly namespace: string }): string => {
  const resource = encodeURIComponent(ref.plural);
  return ref.namespace === ''
    ? `${buildGroupVersionPath(ref.apiVersion)}/${resource}`
    : `${buildGroupVersionPath(ref.apiVersion)}/namespaces/${encodeURIComponent(ref.namespace)}/${resource}`;
};

const withQueryString = (path: string, query: Query): string => {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== null) parameters.set(name, String(value));
  }
  return parameters.size === 0 ? path : `${path}?${parameters}`;
};

/** An empty namespace addresses a cluster-scoped object. */
export const buildObjectPath = (ref: ObjectRef, query: Query = {}, subresource?: 'status'): string =>
  withQueryString(
    `${buildCollectionPath(ref)}/${encodeURIComponent(ref.name)}${subresource === undefined ? '' : `/${subresource}`}`,
    query,
  );

/** A new object is POSTed to the path of its collection. */
export const buildCreatePath = (ref: ObjectRef, query: Query): string =>
  withQueryString(buildCollectionPath(ref), query);

export const buildListPath = (ref: ListRef, query: Query): string =>
  withQueryString(buildCollectionPath(ref), {
    labelSelector: ref.labelSelector === '' ? null : ref.labelSelector,
    fieldSelector: ref.fieldSelector ?? null,
    ...query,
  });

export const buildPodLogPath = (pod: ObjectRef, query: Query): string =>
  withQueryString(`${buildCollectionPath(pod)}/${encodeURIComponent(pod.name)}/log`, query);

/**
 * Builds the API server's proxy path to a Service. `path` starts with a slash and may include a query string.
 * https://kubernetes.io/docs/tasks/access-application-cluster/access-cluster-services/
 */
export const buildServiceProxyPath = (
  service: { readonly namespace: string; readonly name: string; readonly port: string; readonly scheme?: 'https' },
  path: string,
): string => {
  const scheme = service.scheme === 'https' ? 'https:' : '';
  const name = `${scheme}${encodeURIComponent(service.name)}:${encodeURIComponent(service.port)}`;
  return `/api/v1/namespaces/${encodeURIComponent(service.namespace)}/services/${name}/proxy${path}`;
};

/**
 * Builds the API server's proxy path to a pod, which is addressed as `SCHEME:NAME:PORT`. Returns null if `path` would
 * escape the pod's proxy path, because `..` in a URL is resolved before the request is sent.
 * https://kubernetes.io/docs/reference/using-api/api-concepts/
 */
export const buildPodProxyPath = (
  pod: { readonly namespace: string; readonly name: string; readonly port: number; readonly scheme: 'http' | 'https' },
  path: string,
): string | null => {
  const scheme = pod.scheme === 'https' ? 'https:' : '';
  const base = `/api/v1/namespaces/${encodeURIComponent(pod.namespace)}/pods/${scheme}${encodeURIComponent(pod.name)}:${pod.port}/proxy`;
  const fullPath = `${base}${path}`;
  const { pathname, search, hash } = new URL(fullPath, 'http://cluster');
  return path.startsWith('/') && `${pathname}${search}${hash}` === fullPath && !/%(?:2e|2f|5c)/i.test(path)
    ? fullPath
    : null;
};

/** Builds the discovery path of an API group. The core group's name is the empty string. */
export const buildGroupDiscoveryPath = (group: string): string =>
  group === '' ? '/api' : `/apis/${encodeURIComponent(group)}`;
export const buildVersionDiscoveryPath = (apiVersion: string): string => buildGroupVersionPath(apiVersion);
