// A Route as the configuration that OpenShift's router gives to HAProxy.
//
// After https://github.com/openshift/router at 4b401a8: images/router/haproxy/conf/haproxy-config.template (the backend, and
// one server for each pod) and pkg/router/template/router.go (the weight of each). The router ends TLS in a frontend of its
// own behind a socket; here the public one does.

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { Placed } from '../../../conformance/world.ts';
import { type Fields, fieldsOf, listAt, textOf } from '../../harness/json.ts';
import type { Pod, Pods } from './pods.ts';

/** What the router is given beside the Route. */
export interface RouterFiles {
  /** Its own certificate with the key: what its users see. */
  readonly certificate: string;
  /** The CA that it takes the pods' certificates for where a Route names none; their name is checked then. */
  readonly defaultCa: string | null;
}

type Route = Placed['object'];

const HAPROXY = 'haproxy.router.openshift.io';

interface Backend {
  readonly service: string;
  readonly weight: number;
  readonly pods: readonly Pod[];
}

const backendsOf = (spec: Fields, pods: Pods): readonly Backend[] =>
  [spec['to'], ...listAt(spec['alternateBackends'])].map(fieldsOf).map(({ name, weight }) => {
    const service = textOf(name) ?? '';
    return { service, weight: Number(weight ?? 1), pods: pods.of(service) };
  });

/** Of each pod: 1 where one Service has all, else in proportion, with 256 for the heaviest and never less than 1. */
const podWeights = (backends: readonly Backend[]): ReadonlyMap<string, number> => {
  const filled = backends.filter(({ pods }) => pods.length > 0);
  const active = filled.filter(({ weight }) => weight > 0);
  if (active.length === 1) return new Map(filled.map(({ service, weight }) => [service, Math.min(weight, 1)]));
  const shares = filled.map(({ service, weight, pods }) => ({ service, share: Math.fround(weight / pods.length) }));
  // With the router's precision: 255 and 256 differ by it.
  const scale = Math.fround(256 / Math.max(...shares.map(({ share }) => share)));
  return new Map(
    shares.map(({ service, share }) => {
      const scaled = Math.floor(Math.fround(share * scale));
      return [service, share === 0 ? 0 : Math.max(scaled, 1)];
    }),
  );
};

const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

/** Without a CA of its own, a Route that encrypts again is held to the name of each Service. */
const encrypting = (tls: Fields, service: string, namespace: string, folder: string, defaultCa: string | null) => {
  if (tls['termination'] !== 'reencrypt') return '';
  const own = textOf(tls['destinationCACertificate']);
  const ca = own ?? defaultCa;
  if (ca === null) return 'ssl alpn h2,http/1.1 verify none';
  const file = join(folder, own === null ? 'default-ca.pem' : 'route-ca.pem');
  fs.writeFileSync(file, ca);
  const name = own === null ? `verifyhost ${service}.${namespace}.svc ` : '';
  return `ssl alpn h2,http/1.1 ${name}verify required ca-file ${file}`;
};

const rewriting = (path: string, target: string | undefined): readonly string[] => {
  if (target === undefined) return [];
  return target === '/'
    ? [`http-request replace-path '^${path}/?(.*)$' '/\\1'`]
    : [`http-request replace-path '^${path}(.*)$' '${target}\\1'`];
};

const FORWARDED = [
  'option forwardfor',
  'http-request add-header X-Forwarded-Host %[req.hdr(host)]',
  'http-request add-header X-Forwarded-Port %[dst_port]',
  'http-request add-header X-Forwarded-Proto http if !{ ssl_fc }',
  'http-request add-header X-Forwarded-Proto https if { ssl_fc }',
  'http-request add-header Forwarded for=%[src];host=%[req.hdr(host)];proto=%[req.hdr(X-Forwarded-Proto)]',
];

/** What only HTTP has. */
const httpLines = (route: Route, spec: Fields, tls: Fields): readonly string[] => {
  const annotations = route.metadata.annotations ?? {};
  const name = md5(` ${route.metadata.namespace}:${route.metadata.name}`);
  const secure = tls['termination'] === undefined ? '' : ' secure attr SameSite=None';
  const isSticky = !['true', 'TRUE'].includes(annotations[`${HAPROXY}/disable_cookies`] ?? '');
  return [
    'option redispatch',
    ...FORWARDED,
    ...rewriting(textOf(spec['path']) ?? '', annotations[`${HAPROXY}/rewrite-target`]),
    ...(isSticky ? [`cookie ${name} insert indirect nocache httponly${secure}`] : []),
  ];
};

const backend = (route: Route, pods: Pods, folder: string, defaultCa: string | null): string => {
  const spec = fieldsOf(route['spec']);
  const tls = fieldsOf(spec['tls']);
  const isPassthrough = tls['termination'] === 'passthrough';
  const backends = backendsOf(spec, pods);
  const active = backends.filter(({ weight }) => weight > 0);
  const weights = podWeights(backends);
  const chosen = active.length > 1 ? 'roundrobin' : isPassthrough ? 'source' : 'random';
  const checked = active.flatMap((one) => one.pods).length > 1 ? 'check inter 5000ms' : '';
  const servers = backends.flatMap(({ service, pods: own }) => {
    const weight = weights.get(service) ?? 0;
    // A cookie may still lead to a pod of weight 0; passthrough has none.
    if (isPassthrough && weight === 0) return [];
    const security = encrypting(tls, service, route.metadata.namespace ?? '', folder, defaultCa);
    return own.map(({ name, port }) => {
      const id = `pod:${name}:${service}:http:127.0.0.1:${port}`;
      const cookie = isPassthrough ? '' : `cookie ${md5(id)}`;
      return `server ${id} 127.0.0.1:${port} ${cookie} weight ${weight} ${security} ${checked}`;
    });
  });
  return [
    'backend route',
    `mode ${isPassthrough ? 'tcp' : 'http'}`,
    `balance ${route.metadata.annotations?.[`${HAPROXY}/balance`] ?? chosen}`,
    'timeout check 5000ms',
    ...(isPassthrough ? ['hash-type consistent'] : httpLines(route, spec, tls)),
    ...servers,
  ].join('\n  ');
};

export const renderOpenShift = (
  route: Route,
  pods: Pods,
  port: number,
  folder: string,
  { certificate, defaultCa }: RouterFiles,
): string => {
  const tls = fieldsOf(fieldsOf(route['spec'])['tls']);
  const isPassthrough = tls['termination'] === 'passthrough';
  const file = join(folder, 'router.pem');
  fs.writeFileSync(file, certificate);
  // The template says no-alpn, which HAProxy has since 2.8: before, it offers no protocol by itself.
  const ending = isPassthrough || tls['termination'] === undefined ? '' : ` ssl crt ${file}`;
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
  bind 127.0.0.1:${port}${ending}
  mode ${isPassthrough ? 'tcp' : 'http'}
  default_backend route
${backend(route, pods, folder, defaultCa)}
`;
};
