// Finds previously applied objects that are no longer in the manifests.
import type { Finding, ReportFinding } from '../../../base/findings/finding.ts';
import { type ConfigName, isSameConfig, listConfigNames } from '../../../base/kube/config-names.ts';
import {
  CONFIG_MAP,
  JOB,
  type KubeObject,
  POD,
  REPLICA_SET,
  readLastAppliedConfig,
  SECRET,
  SERVICE,
} from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import { FOLLOWER_KINDS, getWorkloadPodSpec } from '../../../base/kube/workloads.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import { readReleaseRecord } from '../objects/record.ts';
import { hasKeepResourcePolicy, isStatelessKind, withNeededObjects } from '../objects/retention.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { findReasonToKeepObject } from '../tasks/delete.ts';
import { formatDeleteCommands, formatObjectNames } from '../tasks/early-objects.ts';
import type { PlannedObject } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

export interface Deletions {
  readonly deleted: readonly ObjectRef[];
  /** In a rollback, the new objects that stay. */
  readonly keptObjects?: readonly ObjectRef[];
  /** In a Helm upgrade, those of the deleted objects that take data with them, and that `allow` names. */
  readonly allowedDeletions?: readonly ObjectRef[];
  readonly keptConfig?: readonly ConfigName[];
}

/** `prune` always searches these kinds, even if the manifests no longer contain any of them. */
export const PRUNED_KINDS: readonly ResourceKind[] = [
  CONFIG_MAP,
  SECRET,
  SERVICE,
  ...FOLLOWER_KINDS,
  JOB,
  { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' },
];

/**
 * The default allowlist of `kubectl apply --prune` (pkg/util/prune/prune.go), without PersistentVolumeClaims,
 * PersistentVolumes and Namespaces.
 */
const KUBECTL_PRUNABLE_KINDS: readonly Pick<ResourceKind, 'apiVersion' | 'kind'>[] = [
  ...PRUNED_KINDS,
  POD,
  REPLICA_SET,
  { apiVersion: 'v1', kind: 'Endpoints' },
  { apiVersion: 'v1', kind: 'ReplicationController' },
];

export const isObjectPrunable = (live: KubeObject): boolean =>
  readLastAppliedConfig(live) !== null &&
  (live.metadata.ownerReferences ?? []).length === 0 &&
  KUBECTL_PRUNABLE_KINDS.some(({ apiVersion, kind }) => apiVersion === live.apiVersion && kind === live.kind);

/**
 * Lists the ConfigMaps and Secrets that only the previous version's pods read, such as the last output of a Kustomize
 * generator. If the same version is released again, those pods are gone, so the list comes from its record.
 */
export const listConfigForRollback = (
  { stable, namespace }: PlanningContext,
  { digest }: DesiredRelease,
  items: readonly PlannedObject[],
): readonly ConfigName[] => {
  const listConfig = (version: 'live' | 'afterRelease'): readonly ConfigName[] =>
    items
      .filter(({ ref }) => ref.namespace === namespace)
      .flatMap((item) => listConfigNames(getWorkloadPodSpec(item[version])));
  const nextConfig = listConfig('afterRelease');
  const droppedConfig = listConfig('live').filter((config) => !nextConfig.some((other) => isSameConfig(config, other)));
  const record = readReleaseRecord(stable);
  const isSameVersion = record?.digest === digest || items.every(({ request }) => request === null);
  return isSameVersion ? [...droppedConfig, ...(record?.keptConfig ?? [])] : droppedConfig;
};

/**
 * The search also covers kinds that are in the manifests but that kubectl would not prune. Obsolete objects of those
 * kinds are kept, and reported in a warning.
 */
export const listKindsSearchedByPrune = (
  releasedRefs: readonly ObjectRef[],
  namespace: string,
): readonly ResourceKind[] => {
  const namespacedRefs = releasedRefs.filter(
    (ref) => ref.namespace === namespace && ref.kind !== 'PersistentVolumeClaim',
  );
  const kinds = new Map<string, ResourceKind>();
  for (const { apiVersion, kind, plural } of [...PRUNED_KINDS, ...namespacedRefs])
    kinds.set(`${apiVersion}/${kind}`, { apiVersion, kind, plural });
  return [...kinds.values()];
};

/** Finds the objects to prune in the release's namespace. */
export const planPruning = async (
  { wholeRelease, namespace, signal }: PlanningContext,
  releasedRefs: readonly ObjectRef[],
  rollbackConfig: readonly ConfigName[],
  report: ReportFinding,
): Promise<ResultOrFindings<Deletions>> => {
  const { cluster, spec } = wholeRelease;
  const selector = spec?.pruneSelector ?? null;
  if (selector === null) return ok({ deleted: [] });
  const namespacedRefs = releasedRefs.filter((ref) => ref.namespace === namespace);
  const lists = await mapConcurrently(listKindsSearchedByPrune(releasedRefs, namespace), async (type) => ({
    type,
    answer: await cluster.list(createListRef(type, namespace, selector), signal),
  }));

  const errors: Finding[] = [];
  const obsoleteRefs = new Map<KubeObject, ObjectRef>();
  const keptObjects: KubeObject[] = [];
  const keptConfig: ConfigName[] = [];
  const keptByReason = new Map<string, ObjectRef[]>();
  for (const { type, answer } of lists) {
    if (answer.kind === 'missing') continue;
    if (answer.kind !== 'ok') {
      errors.push(toApiErrorFinding(answer, `prune: ${type.plural}`, cluster.server));
      continue;
    }
    for (const live of answer.value) {
      const { name, ownerReferences = [] } = live.metadata;
      const isReleased = namespacedRefs.some((ref) => ref.kind === type.kind && ref.name === name);
      if (isReleased || readLastAppliedConfig(live) === null || ownerReferences.length > 0) continue;
      const ref = createObjectRef(type, namespace, name);
      const config = rollbackConfig.find((candidate) => isSameConfig(candidate, ref));
      if (config !== undefined) {
        keptConfig.push({ kind: config.kind, name });
        continue;
      }
      let reason: string | null = 'kubectl does not prune its kind';
      // A running Job is still planned for pruning, because it may have ended by the time it is deleted.
      if (isObjectPrunable(live))
        reason = type.kind === JOB.kind ? null : await findReasonToKeepObject(wholeRelease, live);
      if (reason === null) {
        obsoleteRefs.set(live, ref);
        continue;
      }
      keptObjects.push(live);
      keptByReason.set(reason, [...(keptByReason.get(reason) ?? []), ref]);
    }
  }
  if (errors.length > 0) return problem(errors);

  const dataObjects = keptObjects.filter((live) => !isStatelessKind(live) || hasKeepResourcePolicy(live));
  const neededObjects = withNeededObjects(dataObjects, [...obsoleteRefs.keys()]);
  const neededRefs = neededObjects.flatMap((live) => obsoleteRefs.get(live) ?? []);
  if (neededRefs.length > 0) keptByReason.set('an object that stays needs that', neededRefs);
  for (const [reason, refs] of keptByReason) {
    const message = `\`prune\` does not delete ${formatObjectNames(refs)}, because ${reason}`;
    const advice = 'If that is not needed after the promotion, run:';
    report('prune-keeps-object', { where: 'prune', message, advice, snippet: formatDeleteCommands(refs) });
  }
  for (const { kind, name } of keptConfig) {
    const message = `${kind} ${name} stays until the next release, because the \`rollback\` command needs it`;
    report('prune-keeps-previous-config', { where: 'prune', message });
  }
  return ok({ deleted: [...obsoleteRefs.values()].filter((ref) => !neededRefs.includes(ref)), keptConfig });
};
