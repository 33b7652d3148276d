import type { KubeObject } from './objects.ts';

/** A Service as a host name stands for it. */
export interface ServiceHost {
  readonly name: string;
  readonly namespace: string;
}

const LABEL = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/i;

/**
 * `checkout`, `checkout.shop`, `checkout.shop.svc` and `checkout.shop.svc.cluster.local`, whatever the cluster's domain is.
 * A short one is of the namespace of the object that it stands in. null: it is the host of no Service.
 */
export const serviceOfHost = (host: string, namespace: string): ServiceHost | null => {
  const [name = '', inNamespace = namespace, svc = 'svc', ...domain] = host.split('.');
  const isWhole = host.length <= 253 && [name, inNamespace, ...domain].every((part) => LABEL.test(part));
  return isWhole && svc === 'svc' ? { name, namespace: inNamespace } : null;
};

/** The host of another Service of the same namespace, in the same form. */
export const hostForService = (host: string, service: string): string =>
  [service, ...host.split('.').slice(1)].join('.');

/** Fields that describe callers and matches, where a Gateway or host may have the same name as the Service. */
const OF_CALLERS = ['parentRefs', 'gateways', 'hostnames', 'matches', 'match', 'secretName', 'ingressClassName'];

/** Whether the Service stands in the object's spec as a value, or as a DNS name or tag that begins with it. */
export const namesService = (object: KubeObject, { namespace, name }: ServiceHost): boolean => {
  const text = JSON.stringify(object['spec'] ?? {}, (key, value: unknown) => (OF_CALLERS.includes(key) ? null : value));
  return [`"${name}"`, `"${name}.${namespace}`, `"${name}_${namespace}_svc`].some((one) => text.includes(one));
};
