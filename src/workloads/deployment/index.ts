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

/** RBAC permissions in the rollout's namespace, with only the verbs that are used. */
const permissions: readonly Permission[] = [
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
  // Required once stable has one.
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

/** Where nothing was read of stable, the dry run of an empty Deployment's template is refused, which is the truth. */
const nothing = (namespace: string, name: string) =>
  deploymentOf({ ...objectRef(DEPLOYMENT, namespace, name), metadata: { name, namespace } });

/** Deployments: the canary is a copy with other labels and images. Pure. */
export const deploymentWorkload: Workload = {
  name: 'deployment',
  permissions,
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
        nothing(target.namespace, target.deployment),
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
      .filter((one) => isNewVersion(withTemplate(deploymentOf(one), templateOf(one)), target))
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
