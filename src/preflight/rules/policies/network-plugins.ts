// Detects Cilium and Calico network policies that cover only one version.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import { asRecord, asString } from '../../../base/util/shape.ts';
import { type CoverageTargets, findLabelCoverage, getCiliumPolicyCoverage } from '../../../core/workloads/policies.ts';
import { type CheckContext, defineRule, getListedObjects } from '../define-rule.ts';
import { parseCalicoSelector } from './calico-selector.ts';
import { checkPolicyMismatch, describeMismatch, getPolicyTargets, reportPolicyMismatch } from './mismatch.ts';

const NETWORK_ACCESS_CONSEQUENCE = 'the canary would have different network access than stable';

const CALICO_POLICY_KINDS: readonly ResourceKind[] = [
  { apiVersion: 'projectcalico.org/v3', kind: 'NetworkPolicy', plural: 'networkpolicies' },
  { apiVersion: 'crd.projectcalico.org/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' },
];
/**
 * The name of Calico's policy kind in `allow` and in findings, because Kubernetes also has a kind named NetworkPolicy.
 */
const CALICO_POLICY_NAME = 'CalicoNetworkPolicy';

const checkCiliumPolicies = (context: CheckContext, report: ReportFinding, { pods }: CoverageTargets): void => {
  const type = COPIED_RESOURCE_KINDS.CiliumNetworkPolicy;
  const policies = getListedObjects(context, type).map((object) => ({
    object,
    coverage: getCiliumPolicyCoverage(object, pods),
  }));
  checkPolicyMismatch(
    report,
    'network-policy-mismatch',
    context.target,
    type.kind,
    policies,
    NETWORK_ACCESS_CONSEQUENCE,
  );
};

const checkCalicoPolicies = (context: CheckContext, report: ReportFinding, { pods }: CoverageTargets): void => {
  const { target } = context;
  const listedPolicies = CALICO_POLICY_KINDS.flatMap((type) => getListedObjects(context, type));
  const policiesByName = new Map(listedPolicies.map((policy) => [policy.metadata.name, policy]));
  // Calico adds these labels to every pod, and selectors can match them. They are the same for both versions.
  const implicitLabels = { 'projectcalico.org/namespace': target.namespace, 'projectcalico.org/orchestrator': 'k8s' };
  for (const [name, policy] of policiesByName) {
    const selectsLabels = parseCalicoSelector(asString(asRecord(policy['spec'])['selector']) ?? '');
    if (selectsLabels === null) {
      report('calico-selector-unknown', {
        where: `${CALICO_POLICY_NAME} ${target.namespace}/${name}`,
        message: `Could not parse the selector of Calico NetworkPolicy ${target.namespace}/${name}, so it is unknown whether the policy covers the canary.`,
      });
      continue;
    }
    const coverage = findLabelCoverage((labels) => selectsLabels({ ...labels, ...implicitLabels }), pods);
    if (coverage === 'both' || coverage === 'neither') continue;
    const mismatch = describeMismatch(target, CALICO_POLICY_NAME, name, coverage, NETWORK_ACCESS_CONSEQUENCE);
    reportPolicyMismatch(report, 'network-policy-mismatch', target, mismatch);
  }
};

const NETWORK_PLUGIN_KINDS = [COPIED_RESOURCE_KINDS.CiliumNetworkPolicy, ...CALICO_POLICY_KINDS];

export const networkPluginsCheck = defineRule({
  name: 'network-plugins',
  lists: NETWORK_PLUGIN_KINDS.map((kind) => ({
    kind,
    why: 'detect Cilium and Calico policies that do not cover the canary',
  })),
  check: (context, report) => {
    const coverageTargets = getPolicyTargets(context.cache, context.target);
    if (coverageTargets === null) return;
    checkCiliumPolicies(context, report, coverageTargets);
    checkCalicoPolicies(context, report, coverageTargets);
  },
});
