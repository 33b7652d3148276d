import type { Finding } from '../../findings/finding.ts';
import {
  getIngressAnnotations,
  isNginxAnnotationTrue,
  isNginxCanaryIngress,
  NGINX_ANNOTATION_PREFIX,
  readIngressClass,
  readNginxAnnotation,
} from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { toCanonicalJson } from '../../util/shape.ts';
import { createRouteFinding } from '../base/findings.ts';
import type { SiblingRouteAdapter, TargetWithServices, UserRoute } from '../base/sibling/adapter.ts';
import { toRouteChangedWarnings } from '../base/sibling/router.ts';
import {
  formatHostAndPath,
  getDefaultBackendService,
  listIngressPathsToService,
  type NginxIngressPath,
  parseIngressRules,
  toHostAndPathKey,
  truncateIngressText,
} from './ingress.ts';
import { isServedByIngressNginx, isServedByTraefik } from './version.ts';

// Checks how adding a canary would change the behaviour of an ingress-nginx upstream. Source paths refer to
// ingress-nginx v1.15.1.

/**
 * Lists all Ingresses that route to the Service. They share one upstream and its settings (controller.go,
 * createUpstreams).
 */
const listIngressesForService = (
  { object, siblings }: UserRoute,
  { service }: TargetWithServices,
): readonly KubeObject[] => [
  object,
  ...siblings.filter(
    (ingress) => !isNginxCanaryIngress(ingress) && listIngressPathsToService(ingress, service).length > 0,
  ),
];

/**
 * Ingress-nginx orders Ingresses oldest first, and those of the same age by name in reverse (store/store.go,
 * sortIngressSlice).
 */
const hasIngressPrecedence = (ingress: KubeObject, otherIngress: KubeObject): boolean => {
  const [createdAt, otherCreatedAt] = [ingress, otherIngress].map(({ metadata }) => metadata.creationTimestamp ?? '');
  return createdAt === otherCreatedAt
    ? ingress.metadata.name > otherIngress.metadata.name
    : (createdAt ?? '') < (otherCreatedAt ?? '');
};

const formatAnnotationOwnerClause = ({ object }: UserRoute, ingress: KubeObject): string =>
  ingress === object ? '' : ` of Ingress ${ingress.metadata.name}, which also routes to the Service,`;

/**
 * Cookie affinity on one Ingress applies to all Ingresses for the same Service (controller.go, getBackendServers).
 * Traefik also pins the version with a cookie, but ignores it for a version at weight 0 (3.7.9, translator.go, wrr.go).
 */
const checkCookieAffinity = (userRoute: UserRoute, ingresses: readonly KubeObject[]): readonly Finding[] => {
  const stickyIngress = ingresses.find((ingress) => readNginxAnnotation(ingress, 'affinity') === 'cookie');
  if (stickyIngress === undefined) return [];
  const subjectClause =
    stickyIngress === userRoute.object
      ? ' has'
      : `: Ingress ${stickyIngress.metadata.name}, which also routes to the Service, has`;
  const consequence = isServedByTraefik(userRoute.object)
    ? 'Clients that accept cookies stay on the version that served their first request'
    : 'Users who already have a cookie stay on stable at any weight, until promotion';
  return [
    createRouteFinding(
      'route-version-affinity',
      userRoute,
      `${subjectClause} cookie affinity. ${consequence}`,
      "Expect the canary's traffic share to be lower than its weight.",
    ),
  ];
};

/**
 * The oldest Ingress decides how the upstream hashes, and cookie affinity takes precedence (lua/balancer.lua,
 * get_implementation). An upstream that hashes by subsets ignores canaries and weights that are set after its creation
 * (lua/balancer/chashsubset.lua, sync).
 */
const checkUpstreamHashing = (userRoute: UserRoute, ingresses: readonly KubeObject[]): readonly Finding[] => {
  const oldestIngress = ingresses.reduce((oldest, ingress) =>
    hasIngressPrecedence(ingress, oldest) ? ingress : oldest,
  );
  const isSticky = ingresses.some((ingress) => readNginxAnnotation(ingress, 'affinity') === 'cookie');
  if (isSticky || (readNginxAnnotation(oldestIngress, 'upstream-hash-by') ?? '') === '') return [];
  if (!isNginxAnnotationTrue(oldestIngress, 'upstream-hash-by-subset') || isServedByTraefik(userRoute.object))
    return [
      createRouteFinding(
        'route-pod-affinity',
        userRoute,
        `: the annotation upstream-hash-by${formatAnnotationOwnerClause(userRoute, oldestIngress)} pins a client to a stable pod, but some of each client's requests will go to the canary`,
        'If pods hold session state, set `nginx.ingress.kubernetes.io/affinity: cookie` before the rollout.',
      ),
    ];
  return [
    createRouteFinding(
      'nginx-hash-by-subset',
      userRoute,
      `: the annotation upstream-hash-by-subset${formatAnnotationOwnerClause(userRoute, oldestIngress)} makes nginx ignore the canary until its next reload`,
      'Remove it for the rollout. With only upstream-hash-by, weights take effect immediately.',
      { allow: 'hash-by-subset' },
    ),
  ];
};

/**
 * Requests for custom error pages are split too, because their upstream is a copy of stable's, including its canary
 * (controller.go, getBackendServers: custom-default-backend).
 */
const checkCustomErrorPages = (userRoute: UserRoute, ingresses: readonly KubeObject[]): readonly Finding[] => {
  const errorPageIngress = ingresses.find((ingress) =>
    ['custom-http-errors', 'default-backend'].every((key) => readNginxAnnotation(ingress, key) !== null),
  );
  return errorPageIngress === undefined || isServedByTraefik(userRoute.object)
    ? []
    : [
        createRouteFinding(
          'nginx-error-pages',
          userRoute,
          `: the annotation default-backend${formatAnnotationOwnerClause(userRoute, errorPageIngress)} serves error pages, and those requests are split too. The canary would answer its share with its page for /`,
          "Remove the annotation default-backend for the rollout. The controller's default backend then serves error pages.",
        ),
      ];
};

/**
 * `$service_name` holds stable's name even in requests to the canary (nginx.tmpl). Istio and Linkerd's ingress mode
 * route by that name if a header carries it.
 */
const checkMeshDestinationHeaders = (
  userRoute: UserRoute,
  { namespace, service }: TargetWithServices,
): readonly Finding[] => {
  const host = readNginxAnnotation(userRoute.object, 'upstream-vhost') ?? '';
  const hostNamesService = host.includes('$service_name') || host.startsWith(`${service}.${namespace}`);
  const hasLinkerdOverride = (readNginxAnnotation(userRoute.object, 'configuration-snippet') ?? '').includes(
    'l5d-dst-override',
  );
  return hostNamesService || hasLinkerdOverride
    ? [
        createRouteFinding(
          'mesh-destination-header',
          userRoute,
          `: an annotation adds the name of Service ${service} to each request. If a mesh proxy routes by it, the canary gets no traffic`,
          "In a mesh, set `route` to the mesh's route instead of the Ingress (docs/routers/README.md).",
        ),
      ]
    : [];
};

const toHostPathTypeKey = ({ host, path, fields }: NginxIngressPath): string =>
  toCanonicalJson([host, path === '' ? '/' : path, fields.pathType ?? null]);

/**
 * If two Ingresses have the same path, the older one wins and the canary attaches to its Service (controller.go,
 * mergeAlternativeBackends). The admission webhook, if installed, rejects such a pair.
 */
const checkOlderIngressConflicts = (userRoute: UserRoute, { service }: TargetWithServices): readonly Finding[] => {
  const { object, siblings } = userRoute;
  const stablePathKeys = new Set(listIngressPathsToService(object, service).map(toHostPathTypeKey));
  const olderIngresses = siblings.filter(
    (ingress) =>
      !isNginxCanaryIngress(ingress) &&
      readIngressClass(ingress) === readIngressClass(object) &&
      hasIngressPrecedence(ingress, object),
  );
  return olderIngresses.flatMap((otherIngress) => {
    const rules = parseIngressRules(otherIngress);
    const paths = rules.ok ? rules.value.flatMap((rule) => rule.paths) : [];
    const conflictingPath = paths.find(
      (path) => path.service !== null && path.service !== service && stablePathKeys.has(toHostPathTypeKey(path)),
    );
    return conflictingPath === undefined
      ? []
      : [
          createRouteFinding(
            'nginx-path-conflict',
            userRoute,
            `: the older Ingress ${otherIngress.metadata.name} routes ${formatHostAndPath(conflictingPath)} to Service ${conflictingPath.service}. The canary would get that Service's requests`,
            'Remove the path from one of the two Ingresses.',
          ),
        ];
  });
};

/**
 * Checks for side effects of a canary Ingress on stable's traffic, and for settings that would keep the canary from
 * getting its share.
 */
const checkCanarySideEffects = (userRoute: UserRoute, target: TargetWithServices): readonly Finding[] => {
  const ingresses = listIngressesForService(userRoute, target);
  return [
    ...checkOlderIngressConflicts(userRoute, target),
    ...checkCookieAffinity(userRoute, ingresses),
    ...checkUpstreamHashing(userRoute, ingresses),
    ...checkCustomErrorPages(userRoute, ingresses),
    ...checkMeshDestinationHeaders(userRoute, target),
  ];
};

/**
 * Matches the usual ingress class names of controllers that support `nginx.ingress.kubernetes.io/canary` annotations.
 * Class names are free text, so this is a heuristic. The class of AKS is documented at
 * https://learn.microsoft.com/azure/aks/app-routing
 */
const NGINX_COMPATIBLE_CLASS = /nginx|higress|^mse$|^webapprouting\.kubernetes\.azure\.com$/i;

const TRAEFIK_ADVICE =
  "replace it with an IngressRoute (docs/routers/traefik.md), or use Traefik's ingress-nginx provider (class `nginx`)";

/**
 * Ingress classes that do not support canary Ingresses, each with advice on what to use instead. Their controllers
 * treat a second Ingress for the same host and path as a conflict, or as another stable route.
 */
const ADVICE_BY_INGRESS_CLASS: readonly (readonly [pattern: RegExp, instead: string])[] = [
  [/^alb$/, 'set `route: alb/NAME`, with an action annotation that forwards to the Service'],
  [/^skipper/, 'set `route: skipper/NAME`'],
  [/traefik/, TRAEFIK_ADVICE],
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

/** Matches the annotations of F5's NGINX controller, which rejects a host that appears in two Ingresses. */
const F5_ANNOTATION_PREFIX = /^(?:nginx\.(?:org|com)|appprotect(?:dos)?\.f5\.com)\//;

export const hasF5Annotations = (object: KubeObject): boolean =>
  Object.keys(getIngressAnnotations(object)).some((key) => F5_ANNOTATION_PREFIX.test(key));
const hasNginxAnnotations = (object: KubeObject): boolean =>
  Object.keys(getIngressAnnotations(object)).some((key) => key.startsWith(NGINX_ANNOTATION_PREFIX));

/**
 * Returns advice on what to use instead if the ingress class belongs to a controller without canary Ingresses. Returns
 * null otherwise.
 */
const findAdviceForIngressClass = (name: string | null): string | null =>
  name === null || NGINX_COMPATIBLE_CLASS.test(name)
    ? null
    : (ADVICE_BY_INGRESS_CLASS.find(([pattern]) => pattern.test(name))?.[1] ?? null);

const hasNginxClassOrAnnotations = (object: KubeObject): boolean =>
  NGINX_COMPATIBLE_CLASS.test(readIngressClass(object) ?? '') || hasNginxAnnotations(object);

/**
 * Describes the Ingress's controller if it does not support canary annotations, as the start of a clause, with advice
 * on what to use instead. Returns null otherwise.
 */
export const describeOtherIngressController = (
  object: KubeObject,
): { readonly clause: string; readonly advice: string } | null => {
  const name = readIngressClass(object);
  const advice = findAdviceForIngressClass(name);
  if (advice !== null) return { clause: `has class ${truncateIngressText(name ?? '')}, whose controller`, advice };
  // An Ingress without a known class may still be served by Traefik, which is the default class in k3s.
  return isServedByTraefik(object) && !hasNginxClassOrAnnotations(object)
    ? { clause: 'is served by Traefik, which', advice: TRAEFIK_ADVICE }
    : null;
};

/** Annotation prefixes that identify an ingress controller, each with that controller's usual class. */
const CLASS_BY_ANNOTATION_PREFIX: readonly (readonly [prefix: RegExp, className: string])[] = [
  [/^traefik\.ingress\.kubernetes\.io\//, 'traefik'],
  [/^konghq\.com\//, 'kong'],
  [/^haproxy(\.org|-ingress\.github\.io)\//, 'haproxy'],
  [/^appgw\.ingress\.kubernetes\.io\//, 'azure'],
  [/^networking\.gke\.io\//, 'gce'],
  [/^projectcontour\.io\//, 'contour'],
];

/**
 * Guesses the controller of an Ingress without a class from its annotations. This is only a hint for when no route was
 * found, because annotations can outlive a move to another controller.
 */
export const guessControllerFromAnnotations = (
  object: KubeObject,
): { readonly key: string; readonly advice: string } | null => {
  if (readIngressClass(object) !== null || hasNginxAnnotations(object)) return null;
  const hints = Object.keys(getIngressAnnotations(object)).flatMap((key) => {
    const advice = findAdviceForIngressClass(
      CLASS_BY_ANNOTATION_PREFIX.find(([prefix]) => prefix.test(key))?.[1] ?? null,
    );
    return advice === null ? [] : [{ key, advice }];
  });
  return hints[0] ?? null;
};

/**
 * Returns true if the Ingress's class, annotations or status show a controller that supports canary annotations.
 * Auto-detection selects only such Ingresses.
 */
export const isNginxCompatibleIngress = (object: KubeObject): boolean =>
  !hasF5Annotations(object) &&
  !isNginxCanaryIngress(object) &&
  describeOtherIngressController(object) === null &&
  (hasNginxClassOrAnnotations(object) || isServedByIngressNginx(object));

/** Warns that ingress-nginx has been retired: https://kubernetes.io/blog/2025/11/11/ingress-nginx-retirement/ */
const buildEndOfLifeFinding = ({ ref }: UserRoute): Finding =>
  createRouteFinding(
    'router-end-of-life',
    { ref },
    ': ingress-nginx was retired in March 2026 and no longer gets security patches',
    "Migrate to the Gateway API. Until then, Traefik's ingress-nginx provider and forks of ingress-nginx are still maintained.",
  );

const MISSING_CLASS_ADVICE = "Set spec.ingressClassName to your controller's class. ";
const CANARY_SUPPORT_ADVICE = `Check that the controller supports ${NGINX_ANNOTATION_PREFIX}canary-weight. A custom --annotations-prefix is not supported.`;

const checkIngressClass = ({ ref, object }: UserRoute): readonly Finding[] => {
  const name = readIngressClass(object);
  if (hasF5Annotations(object))
    return [
      createRouteFinding(
        'nginx-other-controller',
        { ref },
        ' has annotations of the F5 NGINX Ingress Controller (nginx.org, nginx.com), which does not support canary Ingresses',
        'Use a VirtualServer (`route: virtualserver/NAME`).',
      ),
    ];
  if (name !== null && NGINX_COMPATIBLE_CLASS.test(name)) return [];
  const otherController = describeOtherIngressController(object);
  if (otherController !== null)
    return [
      createRouteFinding(
        'nginx-other-controller',
        { ref },
        ` ${otherController.clause} does not support canary annotations`,
        `The canary Ingress would get requests regardless of its weight. Instead, ${otherController.advice}.`,
      ),
    ];
  return hasNginxAnnotations(object) || isServedByIngressNginx(object)
    ? []
    : [
        createRouteFinding(
          'nginx-unknown-class',
          { ref },
          name === null ? ' has no ingress class' : ` has the unrecognised class ${truncateIngressText(name)}`,
          name === null ? MISSING_CLASS_ADVICE + CANARY_SUPPORT_ADVICE : CANARY_SUPPORT_ADVICE,
        ),
      ];
};

/**
 * Lists the paths to the Service in all non-canary Ingresses of the namespace, because a split applies to all of them.
 */
const listPathsAffectedBySplit = (
  { object, siblings }: UserRoute,
  { service }: TargetWithServices,
): readonly NginxIngressPath[] =>
  [object, ...siblings.filter((ingress) => !isNginxCanaryIngress(ingress))].flatMap((ingress) =>
    listIngressPathsToService(ingress, service),
  );

const checkExistingCanaryIngresses = (userRoute: UserRoute, target: TargetWithServices): readonly Finding[] => {
  const stablePathKeys = new Set(listPathsAffectedBySplit(userRoute, target).map(toHostAndPathKey));
  return userRoute.siblings.filter(isNginxCanaryIngress).flatMap((otherIngress) => {
    const rules = parseIngressRules(otherIngress);
    const conflictingPath = rules.ok
      ? rules.value.flatMap(({ paths }) => paths).find((path) => stablePathKeys.has(toHostAndPathKey(path)))
      : null;
    return conflictingPath == null
      ? []
      : [
          createRouteFinding(
            'nginx-canary-exists',
            userRoute,
            `: Ingress ${otherIngress.metadata.name} is already a canary for ${formatHostAndPath(conflictingPath)}, and a rule can have only one`,
            `Delete Ingress ${otherIngress.metadata.name}. The rollout creates its own.`,
          ),
        ];
  });
};

/**
 * In ingress-nginx, the first Ingress that references a Service decides whether that Service is a canary:
 * https://github.com/kubernetes/ingress-nginx/issues/6230
 */
const checkCanaryServiceInUse = (userRoute: UserRoute, { canaryService }: TargetWithServices): readonly Finding[] =>
  userRoute.siblings
    .filter(
      (ingress) =>
        !isNginxCanaryIngress(ingress) &&
        readIngressClass(ingress) === readIngressClass(userRoute.object) &&
        listIngressPathsToService(ingress, canaryService).length > 0,
    )
    .map(({ metadata: { name } }) =>
      createRouteFinding(
        'nginx-canary-service-in-use',
        userRoute,
        `: the non-canary Ingress ${name} routes to Service ${canaryService}, so ingress-nginx would ignore the canary weight`,
        `Point Ingress ${name} at another Service, or delete it and use \`preview\`.`,
      ),
    );

const checkIngressCanBeSplit = (userRoute: UserRoute, { service }: TargetWithServices): readonly Finding[] => {
  const { object } = userRoute;
  const rootPath = listIngressPathsToService(object, service).find(
    ({ path, fields }) => path === '/' && fields.pathType !== 'Exact',
  );
  return [
    ...(isNginxCanaryIngress(object)
      ? [
          createRouteFinding(
            'nginx-canary-exists',
            userRoute,
            ' is itself a canary Ingress (annotation nginx.ingress.kubernetes.io/canary)',
            'Set `route` to the main Ingress and delete this one. If this is the only Ingress, remove its `canary` annotations.',
          ),
        ]
      : []),
    ...(getDefaultBackendService(object) === service
      ? [
          createRouteFinding(
            'route-default-backend',
            userRoute,
            `: its default backend is Service ${service}, and a canary Ingress cannot split a default backend`,
            rootPath === undefined
              ? 'Replace it with a rule for the path /.'
              : `Remove \`spec.defaultBackend\`. The rule for ${formatHostAndPath(rootPath)} already routes there. If other hosts need the Service, add a rule with the path / and no host.`,
          ),
        ]
      : []),
    ...(isNginxAnnotationTrue(object, 'ssl-passthrough')
      ? [
          createRouteFinding(
            'nginx-ssl-passthrough',
            userRoute,
            ' uses TLS passthrough (annotation ssl-passthrough), which a canary Ingress cannot split',
            'Terminate TLS at the controller, use a TLSRoute or TraefikService, or split connections by pod count with `route: replicas`.',
          ),
        ]
      : []),
  ];
};

export const checkNginxIngress: SiblingRouteAdapter['check'] = (userRoute, target, isRolloutStarted) =>
  isRolloutStarted
    ? toRouteChangedWarnings(checkExistingCanaryIngresses(userRoute, target))
    : [
        ...checkIngressCanBeSplit(userRoute, target),
        ...checkIngressClass(userRoute),
        ...checkExistingCanaryIngresses(userRoute, target),
        ...checkCanaryServiceInUse(userRoute, target),
        ...checkCanarySideEffects(userRoute, target),
        buildEndOfLifeFinding(userRoute),
      ];
