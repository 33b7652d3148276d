// Predicts what Helm, Argo CD or Flux will make of rendered manifests, for `apply` with `until: verdict`.

import { getObjectAnnotation, type KubeObject, readLastAppliedConfig } from '../../../base/kube/objects.ts';
import { findManagingTool } from '../../../base/kube/owner.ts';
import { isJobOrPod } from '../../../base/kube/workloads.ts';
import { readCreatingRolloutId, simulateKubectlApply } from './apply.ts';
import { KUBECTL_APPLY_MANAGER, withoutDroppedPodSettings } from './managed-fields.ts';
import { threeWayMerge } from './merge.ts';
import { withStringDataEncoded } from './secret-data.ts';

/** The field managers of the tools that remove a field once their files no longer have it. */
const DEPLOY_TOOL_MANAGERS =
  /^(helm|helm-controller|kustomize-controller|argocd-controller|kubectl|terraform-provider-helm.*)$/;

/**
 * True for a new object of a failed release that no tool has adopted since. kubectl removes the action's annotation when
 * it adopts one. Helm adds an annotation of its own, and the other tools add their field manager.
 */
export const isLeftByFailedCanary = (live: KubeObject): boolean =>
  readCreatingRolloutId(live) !== undefined &&
  getObjectAnnotation(live, 'meta.helm.sh/release-name') === undefined &&
  !live.metadata.managedFields?.some(
    ({ manager = '', operation }) =>
      manager !== KUBECTL_APPLY_MANAGER && (operation === 'Apply' || DEPLOY_TOOL_MANAGERS.test(manager)),
  );

/**
 * Returns the object as the team's tool will leave it. Most tools write no last-applied annotation, so `kubectl apply`
 * would keep a variable or a key that the release removes, and the canary would not test its absence.
 */
export const simulateDeployByOtherTool = (desired: KubeObject, live: KubeObject): KubeObject => {
  // These tools can replace a Job, while the API server would refuse a patch of it.
  if (isJobOrPod(live)) return live;
  if (isLeftByFailedCanary(live)) return simulateKubectlApply(desired, live);
  const lastApplied = readLastAppliedConfig(live);
  // The tool adds its own labels and annotations, so their absence from the files is no change.
  const original = lastApplied === null ? {} : { ...withStringDataEncoded(lastApplied), metadata: {} };
  const encoded = withStringDataEncoded(desired);
  return threeWayMerge(original, encoded, withoutDroppedPodSettings(live, encoded, DEPLOY_TOOL_MANAGERS));
};

/** True for a hook that `helm template` prints but that does not precede an update, such as a chart's test Pod. */
export const isHookForLaterEvent = (object: KubeObject): boolean => {
  const events = getObjectAnnotation(object, 'argocd.argoproj.io/hook') ?? getObjectAnnotation(object, 'helm.sh/hook');
  return events !== undefined && !/\b(pre-upgrade|PreSync|Sync)\b/.test(events);
};

/**
 * True for a `pre-install` hook of an app that Argo CD manages, which runs it before every sync (argoproj/argo-cd,
 * docs/user-guide/helm.md, "Helm Hooks"). That page says that any Argo CD hook disables all Helm hooks, but the code
 * decides for each object (`Types` in gitops-engine's pkg/sync/hook/hook.go).
 */
export const isInstallHookOfEverySync = (object: KubeObject, stable: KubeObject | null): boolean =>
  /\bpre-install\b/.test(getObjectAnnotation(object, 'helm.sh/hook') ?? '') &&
  getObjectAnnotation(object, 'argocd.argoproj.io/hook') === undefined &&
  stable !== null &&
  findManagingTool(stable, [['f:spec', 'f:template']])?.tool === 'argo-cd';
