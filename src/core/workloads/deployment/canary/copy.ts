// Builds the canary's Deployment and Service from stable's.

import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import { withConfigCopies } from '../../../../base/kube/config-names.ts';
import type { Deployment } from '../../../../base/kube/deployment.ts';
import { type FencingGuard, getFencingTokenField, truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import { DEPLOYMENT, type KubeObject, POD, SERVICE, type WriteRequest } from '../../../../base/kube/objects.ts';
import { withContainerImages, withReleasedTemplate } from '../../../../base/kube/pod-template.ts';
import { createObjectRef } from '../../../../base/kube/refs.ts';
import { asStringMap, type LabelSelector, type Labels } from '../../../../base/kube/selecting.ts';
import {
  buildAnnotationsForCanaryObject,
  buildLabelsForCanaryObject,
  withoutTrackingMetadata,
} from '../../../../base/kube/tracking.ts';
import { listCanaryServicePorts } from '../../../../base/model/service-ports.ts';
import type { Target } from '../../../../base/model/target.ts';
import { asArray, asRecord, omitKeys, toJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Json } from '../../../../base/util/units.ts';
import { buildCanaryLabelSelector } from '../read/labels.ts';
import { withCanarySpread } from './spread.ts';

/** Kubernetes allows longer pod names, but the name is also the pod's hostname, which is limited to 63 characters. */
const MAX_POD_NAME_LENGTH = 63;

const buildRunOwnershipMetadata = (
  kind: string,
  guard: FencingGuard,
): { readonly labels: Labels; readonly annotations: Labels } => {
  const tokens = { [guard.holder.key]: guard.holder.value, [guard.rollbackToken.key]: guard.rollbackToken.value };
  return getFencingTokenField(kind) === 'labels'
    ? { labels: tokens, annotations: {} }
    : { labels: {}, annotations: tokens };
};

/**
 * Builds the metadata of the canary's Deployment or Service. It has the original's labels and annotations, the run's
 * annotations, and two tokens that identify the run and the rollout that own the object.
 */
const buildCanaryObjectMetadata = (original: KubeObject, name: string, target: Target, guard: FencingGuard): Json => {
  const tokenMetadata = buildRunOwnershipMetadata(original.kind, guard);
  return {
    name,
    namespace: target.namespace,
    labels: { ...buildLabelsForCanaryObject(original), ...tokenMetadata.labels },
    annotations: { ...buildAnnotationsForCanaryObject(original), ...target.annotations, ...tokenMetadata.annotations },
  };
};

/** Derives the labels of the canary's pods from the labels of the new pod template. */
export const buildCanaryPodLabels = (labels: Labels, relabel: Labels): Labels => ({
  ...withoutTrackingMetadata(labels),
  ...relabel,
});

/** Builds the canary's pod template from the released template, or from stable's if only images are released. */
export const buildCanaryPodTemplate = (
  stable: Deployment,
  target: Pick<Target, 'template' | 'images' | 'labelOverrides' | 'wholeRelease'>,
): UnknownRecord => {
  const { template, labels } = withReleasedTemplate(stable, target);
  const metadata = asRecord(template['metadata']);
  const canaryLabels = buildCanaryPodLabels(labels, target.labelOverrides);
  const podSpec = withCanarySpread(asRecord(template['spec']), { stable: labels, canary: canaryLabels });

  return {
    ...template,
    metadata: {
      ...omitKeys(metadata, new Set(['creationTimestamp', 'name', 'namespace', 'ownerReferences', 'finalizers'])),
      labels: canaryLabels,
      ...(metadata['annotations'] === undefined
        ? {}
        : { annotations: withoutTrackingMetadata(asStringMap(metadata['annotations'])) }),
    },
    spec: withConfigCopies(withContainerImages(podSpec, target.images), target.wholeRelease?.configCopies),
  };
};

export const toLabelSelectorJson = ({ matchLabels, matchExpressions }: LabelSelector): UnknownRecord => {
  if (matchExpressions.length === 0) return { matchLabels };
  const expressions = matchExpressions.map(({ key, operator, values }) => ({
    key,
    operator,
    ...(values.length === 0 ? {} : { values }),
  }));
  return { matchLabels, matchExpressions: expressions };
};

/**
 * Builds a selector for the canary Deployment that matches no stable pod. `releasedStable` is stable with the new pod
 * template.
 */
export const buildCanarySelector = (releasedStable: Deployment, relabel: Labels): LabelSelector =>
  buildCanaryLabelSelector(releasedStable.selector, buildCanaryPodLabels(releasedStable.labels, relabel), relabel);

/**
 * The canary Service's selector includes every label in which the canary's pods differ from stable's, so it cannot
 * select a stable pod.
 */
export const buildCanaryServiceSelector = (service: KubeObject, relabel: Labels): Labels => ({
  ...withoutTrackingMetadata(asStringMap(asBuiltInKind('Service', service).spec?.selector)),
  ...relabel,
});

/**
 * Builds the request that creates the canary Deployment. It copies stable's spec, drops `paused`, and replaces the
 * replicas, selector and pod template.
 */
export const buildCreateCanaryDeploymentRequest = (
  stable: Deployment,
  target: Target,
  replicas: number,
  guard: FencingGuard,
): WriteRequest => ({
  verb: 'create',
  ref: createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment),
  contentType: 'application/json',
  body: {
    apiVersion: DEPLOYMENT.apiVersion,
    kind: DEPLOYMENT.kind,
    metadata: buildCanaryObjectMetadata(stable.object, target.canaryDeployment, target, guard),
    spec: toJson({
      ...omitKeys(asRecord(stable.object['spec']), new Set(['paused'])),
      replicas,
      selector: toLabelSelectorJson(buildCanarySelector(withReleasedTemplate(stable, target), target.labelOverrides)),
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
export const buildClusterIpServiceSpec = (spec: UnknownRecord, selector: Labels): Json =>
  toJson({
    ...omitKeys(spec, UNCOPIED_SERVICE_FIELDS),
    type: 'ClusterIP',
    ...(spec['clusterIP'] === 'None' ? { clusterIP: 'None' } : {}),
    selector,
    ports: asArray(spec['ports']).map((port) => omitKeys(asRecord(port), new Set(['nodePort']))),
  });

const getReleasedServiceSpec = ({ metadata, spec }: KubeObject, { wholeRelease }: Target): UnknownRecord => {
  const change = wholeRelease?.portChanges?.find(({ service }) => service === metadata.name);
  return { ...asRecord(spec), ...(change && { ports: listCanaryServicePorts(change) }) };
};

/** Builds the request that creates the canary Service, a cluster-internal copy of stable's Service. */
export const buildCreateServiceRequest = (
  service: KubeObject,
  { name, selector }: { readonly name: string; readonly selector: Labels },
  target: Target,
  guard: FencingGuard,
): WriteRequest => ({
  verb: 'create',
  ref: createObjectRef(SERVICE, target.namespace, name),
  contentType: 'application/json',
  body: {
    apiVersion: SERVICE.apiVersion,
    kind: SERVICE.kind,
    metadata: buildCanaryObjectMetadata(service, name, target, guard),
    spec: buildClusterIpServiceSpec(getReleasedServiceSpec(service, target), selector),
  },
});

/**
 * Builds the request that creates one Pod from the canary's template. Send it only as a dry run, because no owner would
 * ever delete the Pod.
 */
export const buildDryRunPod = (stable: Deployment, target: Target): WriteRequest => {
  const template = buildCanaryPodTemplate(stable, target);
  const name = truncateNameWithHash(`${target.canaryDeployment}-sample`, MAX_POD_NAME_LENGTH);
  return {
    verb: 'create',
    ref: createObjectRef(POD, target.namespace, name),
    contentType: 'application/json',
    body: toJson({
      apiVersion: POD.apiVersion,
      kind: POD.kind,
      metadata: { ...asRecord(template['metadata']), name, namespace: target.namespace },
      spec: template['spec'],
    }),
  };
};
