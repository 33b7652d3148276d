// Builds the canary's Deployment and Service from stable's.

import { asKind } from '../../../kube/objects/built-in.ts';
import { withConfigCopies } from '../../../kube/objects/config-names.ts';
import { fitName, type Guard, markField } from '../../../kube/objects/fencing-tokens.ts';
import { DEPLOYMENT, type KubeObject, objectRef, POD, type Request, SERVICE } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import { copiedAnnotations, copiedLabels, untracked } from '../../../kube/objects/tracking.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { type Fields, fieldsOf, listOf } from '../../../util/shape.ts';
import type { Json } from '../../../util/units.ts';
import { canarySelector } from '../read/labels.ts';
import { type Deployment, type LabelSelector, texts, toJson, without } from '../read/shape.ts';
import { podSpecWithImages, withNewTemplate } from '../read/template.ts';

/** Kubernetes allows longer pod names, but the name is also the pod's hostname, which is limited to 63 characters. */
const MAX_POD_NAME_LENGTH = 63;

const buildFencingTokenMetadata = (
  kind: string,
  guard: Guard,
): { readonly labels: Labels; readonly annotations: Labels } => {
  const tokens = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
  return markField(kind) === 'labels' ? { labels: tokens, annotations: {} } : { labels: {}, annotations: tokens };
};

/**
 * Builds the metadata of a canary object: the original's labels and annotations, the run's annotations, and both
 * fencing tokens.
 */
const buildCanaryObjectMetadata = (original: KubeObject, name: string, target: Target, guard: Guard): Json => {
  const tokenMetadata = buildFencingTokenMetadata(original.kind, guard);
  return {
    name,
    namespace: target.namespace,
    labels: { ...copiedLabels(original), ...tokenMetadata.labels },
    annotations: { ...copiedAnnotations(original), ...target.annotations, ...tokenMetadata.annotations },
  };
};

/** Derives the labels of the canary's pods from the labels of the new pod template. */
export const canaryLabels = (labels: Labels, relabel: Labels): Labels => ({
  ...untracked(labels),
  ...relabel,
});

/**
 * Builds the canary's pod template from the released template, or from stable's if only images are released.
 *
 * Topology spread constraints and pod affinities are left unchanged, even if they select a changed label. They then
 * refer only to stable's pods. Anti-affinity therefore still keeps the canary away from stable, and a spread constraint
 * can still be met, because the scheduler does not count a pod that its own constraint does not select. Selecting the
 * canary's label instead would let a canary pod land next to a stable pod.
 */
const buildCanaryPodTemplate = (stable: Deployment, target: Target): Fields => {
  const { template, labels } = withNewTemplate(stable, target);
  const metadata = fieldsOf(template['metadata']);

  return {
    ...template,
    metadata: {
      ...without(metadata, new Set(['creationTimestamp', 'name', 'namespace', 'ownerReferences', 'finalizers'])),
      labels: canaryLabels(labels, target.relabel),
      ...(metadata['annotations'] === undefined ? {} : { annotations: untracked(texts(metadata['annotations'])) }),
    },
    spec: withConfigCopies(podSpecWithImages(fieldsOf(template['spec']), target.images), target.application?.copies),
  };
};

export const selectorJson = (selector: LabelSelector): Fields => ({
  matchLabels: selector.matchLabels,
  ...(selector.matchExpressions.length === 0
    ? {}
    : {
        matchExpressions: selector.matchExpressions.map(({ key, operator, values }) => ({
          key,
          operator,
          ...(values.length === 0 ? {} : { values }),
        })),
      }),
});

/**
 * Builds a selector for the canary Deployment that matches no stable pod. `releasedStable` is stable with the new pod
 * template.
 */
export const canaryDeploymentSelector = (releasedStable: Deployment, relabel: Labels): LabelSelector =>
  canarySelector(releasedStable.selector, canaryLabels(releasedStable.labels, relabel), relabel);

/** The canary Service's selector includes every changed label, so it cannot select a stable pod. */
export const canaryServiceSelector = (service: KubeObject, relabel: Labels): Labels => ({
  ...untracked(texts(asKind('Service', service).spec?.selector)),
  ...relabel,
});

/**
 * Builds the request that creates the canary Deployment. It copies stable's spec, drops `paused`, and replaces the
 * replicas, selector and pod template.
 */
export const createCanaryDeployment = (
  stable: Deployment,
  target: Target,
  replicas: number,
  guard: Guard,
): Request => ({
  verb: 'create',
  ref: objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment),
  contentType: 'application/json',
  body: {
    apiVersion: DEPLOYMENT.apiVersion,
    kind: DEPLOYMENT.kind,
    metadata: buildCanaryObjectMetadata(stable.object, target.canaryDeployment, target, guard),
    spec: toJson({
      ...without(fieldsOf(stable.object['spec']), new Set(['paused'])),
      replicas,
      selector: selectorJson(canaryDeploymentSelector(withNewTemplate(stable, target), target.relabel)),
      template: buildCanaryPodTemplate(stable, target),
    }),
  },
});

/**
 * Service fields that the cluster assigns, or that expose a Service externally. The canary Service is cluster-internal,
 * so it omits them.
 */
const UNCOPIED_SERVICE_FIELDS = new Set([
  'clusterIP',
  'clusterIPs',
  'externalIPs',
  'externalName',
  'externalTrafficPolicy',
  'healthCheckNodePort',
  'loadBalancerIP',
  'loadBalancerClass',
  'loadBalancerSourceRanges',
  'allocateLoadBalancerNodePorts',
]);

/** Copies a Service's ports and settings into a ClusterIP spec. A headless Service stays headless. */
export const innerSpec = (spec: Fields, selector: Labels): Json =>
  toJson({
    ...without(spec, UNCOPIED_SERVICE_FIELDS),
    type: 'ClusterIP',
    ...(spec['clusterIP'] === 'None' ? { clusterIP: 'None' } : {}),
    selector,
    ports: listOf(spec['ports']).map((port) => without(fieldsOf(port), new Set(['nodePort']))),
  });

/** Builds the request that creates the canary Service, a cluster-internal copy of stable's Service. */
export const createCanaryService = (
  service: KubeObject,
  { name, selector }: { readonly name: string; readonly selector: Labels },
  target: Target,
  guard: Guard,
): Request => ({
  verb: 'create',
  ref: objectRef(SERVICE, target.namespace, name),
  contentType: 'application/json',
  body: {
    apiVersion: SERVICE.apiVersion,
    kind: SERVICE.kind,
    metadata: buildCanaryObjectMetadata(service, name, target, guard),
    spec: innerSpec(fieldsOf(service['spec']), selector),
  },
});

/**
 * Builds the request that creates one Pod from the canary's template. Send it only as a dry run, because no owner would
 * ever delete the Pod.
 */
export const createSamplePod = (stable: Deployment, target: Target): Request => {
  const template = buildCanaryPodTemplate(stable, target);
  const name = fitName(`${target.canaryDeployment}-sample`, MAX_POD_NAME_LENGTH);
  return {
    verb: 'create',
    ref: objectRef(POD, target.namespace, name),
    contentType: 'application/json',
    body: toJson({
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { ...fieldsOf(template['metadata']), name, namespace: target.namespace },
      spec: template['spec'],
    }),
  };
};
