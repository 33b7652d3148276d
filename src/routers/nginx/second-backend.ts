import type { Finding } from '../../findings/finding.ts';
import { classOf, isCanary, isOn, nginxValue } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Main, Named } from '../base/sibling/dialect.ts';
import { type Path, pathsTo, pathText, rulesOf } from './ingress.ts';
import { isOfTraefik } from './version.ts';

// What ingress-nginx does otherwise once an upstream has a canary. Files are those of its v1.15.1.

/** All that lead to the Service: one upstream stands for them, with settings of each (controller.go, createUpstreams). */
const leading = ({ object, siblings }: Main, { service }: Named): readonly KubeObject[] => [
  object,
  ...siblings.filter((one) => !isCanary(one) && pathsTo(one, service).length > 0),
];

/** The controller's order: by age, and of two as old by name, backwards (store/store.go, sortIngressSlice). */
const comesFirst = (one: KubeObject, other: KubeObject): boolean => {
  const [born, otherBorn] = [one, other].map(({ metadata }) => metadata.creationTimestamp ?? '');
  return born === otherBorn ? one.metadata.name > other.metadata.name : (born ?? '') < (otherBorn ?? '');
};

const whose = ({ object }: Main, one: KubeObject): string =>
  one === object ? '' : ` of Ingress ${one.metadata.name}, which leads to the Service too,`;

/**
 * One Ingress that sets cookies does so for all that lead to the Service (controller.go, getBackendServers). Traefik has a
 * cookie for the version too, and takes none of a version that has weight 0 (3.7.9, translator.go, wrr.go).
 */
const affinity = (main: Main, all: readonly KubeObject[]): readonly Finding[] => {
  const sticky = all.find((one) => nginxValue(one, 'affinity') === 'cookie');
  if (sticky === undefined) return [];
  const has =
    sticky === main.object ? ' has' : `: Ingress ${sticky.metadata.name}, which leads to the Service too, has`;
  const stays = isOfTraefik(main.object)
    ? 'each client with cookies stays with the version of its first request'
    : 'users with a cookie stay with stable at any weight, until it is updated';
  return [
    routeFinding(
      'route-version-affinity',
      main,
      `${has} cookie affinity: ${stays}`,
      'The share that is seen will be lower than the weight.',
    ),
  ];
};

/**
 * The first Ingress decides how the upstream hashes, and cookies go before (lua/balancer.lua, get_implementation). One that
 * hashes by subsets takes neither canaries nor weights after it was made (lua/balancer/chashsubset.lua, sync).
 */
const hashing = (main: Main, all: readonly KubeObject[]): readonly Finding[] => {
  const first = all.reduce((found, one) => (comesFirst(one, found) ? one : found));
  const isSticky = all.some((one) => nginxValue(one, 'affinity') === 'cookie');
  if (isSticky || (nginxValue(first, 'upstream-hash-by') ?? '') === '') return [];
  if (!isOn(first, 'upstream-hash-by-subset') || isOfTraefik(main.object))
    return [
      routeFinding(
        'route-pod-affinity',
        main,
        `: annotation upstream-hash-by${whose(main, first)} keeps a client on a pod of stable, and with a canary a part of each client's requests goes to pods of the canary`,
        'Where pods keep sessions, set `nginx.ingress.kubernetes.io/affinity: cookie` before the release: who has a cookie stays.',
      ),
    ];
  return [
    routeFinding(
      'nginx-hash-by-subset',
      main,
      `: annotation upstream-hash-by-subset${whose(main, first)} makes an upstream that does not learn of a canary until nginx is reloaded`,
      'Remove it for the release. With upstream-hash-by alone, weights are in force at once',
      { allow: 'hash-by-subset' },
    ),
  ];
};

/** The upstream of the error pages is a copy of stable's, with its canary (controller.go, getBackendServers: custom-default-backend). */
const errorPages = (main: Main, all: readonly KubeObject[]): readonly Finding[] => {
  const own = all.find((one) =>
    ['custom-http-errors', 'default-backend'].every((key) => nginxValue(one, key) !== null),
  );
  return own === undefined || isOfTraefik(main.object)
    ? []
    : [
        routeFinding(
          'nginx-error-pages',
          main,
          `: error pages come from the annotation default-backend${whose(main, own)} and are split like all requests: in place of its part of them, the canary is asked for /, and answers with that`,
          'Remove the annotation default-backend for the release: error pages then come from the default backend of the controller.',
        ),
      ];
};

/** `$service_name` is stable's for the canary's requests too (nginx.tmpl). Istio and Linkerd's ingress mode go by such a name. */
const meshNames = (main: Main, { namespace, service }: Named): readonly Finding[] => {
  const host = nginxValue(main.object, 'upstream-vhost') ?? '';
  const isNamed = host.includes('$service_name') || host.startsWith(`${service}.${namespace}`);
  const isOverride = (nginxValue(main.object, 'configuration-snippet') ?? '').includes('l5d-dst-override');
  return isNamed || isOverride
    ? [
        routeFinding(
          'mesh-destination-header',
          main,
          `: an annotation writes the name of Service ${service} into each request. Where the proxy of a mesh goes by it, the canary gets none`,
          'In a mesh, name its own route in place of the Ingress (docs/routers/README.md).',
        ),
      ]
    : [];
};

const placeOf = ({ host, path, fields }: Path): string =>
  canonical([host, path === '' ? '/' : path, fields.pathType ?? null]);

/**
 * Of two Ingresses with one path the first has it, and a canary of the path is its Service's (controller.go,
 * mergeAlternativeBackends). The controller's webhook refuses such a pair, where it is installed.
 */
const shadowed = (main: Main, { service }: Named): readonly Finding[] => {
  const { object, siblings } = main;
  const ours = new Set(pathsTo(object, service).map(placeOf));
  const rivals = siblings.filter(
    (one) => !isCanary(one) && classOf(one) === classOf(object) && comesFirst(one, object),
  );
  return rivals.flatMap((rival) => {
    const rules = rulesOf(rival);
    const paths = rules.ok ? rules.value.flatMap((rule) => rule.paths) : [];
    const hit = paths.find((path) => path.service !== null && path.service !== service && ours.has(placeOf(path)));
    return hit === undefined
      ? []
      : [
          routeFinding(
            'nginx-path-conflict',
            main,
            `: Ingress ${rival.metadata.name} is older and leads ${pathText(hit)} to Service ${hit.service}, whose requests the canary would get`,
            'Remove the path from one of the two Ingresses.',
          ),
        ];
  });
};

/** What a canary changes for users of stable, or what keeps it from getting its part. */
export const secondBackend = (main: Main, target: Named): readonly Finding[] => {
  const all = leading(main, target);
  return [
    ...shadowed(main, target),
    ...affinity(main, all),
    ...hashing(main, all),
    ...errorPages(main, all),
    ...meshNames(main, target),
  ];
};
