import type { Finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { selectedLabels } from '../../workloads/deployment/canary/copied-policies.ts';
import { coverageOf } from '../../workloads/deployment/canary/coverage.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { type LabelSelector, selectorOf, texts } from '../../workloads/deployment/read/shape.ts';
import { alone, coveredIn, listing, mismatch, type Policy, resource } from './mismatch.ts';
import { onStableAlone } from './services.ts';
import {
  findDestinationRules,
  findMiddlewares,
  findServiceProfiles,
  findUnappliedRoutes,
  MIDDLEWARE,
  middlewareReads,
  SERVICE_PROFILE,
  serviceProfileReads,
} from './unapplied-routes.ts';

// To Consul the canary is a service of its own, and what it knows of services goes by their names. Where a file is cited alone,
// it is of github.com/hashicorp/consul 1.22.0.

const consul = (kind: string, plural: string): ResourceKind => resource('consul.hashicorp.com/v1alpha1', kind, plural);
const DEFAULTS = consul('ServiceDefaults', 'servicedefaults');
const INTENTIONS = consul('ServiceIntentions', 'serviceintentions');
const RESOLVER = consul('ServiceResolver', 'serviceresolvers');
const CONSUL_KINDS = [DEFAULTS, INTENTIONS, RESOLVER];

/** Only with a Consul route, so that other users do not need the permission. */
const consulReads = ({ router, namespace }: Target): readonly ListRef[] =>
  router === 'consul' ? CONSUL_KINDS.map((type) => listRef(type, namespace)) : [];

const CONSUL_PERMISSIONS = CONSUL_KINDS.map((type) =>
  listing(type, 'detect Consul config entries that do not cover the canary'),
);

interface Services {
  readonly stable: string;
  readonly canary: string;
}

/** The service that an object is for: intentions name it, the others are named after it. */
const isEntryFor =
  (service: string) =>
  ({ kind, metadata, spec }: KubeObject): boolean =>
    (kind === INTENTIONS.kind ? fieldsOf(fieldsOf(spec)['destination'])['name'] : metadata.name) === service;

const CONSEQUENCES: Readonly<Record<string, string>> = {
  // agent/consul/discoverychain/compile.go (recordServiceProtocol)
  [DEFAULTS.kind]:
    'the canary would use the protocol from ProxyDefaults, or tcp, and Consul rejects a splitter across two protocols',
  [INTENTIONS.kind]: 'the canary would have different authorization rules than stable',
  [RESOLVER.kind]: 'requests to the canary would use different timeout, failover and load balancing settings',
};

const ofStableAlone = (cache: ObjectCache, target: Target, { stable, canary }: Services): readonly Finding[] =>
  CONSUL_KINDS.flatMap((type) => {
    const objects = listIn(cache, listRef(type, target.namespace));
    if (objects.some(isEntryFor(canary))) return [];
    return objects.filter(isEntryFor(stable)).map(({ metadata: { name } }) =>
      mismatch('consul-config-mismatch', target, {
        kind: type.kind,
        name,
        fact: `applies to Consul service ${stable}, and the canary's service has no equivalent`,
        consequence: CONSEQUENCES[type.kind] ?? '',
        advice: `Create the same ${type.kind} for service ${canary}. It can be permanent, and can exist before the service does.`,
      }),
    );
  });

/** One that names no protocol is for tcp, whatever ProxyDefaults say: agent/consul/discoverychain/compile.go (recordServiceProtocol). */
const protocolOf = ({ spec }: KubeObject): string => (textOf(fieldsOf(spec)['protocol']) || 'tcp').toLowerCase();

const otherProtocol = (cache: ObjectCache, target: Target, { stable, canary }: Services): readonly Finding[] => {
  const defaults = listIn(cache, listRef(DEFAULTS, target.namespace));
  const [own, copy] = [defaults.find(isEntryFor(stable)), defaults.find(isEntryFor(canary))];
  if (own === undefined || copy === undefined || protocolOf(own) === protocolOf(copy)) return [];
  return [
    mismatch('consul-protocol-mismatch', target, {
      kind: DEFAULTS.kind,
      name: copy.metadata.name,
      fact: `sets protocol ${protocolOf(copy)} for service ${canary}, but service ${stable} uses ${protocolOf(own)}`,
      consequence: 'Consul rejects a splitter across two protocols',
      advice: `Set \`protocol: ${protocolOf(own)}\` for both.`,
    }),
  ];
};

const sourcesOf = ({ spec }: KubeObject): readonly Fields[] => listOf(fieldsOf(spec)['sources']).map(fieldsOf);

/** What the canary calls knows it by its own name: agent/structs/config_entry_intentions.go (SourceIntention). */
const asCaller = (cache: ObjectCache, target: Target, { stable, canary }: Services): readonly Finding[] =>
  listIn(cache, listRef(INTENTIONS, target.namespace)).flatMap((intentions) => {
    const names = sourcesOf(intentions).map(({ name }) => name);
    if (!names.includes(stable) || names.includes(canary)) return [];
    return [
      mismatch('consul-config-mismatch', target, {
        kind: INTENTIONS.kind,
        name: intentions.metadata.name,
        fact: `has a rule for calls from service ${stable}, but not for calls from the canary`,
        consequence: 'the canary could be denied calls that stable is allowed, or the reverse',
        advice: `Add the same source with \`name: ${canary}\`. It can be permanent.`,
      }),
    ];
  });

/**
 * The hash chooses among the pods of one service, after the weights have chosen the service: agent/xds/routes.go
 * (makeRouteActionForSplitter) does not tell Envoy to use it for both.
 */
const hashed = (cache: ObjectCache, target: Target, { stable }: Services): readonly Finding[] =>
  listIn(cache, listRef(RESOLVER, target.namespace))
    .filter(isEntryFor(stable))
    .filter(({ spec }) =>
      ['ring_hash', 'maglev'].includes(textOf(fieldsOf(fieldsOf(spec)['loadBalancer'])['policy']) ?? ''),
    )
    .map(({ metadata: { name } }) =>
      mismatch('mesh-consistent-hash', target, {
        kind: RESOLVER.kind,
        name,
        fact: 'pins each client to a pod by hash, but not to a version',
        consequence: "during the rollout, one client's requests go to both versions",
        advice: 'Make sure that the app does not keep session state in a single pod.',
      }),
    );

/** Settings of Consul that name stable's service. */
const findConsul = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const { router, service, canaryService } = target;
  if (router !== 'consul' || service === null || canaryService === null) return [];
  const services = { stable: service, canary: canaryService };
  return [ofStableAlone, otherProtocol, asCaller, hashed].flatMap((find) => find(cache, target, services));
};

const kuma = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'kuma.io/v1alpha1', kind, plural });

/**
 * What holds for the connections to one destination, and not for a route: each backend gets that of its own MeshService.
 * https://github.com/kumahq/kuma at 348b652 (pkg/plugins/policies/NAME/plugin/v1alpha1/plugin.go, applyToRealResources)
 */
const OF_DESTINATIONS: readonly Policy[] = [
  {
    type: kuma('MeshCircuitBreaker', 'meshcircuitbreakers'),
    consequence: 'clients would eject failing stable pods, but keep calling failing canary pods',
  },
  {
    type: kuma('MeshHealthCheck', 'meshhealthchecks'),
    consequence: 'clients would health-check only stable',
  },
  {
    type: kuma('MeshLoadBalancingStrategy', 'meshloadbalancingstrategies'),
    consequence: 'clients would use different load balancing for the canary',
  },
  { type: kuma('MeshTimeout', 'meshtimeouts'), consequence: 'connections to the canary would use different timeouts' },
];

/** What holds for the proxies of the pods that it selects. */
const OF_PODS: readonly Policy[] = [
  {
    type: kuma('MeshTrafficPermission', 'meshtrafficpermissions'),
    consequence: 'the canary would have different authorization rules than stable',
  },
  {
    type: kuma('MeshRateLimit', 'meshratelimits'),
    consequence: 'the canary would have a different rate limit than stable',
  },
];

const ALL = [...OF_DESTINATIONS, ...OF_PODS];

/** Only with a Kuma route, so that other users do not need the permission. */
const kumaReads = ({ router, namespace }: Target): readonly ListRef[] =>
  router === 'kuma' ? ALL.map(({ type }) => listRef(type, namespace)) : [];

const KUMA_PERMISSIONS = ALL.map(({ type }) => listing(type, 'detect Kuma policies that do not cover the canary'));

/** By name, by the tag `checkout_shop_svc_80`, or by the label that Kuma gives its MeshService. */
const names = (ref: Fields, service: string, namespace: string): boolean => {
  const name = textOf(ref['name']) ?? textOf(fieldsOf(ref['labels'])['kuma.io/display-name']) ?? '';
  const isHere = ref['namespace'] === undefined || ref['namespace'] === namespace;
  return (
    ref['kind'] === 'MeshService' && isHere && (name === service || name.startsWith(`${service}_${namespace}_svc_`))
  );
};

const isFor =
  (service: string, namespace: string) =>
  ({ spec }: KubeObject): boolean =>
    listOf(fieldsOf(spec)['to']).some((to) => names(fieldsOf(fieldsOf(to)['targetRef']), service, namespace));

const warning = (target: Target, { type, consequence }: Policy, name: string, fact: string, advice: string): Finding =>
  mismatch('kuma-policy-mismatch', target, { kind: type.kind, name, fact, consequence, advice });

const ofDestinations = (cache: ObjectCache, target: Target, policy: Policy): readonly Finding[] => {
  const { service, canaryService, namespace } = target;
  const objects = listIn(cache, listRef(policy.type, namespace));
  if (service === null || canaryService === null || objects.some(isFor(canaryService, namespace))) return [];
  const fact = `applies to MeshService ${service} but not the canary's`;
  const advice = `Add an entry for MeshService ${canaryService} to \`to\`. It can be permanent.`;
  return objects
    .filter(isFor(service, namespace))
    .map(({ metadata }) => warning(target, policy, metadata.name, fact, advice));
};

/** Kuma's own, which the pods of both versions have. */
const isDerived = (key: string): boolean => /^(k8s\.)?kuma\.io\/(namespace|mesh|zone|env|origin)$/.test(key);

/** Proxies have the labels of their pods. */
const ofPods = (cache: ObjectCache, target: Target, policy: Policy): readonly Finding[] => {
  const covered = coveredIn(cache, target);
  const { service, namespace } = target;
  if (covered === null || service === null) return [];
  return listIn(cache, listRef(policy.type, namespace)).flatMap(({ metadata, spec }) => {
    const ref = fieldsOf(fieldsOf(spec)['targetRef']);
    const wanted = Object.entries(texts(ref['labels'] ?? ref['tags'])).filter(([key]) => !isDerived(key));
    const coverage = coverageOf((labels) => wanted.every(([key, value]) => labels[key] === value), covered.pods);
    const isStables = wanted.length > 0 && coverage === 'stable';
    if (!(isStables || names(ref, service, namespace))) return [];
    const fact = `selects the pods of Deployment ${target.deployment} but not the canary's`;
    return [warning(target, policy, metadata.name, fact, 'Select by labels that both versions have.')];
  });
};

/** Settings of Kuma that name stable. */
const findKuma = (cache: ObjectCache, target: Target): readonly Finding[] =>
  target.router === 'kuma'
    ? [
        ...OF_DESTINATIONS.flatMap((policy) => ofDestinations(cache, target, policy)),
        ...OF_PODS.flatMap((policy) => ofPods(cache, target, policy)),
      ]
    : [];

interface MeshPolicy extends Policy {
  /** null: it selects no pods of its own: the whole namespace, or a Service. */
  readonly selector: (object: KubeObject) => LabelSelector | null;
}

const istio = (group: string, kind: string, plural: string): ResourceKind =>
  resource(`${group}.istio.io/v1`, kind, plural);

/** Of Istio: labels alone. */
const byLabels = (policy: KubeObject): LabelSelector | null => {
  const matchLabels = selectedLabels(policy);
  return matchLabels === null ? null : { matchLabels, matchExpressions: [] };
};

/** https://linkerd.io/2/reference/authorization-policy/#server */
const serverSelector = (object: KubeObject): LabelSelector | null => {
  const { podSelector } = fieldsOf(object['spec']);
  return isFields(podSelector) ? selectorOf(podSelector) : null;
};

const POLICIES: readonly MeshPolicy[] = [
  {
    type: istio('security', 'AuthorizationPolicy', 'authorizationpolicies'),
    selector: byLabels,
    consequence: 'the canary would have different authorization rules than stable',
  },
  {
    type: istio('security', 'PeerAuthentication', 'peerauthentications'),
    selector: byLabels,
    consequence: 'the canary would have a different mTLS mode than stable, and could reject its clients',
  },
  {
    type: istio('security', 'RequestAuthentication', 'requestauthentications'),
    selector: byLabels,
    consequence: 'the canary would not validate request tokens the way stable does',
  },
  {
    type: istio('networking', 'Sidecar', 'sidecars'),
    selector: byLabels,
    consequence: "the canary's proxies would see different Services and ports than stable's",
  },
  {
    type: { ...istio('networking', 'EnvoyFilter', 'envoyfilters'), apiVersion: 'networking.istio.io/v1alpha3' },
    selector: byLabels,
    consequence: "the canary's proxies would be configured differently from stable's",
  },
  {
    type: { apiVersion: 'policy.linkerd.io/v1beta3', kind: 'Server', plural: 'servers' },
    selector: serverSelector,
    consequence: 'the canary would have different authorization rules than stable',
  },
];

const DESTINATION_RULE = COPIED.DestinationRule;

const findSelected = (
  cache: ObjectCache,
  target: Target,
  { type, selector, consequence }: MeshPolicy,
): readonly Finding[] => {
  const covered = coveredIn(cache, target);
  if (covered === null) return [];
  const objects = listIn(cache, listRef(type, target.namespace));
  const selecting = objects.map((object) => {
    const labels = selector(object);
    const coverage = labels === null ? 'neither' : coverageOf((one) => matches(labels, one), covered.pods);
    return { object, coverage } as const;
  });
  return [
    ...alone('mesh-policy-mismatch', target, type.kind, selecting, consequence),
    ...onStableAlone(target, objects, type, consequence),
  ];
};

export const meshPolicies: ClusterRule = {
  name: 'mesh-policies',
  reads: ({ target }, cache) => [
    ...[DESTINATION_RULE, ...POLICIES.map(({ type }) => type)].map((type) => listRef(type, target.namespace)),
    ...serviceProfileReads(cache, target),
    ...middlewareReads(target),
    ...kumaReads(target),
    ...consulReads(target),
  ],
  permissions: [
    ...[DESTINATION_RULE, ...POLICIES.map(({ type }) => type)].map((type) =>
      listing(type, 'detect mesh policies that do not cover the canary'),
    ),
    listing(SERVICE_PROFILE, 'detect Linkerd ServiceProfiles that override the route'),
    listing(MIDDLEWARE, 'detect headers that bypass the canary'),
    ...KUMA_PERMISSIONS,
    ...CONSUL_PERMISSIONS,
  ],
  find: ({ target }, cache) => [
    ...findDestinationRules(cache, target),
    ...POLICIES.flatMap((policy) => findSelected(cache, target, policy)),
    ...findServiceProfiles(cache, target),
    ...findUnappliedRoutes(cache, target),
    ...findMiddlewares(cache, target),
    ...findKuma(cache, target),
    ...findConsul(cache, target),
  ],
};
