import type { Finding } from '../../findings/finding.ts';
import { annotationsOf, classOf, isCanary, isOn, nginxValue, PREFIX } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Main, Named, SiblingDialect } from '../base/sibling/dialect.ts';
import { cameLater } from '../base/sibling/router.ts';
import { defaultService, locationOf, type Path, pathsTo, pathText, quoted, rulesOf } from './ingress.ts';
import { isOfIngressNginx, isOfTraefik } from './version.ts';

// How a canary changes the behaviour of an ingress-nginx upstream. File paths refer to v1.15.1.

/** All Ingresses that route to the Service. They share one upstream and its settings (controller.go, createUpstreams). */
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
  one === object ? '' : ` of Ingress ${one.metadata.name}, which also routes to the Service,`;

/**
 * One Ingress that sets cookies does so for all that lead to the Service (controller.go, getBackendServers). Traefik has a
 * cookie for the version too, and takes none of a version that has weight 0 (3.7.9, translator.go, wrr.go).
 */
const affinity = (main: Main, all: readonly KubeObject[]): readonly Finding[] => {
  const sticky = all.find((one) => nginxValue(one, 'affinity') === 'cookie');
  if (sticky === undefined) return [];
  const has =
    sticky === main.object ? ' has' : `: Ingress ${sticky.metadata.name}, which also routes to the Service, has`;
  const stays = isOfTraefik(main.object)
    ? 'Clients that accept cookies stay on the version that served their first request'
    : 'Users who already have a cookie stay on stable at any weight, until promotion';
  return [
    routeFinding(
      'route-version-affinity',
      main,
      `${has} cookie affinity. ${stays}`,
      "Expect the canary's traffic share to be lower than its weight.",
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
        `: the annotation upstream-hash-by${whose(main, first)} pins a client to a stable pod, but some of each client's requests will go to the canary`,
        'If pods hold session state, set `nginx.ingress.kubernetes.io/affinity: cookie` before the rollout.',
      ),
    ];
  return [
    routeFinding(
      'nginx-hash-by-subset',
      main,
      `: the annotation upstream-hash-by-subset${whose(main, first)} makes nginx ignore the canary until its next reload`,
      'Remove it for the rollout. With only upstream-hash-by, weights take effect immediately.',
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
          `: the annotation default-backend${whose(main, own)} serves error pages, and those requests are split too. The canary would answer its share with its page for /`,
          "Remove the annotation default-backend for the rollout. The controller's default backend then serves error pages.",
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
          `: an annotation adds the name of Service ${service} to each request. If a mesh proxy routes by it, the canary gets no traffic`,
          "In a mesh, set `route` to the mesh's route instead of the Ingress (docs/routers/README.md).",
        ),
      ]
    : [];
};

const placeOf = ({ host, path, fields }: Path): string =>
  canonical([host, path === '' ? '/' : path, fields.pathType ?? null]);

/**
 * If two Ingresses have the same path, the older wins and the canary attaches to its Service (controller.go,
 * mergeAlternativeBackends). The admission webhook, if installed, rejects such a pair.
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
            `: the older Ingress ${rival.metadata.name} routes ${pathText(hit)} to Service ${hit.service}. The canary would get that Service's requests`,
            'Remove the path from one of the two Ingresses.',
          ),
        ];
  });
};

/** Side effects of a canary on stable's traffic, and settings that keep it from getting its share. */
const secondBackend = (main: Main, target: Named): readonly Finding[] => {
  const all = leading(main, target);
  return [
    ...shadowed(main, target),
    ...affinity(main, all),
    ...hashing(main, all),
    ...errorPages(main, all),
    ...meshNames(main, target),
  ];
};

/**
 * Classes of controllers that read `nginx.ingress.kubernetes.io/canary` annotations: their names are free text. That of AKS:
 * https://learn.microsoft.com/azure/aks/app-routing
 */
const LIKE_NGINX = /nginx|higress|^mse$|^webapprouting\.kubernetes\.azure\.com$/i;

const OF_TRAEFIK =
  "replace it with an IngressRoute (docs/routers/traefik.md), or use Traefik's ingress-nginx provider (class `nginx`)";

/** Classes whose controllers take a second Ingress for the same host and path as a conflict, or as stable's: with what to name. */
const OTHERS: readonly (readonly [pattern: RegExp, instead: string])[] = [
  [/^alb$/, 'set `route: alb/NAME`, with an action annotation that forwards to the Service'],
  [/^skipper/, 'set `route: skipper/NAME`'],
  [/traefik/, OF_TRAEFIK],
  [/contour/, 'use an HTTPProxy'],
  [/kong|cilium|istio|haproxy|gce|azure|agic/, 'use an HTTPRoute'],
  [/ambassador|emissary/, 'use a Mapping'],
  [/openshift/, 'use a Route'],
  [/apisix/, 'use an ApisixRoute'],
  [/tailscale|cloudflare/, 'use `route: replicas`, which splits traffic by pod count'],
  [
    /ngrok|pomerium|netscaler|citrix|voyager|caddy/,
    'use an HTTPRoute if the controller supports its weights, or use `route: replicas`',
  ],
];

/** F5's controller has annotations of its own, and refuses a host that two Ingresses have. */
const OF_F5 = /^(?:nginx\.(?:org|com)|appprotect(?:dos)?\.f5\.com)\//;

export const isOfF5 = (object: KubeObject): boolean =>
  Object.keys(annotationsOf(object)).some((key) => OF_F5.test(key));
const hasNginxKeys = (object: KubeObject): boolean =>
  Object.keys(annotationsOf(object)).some((key) => key.startsWith(PREFIX));

/** Another controller's class, with what to name in its place. */
const otherOf = (name: string | null): string | null =>
  name === null || LIKE_NGINX.test(name) ? null : (OTHERS.find(([pattern]) => pattern.test(name))?.[1] ?? null);

const looksLikeNginx = (object: KubeObject): boolean => LIKE_NGINX.test(classOf(object) ?? '') || hasNginxKeys(object);

/** Another controller than one that reads canary annotations: whose the Ingress is, as the beginning of a clause, and what to do in its place. */
export const othersOf = (object: KubeObject): { readonly whose: string; readonly instead: string } | null => {
  const name = classOf(object);
  const instead = otherOf(name);
  if (instead !== null) return { whose: `has class ${quoted(name ?? '')}, whose controller`, instead };
  // The default class of a cluster may be any: that of k3s is Traefik's.
  return isOfTraefik(object) && !looksLikeNginx(object)
    ? { whose: 'is served by Traefik, which', instead: OF_TRAEFIK }
    : null;
};

/** Annotations that give away a controller, with its usual class. */
const BY_ANNOTATION: readonly (readonly [prefix: RegExp, className: string])[] = [
  [/^traefik\.ingress\.kubernetes\.io\//, 'traefik'],
  [/^konghq\.com\//, 'kong'],
  [/^haproxy(\.org|-ingress\.github\.io)\//, 'haproxy'],
  [/^appgw\.ingress\.kubernetes\.io\//, 'azure'],
  [/^networking\.gke\.io\//, 'gce'],
  [/^projectcontour\.io\//, 'contour'],
];

/** Only a hint where nothing was found: annotations outlive a move to another controller. */
export const hintedBy = (object: KubeObject): { readonly key: string; readonly instead: string } | null => {
  if (classOf(object) !== null || hasNginxKeys(object)) return null;
  const hints = Object.keys(annotationsOf(object)).flatMap((key) => {
    const instead = otherOf(BY_ANNOTATION.find(([prefix]) => prefix.test(key))?.[1] ?? null);
    return instead === null ? [] : [{ key, instead }];
  });
  return hints[0] ?? null;
};

/** Whether the Ingress says of itself that it is for such a controller: what was not named is only then taken. */
export const isOfNginx = (object: KubeObject): boolean =>
  !isOfF5(object) &&
  !isCanary(object) &&
  othersOf(object) === null &&
  (looksLikeNginx(object) || isOfIngressNginx(object));

/** https://kubernetes.io/blog/2025/11/11/ingress-nginx-retirement/ */
const retired = ({ ref }: Main): Finding =>
  routeFinding(
    'router-end-of-life',
    { ref },
    ': ingress-nginx was retired in March 2026 and no longer gets security patches',
    "Migrate to the Gateway API. Until then, Traefik's ingress-nginx provider and forks of ingress-nginx are still maintained.",
  );

const WITHOUT_NAME = "Set spec.ingressClassName to your controller's class. ";
const SPLITTERS = `Check that the controller supports ${PREFIX}canary-weight. A custom --annotations-prefix is not supported.`;

const classFindings = ({ ref, object }: Main): readonly Finding[] => {
  const name = classOf(object);
  if (isOfF5(object))
    return [
      routeFinding(
        'nginx-other-controller',
        { ref },
        ' has annotations of the F5 NGINX Ingress Controller (nginx.org, nginx.com), which does not support canary Ingresses',
        'Use a VirtualServer (`route: virtualserver/NAME`).',
      ),
    ];
  if (name !== null && LIKE_NGINX.test(name)) return [];
  const others = othersOf(object);
  if (others !== null)
    return [
      routeFinding(
        'nginx-other-controller',
        { ref },
        ` ${others.whose} does not support canary annotations`,
        `The canary Ingress would get requests regardless of its weight. Instead, ${others.instead}.`,
      ),
    ];
  return hasNginxKeys(object) || isOfIngressNginx(object)
    ? []
    : [
        routeFinding(
          'nginx-unknown-class',
          { ref },
          name === null ? ' has no ingress class' : ` has the unrecognised class ${quoted(name)}`,
          name === null ? WITHOUT_NAME + SPLITTERS : SPLITTERS,
        ),
      ];
};

/** The split is of all that leads to the Service: another Ingress of the namespace may lead there by the same host and path. */
const splitPaths = ({ object, siblings }: Main, { service }: Named): readonly Path[] =>
  [object, ...siblings.filter((one) => !isCanary(one))].flatMap((one) => pathsTo(one, service));

const rivalFindings = (main: Main, target: Named): readonly Finding[] => {
  const ours = new Set(splitPaths(main, target).map(locationOf));
  return main.siblings.filter(isCanary).flatMap((rival) => {
    const rules = rulesOf(rival);
    const hit = rules.ok ? rules.value.flatMap(({ paths }) => paths).find((path) => ours.has(locationOf(path))) : null;
    return hit == null
      ? []
      : [
          routeFinding(
            'nginx-canary-exists',
            main,
            `: Ingress ${rival.metadata.name} is already a canary for ${pathText(hit)}, and a rule can have only one`,
            `Delete Ingress ${rival.metadata.name}. The rollout creates its own.`,
          ),
        ];
  });
};

/** The first Ingress that names a Service decides whether it is a canary: https://github.com/kubernetes/ingress-nginx/issues/6230 */
const testHosts = (main: Main, { canaryService }: Named): readonly Finding[] =>
  main.siblings
    .filter((one) => !isCanary(one) && classOf(one) === classOf(main.object) && pathsTo(one, canaryService).length > 0)
    .map(({ metadata: { name } }) =>
      routeFinding(
        'nginx-canary-service-in-use',
        main,
        `: the non-canary Ingress ${name} routes to Service ${canaryService}, so ingress-nginx would ignore the canary weight`,
        `Point Ingress ${name} at another Service, or delete it and use \`preview\`.`,
      ),
    );

const shapeFindings = (main: Main, { service }: Named): readonly Finding[] => {
  const { object } = main;
  const root = pathsTo(object, service).find(({ path, fields }) => path === '/' && fields.pathType !== 'Exact');
  return [
    ...(isCanary(object)
      ? [
          routeFinding(
            'nginx-canary-exists',
            main,
            ' is itself a canary Ingress (annotation nginx.ingress.kubernetes.io/canary)',
            'Set `route` to the main Ingress and delete this one. If this is the only Ingress, remove its `canary` annotations.',
          ),
        ]
      : []),
    ...(defaultService(object) === service
      ? [
          routeFinding(
            'route-default-backend',
            main,
            `: its default backend is Service ${service}, and a canary Ingress cannot split a default backend`,
            root === undefined
              ? 'Replace it with a rule for the path /.'
              : `Remove \`spec.defaultBackend\`. The rule for ${pathText(root)} already routes there. If other hosts need the Service, add a rule with the path / and no host.`,
          ),
        ]
      : []),
    ...(isOn(object, 'ssl-passthrough')
      ? [
          routeFinding(
            'nginx-ssl-passthrough',
            main,
            ' uses TLS passthrough (annotation ssl-passthrough), which a canary Ingress cannot split',
            'Terminate TLS at the controller, use a TLSRoute or TraefikService, or split connections by pod count with `route: replicas`.',
          ),
        ]
      : []),
  ];
};

export const checkIngress: SiblingDialect['check'] = (main, target, claimed) =>
  claimed
    ? cameLater(rivalFindings(main, target))
    : [
        ...shapeFindings(main, target),
        ...classFindings(main),
        ...rivalFindings(main, target),
        ...testHosts(main, target),
        ...secondBackend(main, target),
        retired(main),
      ];
