import { parseDeployment } from '../../../base/kube/deployment.ts';
import { DEPLOYMENT, type Permission } from '../../../base/kube/objects.ts';
import { hasReleasedVersion, readReplicaSetTemplate, withPodTemplate } from '../../../base/kube/pod-template.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import type { Workload } from '../../../base/ports/workload.ts';
import { buildDryRunPod } from './canary/copy.ts';
import { buildMetricsServiceCopies } from './canary/metrics-services.ts';
import {
  findVersionDeployment,
  getDeploymentRef,
  listVersionPods,
  listVersionReplicaSets,
  listWorkloadReads,
} from './canary/version-objects.ts';
import { summarizePeakDemand } from './capacity.ts';
import { listStableServiceNames } from './find-service.ts';
import { observeStableAndCanary } from './observe.ts';
import { findStableUpdateBlocker, planDeploymentStage } from './plan.ts';
import { buildPodsRegexByVersion, buildVersionPodListRef } from './pods.ts';
import { getDeploymentStageProgress } from './progress.ts';
import { listNamespaceReadsForPreflight } from './read/discovery.ts';
import { hasStableRequestedVersion, isVersionAlreadyRolledOut, resolveDeploymentTarget } from './resolve.ts';
import { describeExternalAutoscalerChanges } from './scaling.ts';
import { listSameNameWorkloadRefs } from './validate-stable.ts';
import { planManifestWrite } from './version/manifest.ts';

/** The RBAC permissions that a Deployment rollout needs in its namespace. Only verbs that are used are listed. */
const DEPLOYMENT_PERMISSIONS: readonly Permission[] = [
  {
    group: 'apps',
    resource: 'deployments',
    verbs: ['get', 'list', 'create', 'patch', 'delete'],
    why: 'create, scale and delete the canary, and promote stable',
  },
  {
    group: 'apps',
    resource: 'deployments',
    verbs: [],
    optional: ['watch'],
    why: 'notice a crashed canary up to 5s sooner',
  },
  {
    group: '',
    resource: 'services',
    verbs: ['get', 'list', 'create', 'patch', 'delete'],
    why: "find stable's Service, and create, label and delete the canary's",
  },
  { group: 'apps', resource: 'replicasets', verbs: ['list'], why: 'map pods to versions' },
  {
    group: '',
    resource: 'pods',
    verbs: ['list', 'create'],
    why: 'explain why pods are not ready, and dry-run a canary pod',
  },
  {
    group: 'discovery.k8s.io',
    resource: 'endpointslices',
    verbs: ['list'],
    why: 'check that pods are ready for traffic',
  },
  { group: 'autoscaling', resource: 'horizontalpodautoscalers', verbs: ['list'], why: "find stable's autoscaler" },
  { group: 'keda.sh', resource: 'scaledobjects', verbs: ['list'], why: "find stable's KEDA ScaledObject" },
  // The following permissions become required if stable has an autoscaler.
  {
    group: 'autoscaling',
    resource: 'horizontalpodautoscalers',
    verbs: [],
    optional: ['get', 'create', 'patch', 'delete'],
    why: 'release a Deployment that has an autoscaler',
  },
  {
    group: 'keda.sh',
    resource: 'scaledobjects',
    verbs: [],
    optional: ['get', 'patch'],
    why: 'release a Deployment that KEDA scales',
  },
];

/**
 * Builds an empty placeholder for a Deployment that was not read. A pod built from its empty template fails the dry
 * run, so a missing Deployment cannot pass that check.
 */
const createEmptyDeployment = (namespace: string, name: string) =>
  parseDeployment({ ...createObjectRef(DEPLOYMENT, namespace, name), metadata: { name, namespace } });

/**
 * Implements the `Workload` interface for Deployments, whose canary is a copy with different labels and images. All its
 * methods are pure.
 */
export const deploymentWorkload: Workload = {
  name: 'deployment',
  permissions: DEPLOYMENT_PERMISSIONS,
  discoveryReads: listNamespaceReadsForPreflight,
  sameNameWorkloads: listSameNameWorkloadRefs,
  planManifestWrite,
  listServices: listStableServiceNames,
  resolve: resolveDeploymentTarget,
  scrapedCopies: buildMetricsServiceCopies,
  isUnchanged: isVersionAlreadyRolledOut,
  runsVersion: hasStableRequestedVersion,
  listReads: listWorkloadReads,
  planStage: planDeploymentStage,
  samplePod: (cache, target) =>
    buildDryRunPod(
      findVersionDeployment(cache, target, target.existingCanary === null ? 'stable' : 'canary') ??
        createEmptyDeployment(target.namespace, target.deployment),
      target,
    ),
  describeKeptChanges: (cache, target, stage) =>
    stage.kind === 'release-autoscaler' ? describeExternalAutoscalerChanges(cache, target) : [],
  computePeakResources: summarizePeakDemand,
  readProgress: getDeploymentStageProgress,
  observe: observeStableAndCanary,
  podsExpression: buildPodsRegexByVersion,
  getPodsRef: buildVersionPodListRef,
  cannotUpdate: findStableUpdateBlocker,
  revisionsOfRelease: (cache, target) =>
    listVersionReplicaSets(cache, target, 'stable')
      .filter((replicaSet) =>
        hasReleasedVersion(withPodTemplate(parseDeployment(replicaSet), readReplicaSetTemplate(replicaSet)), target),
      )
      .map(({ metadata }) => metadata.name),
  getStableRef: (namespace, name) => createObjectRef(DEPLOYMENT, namespace, name),
  getCanaryRef: (target) => getDeploymentRef(target, 'canary'),
  listFencedObjects: (target) => {
    const refs = [getDeploymentRef(target, 'stable')];
    if (target.autoscaler !== null) refs.push(target.autoscaler.ref);
    if (target.existingCanary !== null) refs.push(getDeploymentRef(target, 'canary'));
    return refs;
  },
  listPods: listVersionPods,
};
