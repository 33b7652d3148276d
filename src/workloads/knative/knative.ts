import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { knativeRef } from '../../kube/objects/knative.ts';
import { objectRef, type Permission, POD, type Request } from '../../kube/objects/objects.ts';
import type { Workload } from '../../ports/workload.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf } from '../../util/shape.ts';
import { texts, toJson, without } from '../deployment/read/shape.ts';
import { observe, progress } from './observe.ts';
import { plan } from './plan.ts';
import { isAsleep, podsExpression, podsIn, podsOf, reads, revisionRef } from './read.ts';
import { discoveryReads, isUnchanged, resolve } from './resolve.ts';

const GROUP = 'serving.knative.dev';

const permissions: readonly Permission[] = [
  { group: GROUP, resource: 'services', verbs: ['get', 'patch'], why: 'deploy the new version, and the old one again' },
  {
    group: GROUP,
    resource: 'revisions',
    verbs: ['get', 'list'],
    // Without it a canary that dies is seen up to five seconds later.
    optional: ['watch'],
    why: 'see whether a version is ready',
  },
  {
    group: '',
    resource: 'pods',
    verbs: ['list', 'create'],
    why: "say why pods are not ready, send a pod of the canary's template as a dry run",
  },
];

/** Fields of a revision that no pod has (pkg/apis/serving/v1/revision_types.go). */
const NOT_OF_PODS = new Set([
  'containerConcurrency',
  'timeoutSeconds',
  'responseStartTimeoutSeconds',
  'idleTimeoutSeconds',
]);

/** A pod's name is its host name. */
const POD_NAME_LIMIT = 63;

const samplePod = ({ namespace, canaryDeployment, succeeds }: Target): Request => {
  const { metadata, spec } = fieldsOf(succeeds?.released);
  const ref = objectRef(POD, namespace, fitName(`${canaryDeployment}-sample`, POD_NAME_LIMIT));
  const { labels, annotations } = fieldsOf(metadata);
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { name: ref.name, namespace, labels: texts(labels), annotations: texts(annotations) },
      spec: toJson(without(fieldsOf(spec), NOT_OF_PODS)),
    },
  };
};

/**
 * Services of Knative. Its revisions are the versions: the new template makes one, `spec.traffic` splits between them, and the
 * canary is the next stable. Pure.
 */
export const knativeWorkload: Workload = {
  name: 'knative',
  permissions,
  discoveryReads,
  sameNameWorkloads: () => [],
  offer: () => ({ write: null, findings: [] }),
  services: () => [],
  resolve,
  isUnchanged,
  reads,
  plan,
  samplePod: (_cache, target) => samplePod(target),
  // How many pods a revision has follows its requests.
  peak: () => null,
  progress,
  observe,
  podsExpression,
  podsOf,
  isAsleep,
  stable: (namespace, deployment) => knativeRef({ namespace, deployment }),
  canary: (target) => revisionRef(target, 'canary'),
  marked: (target) => [knativeRef(target)],
  pods: podsIn,
};
