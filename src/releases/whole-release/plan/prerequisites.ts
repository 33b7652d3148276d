// Finds the changes to permissions and policies that a canary may need, and reports those that cannot be made early.

import type { FindingDetails, ReportFinding } from '../../../base/findings/finding.ts';
import { isSameConfig } from '../../../base/kube/config-names.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import { getApiGroup, type KubeObject, POD } from '../../../base/kube/objects.ts';
import { listRequiredConfigReferences } from '../../../base/kube/references.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import { getWorkloadPodTemplate, isRollingWorkloadKind, workloadReadsConfig } from '../../../base/kube/workloads.ts';
import type { ObjectChange } from '../../../base/model/whole-release.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { getNetworkPolicyDirections, networkPolicySelectsPods } from '../../../core/workloads/policies.ts';
import {
  findGeneratedSecretName,
  hasSamePodSelector,
  hasUnlistedSecretKeys,
  listGeneratedSecretKeys,
  withAdditions,
} from '../objects/additions.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import type { PlannedObject } from './compare.ts';
import { type DesiredRelease, listLiveObjects, type PlanningContext } from './planning.ts';
import type { WholeReleasePlan } from './release-plan.ts';

const isNetworkPolicy = ({ ref }: PlannedObject): boolean =>
  ref.kind === 'NetworkPolicy' && getApiGroup(ref) === 'networking.k8s.io';

/**
 * Lists the new NetworkPolicies that can only allow more. The first policy that selects a pod in one direction blocks
 * everything else: https://kubernetes.io/docs/concepts/services-networking/network-policies/
 */
export const findPermissiveNewPolicies = async (
  planning: PlanningContext,
  { isLeftOver }: Pick<DesiredRelease, 'isLeftOver'>,
  items: readonly PlannedObject[],
): Promise<ResultOrFindings<readonly PlannedObject[]>> => {
  const isNew = ({ live }: PlannedObject): boolean => live === null || isLeftOver?.(live) === true;
  const candidates = items.filter(
    (item) => isNetworkPolicy(item) && isNew(item) && item.ref.namespace === planning.namespace,
  );
  if (candidates.length === 0) return ok([]);
  const [pods, policies] = await Promise.all([
    listLiveObjects(planning, POD),
    listLiveObjects(planning, COPIED_RESOURCE_KINDS.NetworkPolicy),
  ]);
  if (!pods.ok) return pods;
  if (!policies.ok) return policies;
  // The templates stand for pods that are not running at the moment, such as those of a CronJob.
  const templates = [...planning.deployments, ...items.map(({ live }) => live)].map(getWorkloadPodTemplate);
  const podLabels = [...pods.value, ...templates.filter((template) => 'spec' in template)].map(({ metadata }) =>
    asStringMap(asRecord(metadata)['labels']),
  );
  const isolatesPod = (policy: KubeObject, labels: Readonly<Record<string, string>>): boolean => {
    const isolated = policies.value
      .filter((live) => networkPolicySelectsPods(live, labels))
      .flatMap(getNetworkPolicyDirections);
    return (
      networkPolicySelectsPods(policy, labels) &&
      getNetworkPolicyDirections(policy).some((direction) => !isolated.includes(direction))
    );
  };
  return ok(candidates.filter(({ afterRelease }) => !podLabels.some((labels) => isolatesPod(afterRelease, labels))));
};

const isAppliedEarly = ({ ref }: PlannedObject, changes: readonly ObjectChange[]): boolean =>
  changes.some((change) => change.ref === ref && change.when === 'before');

export const listExtensions = (
  items: readonly PlannedObject[],
  changes: readonly ObjectChange[],
): readonly ObjectRef[] =>
  items
    .filter((item) => item.request !== null && !isAppliedEarly(item, changes))
    .filter(
      ({ live, afterRelease }) =>
        live !== null && toCanonicalJson(withAdditions(live, afterRelease)) !== toCanonicalJson(live),
    )
    .map(({ ref }) => ref);

const checkLatePolicy = (item: PlannedObject, changes: readonly ObjectChange[], report: ReportFinding): void => {
  const { ref, live, afterRelease } = item;
  if (
    !isNetworkPolicy(item) ||
    isAppliedEarly(item, changes) ||
    (live !== null && hasSamePodSelector(live, afterRelease))
  )
    return;
  const where = `NetworkPolicy ${ref.name}`;
  const message = `${where} could block running pods, so it is applied only at promotion. The canary runs without it`;
  report('policy-after-canary', { where, message, advice: 'If the new version needs it, release the policy first' });
};

/** Lists the keys of a ConfigMap or Secret without which a workload's pods do not start. */
const listRequiredConfigKeys = (workload: KubeObject, config: Pick<ObjectRef, 'kind' | 'name'>): readonly string[] =>
  listRequiredConfigReferences(getWorkloadPodTemplate(workload)).find((reference) => isSameConfig(reference, config))
    ?.requiredKeys ?? [];

const aboutLatePrerequisite = ({ kind, metadata }: KubeObject, need: string, source: ObjectRef): FindingDetails => ({
  where: `${source.kind} ${source.name}`,
  message: `${kind} ${metadata.name} needs ${need} to start, but ${source.kind} ${source.name} cannot change before the promotion`,
  advice: `Use two releases. First add ${need}, and keep what stable uses. Then release ${metadata.name}`,
});

/** Reports the workloads that need a generated Secret, or one of its keys, which only the promotion would add. */
const checkLateGeneratedSecret = (
  { ref, live, afterRelease }: Pick<PlannedObject, 'ref' | 'live' | 'afterRelease'>,
  workloads: readonly KubeObject[],
  report: ReportFinding,
): void => {
  const name = findGeneratedSecretName(afterRelease);
  if (live === null || name === null) return;
  const secret = { kind: 'Secret', name };
  const readers = workloads.filter((workload) => workloadReadsConfig(workload, secret));
  if (name !== findGeneratedSecretName(live)) {
    for (const reader of readers)
      report('prerequisite-after-canary', aboutLatePrerequisite(reader, `Secret ${name}`, ref));
    return;
  }

  const earlyKeys = listGeneratedSecretKeys(withAdditions(live, afterRelease));
  const lateKeys = listGeneratedSecretKeys(afterRelease).filter((key) => !earlyKeys.includes(key));
  const severity = hasUnlistedSecretKeys(live) ? 'warning' : 'error';
  for (const reader of readers) {
    const keys = listRequiredConfigKeys(reader, secret).filter((key) => lateKeys.includes(key));
    if (keys.length === 0) continue;
    const details = aboutLatePrerequisite(reader, `the key ${keys.join(', ')}`, ref);
    report('prerequisite-after-canary', { ...details, severity });
  }
};

export const checkLatePrerequisites = (
  { items, plan, canaries }: Omit<WholeReleasePlan, 'warnings'>,
  report: ReportFinding,
): void => {
  if (canaries.length === 0) return;
  const backends = items
    .filter((item) => isRollingWorkloadKind(item.ref) && isAppliedEarly(item, plan.changes))
    .map(({ afterRelease }) => afterRelease);
  const workloads = [...backends, ...canaries.flatMap(({ stableAfterRelease }) => stableAfterRelease ?? [])];
  for (const item of items) checkLatePolicy(item, plan.changes, report);
  for (const item of items) {
    const { ref, live, request } = item;
    if (live === null || request === null || isAppliedEarly(item, plan.changes)) continue;
    checkLateGeneratedSecret(item, workloads, report);
    for (const backend of backends.filter((workload) => workloadReadsConfig(workload, ref))) {
      const keys = listRequiredConfigKeys(backend, ref).filter((key) => !(key in asRecord(live['data'])));
      if (keys.length > 0)
        report('prerequisite-after-canary', aboutLatePrerequisite(backend, `the key ${keys.join(', ')}`, ref));
    }
  }
};
