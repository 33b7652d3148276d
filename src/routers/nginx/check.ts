import type { Finding } from '../../findings/finding.ts';
import { annotationsOf, classOf, isCanary, isOn, PREFIX } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { routeFinding } from '../base/findings.ts';
import { cameLater } from '../base/sibling/check.ts';
import type { Main, Named, SiblingDialect } from '../base/sibling/dialect.ts';
import { defaultService, locationOf, type Path, pathsTo, pathText, quoted, rulesOf } from './ingress.ts';
import { secondBackend } from './second-backend.ts';
import { isOfIngressNginx, isOfTraefik } from './version.ts';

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
