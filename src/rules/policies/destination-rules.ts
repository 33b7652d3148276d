import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache } from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { hasService, subsetsLeft } from '../../workloads/deployment/canary/destination-rules.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';
import { withNewTemplate } from '../../workloads/deployment/read/template.ts';
import { findOneSided } from './copied.ts';
import { mismatch, warningRow } from './mismatch.ts';
import { findUndefinedSubsets } from './undefined-subsets.ts';

/** A template with other labels takes stable's pods out of a subset when it is promoted: what is sent there finds nobody. */
const findLeftSubsets = (seen: ObjectCache, target: Target): readonly Finding[] => {
  const stable = deploymentIn(seen, target, 'stable');
  const { service, namespace } = target;
  if (stable === null || service === null || target.template === null) return [];
  const pods = { service, namespace, now: stable.labels, next: withNewTemplate(stable, target).labels };
  return listIn(seen, listRef(COPIED.DestinationRule, namespace)).flatMap((rule) => {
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

export const HASHED_CALLERS_ROW = warningRow(
  'a DestinationRule of the Service with `consistentHash`',
  'warns: one caller meets both versions',
);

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
const findHashedCallers = (seen: ObjectCache, target: Target): readonly Finding[] => {
  const { service, canaryService, namespace, router } = target;
  if (router !== 'istio' || service === null || canaryService === null) return [];
  return listIn(seen, listRef(COPIED.DestinationRule, namespace))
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
export const findDestinationRules = (seen: ObjectCache, target: Target): readonly Finding[] => [
  ...findOneSided('istio-destination-rule-mismatch', 'DestinationRule', target, seen),
  ...findLeftSubsets(seen, target),
  ...findHashedCallers(seen, target),
  ...findUndefinedSubsets(seen, target),
];
