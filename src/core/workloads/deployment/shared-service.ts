// Detects other workloads behind stable's Service, and decides whether Istio subsets keep them apart.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import type { Deployment } from '../../../base/kube/deployment.ts';
import { getImageRepository } from '../../../base/kube/image-name.ts';
import { findControllerOwnerRef, type KubeObject, type ObjectCache } from '../../../base/kube/objects.ts';
import { listDeploymentPods } from '../../../base/kube/owned.ts';
import { getPodSpec, hasPodFinished, listObjectItems } from '../../../base/kube/pods.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import { asStringMap, serviceSelectsLabels } from '../../../base/kube/selecting.ts';
import { canPodReceiveServiceTraffic } from '../../../base/kube/service-ports.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { ServiceSubsets } from '../../../base/model/target.ts';
import { asRecord, asRecordArray, asString } from '../../../base/util/shape.ts';
import { canHostMatchService, includesAllLabels } from './canary/destination-rules.ts';
import { type Discovery, isCreatedByThisRollout } from './read/discovery.ts';

const isJobPod = (pod: KubeObject): boolean => findControllerOwnerRef(pod)?.kind === 'Job';

/** A second Deployment with the same image repository is probably the user's own replica-based canary. */
const sharesImageRepository = (stable: Deployment, other: Deployment): boolean =>
  other.containers.some(({ image }) =>
    stable.containers.some((container) => getImageRepository(container.image) === getImageRepository(image)),
  );

export const hasContainerPorts = ({ template }: Deployment): boolean =>
  listObjectItems(getPodSpec(template).containers).some(({ ports }) => listObjectItems(ports).length > 0);

const buildSharedServiceAdvice = (
  { request }: Discovery,
  stable: Deployment,
  others: readonly Deployment[],
): string => {
  const dedicatedServiceAdvice = `the route to a Service that selects only this Deployment's pods. To create one, run \`kubectl -n ${request.namespace} expose deployment ${stable.name} --name=${stable.name}-only\`.`;
  const [first, ...rest] = others;
  if (first === undefined) return `Point ${dedicatedServiceAdvice}`;
  const imageHint = request.newVersion.kind === 'manifest' ? ', with `image` instead of `manifest`' : '';
  if (rest.length === 0 && request.splitUnit === 'pods' && sharesImageRepository(stable, first))
    return `If ${first.name} is your canary, set \`canary-deployment: ${first.name}\`${imageHint}.`;
  if (request.splitUnit === 'requests' && sharesImageRepository(stable, first) && hasContainerPorts(first))
    return `If ${first.name} is another version with its own users, give each version its own route backend (a Service, or an Istio subset). If it is idle, scale it to 0: \`kubectl -n ${request.namespace} scale deployment ${first.name} --replicas=0\`. If it should not get requests, point ${dedicatedServiceAdvice}`;
  return `If ${first.name} is a background worker, use a named port in the Service (\`targetPort: http\`) and in the serving pods. If it is idle, scale it to 0: \`kubectl -n ${request.namespace} scale deployment ${first.name} --replicas=0\`. Otherwise, point ${dedicatedServiceAdvice}`;
};

const JOB_PODS_ADVICE =
  "They belong to a Job, and receive some requests because the Service has a numeric targetPort. Change the labels in the Job's pod template, or use a named port: `targetPort: http`.";

/**
 * Finds the other recipients of the Service's traffic: other Deployments that have replicas, and pods that belong
 * neither to those nor to stable or the canary.
 */
const findOtherWorkloadsBehindService = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
): { readonly others: readonly Deployment[]; readonly strays: readonly KubeObject[] } => {
  const canaryDeployments = discovery.deployments.filter(
    ({ name, object }) =>
      isCreatedByThisRollout(object, discovery.request) || name === discovery.request.canaryDeployment,
  );
  const others = discovery.deployments.filter(
    (deployment) =>
      deployment.name !== stable.name &&
      !canaryDeployments.includes(deployment) &&
      deployment.replicas > 0 &&
      serviceSelectsLabels(service, deployment.labels) &&
      canPodReceiveServiceTraffic(service, deployment.template['spec']),
  );
  const knownPods = new Set(
    [stable, ...canaryDeployments, ...others].flatMap((deployment) =>
      listDeploymentPods(deployment, discovery.replicaSets, discovery.pods),
    ),
  );
  const strays = discovery.pods.filter(
    (pod) =>
      !knownPods.has(pod) &&
      pod.metadata.deletionTimestamp === undefined &&
      !hasPodFinished(pod) &&
      serviceSelectsLabels(service, pod.metadata.labels ?? {}) &&
      canPodReceiveServiceTraffic(service, pod['spec']),
  );
  return { others, strays };
};

const METRICS_BY_PODS_ADVICE =
  'Select metrics by `{{pods}}` or `{{deployment}}`. With `{{service}}`, the other pods would count as stable.';

/**
 * The advice for a Service that also selects other workloads' pods, if Istio subsets already separate those pods from
 * stable's. The default advice assumes that those pods are workers or idle.
 */
const buildSubsetRoutingAdvice = ({ stableOnly }: ServiceSubsets): string =>
  `Route by subsets in a VirtualService, and set \`route\` to it. Then only traffic to \`subset: ${toSanitizedLine(stableOnly[0] ?? '')}\` is split. For other routers, give these pods their own Service.`;

/**
 * Reports a Service that also selects other workloads' pods. Its traffic does not all go to stable, so neither a canary
 * weight nor a comparison with stable would be meaningful.
 *
 * Such a Service is supported only if the router uses subsets, and one subset contains only stable's pods. Returns the
 * Istio subsets in that case, and otherwise null.
 */
export const checkSharedServiceAndFindIstioSubsets = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
  report: ReportFinding,
): ServiceSubsets | null => {
  const { others, strays } = findOtherWorkloadsBehindService(discovery, stable, service);
  const workloadNames = [
    ...others.map(({ name }) => `Deployment ${name}`),
    ...strays.slice(0, 3).map((pod) => `pod ${pod.metadata.name}`),
  ];
  if (workloadNames.length === 0) return null;
  const { supportsSubsets, canaryDeployment, metricsByService, namespace, splitUnit } = discovery.request;
  const where = `Service ${namespace}/${service.metadata.name}`;
  const subsets = canaryDeployment === null ? classifyIstioSubsets(cache, discovery, stable, service) : null;
  if (subsets !== null && supportsSubsets === true) {
    const message = `${where} also selects other workloads' pods. Only traffic to subset ${toSanitizedLine(subsets.stableOnly.join(', '))} is split.`;
    const advice = metricsByService === true ? METRICS_BY_PODS_ADVICE : null;
    report('service-split-by-subset', { where, message, advice });
    return subsets;
  }
  const message = `${where} selects the pods of Deployment ${stable.name} and also those of ${workloadNames.join(', ')}, so not all of its traffic goes to stable.`;
  let advice = buildSharedServiceAdvice(discovery, stable, others);
  if (subsets !== null && splitUnit !== 'pods') advice = buildSubsetRoutingAdvice(subsets);
  else if (others.length === 0 && strays.every(isJobPod)) advice = JOB_PODS_ADVICE;
  report('service-shared', { where, message, advice });
  return null;
};

/**
 * Sorts the Service's DestinationRule subsets into those with only stable's pods and those without any. Returns null if
 * no subset has only stable's pods.
 * https://istio.io/latest/docs/reference/config/networking/destination-rule/#Subset
 */
const classifyIstioSubsets = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject,
): ServiceSubsets | null => {
  const { namespace } = discovery.request;
  const { others, strays } = findOtherWorkloadsBehindService(discovery, stable, service);
  const foreignPodLabels = [
    ...others.map(({ labels }) => labels),
    ...strays.map(({ metadata }) => metadata.labels ?? {}),
  ];
  const allSubsets = cache
    .list(createListRef(COPIED_RESOURCE_KINDS.DestinationRule, namespace))
    .filter((rule) => canHostMatchService(rule, service.metadata.name, namespace))
    .flatMap((rule) => asRecordArray(asRecord(rule['spec'])['subsets']))
    .map(({ name, labels }) => ({ name: asString(name) ?? '', labels: asStringMap(labels) }));
  // Several DestinationRules may define the same subset name for different callers, so every definition must qualify.
  const listSubsetNamesWhere = (predicate: (labels: ServiceSubsets['labels']) => boolean): readonly string[] =>
    [...new Set(allSubsets.map(({ name }) => name))].filter((name) =>
      allSubsets.every((subset) => subset.name !== name || predicate(subset.labels)),
    );
  const stableSubsets = listSubsetNamesWhere(
    (labels) =>
      includesAllLabels(stable.labels, labels) && !foreignPodLabels.some((pod) => includesAllLabels(pod, labels)),
  );
  const firstStableSubset = allSubsets.find(({ name }) => stableSubsets.includes(name));
  if (firstStableSubset === undefined) return null;
  return {
    stableOnly: stableSubsets,
    withoutStable: listSubsetNamesWhere((labels) => !includesAllLabels(stable.labels, labels)),
    labels: firstStableSubset.labels,
  };
};
