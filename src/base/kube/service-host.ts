import type { KubeObject } from './objects.ts';

/** The name and namespace of the Service that a host name refers to. */
export interface ServiceHost {
  readonly name: string;
  readonly namespace: string;
}

const DNS_LABEL = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/i;

/**
 * Parses a Service's DNS name: `checkout`, `checkout.shop`, `checkout.shop.svc` or `checkout.shop.svc.cluster.local`,
 * with any cluster domain. A bare name is resolved in `namespace`. Returns null if the host is not a Service's DNS
 * name.
 */
export const parseServiceHost = (host: string, namespace: string): ServiceHost | null => {
  const [name = '', hostNamespace = namespace, svc = 'svc', ...domain] = host.split('.');
  const isValidHost = host.length <= 253 && [name, hostNamespace, ...domain].every((part) => DNS_LABEL.test(part));
  return isValidHost && svc === 'svc' ? { name, namespace: hostNamespace } : null;
};

/** Builds the host name of another Service in the same namespace, keeping the form of `host`. */
export const replaceServiceInHost = (host: string, service: string): string =>
  [service, ...host.split('.').slice(1)].join('.');

/**
 * These route fields describe callers and matches, not backends. They are skipped because a Gateway or a host may have
 * the same name as the Service.
 */
const NON_BACKEND_FIELDS = [
  'parentRefs',
  'gateways',
  'hostnames',
  'matches',
  'match',
  'secretName',
  'ingressClassName',
];

/** True if the object's spec contains the Service's name as a string value, or as the start of a DNS name or tag. */
export const specMentionsService = (object: KubeObject, { namespace, name }: ServiceHost): boolean => {
  const text = JSON.stringify(object['spec'] ?? {}, (key, value: unknown) =>
    NON_BACKEND_FIELDS.includes(key) ? null : value,
  );
  return [`"${name}"`, `"${name}.${namespace}`, `"${name}_${namespace}_svc`].some((needle) => text.includes(needle));
};

/** The Service to which a route sends requests. The port is a number or a name, or null if the route names none. */
export interface ServiceBackend extends ServiceHost {
  readonly port: number | string | null;
  /** Identifies the route's rule by the requests that it matches. */
  readonly matchKey?: string;
}

export const toServiceBackend = (
  host: ServiceHost | null,
  port: ServiceBackend['port'] = null,
): ServiceBackend | null => host && { ...host, port };
