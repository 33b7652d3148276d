// Plans a rollback or a hotfix for which no canary can be placed. Stable is then updated with its own strategy.

import { readObjects } from '../../base/calls/read-objects.ts';
import { applyAllowInput, isListedInAllowInput } from '../../base/findings/allow.ts';
import { createFinding, type Finding, reportTo } from '../../base/findings/finding.ts';
import { hasReadyReplicas, isUpdateUnfinished, parseDeployment } from '../../base/kube/deployment.ts';
import { recordFieldOwners } from '../../base/kube/field-owners.ts';
import { parseLastReleaseAnnotation } from '../../base/kube/last-release.ts';
import { DEPLOYMENT, type KubeObject, REPLICA_SET } from '../../base/kube/objects.ts';
import { findManagingTool } from '../../base/kube/owner.ts';
import { areTemplatesSameVersion, readReplicaSetTemplate } from '../../base/kube/pod-template.ts';
import { createListRef, createObjectRef, formatObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { getWorkloadPodTemplate, listWorkloadImages } from '../../base/kube/workloads.ts';
import { listNamedDeployments } from '../../base/model/group.ts';
import type { Spec } from '../../base/model/spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { isRollbackPlan, type PlannedWholeRelease } from '../../base/model/whole-release.ts';
import { findPreviousReplicaSet, findReleasedStable } from '../../core/workloads/new-version.ts';
import type { PreflightResult } from '../../preflight/preflight.ts';
import { buildWorkloadRequest, resolvePodTemplateByDryRun } from '../../preflight/target/workload-request.ts';
import {
  type PlannedCanary,
  type PlannedObject,
  type PlanningContext,
  planTrafficCheck,
  toPlanWithoutCanary,
  toRolloutSpec,
  type WholeReleasePlan,
} from '../whole-release/plan.ts';
import {
  canSkipErrors,
  findCanaryObstacle,
  isLackOfRoom,
  mayGoWithoutCanary,
  needsMoreRoom,
  withSkipAnalysisAdvice,
} from './canary-obstacles.ts';
import type { DirectReleasePlan, ReleaseInput } from './release-input.ts';

/** Returns stable with the version from `image`, `manifest` or its previous ReplicaSet, or null if there is none. */
const planStableUpdate = async (input: ReleaseInput, namespace: string): Promise<PlannedObject | null> => {
  const { cluster, workload, cancelSignal: signal } = input;
  const configured = buildWorkloadRequest({ ...input, namespace });
  const read = await readObjects(cluster, workload.discoveryReads(configured), signal);
  if (read.kind !== 'read') return null;
  const { request } = await resolvePodTemplateByDryRun({ cluster, workload, signal }, configured, read.cache);
  const ref = createObjectRef(DEPLOYMENT, namespace, request.deployment);
  const live = read.cache.get(ref);
  const afterRelease = findReleasedStable(read.cache, request);
  return live && afterRelease && { ref, live, desired: afterRelease, afterRelease, request: null };
};

const planPodTemplateOnly = async (
  input: ReleaseInput,
  namespace: string,
  item: PlannedObject | null,
): Promise<WholeReleasePlan | null> => {
  const { spec, files, rolloutId } = input;
  if (item?.live == null) return null;
  const { ref, live, afterRelease } = item;
  const plan: PlannedWholeRelease = {
    via: 'followers',
    digest: rolloutId,
    changes: [{ ref, action: 'update', when: 'canary' }],
    migrations: [],
    configCopies: [],
    fieldOwners: recordFieldOwners([item]),
    ...(spec.command === 'rollback' && { undoneDigest: rolloutId }),
  };
  const canaries = [{ ref, stable: live, stableAfterRelease: afterRelease, restartsStable: false }];
  const release = { plan, items: [item], hooks: [], canaries };
  const findings: Finding[] = [];
  const traffic = await planTrafficCheck({ wholeRelease: files, spec, namespace }, release, reportTo(findings));
  if (!traffic.ok) return null;
  return {
    ...release,
    plan: { ...plan, ...traffic.value },
    namedDeployments: [{ ref, live, plannedObject: item }],
    hasChanges: true,
    warnings: applyAllowInput(findings, spec.clusterOptions.allow),
    permissions: [...input.workload.permissions],
  };
};

/** With `followers`, stable is not among the release's objects, because a canary would have promoted its images. */
const withStableImages = async (
  input: ReleaseInput,
  { planning, release }: RejectedRelease,
): Promise<WholeReleasePlan | null> => {
  const canary = release.canaries.find(({ stableAfterRelease }) => stableAfterRelease === null);
  if (canary === undefined) return release;
  const spec = toRolloutSpec(planning, release, canary);
  const item = spec && (await planStableUpdate({ ...input, spec }, planning.namespace));
  if (item === null) return null;
  const images = listWorkloadImages(item.afterRelease);
  const changes = release.plan.changes.map((change) => (change.ref === canary.ref ? { ...change, images } : change));
  return {
    ...release,
    plan: { ...release.plan, changes, fieldOwners: { ...release.plan.fieldOwners, ...recordFieldOwners([item]) } },
    canaries: [{ ...canary, stableAfterRelease: item.afterRelease }],
    namedDeployments: [{ ref: item.ref, live: item.live, plannedObject: item }],
  };
};

/** A GitOps tool would revert the update. */
const canUpdateStable = ({ stable }: PlannedCanary, { clusterOptions: { allow } }: Spec): boolean => {
  const tool = findManagingTool(stable, [['f:spec', 'f:template']])?.tool ?? 'helm';
  const allowsDrift = ['drift', 'gitops-owns-stable'].some((entry) => isListedInAllowInput(entry, allow));
  return tool === 'helm' || allowsDrift;
};

/** True for the revert of a stuck update, and for an unchanged stable with 0 replicas. */
const bringsNoNewVersion = async (
  input: ReleaseInput,
  namespace: string,
  release: WholeReleasePlan,
): Promise<boolean> => {
  const replicaSets = await input.cluster.list(createListRef(REPLICA_SET, namespace), input.cancelSignal);
  if (replicaSets.kind !== 'ok' || release.plan.configCopies.length > 0) return false;
  return release.canaries.every(({ stable, stableAfterRelease }) => {
    const previous = findPreviousReplicaSet(stable, replicaSets.value);
    const { replicas, template } = parseDeployment(stable);
    const released = getWorkloadPodTemplate(stableAfterRelease);
    if (replicas === 0) return areTemplatesSameVersion(template, released);
    return (
      previous !== null &&
      (hasReadyReplicas(previous) || isUpdateUnfinished(stable)) &&
      areTemplatesSameVersion(readReplicaSetTemplate(previous), released)
    );
  });
};

export const RESUME_ROLLBACK_ADVICE = 'To resume it and complete the rollback, set `skip-analysis`.';

/** Lists the named Deployments that were paused before a rollback had replaced their pods. */
export const listPausedRollbacks = ({ plan, namedDeployments }: WholeReleasePlan): readonly ObjectRef[] =>
  namedDeployments
    .filter(({ live }) => isRollbackPlan(plan) && live && parseDeployment(live).paused && isUpdateUnfinished(live))
    .map(({ ref }) => ref);

type WayOut = DirectReleasePlan | Extract<PreflightResult, { readonly kind: 'rejected' }>;

/** Plans to complete a rollback that was killed or has halted. A new one would return to the version that it replaced. */
export const planOpenRollback = async (input: ReleaseInput, live: KubeObject | null): Promise<WayOut | null> => {
  if (input.spec.command !== 'rollback' || !live || !parseLastReleaseAnnotation(live).openRollback) return null;
  const { name, namespace = '' } = live.metadata;
  const ref = createObjectRef(DEPLOYMENT, namespace, name);
  const where = formatObjectRef(ref);
  if (parseDeployment(live).paused && !input.spec.skipsAnalysis) {
    return {
      kind: 'rejected',
      findings: [
        createFinding('stable-paused', { where, message: `${where} is paused.`, advice: RESUME_ROLLBACK_ADVICE }),
      ],
    };
  }
  const release = await planPodTemplateOnly(input, namespace, {
    ref,
    live,
    desired: live,
    afterRelease: live,
    request: null,
  });
  if (release === null) return null;
  const message = 'An earlier rollback has already updated stable, and this run completes it.';
  return {
    kind: 'direct',
    planned: { ...release, plan: toPlanWithoutCanary(release.plan, [name], release.canaries) },
    obstacle: createFinding('stable-rolling-out', { where, message }),
    podTemplate: getWorkloadPodTemplate(live),
  };
};

/** A whole release that was planned, and then rejected by a check. */
export interface RejectedRelease {
  readonly planning: PlanningContext;
  readonly release: WholeReleasePlan;
}

/** Turns a rejection into a release without a canary if the user wants that, and otherwise names that way out. */
export const planWayOut = async (
  input: ReleaseInput,
  namespace: string,
  findings: readonly Finding[],
  rejected?: RejectedRelease,
): Promise<WayOut> => {
  const { spec } = input;
  const rejection = { kind: 'rejected', findings } as const;
  const rejectionWithAdvice = { ...rejection, findings: withSkipAnalysisAdvice(findings, spec) };
  const obstacle = spec.workloadAdapter === undefined ? findCanaryObstacle(findings, spec) : null;
  if (obstacle === null)
    return spec.command === 'rollback' && !spec.skipsAnalysis && canSkipErrors(findings, spec)
      ? rejectionWithAdvice
      : rejection;

  const release = await (rejected === undefined
    ? planPodTemplateOnly(input, namespace, await planStableUpdate(input, namespace))
    : withStableImages(input, rejected));
  if (release === null || release.canaries.length === 0) return rejection;
  const { canaries } = release;
  if (
    spec.command !== 'rollback' &&
    findings.filter(isLackOfRoom).some((error) => canaries.some((canary) => needsMoreRoom(canary, error)))
  )
    return rejection;
  const isDeployedByUser = endsAtVerdict(spec) || spec.policy.until?.kind === 'promotion';
  if (!isDeployedByUser && !canaries.every((canary) => canUpdateStable(canary, spec))) return rejection;
  if (!canSkipErrors(release.warnings, spec)) return rejection;
  const isRevert = endsAtVerdict(spec) && (await bringsNoNewVersion(input, namespace, release));
  if (!isRevert && !mayGoWithoutCanary(spec)) return rejectionWithAdvice;
  // A pause is somebody's decision, and an ambiguous route or Service needs only an input for a canary to run.
  const isAvoidable =
    obstacle.code.startsWith('ambiguous-') || canaries.some(({ stable }) => parseDeployment(stable).paused);
  if (!isRevert && !spec.skipsAnalysis && isAvoidable) return rejectionWithAdvice;

  const planned = {
    ...release,
    plan: toPlanWithoutCanary(release.plan, listNamedDeployments(spec), canaries),
    warnings: release.warnings.filter(({ severity }) => severity !== 'error'),
  };
  return {
    kind: 'direct',
    planned,
    ...(!isRevert && { obstacle }),
    ...(rejected === undefined && { podTemplate: getWorkloadPodTemplate(canaries[0]?.stableAfterRelease ?? null) }),
  };
};
