import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { buildKnativeServiceRef } from '../../../base/kube/knative.ts';
import { type Permission, POD, type WriteRequest } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Workload } from '../../../base/ports/workload.ts';
import { asRecord, omitKeys, toJson } from '../../../base/util/shape.ts';
import { planKnativeStage } from './plan.ts';
import { getKnativeStageProgress, observeKnativeRevisions } from './progress.ts';
import {
  buildRevisionPodListRef,
  buildRevisionPodsRegexes,
  getRevisionRef,
  isRevisionScaledToZero,
  listKnativeReads,
  listRevisionPods,
} from './read.ts';
import { isRequestedVersionServing, listKnativePreflightReads, resolveKnativeTarget } from './resolve.ts';

const KNATIVE_API_GROUP = 'serving.knative.dev';

const KNATIVE_PERMISSIONS: readonly Permission[] = [
  {
    group: KNATIVE_API_GROUP,
    resource: 'services',
    verbs: ['get', 'patch'],
    why: 'deploy the new version, and restore the old one',
  },
  {
    group: KNATIVE_API_GROUP,
    resource: 'revisions',
    verbs: ['get', 'list'],
    // Without `watch`, a crashed canary is noticed up to five seconds later.
    optional: ['watch'],
    why: 'check that a revision is ready',
  },
  {
    group: '',
    resource: 'pods',
    verbs: ['list', 'create'],
    why: 'explain why pods are not ready, and dry-run a canary pod',
  },
];

/** Fields of a Knative revision's spec that a pod spec does not have (pkg/apis/serving/v1/revision_types.go). */
const REVISION_ONLY_FIELDS = new Set([
  'containerConcurrency',
  'timeoutSeconds',
  'responseStartTimeoutSeconds',
  'idleTimeoutSeconds',
]);

/** A pod's name is also its hostname, which is limited to 63 characters. */
const MAX_POD_NAME_LENGTH = 63;

const buildSamplePodRequest = ({ namespace, canaryDeployment, revisions }: Target): WriteRequest => {
  const { metadata, spec } = asRecord(revisions?.newVersion);
  const ref = createObjectRef(POD, namespace, truncateNameWithHash(`${canaryDeployment}-sample`, MAX_POD_NAME_LENGTH));
  const { labels, annotations } = asRecord(metadata);
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { name: ref.name, namespace, labels: asStringMap(labels), annotations: asStringMap(annotations) },
      spec: toJson(omitKeys(asRecord(spec), REVISION_ONLY_FIELDS)),
    },
  };
};

/**
 * Implements the `Workload` interface for Knative Services. A new template creates the canary revision, `spec.traffic`
 * splits requests between revisions, and the canary becomes the next stable. All its methods are pure.
 */
export const knativeWorkload: Workload = {
  name: 'knative',
  permissions: KNATIVE_PERMISSIONS,
  discoveryReads: listKnativePreflightReads,
  sameNameWorkloads: () => [],
  planManifestWrite: () => ({ write: null, findings: [] }),
  listServices: () => [],
  resolve: resolveKnativeTarget,
  isUnchanged: isRequestedVersionServing,
  listReads: listKnativeReads,
  planStage: planKnativeStage,
  samplePod: (_cache, target) => buildSamplePodRequest(target),
  // Peak capacity cannot be predicted, because Knative scales each revision with its traffic.
  computePeakResources: () => null,
  readProgress: getKnativeStageProgress,
  observe: observeKnativeRevisions,
  podsExpression: buildRevisionPodsRegexes,
  getPodsRef: (_cache, target, version) => buildRevisionPodListRef(target, version),
  isAsleep: isRevisionScaledToZero,
  getStableRef: (namespace, deployment) => buildKnativeServiceRef({ namespace, deployment }),
  getCanaryRef: (target) => getRevisionRef(target, 'canary'),
  listFencedObjects: (target) => [buildKnativeServiceRef(target)],
  listPods: listRevisionPods,
};
