import type { Finding } from '../../findings/finding.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { coverageOf } from '../../workloads/deployment/canary/coverage.ts';
import { texts } from '../../workloads/deployment/read/shape.ts';
import { coveredIn, listing, mismatch, type Policy } from './mismatch.ts';

const kuma = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'kuma.io/v1alpha1', kind, plural });

/**
 * What holds for the connections to one destination, and not for a route: each backend gets that of its own MeshService.
 * https://github.com/kumahq/kuma at 348b652 (pkg/plugins/policies/NAME/plugin/v1alpha1/plugin.go, applyToRealResources)
 */
const OF_DESTINATIONS: readonly Policy[] = [
  {
    type: kuma('MeshCircuitBreaker', 'meshcircuitbreakers'),
    consequence: 'callers would go on asking pods of the canary that fail, and stop asking such pods of stable',
  },
  {
    type: kuma('MeshHealthCheck', 'meshhealthchecks'),
    consequence: 'callers would look for the health of stable alone',
  },
  {
    type: kuma('MeshLoadBalancingStrategy', 'meshloadbalancingstrategies'),
    consequence: 'callers would choose among the pods of the canary in another way',
  },
  { type: kuma('MeshTimeout', 'meshtimeouts'), consequence: 'connections to the canary would have other timeouts' },
];

/** What holds for the proxies of the pods that it selects. */
const OF_PODS: readonly Policy[] = [
  {
    type: kuma('MeshTrafficPermission', 'meshtrafficpermissions'),
    consequence: 'callers of the canary would be let in or refused by other rules than those of stable',
  },
  {
    type: kuma('MeshRateLimit', 'meshratelimits'),
    consequence: 'requests to the canary would have another limit than those to stable',
  },
];

const ALL = [...OF_DESTINATIONS, ...OF_PODS];

/** Only where Kuma splits: nobody else has to have the right. */
export const kumaReads = ({ router, namespace }: Target): readonly ListRef[] =>
  router === 'kuma' ? ALL.map(({ type }) => listRef(type, namespace)) : [];

export const KUMA_PERMISSIONS = ALL.map(({ type }) => listing(type, 'tell policies of Kuma that miss the canary'));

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
  const fact = `is for MeshService ${service} and not the canary's`;
  const advice = `add an entry to \`to\` for MeshService ${canaryService}; it can stay`;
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
    const fact = `selects the pods of Deployment ${target.deployment} and not the canary's`;
    return [warning(target, policy, metadata.name, fact, 'let it select by labels that both versions have')];
  });
};

/** Settings of Kuma that name stable. */
export const findKuma = (cache: ObjectCache, target: Target): readonly Finding[] =>
  target.router === 'kuma'
    ? [
        ...OF_DESTINATIONS.flatMap((policy) => ofDestinations(cache, target, policy)),
        ...OF_PODS.flatMap((policy) => ofPods(cache, target, policy)),
      ]
    : [];
