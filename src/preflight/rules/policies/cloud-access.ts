// Reports access to cloud resources that stable gets by its labels or its name, and that the canary would lack.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { type Labels, matchesLabelSelector, parseKubeLabelSelector } from '../../../base/kube/selecting.ts';
import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { findVersionDeployment } from '../../../core/workloads/pods.ts';
import { type Coverage, type CoverageTargets, findLabelCoverage } from '../../../core/workloads/policies.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';
import { checkPolicyMismatch, defineResourceKind, getPolicyTargets, reportPolicyMismatch } from './mismatch.ts';

/** https://docs.aws.amazon.com/eks/latest/userguide/sg-pods-example-deployment.html */
const SECURITY_GROUP_POLICY = defineResourceKind(
  'vpcresources.k8s.aws/v1beta1',
  'SecurityGroupPolicy',
  'securitygrouppolicies',
);
const AUTH_PROXY_WORKLOAD = defineResourceKind(
  'cloudsql.cloud.google.com/v1',
  'AuthProxyWorkload',
  'authproxyworkloads',
);

/** A workload must match each field that is set (GoogleCloudPlatform/cloud-sql-proxy-operator, `workloadMatches`). */
interface WorkloadSelector {
  readonly kind?: string;
  readonly name?: string;
  readonly selector?: unknown;
}

const selectsLabels = (selector: unknown, labels: Labels): boolean =>
  matchesLabelSelector(parseKubeLabelSelector(selector ?? {}), labels);

const findAuthProxyCoverage = (
  { cache, target }: CheckContext,
  { pods }: CoverageTargets,
  proxy: KubeObject,
): Coverage => {
  const { kind, name, selector }: WorkloadSelector = asRecord(asRecord(proxy['spec'])['workloadSelector']);
  if (kind === 'Pod' || kind === 'ReplicaSet')
    return findLabelCoverage((labels) => !name && selectsLabels(selector, labels), pods);
  const stable = findVersionDeployment(cache, target, 'stable')?.object;
  if (kind !== 'Deployment' || stable === undefined) return 'neither';
  if (name === target.deployment) return 'stable';
  if (name) return name === target.canaryDeployment ? 'canary' : 'neither';
  const existingCanary = findVersionDeployment(cache, target, 'canary')?.object;
  return findLabelCoverage((labels) => selectsLabels(selector, labels), {
    stable: stable.metadata.labels ?? {},
    canary: existingCanary?.metadata.labels ?? buildLabelsForCanaryObject(stable),
  });
};

export const cloudAccessCheck = defineRule({
  name: 'cloud-access',
  lists: [SECURITY_GROUP_POLICY, AUTH_PROXY_WORKLOAD].map((kind) => ({
    kind,
    why: 'detect access to cloud resources that the canary would lack',
  })),
  check: (context, report, securityGroupPolicies, authProxies) => {
    const { cache, target } = context;
    const targets = getPolicyTargets(cache, target);
    if (targets === null) return;
    const policies = (securityGroupPolicies ?? []).map((object) => ({
      object,
      coverage: findLabelCoverage(
        (labels) => selectsLabels(asRecord(object['spec'])['podSelector'], labels),
        targets.pods,
      ),
    }));
    const consequence = 'the canary would lack its security groups, and may not reach a database';
    checkPolicyMismatch(report, 'cloud-access-mismatch', target, SECURITY_GROUP_POLICY.kind, policies, consequence);

    const proxies = Map.groupBy(authProxies ?? [], (proxy) => findAuthProxyCoverage(context, targets, proxy));
    if (proxies.has('canary')) return;
    for (const { metadata } of proxies.get('stable') ?? [])
      reportPolicyMismatch(report, 'cloud-access-mismatch', target, {
        kind: AUTH_PROXY_WORKLOAD.kind,
        name: metadata.name,
        difference: `selects ${target.deployment} but not ${target.canaryDeployment}`,
        consequence: 'the canary would have no Cloud SQL Auth Proxy, and could not reach the database',
        advice: `Add a second AuthProxyWorkload for Deployment ${target.canaryDeployment}.`,
      });
  },
});
