import type { Finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, isFields } from '../../util/shape.ts';
import { selectedLabels } from '../../workloads/deployment/canary/attached-policies.ts';
import { coverageOf } from '../../workloads/deployment/canary/coverage.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { type LabelSelector, selectorOf } from '../../workloads/deployment/read/shape.ts';
import { CONSUL_PERMISSIONS, consulReads, findConsul } from './consul.ts';
import { findDestinationRules } from './destination-rules.ts';
import { findKuma, KUMA_PERMISSIONS, kumaReads } from './kuma.ts';
import { alone, coveredIn, listing, type Policy, resource } from './mismatch.ts';
import { onStableAlone } from './services.ts';
import {
  findMiddlewares,
  findServiceProfiles,
  findUnappliedRoutes,
  MIDDLEWARE,
  middlewareReads,
  SERVICE_PROFILE,
  serviceProfileReads,
} from './unapplied-routes.ts';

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
    consequence: 'callers of the canary would be let in or refused by other rules than those of stable',
  },
  {
    type: istio('security', 'PeerAuthentication', 'peerauthentications'),
    selector: byLabels,
    consequence: 'the canary would ask its callers for mutual TLS in another way than stable, and could refuse them',
  },
  {
    type: istio('security', 'RequestAuthentication', 'requestauthentications'),
    selector: byLabels,
    consequence: 'the tokens of requests to the canary would not be checked as those to stable are',
  },
  {
    type: istio('networking', 'Sidecar', 'sidecars'),
    selector: byLabels,
    consequence: 'the proxies of the canary would know other Services and ports than those of stable',
  },
  {
    type: { ...istio('networking', 'EnvoyFilter', 'envoyfilters'), apiVersion: 'networking.istio.io/v1alpha3' },
    selector: byLabels,
    consequence: 'the proxies of the canary would have other settings than those of stable',
  },
  {
    type: { apiVersion: 'policy.linkerd.io/v1beta3', kind: 'Server', plural: 'servers' },
    selector: serverSelector,
    consequence: 'callers of the canary would be let in or refused by other rules than those of stable',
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
      listing(type, 'tell policies that miss the canary'),
    ),
    listing(SERVICE_PROFILE, 'tell what Linkerd reads in place of a route'),
    listing(MIDDLEWARE, 'tell headers that lead past the canary'),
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
