// NetworkPolicies, PodDisruptionBudgets and monitors of stable that are not copied for the canary.
import type { RuleId } from '../../findings/catalog/index.ts';
import type { Finding } from '../../findings/finding.ts';
import { COPIED, MONITOR_KINDS } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, SERVICE } from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { CopiedKind } from '../../rollout/model/spec.ts';
import {
  type Covered,
  canaryAlone,
  copyRef,
  lackingCopies,
  lackingPeers,
  peersRef,
} from '../../workloads/deployment/canary/copied-policies.ts';
import { directionsOf, selectsPods } from '../../workloads/deployment/canary/network-policies.ts';
import { copyAdvice, coveredIn, isMade, listing, mismatch, oneSided } from './mismatch.ts';
import { findLabelsOfStable, findSecondServiceMonitors } from './monitors.ts';

type Consequence = (policy: KubeObject, all: readonly KubeObject[], covered: Covered, target: Target) => string;

/** What no policy for ingress or egress selects is open in that direction; what another one selects is closed but for its rules. */
const ofNetworkPolicy: Consequence = (policy, all, { pods }, { deployment }) => {
  const others = all.filter((other) => other !== policy && selectsPods(other, pods.canary));
  const isClosed = (direction: 'ingress' | 'egress'): boolean =>
    others.some((other) => directionsOf(other).includes(direction));
  const texts = directionsOf(policy).map((direction) =>
    direction === 'ingress'
      ? isClosed(direction)
        ? `what may reach ${deployment} could not reach the canary`
        : 'everybody could reach the canary'
      : isClosed(direction)
        ? `the canary could not reach what ${deployment} may reach`
        : 'the canary could reach everything',
  );
  return texts.join(', and ') || 'the two versions would not run under the same rules';
};

const unscraped: Consequence = () =>
  'the metrics of the canary would not be collected, so it could not be judged by them';

/** Of the kinds that have a check here; the others tell their own (mesh.ts, services.ts). */
const CONSEQUENCES: Partial<Readonly<Record<CopiedKind, Consequence>>> = {
  NetworkPolicy: ofNetworkPolicy,
  PodDisruptionBudget: () => 'draining nodes could take all pods of the canary at once',
  ServiceMonitor: unscraped,
  PodMonitor: unscraped,
  PodMonitoring: unscraped,
  VMServiceScrape: unscraped,
  VMPodScrape: unscraped,
  DestinationRule: () => 'connections to the canary would be made with other settings for TLS, balancing and ejection',
};

const peerFindings = (target: Target, policies: readonly KubeObject[], covered: Covered): readonly Finding[] =>
  lackingPeers(policies, covered)
    .filter(({ policy }) => !isMade(target, peersRef(policy, target.namespace)))
    .map(({ policy, missing }) =>
      mismatch('network-policy-peer-mismatch', target, {
        kind: 'NetworkPolicy',
        name: policy.metadata.name,
        fact: `lets pods of Deployment ${target.deployment} through and not the canary's`,
        consequence: missing
          .map(({ direction }) =>
            direction === 'ingress'
              ? `the canary could not reach the pods that it protects, and ${target.deployment} can`
              : `the pods that it holds back could not reach the canary, and can reach ${target.deployment}`,
          )
          .join(', and '),
        advice: copyAdvice('NetworkPolicy'),
      }),
    );

/** Those that select by the Service, and not by the pods. */
const FACTS: Partial<Readonly<Record<CopiedKind, string>>> = {
  ServiceMonitor: 'selects Service',
  VMServiceScrape: 'selects Service',
  DestinationRule: 'is for the host of Service',
};

const lackingFinding = (rule: RuleId, kind: CopiedKind, name: string, target: Target, consequence: string): Finding => {
  const verb = FACTS[kind];
  if (verb === undefined) return oneSided(rule, target, kind, name, 'stable', consequence);
  const fact = `${verb} ${target.service ?? ''} and not the canary's`;
  return mismatch(rule, target, { kind, name, fact, consequence, advice: copyAdvice(kind) });
};

/** Objects of a copied kind that cover one arm, and of which no copy is made. */
export const findOneSided = (
  rule: RuleId,
  kind: CopiedKind,
  target: Target,
  cache: ObjectCache,
): readonly Finding[] => {
  const covered = coveredIn(cache, target);
  if (covered === null) return [];
  const objects = listIn(cache, listRef(COPIED[kind], target.namespace));
  const lacking = lackingCopies(kind, objects, covered)
    .filter((object) => !isMade(target, copyRef(kind, object, covered)))
    .map((object) =>
      lackingFinding(
        rule,
        kind,
        object.metadata.name,
        target,
        CONSEQUENCES[kind]?.(object, objects, covered, target) ?? '',
      ),
    );
  if (kind !== 'NetworkPolicy') return lacking;
  const ahead = canaryAlone(objects, covered).map((object) =>
    oneSided(rule, target, kind, object.metadata.name, 'canary', ''),
  );
  return [...lacking, ...ahead, ...peerFindings(target, objects, covered)];
};

const check = (name: string, rule: RuleId, kinds: readonly CopiedKind[], why: string): ClusterRule => ({
  name,
  reads: ({ target }) => kinds.map((kind) => listRef(COPIED[kind], target.namespace)),
  permissions: kinds.map((kind) => listing(COPIED[kind], why)),
  find: ({ target }, cache) => kinds.flatMap((kind) => findOneSided(rule, kind, target, cache)),
});

export const networkPolicies = check(
  'network-policies',
  'network-policy-mismatch',
  ['NetworkPolicy'],
  'tell policies that miss the canary',
);

export const disruptionBudgets = check(
  'disruption-budgets',
  'pdb-misses-canary',
  ['PodDisruptionBudget'],
  'tell budgets that miss the canary',
);

const WARNED: readonly CopiedKind[] = ['PodMonitoring', 'VMServiceScrape', 'VMPodScrape'];

/** Releases that are judged by their router, or by the pods' own pages, have always gone without a copy of these. */
const asWarning = ({ allow: _, ...finding }: Finding): Finding => ({ ...finding, severity: 'warning' });

export const monitors: ClusterRule = {
  ...check('monitors', 'monitor-misses-canary', MONITOR_KINDS, 'tell monitors that miss the canary'),
  reads: ({ target }) =>
    [...MONITOR_KINDS.map((kind) => COPIED[kind]), SERVICE].map((type) => listRef(type, target.namespace)),
  find: (situation, cache) => [
    ...MONITOR_KINDS.flatMap((kind) =>
      findOneSided('monitor-misses-canary', kind, situation.target, cache).map((one) =>
        WARNED.includes(kind) ? asWarning(one) : one,
      ),
    ),
    ...findSecondServiceMonitors(situation, cache),
    ...findLabelsOfStable(situation, cache),
  ],
};
