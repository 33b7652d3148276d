import { listChangedPaths } from '../../../base/kube/changed-paths.ts';
import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { getApiGroup, type KubeObject, LAST_APPLIED_ANNOTATION } from '../../../base/kube/objects.ts';
import type { ObjectRef, ResourceKind } from '../../../base/kube/refs.ts';
import {
  getAppImage,
  isRollingWorkloadKind,
  matchImagesByRepository,
  serviceSelectsWorkload,
  workloadReadsConfig,
} from '../../../base/kube/workloads.ts';
import { isVersionLabelPath } from '../../../base/model/config-changes.ts';
import type { ConfigCopy, ObjectChange } from '../../../base/model/whole-release.ts';
import { withoutServerSetFields } from '../objects/merge.ts';
import { computePodTemplateDigest } from '../objects/record.ts';
import { serializeConfigData } from '../objects/secret-data.ts';
import type { PlannedObject } from './compare.ts';
import { listPortChanges, listRemovedServicePorts } from './service-ports.ts';

export interface OrderingInput {
  readonly items: readonly PlannedObject[];
  /** The Deployments in `deployment`, as they will be after the release. */
  readonly stablesAfterRelease: readonly KubeObject[];
  /** The same Deployments as they are now. */
  readonly liveStables: readonly KubeObject[];
  /** All Deployments in `deployment`, including those that are new. */
  readonly namedDeployments: readonly PlannedObject[];
  /** Returns true if a release that was rolled back created this object. */
  readonly isLeftOver: (live: KubeObject) => boolean;
  readonly namespace: string;
  /** The migration Jobs that read the new ConfigMaps and Secrets. */
  readonly migrations: readonly KubeObject[];
  /** The ConfigMaps and Secrets that are Helm hooks. */
  readonly configHooks: readonly PlannedObject[];
  /** The new NetworkPolicies that block no running pod. */
  readonly permissivePolicies: readonly PlannedObject[];
  readonly routeKinds: readonly ResourceKind[];
  readonly rolloutId: string;
}

export interface ReleaseOrder {
  readonly changes: readonly ObjectChange[];
  readonly configCopies: readonly ConfigCopy[];
  /** The ConfigMaps and Secrets whose content changes for pods that are running. */
  readonly changedConfig: readonly ObjectRef[];
}

/**
 * New objects of these kinds have no effect until a pod uses them, and pods may not start without them. They are listed
 * in creation order.
 */
const PREREQUISITE_KINDS = [
  ...['Namespace', 'CustomResourceDefinition', 'PriorityClass', 'StorageClass', 'ServiceAccount'],
  ...['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding', 'ConfigMap', 'Secret'],
  ...['SecretStore', 'ExternalSecret', 'SealedSecret', 'SecretProviderClass', 'Issuer', 'Certificate'],
  ...['PersistentVolume', 'PersistentVolumeClaim'],
];
const AUTOSCALER_KINDS = ['HorizontalPodAutoscaler', 'ScaledObject', 'VerticalPodAutoscaler'];

/**
 * Ranks an object for the apply order. Kinds that pods depend on, such as Namespaces and ConfigMaps, come first, in the
 * order of `PREREQUISITE_KINDS`. Workloads and Jobs come last.
 */
const getApplyOrderRank = ({ ref }: Pick<ObjectChange, 'ref'>): number => {
  if (PREREQUISITE_KINDS.includes(ref.kind)) return PREREQUISITE_KINDS.indexOf(ref.kind);
  return ['apps', 'batch'].includes(getApiGroup(ref)) ? 101 : 100;
};

/** True if a canary may read the object, or need it to be created first. */
export const mayAffectCanary = ({ ref, live }: PlannedObject, deployments: readonly string[]): boolean => {
  if (live === null)
    return isRollingWorkloadKind(ref) || [...PREREQUISITE_KINDS, 'Service', 'NetworkPolicy'].includes(ref.kind);
  return ref.kind === 'Deployment' ? deployments.includes(ref.name) : ['ConfigMap', 'Secret'].includes(ref.kind);
};

const workloadRunsAppImage = ({ stablesAfterRelease }: OrderingInput, workload: KubeObject): boolean =>
  matchImagesByRepository(workload, stablesAfterRelease.map(getAppImage)).length > 0;

/**
 * True if a new object must be created before the canary starts. Besides config and other prerequisites, that includes
 * a new backend such as Redis. A workload counts as a backend if a Service selects it, and it is named in
 * `deployment` or does not run the app's image.
 */
const isNeededBeforeCanary = (ordering: OrderingInput, { ref, afterRelease }: PlannedObject): boolean => {
  if (ordering.permissivePolicies.some((policy) => policy.ref === ref)) return true;
  if (ref.apiVersion === 'v1' && ref.kind === 'Service')
    return !ordering.stablesAfterRelease.some((app) => serviceSelectsWorkload(afterRelease, app));
  if (!isRollingWorkloadKind(ref)) return PREREQUISITE_KINDS.includes(ref.kind);
  return (
    (ordering.namedDeployments.some((item) => item.ref === ref) || !workloadRunsAppImage(ordering, afterRelease)) &&
    ordering.items.some(
      (item) => item.ref.kind === 'Service' && serviceSelectsWorkload(item.afterRelease, afterRelease),
    )
  );
};

const isAutoscalerOrRouteObject = ({ routeKinds }: OrderingInput, { ref }: PlannedObject): boolean =>
  AUTOSCALER_KINDS.includes(ref.kind) ||
  routeKinds.some((kind) => kind.kind === ref.kind && getApiGroup(kind) === getApiGroup(ref));

const isReadByAny = (workloads: readonly KubeObject[], { ref }: PlannedObject): boolean =>
  workloads.some((workload) => workloadReadsConfig(workload, ref));

/** A label in a pod template does not qualify, because changing it restarts the pods. */
const hasOnlyNewVersionLabels = ({ live, afterRelease }: PlannedObject): boolean => {
  if (live === null) return false;
  const paths = listChangedPaths(withoutServerSetFields(live), withoutServerSetFields(afterRelease), '')
    .map((path) => path.replace(/^\.metadata\./, ''))
    .filter((path) => path !== `annotations[${LAST_APPLIED_ANNOTATION}]`);
  return paths.length > 0 && paths.every(isVersionLabelPath);
};

/**
 * Lists a release's changes in the order in which they are applied. The Deployment that gets the canary is not
 * included.
 */
export const orderReleaseObjectChanges = (ordering: OrderingInput): ReleaseOrder => {
  const { items, stablesAfterRelease, liveStables, isLeftOver, namespace, migrations, rolloutId } = ordering;
  // New objects that the canary needs are applied before it starts. An object that a rolled-back release left behind
  // counts as new. Config that stable already refers to, as `optional`, is tested in a copy instead.
  const earlyItems = items.filter(
    (item) =>
      (item.live === null || isLeftOver(item.live)) &&
      !isReadByAny(liveStables, item) &&
      isNeededBeforeCanary(ordering, item),
  );
  // A hook that is immutable can only be replaced, so it runs like any other hook.
  const testedHooks = ordering.configHooks.filter(
    (hook) =>
      isReadByAny(liveStables, hook) && isReadByAny(stablesAfterRelease, hook) && hook.live?.['immutable'] !== true,
  );
  const changedConfig = [...items, ...testedHooks]
    .filter((item) => !earlyItems.includes(item))
    .filter(
      ({ ref, live, afterRelease }) =>
        ref.apiVersion === 'v1' &&
        ref.namespace === namespace &&
        serializeConfigData(live) !== serializeConfigData(afterRelease),
    );
  const changedHooks = testedHooks.filter((hook) => changedConfig.includes(hook));
  const chooseApplyPhase = (item: PlannedObject): ObjectChange['when'] => {
    if (earlyItems.includes(item)) return 'before';
    if (changedConfig.includes(item) && isReadByAny(stablesAfterRelease, item)) return 'canary';
    // A Service that loses a port changes right before the routes, which may still send to that port.
    const losesPort =
      liveStables.flatMap((stable) => listPortChanges([item], stable)).flatMap(listRemovedServicePorts).length > 0;
    return losesPort || isAutoscalerOrRouteObject(ordering, item) ? 'last' : 'after';
  };
  const writes = [...items, ...changedHooks]
    .filter((item) => item.request !== null || earlyItems.includes(item))
    .map(
      (item): ObjectChange => ({
        ref: item.ref,
        action: item.live === null ? 'create' : 'update',
        when: chooseApplyPhase(item),
        ...(hasOnlyNewVersionLabels(item) && { isVersionLabelOnly: true }),
      }),
    );
  // A workload would keep the old values of changed config if it starts before the canary, or if its pods do not
  // change. Of the latter, only those that run the app's image are restarted.
  const isUnchangedAppWorkload = ({ live, afterRelease }: PlannedObject): boolean =>
    computePodTemplateDigest(live) === computePodTemplateDigest(afterRelease) &&
    workloadRunsAppImage(ordering, afterRelease);
  const restarts = items
    .filter(({ ref }) => isRollingWorkloadKind(ref) && ref.namespace === namespace)
    .filter((item) => earlyItems.includes(item) || isUnchangedAppWorkload(item))
    .filter(({ afterRelease }) => changedConfig.some((configItem) => workloadReadsConfig(afterRelease, configItem.ref)))
    .map(({ ref }): ObjectChange => ({ ref, action: 'restart', when: 'after' }));
  const configCopies = changedConfig
    .filter((item) => isReadByAny([...stablesAfterRelease, ...migrations], item))
    .map(
      ({ ref: { kind, name } }): ConfigCopy => ({
        kind: kind === 'Secret' ? 'Secret' : 'ConfigMap',
        name,
        copy: truncateNameWithHash(`${name}-canary-${rolloutId.slice(0, 8).toLowerCase()}`, 253),
        ...(changedHooks.some(({ ref }) => ref.kind === kind && ref.name === name) && { isHook: true }),
      }),
    );
  return {
    changes: [...writes.toSorted((a, b) => getApplyOrderRank(a) - getApplyOrderRank(b)), ...restarts],
    configCopies,
    changedConfig: changedConfig.map(({ ref }) => ref),
  };
};
