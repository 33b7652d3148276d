// Reports policies of stable that do not cover the canary and are not copied for it.

import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { CopiedKind } from '../../../base/model/spec.ts';
import type { Target } from '../../../base/model/target.ts';
import {
  buildPeerPolicyRef,
  buildPolicyCopyRef,
  type CoverageTargets,
  getNetworkPolicyDirections,
  listCanaryOnlyNetworkPolicies,
  listPoliciesMissingCanaryPeer,
  listPoliciesToCopy,
  networkPolicySelectsPods,
} from '../../../core/workloads/policies.ts';
import { type CheckContext, defineRule, getListedObjects } from '../define-rule.ts';
import {
  describeMismatch,
  formatCopyPermissionAdvice,
  getPolicyTargets,
  isObjectCreatedForCanary,
  type PolicyMismatch,
  reportPolicyMismatch,
} from './mismatch.ts';

type ConsequenceDescriber = (
  policy: KubeObject,
  policies: readonly KubeObject[],
  coverage: CoverageTargets,
  target: Target,
) => string;

/**
 * Describes the effect of a NetworkPolicy that selects stable's pods but not the canary's, separately for ingress and
 * egress. The canary is unrestricted if no other policy selects it. Otherwise it is limited to what the other policies
 * allow.
 */
const describeNetworkPolicyGap: ConsequenceDescriber = (policy, policies, { pods }, { deployment }) => {
  const canaryPolicies = policies.filter((other) => other !== policy && networkPolicySelectsPods(other, pods.canary));
  const texts = getNetworkPolicyDirections(policy).map((direction) => {
    const isCanaryIsolated = canaryPolicies.some((other) => getNetworkPolicyDirections(other).includes(direction));
    if (direction === 'ingress')
      return isCanaryIsolated
        ? `clients that can reach ${deployment} could not reach the canary`
        : 'ingress to the canary would be unrestricted';
    return isCanaryIsolated
      ? `the canary could not reach the destinations that ${deployment} can`
      : 'egress from the canary would be unrestricted';
  });
  return texts.join(', and ') || 'the two versions would run under different policies';
};

const describeUnscrapedCanary: ConsequenceDescriber = () =>
  'the canary would not be scraped, so its metrics could not be analysed';

/**
 * Describes the consequence if an object of each kind misses the canary. Other kinds are handled in mesh.ts and
 * services.ts.
 */
const CONSEQUENCE_BY_KIND: Partial<Readonly<Record<CopiedKind, ConsequenceDescriber>>> = {
  NetworkPolicy: describeNetworkPolicyGap,
  PodDisruptionBudget: () => 'a node drain could evict all canary pods at once',
  ServiceMonitor: describeUnscrapedCanary,
  PodMonitor: describeUnscrapedCanary,
  PodMonitoring: describeUnscrapedCanary,
  VMServiceScrape: describeUnscrapedCanary,
  VMPodScrape: describeUnscrapedCanary,
  DestinationRule: () =>
    'connections to the canary would use different TLS, load balancing and outlier detection settings',
};

const checkNetworkPolicyPeers = (
  { target }: CheckContext,
  report: ReportFinding,
  policies: readonly KubeObject[],
  coverage: CoverageTargets,
): void => {
  for (const { policy, missing } of listPoliciesMissingCanaryPeer(policies, coverage)) {
    if (isObjectCreatedForCanary(target, buildPeerPolicyRef(policy, target.namespace))) continue;
    const consequences = missing.map(({ direction }) =>
      direction === 'ingress'
        ? `the canary could not reach the pods that the policy protects, while ${target.deployment} can`
        : `the pods that the policy restricts could reach ${target.deployment} but not the canary`,
    );
    reportPolicyMismatch(report, 'network-policy-peer-mismatch', target, {
      kind: 'NetworkPolicy',
      name: policy.metadata.name,
      difference: `allows the pods of Deployment ${target.deployment} but not the canary's`,
      consequence: consequences.join(', and '),
      advice: formatCopyPermissionAdvice('NetworkPolicy'),
    });
  }
};

/** The message wording for kinds that select a Service rather than pods. */
const SERVICE_SELECTION_PHRASES: Partial<Readonly<Record<CopiedKind, string>>> = {
  ServiceMonitor: 'selects Service',
  VMServiceScrape: 'selects Service',
  DestinationRule: 'applies to the host of Service',
};

const describeUncopied = (target: Target, kind: CopiedKind, name: string, consequence: string): PolicyMismatch => {
  const verb = SERVICE_SELECTION_PHRASES[kind];
  if (verb === undefined) return describeMismatch(target, kind, name, 'stable', consequence);
  const difference = `${verb} ${target.service ?? ''} but not the canary's`;
  return { kind, name, difference, consequence, advice: formatCopyPermissionAdvice(kind) };
};

/**
 * Reports policies of this kind, such as NetworkPolicies, that cover only one version. A policy that the rollout copies
 * for the canary is not reported.
 */
export const checkPoliciesCoverBothVersions = (
  context: CheckContext,
  report: ReportFinding,
  rule: RuleId,
  kind: CopiedKind,
): void => {
  const { cache, target } = context;
  const coverage = getPolicyTargets(cache, target);
  if (coverage === null) return;
  const policies = getListedObjects(context, COPIED_RESOURCE_KINDS[kind]);
  for (const policy of listPoliciesToCopy(kind, policies, coverage)) {
    if (isObjectCreatedForCanary(target, buildPolicyCopyRef(kind, policy, coverage))) continue;
    const consequence = CONSEQUENCE_BY_KIND[kind]?.(policy, policies, coverage, target) ?? '';
    reportPolicyMismatch(report, rule, target, describeUncopied(target, kind, policy.metadata.name, consequence));
  }
  if (kind !== 'NetworkPolicy') return;
  for (const { metadata } of listCanaryOnlyNetworkPolicies(policies, coverage))
    reportPolicyMismatch(report, rule, target, describeMismatch(target, kind, metadata.name, 'canary', ''));
  checkNetworkPolicyPeers(context, report, policies, coverage);
};

export const networkPoliciesCheck = defineRule({
  name: 'network-policies',
  lists: [{ kind: COPIED_RESOURCE_KINDS.NetworkPolicy, why: 'detect NetworkPolicies that do not cover the canary' }],
  check: (context, report) =>
    checkPoliciesCoverBothVersions(context, report, 'network-policy-mismatch', 'NetworkPolicy'),
});

export const disruptionBudgetsCheck = defineRule({
  name: 'disruption-budgets',
  lists: [
    {
      kind: COPIED_RESOURCE_KINDS.PodDisruptionBudget,
      why: 'detect PodDisruptionBudgets that do not cover the canary',
    },
  ],
  check: (context, report) =>
    checkPoliciesCoverBothVersions(context, report, 'pdb-misses-canary', 'PodDisruptionBudget'),
});
