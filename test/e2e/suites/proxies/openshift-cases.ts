import type { SnapshotEntry } from '../../../conformance/world.ts';
import { PROXY_HOST, type ProxyCase } from './case.ts';
import { renderOpenShiftHaproxyConfig } from './openshift.ts';
import type { TlsKeyPair } from './pods.ts';

const ROUTE_REF: SnapshotEntry['ref'] = {
  apiVersion: 'route.openshift.io/v1',
  kind: 'Route',
  plural: 'routes',
  namespace: 'shop',
  name: 'checkout',
};

type OpenShiftCaseOptions = Pick<ProxyCase, 'name'> &
  Partial<ProxyCase> & {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly spec?: object;
    readonly tls?: { readonly termination: 'edge' | 'reencrypt' | 'passthrough' };
    /** True if the Route has the CA of the pods' certificates. Otherwise only the router has it. */
    readonly hasCa?: boolean;
  };

const ANNOTATION_PREFIX = 'haproxy.router.openshift.io';
const NO_COOKIES = { [`${ANNOTATION_PREFIX}/disable_cookies`]: 'true' };

const CASE_OPTIONS: readonly OpenShiftCaseOptions[] = [
  {
    name: 'a Route with rewrite-target',
    annotations: { ...NO_COOKIES, [`${ANNOTATION_PREFIX}/rewrite-target`]: '/v2' },
    spec: { path: '/pay' },
    probes: [{ path: '/pay/a%20b?c=d%2Fe' }, { path: '/pay', bytes: 3_000_000 }],
    path: '/pay',
    isShort: true,
  },
  {
    name: 'a Route with another Service',
    annotations: NO_COOKIES,
    spec: {
      to: { kind: 'Service', name: 'checkout', weight: 2 },
      alternateBackends: [{ kind: 'Service', name: 'legacy', weight: 1 }],
    },
    path: '/',
    others: { legacy: 1 / 3 },
  },
  { name: 'cookies', keepsPod: true, path: '/' },
  {
    name: 'balance: leastconn',
    annotations: { ...NO_COOKIES, [`${ANNOTATION_PREFIX}/balance`]: 'leastconn' },
    path: '/',
  },
  { name: 'edge', tls: { termination: 'edge' } },
  {
    name: 'reencrypt with a destinationCACertificate',
    annotations: NO_COOKIES,
    tls: { termination: 'reencrypt' },
    hasCa: true,
    path: '/',
  },
  { name: 'reencrypt without a destinationCACertificate', annotations: NO_COOKIES, tls: { termination: 'reencrypt' } },
  {
    name: 'passthrough',
    tls: { termination: 'passthrough' },
    probes: Array.from({ length: 4 }, () => ({ path: '/' })),
    keepsPod: true,
    expectedWarning: /Stable's clients change pods too/,
  },
];

const buildRouteEntry = (
  { annotations = {}, spec = {}, tls, hasCa = false }: OpenShiftCaseOptions,
  ca: string,
): SnapshotEntry => {
  const { apiVersion, kind, name, namespace } = ROUTE_REF;
  const metadata = { name, namespace, annotations, uid: 'uid-route', generation: 1, resourceVersion: '1' };
  const to = { kind: 'Service', name: 'checkout', weight: 100 };
  const status = { ingress: [{ routerName: 'default', conditions: [{ type: 'Admitted', status: 'True' }] }] };
  const security = tls && { tls: { ...tls, ...(hasCa && { destinationCACertificate: ca }) } };
  return {
    ref: ROUTE_REF,
    object: { apiVersion, kind, metadata, spec: { host: PROXY_HOST, to, ...spec, ...security }, status },
  };
};

/**
 * `routerKeys` is the certificate that the router shows to users. `podKeys` is the pods' certificate, which names
 * stable's Service.
 */
export const buildOpenShiftProxyCases = (routerKeys: TlsKeyPair, podKeys: TlsKeyPair): readonly ProxyCase[] =>
  CASE_OPTIONS.map((options) => ({
    program: 'haproxy',
    router: 'openshift',
    route: ROUTE_REF,
    objects: [buildRouteEntry(options, podKeys.cert)],
    render: ([object], pods, port, folder) => {
      if (object === undefined) throw new Error('there is no Route');
      return renderOpenShiftHaproxyConfig(object, pods, port, folder, {
        certificate: routerKeys.cert + routerKeys.key,
        defaultCa: podKeys.cert,
      });
    },
    probes: [{ path: '/' }],
    isTls: options.tls !== undefined,
    ...(['reencrypt', 'passthrough'].includes(options.tls?.termination ?? '') && { keys: podKeys }),
    ...options,
    name: `openshift: ${options.name}`,
  }));
