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

/** Pod names may be longer, but a pod's name is its host name. */
const POD_NAME_LIMIT = 63;

const marks = (kind: string, guard: Guard): { readonly labels: Labels; readonly annotations: Labels } => {
  const both = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
  return markField(kind) === 'labels' ? { labels: both, annotations: {} } : { labels: {}, annotations: both };
};

/** Metadata of a created object: a copy's labels and annotations, where it comes from, and both fencing marks. */
const createdMetadata = (from: KubeObject, name: string, target: Target, guard: Guard): Json => {
  const mark = marks(from.kind, guard);
  return {
    name,
    namespace: target.namespace,
    labels: { ...copiedLabels(from), ...mark.labels },
    annotations: { ...copiedAnnotations(from), ...target.annotations, ...mark.annotations },
  };
};

/** Labels of the canary's pods, from the new template's. */
export const canaryLabels = (labels: Labels, relabel: Labels): Labels => ({
  ...untracked(labels),
  ...relabel,
});

/**
 * The whole new pod template (stable's, where only images are released) with the new images and labels. Topology spread constraints and pod affinities stay as they
 * are, also where they select a label that was changed: they then speak about stable's pods alone, so that "not beside
 * another checkout pod" still holds against stable, and a spread still finds a place (the scheduler does not count a pod
 * that its own constraint does not select). Selecting the canary's label instead would let a canary land beside stable.
 */
const canaryTemplate = (stable: Deployment, target: Target): Fields => {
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

/** The selector of the canary Deployment: matches no pod of stable's. `next`: stable with the new template. */
export const canaryDeploymentSelector = (next: Deployment, relabel: Labels): LabelSelector =>
  canarySelector(next.selector, canaryLabels(next.labels, relabel), relabel);

/** The selector of the canary Service: every changed label is in it, so it cannot select a pod of stable's. */
export const canaryServiceSelector = (service: KubeObject, relabel: Labels): Labels => ({
  ...untracked(texts(asKind('Service', service).spec?.selector)),
  ...relabel,
});

/** The canary Deployment: everything in stable's spec but what makes it another one. */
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
    metadata: createdMetadata(stable.object, target.canaryDeployment, target, guard),
    spec: toJson({
      ...without(fieldsOf(stable.object['spec']), new Set(['paused'])),
      replicas,
      selector: selectorJson(canaryDeploymentSelector(withNewTemplate(stable, target), target.relabel)),
      template: canaryTemplate(stable, target),
    }),
  },
});

/** What a Service was given by the cluster, or has because it is reachable from outside. The canary's is inside only. */
const NOT_OF_A_COPY = new Set([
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

/** The ports and behaviour of a Service, of type ClusterIP; headless stays headless. */
export const innerSpec = (spec: Fields, selector: Labels): Json =>
  toJson({
    ...without(spec, NOT_OF_A_COPY),
    type: 'ClusterIP',
    ...(spec['clusterIP'] === 'None' ? { clusterIP: 'None' } : {}),
    selector,
    ports: listOf(spec['ports']).map((port) => without(fieldsOf(port), new Set(['nodePort']))),
  });

/** The canary Service: stable's, from inside only. */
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
    metadata: createdMetadata(service, name, target, guard),
    spec: innerSpec(fieldsOf(service['spec']), selector),
  },
});

/** A Pod of the canary's template. Only for a dry run: it has no owner that would ever remove it. */
export const createSamplePod = (stable: Deployment, target: Target): Request => {
  const template = canaryTemplate(stable, target);
  const name = fitName(`${target.canaryDeployment}-sample`, POD_NAME_LIMIT);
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
