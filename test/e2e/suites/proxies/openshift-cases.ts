import type { Placed } from '../../../conformance/world.ts';
import { HOST, type ProxyCase } from './case.ts';
import { renderOpenShift } from './openshift.ts';
import type { KeyPair } from './pods.ts';

const REF: Placed['ref'] = {
  apiVersion: 'route.openshift.io/v1',
  kind: 'Route',
  plural: 'routes',
  namespace: 'shop',
  name: 'checkout',
};

type Setting = Pick<ProxyCase, 'name'> &
  Partial<ProxyCase> & {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly spec?: object;
    readonly tls?: { readonly termination: 'edge' | 'reencrypt' | 'passthrough' };
    /** The Route has the CA of the pods' certificates; otherwise only the router has it. */
    readonly hasCa?: boolean;
  };

const PREFIX = 'haproxy.router.openshift.io';
const NO_COOKIES = { [`${PREFIX}/disable_cookies`]: 'true' };

const SETTINGS: readonly Setting[] = [
  {
    name: 'a Route with rewrite-target',
    annotations: { ...NO_COOKIES, [`${PREFIX}/rewrite-target`]: '/v2' },
    spec: { path: '/pay' },
    questions: [{ path: '/pay/a%20b?c=d%2Fe' }, { path: '/pay', bytes: 3_000_000 }],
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
  { name: 'balance: leastconn', annotations: { ...NO_COOKIES, [`${PREFIX}/balance`]: 'leastconn' }, path: '/' },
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
    questions: Array.from({ length: 4 }, () => ({ path: '/' })),
    keepsPod: true,
    told: /Stable's clients change pods too/,
  },
];

const placed = ({ annotations = {}, spec = {}, tls, hasCa = false }: Setting, ca: string): Placed => {
  const { apiVersion, kind, name, namespace } = REF;
  const metadata = { name, namespace, annotations, uid: 'uid-route', generation: 1, resourceVersion: '1' };
  const to = { kind: 'Service', name: 'checkout', weight: 100 };
  const status = { ingress: [{ routerName: 'default', conditions: [{ type: 'Admitted', status: 'True' }] }] };
  const security = tls && { tls: { ...tls, ...(hasCa && { destinationCACertificate: ca }) } };
  return { ref: REF, object: { apiVersion, kind, metadata, spec: { host: HOST, to, ...spec, ...security }, status } };
};

/** `own`: what the router's users see; `podKeys`: of the pods, whose certificate names stable's Service. */
export const openshiftCases = (own: KeyPair, podKeys: KeyPair): readonly ProxyCase[] =>
  SETTINGS.map((setting) => ({
    program: 'haproxy',
    router: 'openshift',
    route: REF,
    objects: [placed(setting, podKeys.cert)],
    render: ([object], pods, port, folder) => {
      if (object === undefined) throw new Error('there is no Route');
      return renderOpenShift(object, pods, port, folder, { certificate: own.cert + own.key, defaultCa: podKeys.cert });
    },
    questions: [{ path: '/' }],
    isTls: setting.tls !== undefined,
    ...(['reencrypt', 'passthrough'].includes(setting.tls?.termination ?? '') && { keys: podKeys }),
    ...setting,
    name: `openshift: ${setting.name}`,
  }));
