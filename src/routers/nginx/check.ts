import type { Finding } from '../../findings/finding.ts';
import { annotationsOf, classOf, isCanary, isOn, nginxValue, PREFIX } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Main, Named, SiblingDialect } from '../base/sibling/dialect.ts';
import { cameLater } from '../base/sibling/router.ts';
import { defaultService, locationOf, type Path, pathsTo, pathText, quoted, rulesOf } from './ingress.ts';
import { isOfIngressNginx, isOfTraefik } from './version.ts';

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
  "write an IngressRoute in its place and name that (docs/routers/traefik.md), or let Traefik's provider for these annotations read it (class `nginx`)";

/** Classes whose controllers take a second Ingress for the same host and path as a conflict, or as stable's: with what to name. */
const OTHERS: readonly (readonly [pattern: RegExp, instead: string])[] = [
  [/^alb$/, 'name it as `alb/NAME`, with an action annotation that leads to the Service'],
  [/^skipper/, 'name it as `skipper/NAME`'],
  [/traefik/, OF_TRAEFIK],
  [/contour/, 'name an HTTPProxy'],
  [/kong|cilium|istio|haproxy|gce|azure|agic/, 'name an HTTPRoute'],
  [/ambassador|emissary/, 'name a Mapping'],
  [/openshift/, 'name a Route'],
  [/apisix/, 'name an ApisixRoute'],
  [/tailscale|cloudflare/, 'use `route: replicas`, which splits by the number of pods'],
  [
    /ngrok|pomerium|netscaler|citrix|voyager|caddy/,
    'name an HTTPRoute, if the controller serves those by their weights, or use `route: replicas`',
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
  if (instead !== null) return { whose: `is of class ${quoted(name ?? '')}, whose controller`, instead };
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
    ': ingress-nginx is retired since March 2026, and holes in it are not closed any more',
    "Move to the Gateway API. Until then, Traefik's provider for these annotations and forks of ingress-nginx go on being cared for.",
  );

const WITHOUT_NAME = 'Write spec.ingressClassName, with the name that its controller goes by. ';
const SPLITTERS = `Only a controller that reads ${PREFIX}canary-weight splits by it; with another prefix (--annotations-prefix) it does not.`;

const classFindings = ({ ref, object }: Main): readonly Finding[] => {
  const name = classOf(object);
  if (isOfF5(object))
    return [
      routeFinding(
        'nginx-other-controller',
        { ref },
        " has annotations of F5's controller (nginx.org, nginx.com), which knows no canary Ingress",
        'Name a VirtualServer of that controller (`virtualserver/NAME`).',
      ),
    ];
  if (name !== null && LIKE_NGINX.test(name)) return [];
  const others = othersOf(object);
  if (others !== null)
    return [
      routeFinding(
        'nginx-other-controller',
        { ref },
        ` ${others.whose} does not read canary annotations`,
        `The canary's Ingress would take requests at any weight: ${others.instead}.`,
      ),
    ];
  return hasNginxKeys(object) || isOfIngressNginx(object)
    ? []
    : [
        routeFinding(
          'nginx-unknown-class',
          { ref },
          name === null ? ' names no class' : ` is of class ${quoted(name)}`,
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
            `: Ingress ${rival.metadata.name} is a canary of ${pathText(hit)} already, and a rule has one at most`,
            `Remove Ingress ${rival.metadata.name}: the rollout makes its own.`,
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
        `: Ingress ${name} leads to Service ${canaryService} without being a canary, and ingress-nginx then sends that Service no share`,
        `Let Ingress ${name} lead to another Service, or remove it and use \`preview\`.`,
      ),
    );

const shapeFindings = (main: Main, { service }: Named): readonly Finding[] => {
  const { object } = main;
  const blank = pathsTo(object, service).find(({ path }) => path === '');
  const root = pathsTo(object, service).find(({ path, fields }) => path === '/' && fields.pathType !== 'Exact');
  return [
    ...(isCanary(object)
      ? [
          routeFinding(
            'nginx-canary-exists',
            main,
            ' is a canary Ingress itself, by its annotation nginx.ingress.kubernetes.io/canary',
            'Name the Ingress that has the traffic, and remove this one. If there is no other, remove its `canary` annotations.',
          ),
        ]
      : []),
    ...(defaultService(object) === service
      ? [
          routeFinding(
            'route-default-backend',
            main,
            `: its default backend leads to Service ${service}, which no canary Ingress splits`,
            root === undefined
              ? 'Write a rule with the path / in its place.'
              : `Remove \`spec.defaultBackend\`: the rule of ${pathText(root)} leads there already. If other hosts need the Service too, give them a rule with the path / and no host.`,
          ),
        ]
      : []),
    ...(blank === undefined
      ? []
      : [
          routeFinding(
            'nginx-empty-path',
            main,
            `: the rule of ${pathText(blank)} has no path, and is not found again`,
            'Write `path: /`.',
          ),
        ]),
    ...(isOn(object, 'ssl-passthrough')
      ? [
          routeFinding(
            'nginx-ssl-passthrough',
            main,
            ' passes TLS through to the Service, which no canary Ingress splits (annotation ssl-passthrough)',
            'Let the controller terminate TLS, or name a TLSRoute or TraefikService; `route: replicas` splits the connections by the number of pods.',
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
