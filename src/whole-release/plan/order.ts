// Pure functions that decide when each change is applied, and which ConfigMaps and Secrets are copied for the canary.
import { isSameConfigMapOrSecret, listReferencedConfigMapsAndSecrets } from '../../kube/objects/config-names.ts';
import { truncateNameWithHash } from '../../kube/objects/fencing-tokens.ts';
import { getApiGroup, type KubeObject, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ApplicationChange, ConfigCopy } from '../../model/application.ts';
import { asRecord, toCanonicalJson } from '../../util/shape.ts';
import { computePodTemplateDigest } from '../objects/record.ts';
import {
  getWorkloadPodSpec,
  isRollingWorkloadKind,
  listWorkloadImages,
  matchImagesByRepository,
  serviceSelectsWorkload,
} from '../objects/workloads.ts';
import type { PlannedObject } from './compare.ts';

export interface OrderingInput {
  readonly items: readonly PlannedObject[];
  /** The Deployment that gets the canary, as it will be after the release. */
  readonly main: KubeObject | null;
  readonly stable: KubeObject | null;
  /** Returns true if a release that was rolled back created this object. */
  readonly isLeftOver: (live: KubeObject) => boolean;
  readonly namespace: string;
  /** The migration Jobs that read the new ConfigMaps and Secrets. */
  readonly migrations: readonly KubeObject[];
  readonly routeKinds: readonly ResourceKind[];
  readonly rolloutId: string;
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
const getApplyOrderRank = ({ ref }: Pick<ApplicationChange, 'ref'>): number => {
  if (PREREQUISITE_KINDS.includes(ref.kind)) return PREREQUISITE_KINDS.indexOf(ref.kind);
  return ['apps', 'batch'].includes(getApiGroup(ref)) ? 101 : 100;
};

const workloadRunsAppImage = ({ main }: OrderingInput, workload: KubeObject): boolean =>
  matchImagesByRepository(
    workload,
    listWorkloadImages(main)
      .filter(createAppContainerMatcher(main))
      .map(({ image }) => image),
  ).length > 0;

/**
 * Creates a predicate that matches the app's container, which is taken to be the first container of the Deployment that
 * gets the canary. Init containers and sidecars do not identify the app, because databases and other apps use the same
 * images.
 */
const createAppContainerMatcher =
  (main: KubeObject | null) =>
  ({ container }: { readonly container: string }): boolean =>
    container === asRecord([getWorkloadPodSpec(main)['containers']].flat()[0])['name'];

/**
 * True if a new object must be created before the canary starts. Besides config and other prerequisites, that includes
 * a new backend such as Redis. A workload counts as a backend if a Service selects it and it does not run the app's
 * image.
 */
const isNeededBeforeCanary = (ordering: OrderingInput, { ref, next }: PlannedObject): boolean => {
  if (ref.apiVersion === 'v1' && ref.kind === 'Service') return !serviceSelectsWorkload(next, ordering.main);
  if (!isRollingWorkloadKind(ref)) return PREREQUISITE_KINDS.includes(ref.kind);
  return (
    !workloadRunsAppImage(ordering, next) &&
    ordering.items.some((item) => item.ref.kind === 'Service' && serviceSelectsWorkload(item.next, next))
  );
};

const isAutoscalerOrRouteObject = ({ routeKinds }: OrderingInput, { ref }: PlannedObject): boolean =>
  AUTOSCALER_KINDS.includes(ref.kind) ||
  routeKinds.some((kind) => kind.kind === ref.kind && getApiGroup(kind) === getApiGroup(ref));

const serializeConfigData = (config: KubeObject): string =>
  toCanonicalJson([config['data'] ?? {}, config['binaryData'] ?? {}]);

const workloadReadsConfig = (workload: KubeObject | null, { ref }: PlannedObject): boolean =>
  listReferencedConfigMapsAndSecrets(getWorkloadPodSpec(workload)).some((config) =>
    isSameConfigMapOrSecret(config, ref),
  );

/**
 * Lists a release's changes in the order in which they are applied. The Deployment that gets the canary is not
 * included.
 */
export const orderReleaseObjectChanges = (
  ordering: OrderingInput,
): { readonly changes: readonly ApplicationChange[]; readonly copies: readonly ConfigCopy[] } => {
  const { items, main, stable, isLeftOver, namespace, migrations, rolloutId } = ordering;
  // New objects that the canary needs are applied before it starts. An object that a rolled-back release left behind
  // counts as new, unless it is a ConfigMap or Secret that stable reads.
  const earlyItems = items.filter(
    (item) =>
      (item.live === null || (isLeftOver(item.live) && !workloadReadsConfig(stable, item))) &&
      isNeededBeforeCanary(ordering, item),
  );
  const changedConfig = items
    .filter((item) => !earlyItems.includes(item))
    .filter(
      ({ ref, live, next }) =>
        ref.apiVersion === 'v1' &&
        ref.namespace === namespace &&
        live !== null &&
        serializeConfigData(live) !== serializeConfigData(next),
    );
  const chooseApplyPhase = (item: PlannedObject): ApplicationChange['when'] => {
    if (earlyItems.includes(item)) return 'before';
    if (changedConfig.includes(item) && workloadReadsConfig(main, item)) return 'canary';
    return isAutoscalerOrRouteObject(ordering, item) ? 'last' : 'after';
  };
  const writes = items
    .filter((item) => item.request !== null || earlyItems.includes(item))
    .map(
      (item): ApplicationChange => ({
        ref: item.ref,
        action: item.live === null ? 'create' : 'update',
        when: chooseApplyPhase(item),
      }),
    );
  // Another workload that runs the app's image and reads a changed ConfigMap or Secret is restarted. It would otherwise
  // keep the old values until its next release.
  const restarts = items
    .filter(
      ({ ref, live, next }) =>
        isRollingWorkloadKind(ref) &&
        ref.namespace === namespace &&
        computePodTemplateDigest(live) === computePodTemplateDigest(next),
    )
    .filter(
      ({ next }) =>
        workloadRunsAppImage(ordering, next) &&
        changedConfig.some((configItem) => workloadReadsConfig(next, configItem)),
    )
    .map(({ ref }): ApplicationChange => ({ ref, action: 'restart', when: 'after' }));
  const copies = changedConfig
    .filter((item) => [main, ...migrations].some((workload) => workloadReadsConfig(workload, item)))
    .map(
      ({ ref: { kind, name } }): ConfigCopy => ({
        kind: kind === 'Secret' ? 'Secret' : 'ConfigMap',
        name,
        copy: truncateNameWithHash(`${name}-canary-${rolloutId.slice(0, 8).toLowerCase()}`, 253),
      }),
    );
  return { changes: [...writes.toSorted((a, b) => getApplyOrderRank(a) - getApplyOrderRank(b)), ...restarts], copies };
};
