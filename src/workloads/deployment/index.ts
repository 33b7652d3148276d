import { DEPLOYMENT, objectRef, type Permission } from '../../kube/objects/objects.ts';
import type { Workload } from '../../ports/workload.ts';
import { deploymentIn, deploymentRef, podsIn, reads, replicaSetsIn } from './canary/arms.ts';
import { createSamplePod } from './canary/copy.ts';
import { scrapedCopies } from './canary/scraped.ts';
import { peakOf } from './capacity.ts';
import { services } from './find-service.ts';
import { observe } from './observe.ts';
import { cannotUpdate, plan } from './plan.ts';
import { podsExpression, podsOf } from './pods.ts';
import { progress } from './progress.ts';
import { discoveryReads } from './read/discovery.ts';
import { deploymentOf } from './read/shape.ts';
import { isNewVersion, templateOf, withTemplate } from './read/template.ts';
import { isUnchanged, resolve, runsVersion } from './resolve.ts';
import { releaseNotes } from './scaling.ts';
import { sameNameWorkloads } from './validate-stable.ts';
import { offer } from './version/manifest.ts';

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
 * A placeholder for a Deployment that was not read. The dry run of its empty pod template fails, which is the correct
 * result.
 */
const createEmptyDeployment = (namespace: string, name: string) =>
  deploymentOf({ ...objectRef(DEPLOYMENT, namespace, name), metadata: { name, namespace } });

/**
 * The workload adapter for Deployments, whose canary is a copy with different labels and images. All its methods are
 * pure.
 */
export const deploymentWorkload: Workload = {
  name: 'deployment',
  permissions: DEPLOYMENT_PERMISSIONS,
  discoveryReads,
  sameNameWorkloads,
  offer,
  services,
  resolve,
  scrapedCopies,
  isUnchanged,
  runsVersion,
  reads,
  plan,
  samplePod: (cache, target) =>
    createSamplePod(
      deploymentIn(cache, target, target.pair === null ? 'stable' : 'canary') ??
        createEmptyDeployment(target.namespace, target.deployment),
      target,
    ),
  notes: (cache, target, stage) => (stage.kind === 'release-autoscaler' ? releaseNotes(cache, target) : []),
  peak: peakOf,
  progress,
  observe,
  podsExpression,
  podsOf,
  cannotUpdate,
  revisionsOfRelease: (cache, target) =>
    replicaSetsIn(cache, target, 'stable')
      .filter((replicaSet) => isNewVersion(withTemplate(deploymentOf(replicaSet), templateOf(replicaSet)), target))
      .map(({ metadata }) => metadata.name),
  stable: (namespace, name) => objectRef(DEPLOYMENT, namespace, name),
  canary: (target) => deploymentRef(target, 'canary'),
  marked: (target) => [
    deploymentRef(target, 'stable'),
    ...(target.autoscaler === null ? [] : [target.autoscaler.ref]),
    ...(target.pair === null ? [] : [deploymentRef(target, 'canary')]),
  ],
  pods: podsIn,
};
