// Detects Istio and Linkerd policies that cover only one version, and runs the checks for each service mesh.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import { type LabelSelector, matchesLabelSelector, parseKubeLabelSelector } from '../../../base/kube/selecting.ts';
import { asRecord, isRecord } from '../../../base/util/shape.ts';
import { type Coverage, findLabelCoverage, getPolicySelectorLabels } from '../../../core/workloads/policies.ts';
import { type CheckContext, defineRule, getListedObjects } from '../define-rule.ts';
import { CONSUL_LISTS, checkConsulConfigEntries } from './consul-config.ts';
import { checkDestinationRules } from './destination-rules.ts';
import { checkKumaPolicies, KUMA_LISTS } from './kuma.ts';
import { checkPolicyMismatch, defineResourceKind, getPolicyTargets, type PolicyKind } from './mismatch.ts';
import { checkStableOnlyServicePolicies } from './services.ts';
import {
  checkLinkerdOverrideMiddlewares,
  checkLinkerdServiceProfiles,
  checkMeshHonoursRouteWeights,
  LINKERD_LISTS,
} from './unapplied-routes.ts';

interface MeshPolicyKind extends PolicyKind {
  /** Returns the policy's pod selector, or null if the policy applies to the whole namespace or to a Service. */
  readonly readSelector: (object: KubeObject) => LabelSelector | null;
}

const defineIstioKind = (group: string, kind: string, plural: string): ResourceKind =>
  defineResourceKind(`${group}.istio.io/v1`, kind, plural);

/** Istio policies select pods by labels only, without match expressions. */
const getIstioWorkloadSelector = (policy: KubeObject): LabelSelector | null => {
  const matchLabels = getPolicySelectorLabels(policy);
  return matchLabels === null ? null : { matchLabels, matchExpressions: [] };
};

/** A Linkerd Server selects its pods with `podSelector`: https://linkerd.io/2/reference/authorization-policy/#server */
const getLinkerdServerSelector = (object: KubeObject): LabelSelector | null => {
  const { podSelector } = asRecord(object['spec']);
  return isRecord(podSelector) ? parseKubeLabelSelector(podSelector) : null;
};

const MESH_POLICY_KINDS: readonly MeshPolicyKind[] = [
  {
    type: defineIstioKind('security', 'AuthorizationPolicy', 'authorizationpolicies'),
    readSelector: getIstioWorkloadSelector,
    consequence: 'the canary would have different authorization rules than stable',
  },
  {
    type: defineIstioKind('security', 'PeerAuthentication', 'peerauthentications'),
    readSelector: getIstioWorkloadSelector,
    consequence: 'the canary would have a different mTLS mode than stable, and could reject its clients',
  },
  {
    type: defineIstioKind('security', 'RequestAuthentication', 'requestauthentications'),
    readSelector: getIstioWorkloadSelector,
    consequence: 'the canary would not validate request tokens the way stable does',
  },
  {
    type: defineIstioKind('networking', 'Sidecar', 'sidecars'),
    readSelector: getIstioWorkloadSelector,
    consequence: "the canary's proxies would see different Services and ports than stable's",
  },
  {
    type: {
      ...defineIstioKind('networking', 'EnvoyFilter', 'envoyfilters'),
      apiVersion: 'networking.istio.io/v1alpha3',
    },
    readSelector: getIstioWorkloadSelector,
    consequence: "the canary's proxies would be configured differently from stable's",
  },
  {
    type: { apiVersion: 'policy.linkerd.io/v1beta3', kind: 'Server', plural: 'servers' },
    readSelector: getLinkerdServerSelector,
    consequence: 'the canary would have different authorization rules than stable',
  },
];

const MESH_POLICY_PURPOSE = 'detect mesh policies that do not cover the canary';

const checkMeshPolicyCoverage = (
  context: CheckContext,
  report: ReportFinding,
  { type, readSelector, consequence }: MeshPolicyKind,
): void => {
  const { cache, target } = context;
  const coverageTargets = getPolicyTargets(cache, target);
  if (coverageTargets === null) return;
  const getCoverage = (policy: KubeObject): Coverage => {
    const podSelector = readSelector(policy);
    if (podSelector === null) return 'neither';
    return findLabelCoverage((podLabels) => matchesLabelSelector(podSelector, podLabels), coverageTargets.pods);
  };
  const policies = getListedObjects(context, type).map((object) => ({ object, coverage: getCoverage(object) }));
  checkPolicyMismatch(report, 'mesh-policy-mismatch', target, type.kind, policies, consequence);
  checkStableOnlyServicePolicies(context, report, { type, consequence });
};

export const meshPoliciesCheck = defineRule({
  name: 'mesh-policies',
  lists: [
    { kind: COPIED_RESOURCE_KINDS.DestinationRule, why: MESH_POLICY_PURPOSE },
    ...MESH_POLICY_KINDS.map(({ type }) => ({ kind: type, why: MESH_POLICY_PURPOSE })),
    ...LINKERD_LISTS,
    ...KUMA_LISTS,
    ...CONSUL_LISTS,
  ],
  check: (context, report) => {
    checkDestinationRules(context, report);
    for (const policyKind of MESH_POLICY_KINDS) checkMeshPolicyCoverage(context, report, policyKind);
    checkLinkerdServiceProfiles(context, report);
    checkMeshHonoursRouteWeights(context, report);
    checkLinkerdOverrideMiddlewares(context, report);
    checkKumaPolicies(context, report);
    checkConsulConfigEntries(context, report);
  },
});
