// Renders a Route as the HAProxy configuration that OpenShift's router would generate.
//
// It follows https://github.com/openshift/router at 4b401a8: images/router/haproxy/conf/haproxy-config.template for the
// backend and its server for each pod, and pkg/router/template/router.go for the weights. The real router terminates
// TLS in a separate frontend behind a socket. Here the public frontend does.

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { SnapshotEntry } from '../../../conformance/world.ts';
import { getArrayAtPath, type JsonRecord, toJsonRecord, toStringOrNull } from '../../harness/json.ts';
import type { EchoPod, EchoPods } from './pods.ts';

/** The certificates that the router has in addition to the Route. */
export interface OpenShiftRouterCertificates {
  /** The certificate that the router shows to users, with its key. */
  readonly certificate: string;
  /** The CA for the pods' certificates if the Route names none. The router then also verifies their host name. */
  readonly defaultCa: string | null;
}

type Route = SnapshotEntry['object'];

const ANNOTATION_PREFIX = 'haproxy.router.openshift.io';

interface Backend {
  readonly service: string;
  readonly weight: number;
  readonly pods: readonly EchoPod[];
}

const listRouteBackends = (spec: JsonRecord, pods: EchoPods): readonly Backend[] =>
  [spec['to'], ...getArrayAtPath(spec['alternateBackends'])].map(toJsonRecord).map(({ name, weight }) => {
    const service = toStringOrNull(name) ?? '';
    return { service, weight: Number(weight ?? 1), pods: pods.of(service) };
  });

/**
 * Returns the weight of each Service's pods. It is 1 if a single Service has all traffic. Otherwise the weights are
 * proportional, with 256 for the heaviest, and at least 1 for a Service that has any weight.
 */
const computePodWeights = (backends: readonly Backend[]): ReadonlyMap<string, number> => {
  const backendsWithPods = backends.filter(({ pods }) => pods.length > 0);
  const active = backendsWithPods.filter(({ weight }) => weight > 0);
  if (active.length === 1)
    return new Map(backendsWithPods.map(({ service, weight }) => [service, Math.min(weight, 1)]));
  const shares = backendsWithPods.map(({ service, weight, pods }) => ({
    service,
    share: Math.fround(weight / pods.length),
  }));
  // Uses the router's 32-bit precision, which decides between 255 and 256.
  const scale = Math.fround(256 / Math.max(...shares.map(({ share }) => share)));
  return new Map(
    shares.map(({ service, share }) => {
      const scaled = Math.floor(Math.fround(share * scale));
      return [service, share === 0 ? 0 : Math.max(scaled, 1)];
    }),
  );
};

const computeMd5 = (text: string): string => createHash('md5').update(text).digest('hex');

/**
 * If a `reencrypt` Route has no CA of its own, the router verifies the pod's certificate against each Service's name.
 */
const renderReencryptOptions = (
  tls: JsonRecord,
  service: string,
  namespace: string,
  folder: string,
  defaultCa: string | null,
) => {
  if (tls['termination'] !== 'reencrypt') return '';
  const routeCa = toStringOrNull(tls['destinationCACertificate']);
  const ca = routeCa ?? defaultCa;
  if (ca === null) return 'ssl alpn h2,http/1.1 verify none';
  const file = join(folder, routeCa === null ? 'default-ca.pem' : 'route-ca.pem');
  fs.writeFileSync(file, ca);
  const name = routeCa === null ? `verifyhost ${service}.${namespace}.svc ` : '';
  return `ssl alpn h2,http/1.1 ${name}verify required ca-file ${file}`;
};

const renderPathRewrite = (path: string, target: string | undefined): readonly string[] => {
  if (target === undefined) return [];
  return target === '/'
    ? [`http-request replace-path '^${path}/?(.*)$' '/\\1'`]
    : [`http-request replace-path '^${path}(.*)$' '${target}\\1'`];
};

const FORWARDED_HEADER_LINES = [
  'option forwardfor',
  'http-request add-header X-Forwarded-Host %[req.hdr(host)]',
  'http-request add-header X-Forwarded-Port %[dst_port]',
  'http-request add-header X-Forwarded-Proto http if !{ ssl_fc }',
  'http-request add-header X-Forwarded-Proto https if { ssl_fc }',
  'http-request add-header Forwarded for=%[src];host=%[req.hdr(host)];proto=%[req.hdr(X-Forwarded-Proto)]',
];

/** Renders the backend directives that apply only in HTTP mode. */
const renderHttpDirectives = (route: Route, spec: JsonRecord, tls: JsonRecord): readonly string[] => {
  const annotations = route.metadata.annotations ?? {};
  const name = computeMd5(` ${route.metadata.namespace}:${route.metadata.name}`);
  const secure = tls['termination'] === undefined ? '' : ' secure attr SameSite=None';
  const isSticky = !['true', 'TRUE'].includes(annotations[`${ANNOTATION_PREFIX}/disable_cookies`] ?? '');
  return [
    'option redispatch',
    ...FORWARDED_HEADER_LINES,
    ...renderPathRewrite(toStringOrNull(spec['path']) ?? '', annotations[`${ANNOTATION_PREFIX}/rewrite-target`]),
    ...(isSticky ? [`cookie ${name} insert indirect nocache httponly${secure}`] : []),
  ];
};

const renderBackendSection = (route: Route, pods: EchoPods, folder: string, defaultCa: string | null): string => {
  const spec = toJsonRecord(route['spec']);
  const tls = toJsonRecord(spec['tls']);
  const isPassthrough = tls['termination'] === 'passthrough';
  const backends = listRouteBackends(spec, pods);
  const active = backends.filter(({ weight }) => weight > 0);
  const weights = computePodWeights(backends);
  const singleBackendBalance = isPassthrough ? 'source' : 'random';
  const defaultBalance = active.length > 1 ? 'roundrobin' : singleBackendBalance;
  const healthCheck = active.flatMap((activeBackend) => activeBackend.pods).length > 1 ? 'check inter 5000ms' : '';
  const servers = backends.flatMap(({ service, pods: servicePods }) => {
    const weight = weights.get(service) ?? 0;
    // A cookie can still route to a pod with weight 0. Passthrough has no cookies, so it omits those pods.
    if (isPassthrough && weight === 0) return [];
    const security = renderReencryptOptions(tls, service, route.metadata.namespace ?? '', folder, defaultCa);
    return servicePods.map(({ name, port }) => {
      const id = `pod:${name}:${service}:http:127.0.0.1:${port}`;
      const cookie = isPassthrough ? '' : `cookie ${computeMd5(id)}`;
      return `server ${id} 127.0.0.1:${port} ${cookie} weight ${weight} ${security} ${healthCheck}`;
    });
  });
  return [
    'backend route',
    `mode ${isPassthrough ? 'tcp' : 'http'}`,
    `balance ${route.metadata.annotations?.[`${ANNOTATION_PREFIX}/balance`] ?? defaultBalance}`,
    'timeout check 5000ms',
    ...(isPassthrough ? ['hash-type consistent'] : renderHttpDirectives(route, spec, tls)),
    ...servers,
  ].join('\n  ');
};

export const renderOpenShiftHaproxyConfig = (
  route: Route,
  pods: EchoPods,
  port: number,
  folder: string,
  { certificate, defaultCa }: OpenShiftRouterCertificates,
): string => {
  const tls = toJsonRecord(toJsonRecord(route['spec'])['tls']);
  const isPassthrough = tls['termination'] === 'passthrough';
  const file = join(folder, 'router.pem');
  fs.writeFileSync(file, certificate);
  // The router's template sets `no-alpn`, which HAProxy has had since 2.8. Older versions offer no ALPN protocol by
  // default.
  const tlsOptions = isPassthrough || tls['termination'] === undefined ? '' : ` ssl crt ${file}`;
  return `
global
  no strict-limits
  maxconn 50000
  stats socket ${folder}/haproxy.sock mode 600 level admin expose-fd listeners
  tune.maxrewrite 8192
  tune.bufsize 32768
defaults
  timeout connect 5s
  timeout client 30s
  timeout client-fin 1s
  timeout server 30s
  timeout server-fin 1s
  timeout http-request 10s
  timeout http-keep-alive 300s
  timeout tunnel 1h
frontend public
  bind 127.0.0.1:${port}${tlsOptions}
  mode ${isPassthrough ? 'tcp' : 'http'}
  default_backend route
${renderBackendSection(route, pods, folder, defaultCa)}
`;
};
