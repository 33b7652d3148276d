// Some routes can live in a different namespace than their Service, usually the gateway's namespace.
import { getApiGroup } from './objects.ts';
import type { ResourceKind } from './refs.ts';

export const GATEWAY_API = 'gateway.networking.k8s.io';

/** The API groups whose routes can name a Service in another namespace. */
export const CROSS_NAMESPACE_GROUPS: readonly string[] = [GATEWAY_API, 'networking.istio.io'];

export const canRouteAcrossNamespaces = (type: Pick<ResourceKind, 'apiVersion'>): boolean =>
  CROSS_NAMESPACE_GROUPS.includes(getApiGroup(type));
