import { type Finding, finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  refKey,
  refText,
} from '../../kube/objects/objects.ts';
import { serviceOfHost } from '../../kube/objects/service-host.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { someOf } from '../../util/nearest.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { hasService, subsetsLeft } from '../../workloads/deployment/canary/destination-rules.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';
import { withNewTemplate } from '../../workloads/deployment/read/template.ts';
import { findOneSided } from './copied.ts';
import { mismatch } from './mismatch.ts';

/** The destinations that get requests: one alone needs no weight. */
export const destinationsIn = (spec: unknown): readonly Fields[] =>
  ['http', 'tls', 'tcp']
    .flatMap((section) => listOf(fieldsOf(spec)[section]))
    .map((rule) => listOf(fieldsOf(rule)['route']).map(fieldsOf))
    .flatMap((entries) => entries.filter(({ weight }) => entries.length === 1 || Number(weight) > 0))
    .map(({ destination }) => fieldsOf(destination));

/**
 * Requests for a subset that nothing defines are answered 503 (https://github.com/istio/istio/issues/6335), while the canary
 * needs none: it would seem the cure until the release ends. Only a warning, as rules of other namespaces are not seen.
 */
const findUndefinedSubsets = (
  cache: ObjectCache,
  { namespace, service, routes, router }: Target,
): readonly Finding[] => {
  const rules = cache.lists.get(refKey(listRef(COPIED.DestinationRule, namespace)));
  if (router !== 'istio' || service === null || rules === undefined) return [];
  const isStable = (host: unknown): boolean => {
    const found = serviceOfHost(textOf(host) ?? '', namespace);
    return found?.name === service && found.namespace === namespace;
  };
  const defined = rules
    .filter((rule) => hasService(rule, service, namespace))
    .flatMap(({ spec }) => listOf(fieldsOf(spec)['subsets']).map((subset) => fieldsOf(subset)['name']));
  return routes.flatMap((ref): readonly Finding[] => {
    const missing = destinationsIn(objectIn(cache, ref)?.['spec']).flatMap(({ host, subset }) =>
      subset && isStable(host) && !defined.includes(subset) ? [plain(String(subset))] : [],
    );
    if (missing.length === 0) return [];
    const where = refText(ref);
    const message = `${where} leads to the subset ${someOf([...new Set(missing)])} of Service ${service}, which no DestinationRule of namespace ${namespace} defines`;
    const advice =
      'Unless one of another namespace does, these requests are answered 503: define it, or take `subset` out.';
    return [finding('istio-undefined-subset', where, message, advice)];
  });
};

/** A template with other labels takes stable's pods out of a subset when it is promoted: what is sent there finds nobody. */
const findLeftSubsets = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const { service, namespace } = target;
  if (stable === null || service === null || target.template === null) return [];
  const pods = { service, namespace, now: stable.labels, next: withNewTemplate(stable, target).labels };
  return listIn(cache, listRef(COPIED.DestinationRule, namespace)).flatMap((rule) => {
    const names = subsetsLeft(rule, pods).slice(0, 5).map(plain);
    if (names.length === 0) return [];
    return [
      mismatch('istio-subset-labels', target, {
        kind: 'DestinationRule',
        name: rule.metadata.name,
        fact: `has ${names.length === 1 ? 'the subset' : 'the subsets'} ${names.join(', ')} for the labels of stable's pods, and the new version's have others`,
        consequence: 'once it is promoted, requests that a VirtualService sends to that subset would be answered 503',
        advice: 'let the subset select by labels that both versions have',
      }),
    ];
  });
};

const isHashed = (holder: unknown): boolean => {
  const policy = fieldsOf(fieldsOf(holder)['trafficPolicy']);
  return [policy, ...listOf(policy['portLevelSettings'])].some(
    (settings) => fieldsOf(fieldsOf(settings)['loadBalancer'])['consistentHash'] !== undefined,
  );
};

const holdsCallers = ({ spec }: KubeObject): boolean => [spec, ...listOf(fieldsOf(spec)['subsets'])].some(isHashed);

/**
 * A hash chooses among the pods of one host, after the weights have chosen the host (istio.io/api,
 * networking/v1alpha3/destination_rule.proto): who was always on one pod is on two from the first weight on.
 */
const findHashedCallers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const { service, canaryService, namespace, router } = target;
  if (router !== 'istio' || service === null || canaryService === null) return [];
  return listIn(cache, listRef(COPIED.DestinationRule, namespace))
    .filter((rule) => hasService(rule, service, namespace) && holdsCallers(rule))
    .map(({ metadata: { name } }) =>
      finding(
        'mesh-consistent-hash',
        `DestinationRule ${namespace}/${name}`,
        `DestinationRule ${namespace}/${name} holds each caller on one pod by consistentHash, and nothing holds them on one version: beside the canary, requests of one caller go to both.`,
        'see that no pod alone remembers what a user did before',
      ),
    );
};

/** Settings for connections to stable's host that miss the canary's, and subsets that the new version leaves. */
export const findDestinationRules = (cache: ObjectCache, target: Target): readonly Finding[] => [
  ...findOneSided('istio-destination-rule-mismatch', 'DestinationRule', target, cache),
  ...findLeftSubsets(cache, target),
  ...findHashedCallers(cache, target),
  ...findUndefinedSubsets(cache, target),
];
