import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { classOf, isCanary } from '../../kube/objects/nginx-ingress.ts';
import {
  groupOf,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  type ResourceKind,
  refText,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { AUTONEG } from '../../kube/objects/tracking.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { podLabels } from '../../workloads/deployment/canary/coverage.ts';
import { getsTraffic, isForMetrics } from '../../workloads/deployment/read/ports.ts';
import { selects } from '../../workloads/deployment/read/selectors.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

/** Those of the whole cluster, which few may read. */
const ingressesEverywhere = ({ router, routes }: Target): readonly ListRef[] =>
  router === 'nginx' ? routes.slice(0, 1).map((ref) => listRef(ref, '')) : [];

const placesOf = (object: KubeObject): readonly { readonly place: string; readonly service: unknown }[] =>
  (asKind('Ingress', object).spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path, backend }) => ({
      place: `${host || '*'}${path || '/'}`,
      service: backend.service?.name,
    })),
  );

/**
 * The controller joins a canary to a rule by host and path, whatever their namespaces are
 * (https://github.com/kubernetes/ingress-nginx/issues/9944). The router itself sees those of the rollout's.
 */
export const canariesElsewhere = (target: Target, cache: ObjectCache): readonly Finding[] => {
  const canaries = ingressesEverywhere(target)
    .flatMap((ref) => listIn(cache, ref))
    .filter((one) => isCanary(one) && one.metadata.namespace !== target.namespace);
  return target.routes.flatMap((ref) => {
    const own = objectIn(cache, ref);
    if (own === null) return [];
    const ours = placesOf(own).flatMap(({ place, service }) => (service === target.service ? [place] : []));
    return canaries.flatMap((rival): readonly Finding[] => {
      const hit =
        classOf(rival) === classOf(own) ? placesOf(rival).find(({ place }) => ours.includes(place)) : undefined;
      if (hit === undefined) return [];
      const name = `Ingress ${rival.metadata.namespace}/${rival.metadata.name}`;
      const message = `${refText(ref)}: ${name} is already a canary for ${plain(hit.place)}, and a rule can have only one.`;
      const advice = `Delete ${name}. The rollout creates its own canary Ingress.`;
      return [finding('nginx-canary-elsewhere', refText(ref), message, advice, { allow: 'canary-elsewhere' })];
    });
  });
};

const ownAddress = (service: KubeObject): string | null => {
  if (asKind('Service', service).spec?.type === 'LoadBalancer') return 'is of type LoadBalancer';
  const isGiven = Object.keys(service.metadata.annotations ?? {}).some((key) =>
    AUTONEG.some((one) => key.startsWith(one)),
  );
  return isGiven ? 'is attached to a Google Cloud load balancer by autoneg' : null;
};

/** The Service that the route leads to has an address of its own, whose callers no weight reaches. */
const ofLoadBalancer = (target: Target, services: readonly KubeObject[]): readonly Finding[] =>
  services
    .filter(
      ({ metadata }) =>
        target.canaryService !== null && target.selectors === undefined && metadata.name === target.service,
    )
    .filter((service) => ownAddress(service) !== null)
    .map((service) =>
      finding(
        'bypass-load-balancer',
        `Service ${target.namespace}/${service.metadata.name}`,
        `Service ${service.metadata.name} ${ownAddress(service)}. Clients that use its address bypass the route and stay on stable until promotion.`,
        'Send these clients through the route, or set `route: replicas` to split by pod count.',
      ),
    );

const INGRESS: ResourceKind = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };

/** As many are named; a namespace may hold hundreds. */
const MOST_NAMED = 5;

const UNSPLIT = 'That traffic is not split, and gets the old version until stable is updated.';

// --- what leads to stable -----------------------------------------------------

/** The Services that select stable's pods; those that a rollout made are not the user's. */
const servicesOf = ({ target }: Situation, cache: ObjectCache): readonly KubeObject[] => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return [];
  return listIn(cache, listRef(SERVICE, target.namespace)).filter(
    (service) =>
      service.metadata.labels?.[MANAGED_BY] !== MANAGER &&
      selects(service, stable.labels) &&
      getsTraffic(service, stable.template['spec']),
  );
};

const isNamed = ({ target }: Situation, { metadata }: KubeObject): boolean => metadata.name === target.service;

/** Whatever the controller is, these fields lead to what they name. */
const backendsOfIngress = (ingress: KubeObject): readonly (string | undefined)[] => {
  const { rules = [], defaultBackend } = asKind('Ingress', ingress).spec ?? {};
  const backends = rules.flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend);
  return [defaultBackend, ...backends].map((backend) => backend?.service?.name);
};

type Kind = Pick<KubeObject, 'apiVersion' | 'kind'>;

const isSameKind = (one: Kind, other: Kind): boolean => one.kind === other.kind && groupOf(one) === groupOf(other);

const isIngress = (object: KubeObject): boolean => isSameKind(object, INGRESS);

/**
 * Asks the kind's routers, which know where weights are and what an absent weight means. `candidates` is not used: a
 * route that cannot be split still reaches stable. An Ingress may belong to an unsupported controller.
 */
const leadsTo = ({ paths, target }: Situation, object: KubeObject, name: string): boolean => {
  const { namespace, subsets } = target;
  const service = { namespace, name, ...(subsets && name === target.service && { subsets }) };
  const verdicts = paths
    .filter(({ type }) => isSameKind(type, object))
    .map((path) => path.leadsTo(object, service))
    .filter((answer) => answer !== null);
  return verdicts.length > 0 ? verdicts.includes(true) : isIngress(object) && backendsOfIngress(object).includes(name);
};

/** What the rollout splits, what a controller made of that, and what this or another rollout made for its canary. */
const isOurs = ({ routes }: Target, object: KubeObject): boolean => {
  const isRoute = (one: Kind, name: string): boolean => routes.some((ref) => isSameKind(ref, one) && ref.name === name);
  const owners = object.metadata.ownerReferences ?? [];
  return (
    object.metadata.labels?.[MANAGED_BY] === MANAGER ||
    isRoute(object, object.metadata.name) ||
    owners.some((owner) => isRoute(owner, owner.name))
  );
};

/** Whether one of the routes takes the object's requests with it. */
const isSplitToo = ({ paths, target }: Situation, object: KubeObject, cache: ObjectCache): boolean => {
  const { service: name, namespace, router } = target;
  const joined = paths.find((path) => path.router === router && isSameKind(path.type, object))?.joined;
  return (
    name !== null &&
    joined !== undefined &&
    target.routes.some((ref) => {
      const route = objectIn(cache, ref);
      return route !== null && joined(route, object, { namespace, name });
    })
  );
};

const typesOf = ({ paths }: Situation): readonly ResourceKind[] => [
  ...new Map(
    [INGRESS, ...paths.map(({ type }) => type)].map((type) => [`${type.apiVersion}/${type.plural}`, type]),
  ).values(),
];

/** Objects other than the routes that point to one of these Services. */
const pathsTo = (situation: Situation, services: readonly KubeObject[], cache: ObjectCache): readonly KubeObject[] =>
  typesOf(situation)
    .flatMap((type) => listIn(cache, listRef(type, situation.target.namespace)))
    .filter(
      (object) =>
        !isOurs(situation.target, object) && services.some(({ metadata }) => leadsTo(situation, object, metadata.name)),
    );

// --- findings -----------------------------------------------------------------

const named = (objects: readonly KubeObject[]): string => {
  const names = objects.slice(0, MOST_NAMED).map(({ kind, metadata }) => `${kind} ${metadata.name}`);
  const more = objects.length > MOST_NAMED ? ` and ${objects.length - MOST_NAMED} more` : '';
  return `${names.join(', ')}${more}`;
};

const warning = (
  rule: RuleId,
  { target }: Situation,
  objects: readonly KubeObject[],
  message: string,
  advice: string,
): Finding =>
  finding(rule, named(objects.slice(0, 1)), message, advice, {
    beside: objects.map(({ kind, metadata }) => `${kind} ${target.namespace}/${metadata.name}`),
  });

const ofServices = (situation: Situation, services: readonly KubeObject[]): readonly Finding[] => {
  const { target } = situation;
  const others = services.filter((service) => !isNamed(situation, service) && !isForMetrics(service));
  if (others.length === 0 || target.service === null) return [];
  const verb = others.length === 1 ? 'selects' : 'select';
  return [
    warning(
      'bypass-service',
      situation,
      others,
      `${named(others)} ${verb} stable's pods in addition to Service ${target.service}. ${UNSPLIT}`,
      `To be split, traffic must go through the route to Service ${target.service}. Ignore this for a Service that is only scraped or has no user traffic.`,
    ),
  ];
};

/** The word before the slash, where the router of the rollout splits the object together with its routes. */
const wordFor = ({ paths, target }: Situation, object: Kind): string | null =>
  paths.find(({ router, type }) => router === target.router && isSameKind(type, object))?.word ?? null;

const joins = (situation: Situation, object: KubeObject): boolean => {
  const { namespace, service: name, router } = situation.target;
  return (
    name !== null &&
    situation.paths.some(
      (path) => path.router === router && isSameKind(path.type, object) && path.splits(object, { namespace, name }),
    )
  );
};

/** The block to paste. null: nothing of these can be split with the routes. */
const toPaste = (situation: Situation, found: readonly KubeObject[]): string | null => {
  const { routes } = situation.target;
  const joining = found.filter((object) => joins(situation, object));
  if (routes.length === 0 || joining.length === 0) return null;
  const lineOf = (object: Kind, name: string): string =>
    `  ${wordFor(situation, object) ?? object.kind.toLowerCase()}/${name}`;
  const lines = [
    ...routes.map((ref) => lineOf(ref, ref.name)),
    ...joining.slice(0, MOST_NAMED).map((object) => lineOf(object, object.metadata.name)),
  ];
  const what =
    joining.length === found.length
      ? 'List all routes to split all traffic'
      : 'Only some of them can be split together with the route';
  return `${what}:\nroute: |\n${lines.join('\n')}`;
};

const ofIngresses = (situation: Situation, found: readonly KubeObject[]): readonly Finding[] => {
  if (found.length === 0) return [];
  return [
    warning(
      'bypass-ingress',
      situation,
      found,
      `${named(found)} ${found.length === 1 ? 'sends' : 'send'} traffic to stable's pods, bypassing the route. ${UNSPLIT}`,
      toPaste(situation, found) ??
        'Move its hosts and paths to the route, or accept that these users stay on stable during the release.',
    ),
  ];
};

const ofRoutes = (situation: Situation, found: readonly KubeObject[]): readonly Finding[] => {
  if (found.length === 0) return [];
  return [
    warning(
      'bypass-route',
      situation,
      found,
      `${named(found)} also ${found.length === 1 ? 'sends' : 'send'} traffic to stable's pods, but ${found.length === 1 ? 'is' : 'are'} not listed in \`route\`. That traffic stays on stable until promotion.`,
      toPaste(situation, found) ??
        'Routes can only be split together if they point to the released Service and use the same router.',
    ),
  ];
};

/** A user who lists one tenant's Ingress may expect the others to be unaffected. */
const ofJoined = (found: readonly KubeObject[]): readonly Finding[] =>
  found.length === 0
    ? []
    : [
        finding(
          'route-also-split',
          named(found.slice(0, 1)),
          `Traffic through ${named(found)} also reaches the canary, because the router splits all traffic to a Service port.`,
          'If that is intended, list them in `route`. To exclude them, give them their own Service.',
        ),
      ];

// --- the check -----------------------------------------------------------------

const readsOf = (situation: Situation): readonly ListRef[] =>
  [SERVICE, ...typesOf(situation)].map((type) => listRef(type, situation.target.namespace));

/**
 * Paths to stable's pods that the route does not split. Direct calls to the Service appear in no object, and can only
 * be measured.
 */
export const bypassPaths: ClusterRule = {
  name: 'other-paths',
  reads: readsOf,
  optional: ({ target }) => ingressesEverywhere(target),
  // `preflight/path-kinds.ts` adds `list` on the other kinds that the cluster serves.
  permissions: [
    {
      group: groupOf(INGRESS),
      resource: INGRESS.plural,
      verbs: [],
      optional: ['list'],
      why: "detect Ingresses that send traffic to stable's pods",
    },
  ],
  find: (situation, cache) => {
    const services = servicesOf(situation, cache);
    // Where pods are the weight or the selector is switched, whatever leads to the Service reaches the canary.
    const canary = podLabels(cache, situation.target)?.canary ?? {};
    const unsplit =
      situation.spec.route?.kind === 'replicas' || situation.target.selectors !== undefined
        ? services.filter((one) => !isNamed(situation, one) && !selects(one, canary))
        : services;
    const all = pathsTo(situation, unsplit, cache);
    const found = all.filter((object) => !isSplitToo(situation, object, cache));
    return [
      ...ofServices(situation, unsplit),
      ...ofLoadBalancer(situation.target, services),
      ...ofJoined(all.filter((object) => !found.includes(object) && !isCanary(object))),
      ...ofRoutes(
        situation,
        found.filter((object) => !isIngress(object)),
      ),
      ...ofIngresses(situation, found.filter(isIngress)),
      ...canariesElsewhere(situation.target, cache),
    ];
  },
};
