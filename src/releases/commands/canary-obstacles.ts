// Tells the errors that only rule out a canary from those that rule out the release.
import { getFindingAdvice } from '../../base/findings/advice-by-reason.ts';
import type { RuleId } from '../../base/findings/catalog/index.ts';
import { createFinding, type Finding, hasErrors, withMoreAdvice } from '../../base/findings/finding.ts';
import { computePodResources } from '../../base/kube/pod-resources.ts';
import { getPodSpec } from '../../base/kube/pods.ts';
import { getWorkloadPodTemplate } from '../../base/kube/workloads.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { ReasonCode } from '../../base/model/reason.ts';
import type { Spec } from '../../base/model/spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { toCanonicalJson } from '../../base/util/shape.ts';
import type { PlannedCanary } from '../whole-release/plan.ts';

const OBSTACLE_CODES: readonly ReasonCode[] = [
  ...(['service-not-found', 'ambiguous-service', 'route-not-found', 'ambiguous-route'] as const),
  ...(['route-unsupported', 'route-not-accepted', 'stable-not-healthy', 'canary-not-ready', 'autoscaler'] as const),
  ...(['policy-mismatch', 'unsafe-strategy', 'unsafe-labels', 'object-exists'] as const),
];

/** These rules differ from the others with their reason code. */
const IS_OBSTACLE_BY_RULE: Readonly<Partial<Record<RuleId, boolean>>> = {
  'service-port-lost': true,
  'target-port-shared': true,
  'deployments-share-service': true,
  'prerequisite-after-canary': true,
  'monitor-label-selects-stable': true,
  'route-owned-by-controller': true,
  'pair-rollback-template': true,
  'traffic-path-broken': false,
  'stable-terminating': false,
  'pvc-missing': false,
  'route-used-by-other-rollout': false,
};

/** A release without a canary needs no metrics, and a service that is down often has none. */
const METRIC_CODES: readonly ReasonCode[] = ['metrics-unreachable', 'metric-not-found', 'metric-invalid'];

/** The cluster has accepted a rollback's version before, so it refuses the canary's objects and not the version. */
const ROLLBACK_OBSTACLE_CODES: readonly ReasonCode[] = [...OBSTACLE_CODES, 'refused-by-cluster', 'credentials-expire'];

const isCanaryObstacle = ({ severity, rule, code }: Finding, { command }: Spec): boolean => {
  const codes = command === 'rollback' ? ROLLBACK_OBSTACLE_CODES : OBSTACLE_CODES;
  return severity === 'error' && (IS_OBSTACLE_BY_RULE[rule] ?? codes.includes(code));
};

/** True if no error would stop a release with `skip-analysis`. */
export const canSkipErrors = (findings: readonly Finding[], spec: Spec): boolean =>
  !hasErrors(findings.filter((finding) => !isCanaryObstacle(finding, spec) && !METRIC_CODES.includes(finding.code)));

/** Returns the first error that rules out a canary, unless another one rules out the release. */
export const findCanaryObstacle = (findings: readonly Finding[], spec: Spec): Finding | null => {
  if (!canSkipErrors(findings, spec)) return null;
  // This rule is about the promotion. A hotfix stays rejected, because without a canary its crash would take stable down.
  const needsCanary = ({ rule }: Finding): boolean =>
    rule === 'strategy-max-unavailable' && spec.command !== 'rollback' && !endsAtVerdict(spec);
  return findings.find((finding) => isCanaryObstacle(finding, spec) && !needsCanary(finding)) ?? null;
};

/** Without a canary, a rollback could not pause for the approval or the later job that the user has asked for. */
export const mayGoWithoutCanary = ({ command, skipsAnalysis, steps, policy }: Spec): boolean => {
  if (policy.until !== null && policy.until.kind !== 'verdict') return false;
  if (skipsAnalysis) return true;
  return command === 'rollback' && policy.analysis !== 'required' && !steps.some(({ needsApproval }) => needsApproval);
};

/** Returns an error if the cluster had no room for the canary's pods. A rolling update needs far fewer. */
export const findLackOfRoom = (outcome: RunOutcome): Finding | null => {
  if (outcome.kind !== 'finished' || outcome.rollout.phase !== 'rolled-back') return null;
  const { reason, plan } = outcome.rollout;
  if (reason?.shortage === undefined) return null;
  const rule = reason.shortage === 'quota' ? 'quota-exceeded' : 'node-capacity';
  const where = `Deployment ${plan.target.canaryDeployment}`;
  return createFinding(rule, { where, message: reason.text, severity: 'error', code: reason.code });
};

export const isLackOfRoom = ({ rule, severity }: Finding): boolean =>
  severity === 'error' && (rule === 'node-capacity' || rule === 'quota-exceeded');

/** True if the new version itself may be why its pods do not fit, as after `cpu: 500` for `500m`. */
export const needsMoreRoom = ({ stable, stableAfterRelease }: PlannedCanary, error: Finding): boolean => {
  const oldSpec = getPodSpec(getWorkloadPodTemplate(stable));
  const newSpec = getPodSpec(getWorkloadPodTemplate(stableAfterRelease ?? stable));
  const serializePlacement = ({ affinity, nodeSelector }: typeof oldSpec): string =>
    toCanonicalJson([affinity, nodeSelector]);
  const hasGrown = (kind: 'requests' | 'limits'): boolean =>
    [...computePodResources(newSpec)[kind]].some(
      ([name, amount]) => amount > (computePodResources(oldSpec)[kind].get(name) ?? 0),
    );
  // The scheduler ignores limits.
  return (
    hasGrown('requests') ||
    (error.rule === 'quota-exceeded' && hasGrown('limits')) ||
    serializePlacement(oldSpec) !== serializePlacement(newSpec)
  );
};

/** Adds the way out to the first error. */
export const withSkipAnalysisAdvice = (findings: readonly Finding[], { command, policy }: Spec): readonly Finding[] => {
  const error = findings.find(({ severity }) => severity === 'error');
  if (error === undefined) return findings;
  const inputs = policy.until?.kind === 'promotion' ? '`until: verdict` and `skip-analysis`' : '`skip-analysis`';
  const wayOut = `To ${command === 'rollback' ? 'roll back' : 'release'} without a canary, set ${inputs}.`;
  const advised = withMoreAdvice({ ...error, advice: getFindingAdvice(error) }, wayOut);
  return findings.map((finding) => (finding === error ? advised : finding));
};
