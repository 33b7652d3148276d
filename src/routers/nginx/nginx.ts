import { annotationPath } from '../../kube/objects/json-patch.ts';
import { annotationsOf, classOf, isCanary, isOn, nginxValue, PREFIX } from '../../kube/objects/nginx-ingress.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { StableRequirement } from '../../rollout/model/traffic.ts';
import { canonical } from '../../util/shape.ts';
import { ingressKind } from '../base/ingress.ts';
import { existingRoutes } from '../base/kinds.ts';
import { type PreviewFields, withPreviewFields } from '../base/preview/fields.ts';
import type { Held, SiblingDialect } from '../base/sibling/dialect.ts';
import { siblingRouter } from '../base/sibling/router.ts';
import { checkIngress, hintedBy, isOfF5, isOfNginx, othersOf } from './check.ts';
import { classFields, classTies, defaultService, pathsTo, placesOf, quoted, rulesFor, servicesOf } from './ingress.ts';
import { ingressClasses, isOfTraefik, wholePercents } from './version.ts';

const at = (key: string): string => annotationPath(`${PREFIX}${key}`);

/** The only value of a cookie that sends to the canary; there is no field for another. */
const ALWAYS = 'always';
const NOBODY = 'canary-rollout-closed';

/**
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#canary: the header comes before the
 * cookie, and both before the weight. Traefik's provider reads the same (pkg/provider/kubernetes/ingress-nginx/build.go).
 */
const previewFields: PreviewFields = {
  open: ({ kind, name, value }) =>
    kind === 'cookie'
      ? [[at('canary-by-cookie'), name]]
      : [
          [at('canary-by-header'), name],
          [at('canary-by-header-value'), value],
        ],
  closed: ({ kind, name }) =>
    kind === 'cookie'
      ? [[at('canary-by-cookie'), NOBODY]]
      : [
          [at('canary-by-header'), name],
          [at('canary-by-header-value'), NOBODY],
        ],
  address: (object, service) => {
    const [path] = pathsTo(object, service);
    return path === undefined || path.host === '' ? null : `${path.host}${path.path}`;
  },
  cannot: ({ kind, name, value }) =>
    kind === 'cookie' && value !== ALWAYS
      ? `cookie routing supports only the value \`${ALWAYS}\`. Use \`cookie ${name}=${ALWAYS}\``
      : null,
};

const TENTHS = 1000;

/**
 * The annotations that ingress-nginx reads from the canary Ingress to create the canary's upstream (controller.go,
 * createUpstreams); everything else is the location's, and comes from the user's Ingress. Forks read the protocol, too.
 */
const OF_UPSTREAM = ['load-balance', 'upstream-hash-by', 'service-upstream', 'backend-protocol'];

/**
 * Hosts of an Ingress become DNS records, with whatever target it has; an Ingress with another controller's name here is
 * passed over. https://kubernetes-sigs.github.io/external-dns/latest/docs/annotations/annotations/
 */
const NO_DNS = {
  'external-dns.alpha.kubernetes.io/controller': 'canary-rollout',
  'external-dns.kubernetes.io/controller': 'canary-rollout',
};

const annotationsFor = (object: KubeObject): Readonly<Record<string, string>> => ({
  ...Object.fromEntries(
    Object.entries(annotationsOf(object)).filter(([key]) => OF_UPSTREAM.some((one) => key === `${PREFIX}${one}`)),
  ),
  ...NO_DNS,
  ...classFields(object).annotations,
});

/**
 * What lets go of users when the canary should get nothing any more. Not in the copy but with each weight, so that one which
 * an older action made gets it too.
 *
 * - A user with a session cookie of the canary would stay there at weight 0. Any Ingress that leads to the Service may set
 *   such cookies, for all of them (controller.go, createUpstreams and mergeAlternativeBackend).
 *   https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#session-affinity
 * - An upstream that hashes by subsets keeps the weight that it was made with (v1.15.1,
 *   rootfs/etc/nginx/lua/balancer/chashsubset.lua, sync).
 */
const HOLDS_NOBODY: readonly Held[] = [
  [at('affinity-canary-behavior'), 'legacy'],
  [at('upstream-hash-by-subset'), null],
];

/**
 * ingress-nginx before 1.7.0 does not read the total in rules and takes every weight for whole percents
 * (https://github.com/kubernetes/ingress-nginx/blob/main/changelog/controller-1.7.0.md, #9729): it is written for tenths only.
 */
const write: SiblingDialect['write'] = (share) => {
  const isWhole = share % 100 === 0;
  return [
    ...HOLDS_NOBODY,
    [at('canary'), 'true'],
    [at('canary-weight-total'), isWhole ? null : String(TENTHS)],
    [at('canary-weight'), String(isWhole ? share / 100 : share / 10)],
  ];
};

/** Uses the total, which earlier versions of the action also always wrote. */
const read: SiblingDialect['read'] = (object) => {
  const [weight, total] = [nginxValue(object, 'canary-weight') ?? '', nginxValue(object, 'canary-weight-total')];
  const isOurs = isOn(object, 'canary') && [null, '100', String(TENTHS)].includes(total);
  if (!isOurs || !/^\d{1,4}$/.test(weight)) return null;
  return Number(weight) * (total === String(TENTHS) ? 10 : 100);
};

/**
 * Traefik 3.5 and 3.6 read Ingresses of this class and know no canaries: the copy would be a second rule for the same
 * requests, which gets all of them or none. They pass over an Ingress whose certificate does not exist, and those that know
 * canaries do not look at it (pkg/provider/kubernetes/ingress-nginx: 3.6.24, kubernetes.go, loadCertificates; 3.7.9,
 * build.go. ingress-nginx v1.15.1, controller.go, createServers).
 */
const NO_CERTIFICATE = [{ secretName: 'canary-rollout-none' }];

/** A canary Ingress of the user's that takes no request: no weight, and neither header nor cookie. */
const isIdle = (object: KubeObject): boolean =>
  isOn(object, 'canary') &&
  ['canary-by-header', 'canary-by-cookie'].every((key) => nginxValue(object, key) === null) &&
  Number(nginxValue(object, 'canary-weight') ?? 0) === 0;

/**
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#canary, and Traefik's provider
 * (pkg/provider/kubernetes/ingress-nginx/build.go). Certificates come from the user's Ingress.
 */
const dialect: SiblingDialect = {
  kind: ingressKind('nginx'),
  parts: TENTHS,
  nameLimit: 253,
  isOf: isOfNginx,
  readsSiblings: true,
  places: (object, _namespace, service) => placesOf(object, service),
  backends: servicesOf,
  leads: (object, { name }) => (isIdle(object) ? false : defaultService(object) === name ? true : null),
  copy: (object, { service, canaryService }) => ({
    labels: copiedLabels(object),
    annotations: annotationsFor(object),
    fields: {
      spec: {
        ...(classFields(object).spec as object),
        tls: NO_CERTIFICATE,
        rules: rulesFor(object, service, canaryService),
      },
    },
  }),
  ties: classTies,
  weightAt: at('canary-weight'),
  none: '0',
  write,
  read,
  field: `metadata.annotations[${PREFIX}canary-weight]`,
  check: checkIngress,
};

const portsTo = (object: KubeObject, service: string): readonly string[] =>
  pathsTo(object, service).map(({ port }) => canonical(port));

/**
 * A canary is one of the upstream, which all rules to one port of a Service have in common (ingress-nginx, controller.go,
 * `mergeAlternativeBackends`; Traefik, pkg/provider/kubernetes/ingress-nginx/build.go).
 */
const joined: NonNullable<TrafficRouter['joined']> = (object, other, { name }) => {
  const [ours, theirs] = [portsTo(object, name), portsTo(other, name)];
  // An Ingress for another Service with the same pods shares no port with this one.
  return classOf(object) === classOf(other) && theirs.length > 0 && theirs.every((port) => ours.includes(port));
};

const others: NonNullable<TrafficRouter['others']> = (object) => {
  if (isOfF5(object))
    return {
      whose: 'has annotations of the F5 NGINX Ingress Controller, which does not support canary Ingresses',
      wayOut: 'use a VirtualServer (`route: virtualserver/NAME`)',
    };
  if (isCanary(object))
    return {
      whose: `is itself a canary Ingress (annotation ${PREFIX}canary)`,
      wayOut: "route the host's main Ingress to the Service, and delete this one",
    };
  const known = othersOf(object);
  if (known !== null)
    return { whose: `${known.whose} does not support ingress-nginx canary annotations`, wayOut: known.instead };
  const hint = hintedBy(object);
  if (hint !== null)
    return {
      whose: `has no class, and its annotation ${quoted(hint.key)} belongs to a controller without canary Ingress support`,
      wayOut: hint.instead,
    };
  const name = classOf(object);
  return name === null
    ? null
    : {
        whose: `has class ${quoted(name)}, which does not identify its controller`,
        wayOut: `if the controller is ingress-nginx or supports its annotations, set \`route: nginx/${object.metadata.name}\``,
      };
};

const router = siblingRouter({
  name: 'nginx',
  title: 'Ingress with the canary annotations of ingress-nginx',
  dialect,
  // 3.3 s between two syncs of the controller (--sync-rate-limit 0.3) and 1 s until a worker reads its backends (balancer.lua).
  settleMs: 10_000,
  writes: [
    'a canary Ingress (`checkout-canary`) with the rules that route to the Service',
    'its annotation `nginx.ingress.kubernetes.io/canary-weight`',
  ],
});

/**
 * The controller looks up stable's upstream first, and answers 503 before it considers the canary if that has no endpoints
 * (rootfs/etc/nginx/lua/balancer.lua, `get_balancer`; https://github.com/kubernetes/ingress-nginx/issues/9635).
 */
const NEEDS_READY_STABLE: StableRequirement = { controller: 'ingress-nginx', status: 503 };

/** Traefik's provider makes a weighted service of both backends (3.7: pkg/provider/kubernetes/ingress-nginx/translator.go). */
const narrowAbilities: NonNullable<TrafficRouter['narrowAbilities']> = (abilities, cache, target) => {
  const isTraefik = existingRoutes(cache, target).every(({ object }) => isOfTraefik(object));
  return isTraefik ? { ...abilities, needsReadyStable: null } : abilities;
};

const routerWithPreview = withPreviewFields(router, previewFields);

/** Ingresses with the canary annotations of ingress-nginx: its own, Traefik's provider for them, and forks. */
export const nginx: TrafficRouter = {
  ...routerWithPreview,
  abilities: { ...routerWithPreview.abilities, needsReadyStable: NEEDS_READY_STABLE },
  narrowAbilities,
  hints: ingressClasses,
  coarser: wholePercents,
  joined,
  others,
};
