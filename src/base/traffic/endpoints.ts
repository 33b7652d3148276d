// Predicts the pods that a Service can select once every workload has rolled out.

import type { PodSpec } from '../kube/built-in.ts';
import { isReadyConditionTrue } from '../kube/conditions.ts';
import { isSameKind, toObjectKey } from '../kube/identity.ts';
import { type KubeObject, POD } from '../kube/objects.ts';
import { getPodSpec, hasPodFinished, listContainersAndSidecars } from '../kube/pods.ts';
import { asStringMap, type Labels, matchesLabelSelector, parseKubeLabelSelector } from '../kube/selecting.ts';
import { getWorkloadPodTemplate, isRollingWorkloadKind } from '../kube/workloads.ts';
import { asRecord } from '../util/shape.ts';

export interface ExpectedPod {
  /** The pod's workload, or the pod itself if that is not known. */
  readonly owner: KubeObject;
  readonly labels: Labels;
  readonly spec: Partial<PodSpec>;
  readonly isScaledToZero: boolean;
  readonly isReady: boolean;
}

const toExpectedPod = (workload: KubeObject): ExpectedPod => {
  const template = getWorkloadPodTemplate(workload);
  const { readyReplicas, numberReady } = asRecord(workload['status']);
  return {
    owner: workload,
    labels: asStringMap(asRecord(template['metadata'])['labels']),
    spec: getPodSpec(template),
    isScaledToZero: asRecord(workload['spec'])['replicas'] === 0,
    isReady: Number(readyReplicas ?? numberReady) > 0,
  };
};

/** Controllers and webhooks give a pod labels and sidecars that its template lacks. Its successor gets them too. */
const withInjectedFields = (next: ExpectedPod, template: ExpectedPod, pod: KubeObject): ExpectedPod => {
  const ownNames = listContainersAndSidecars(template.spec).map(({ name }) => name);
  const sidecars = listContainersAndSidecars(getPodSpec(pod)).filter(({ name }) => !ownNames.includes(name));
  const labels = Object.entries(pod.metadata.labels ?? {}).filter(([key]) => !(key in template.labels));
  return {
    ...next,
    labels: { ...Object.fromEntries(labels), ...next.labels },
    spec: { containers: [...listContainersAndSidecars(next.spec), ...sidecars] },
  };
};

const ownsPod = ({ metadata, spec }: KubeObject, pod: KubeObject): boolean =>
  pod.metadata.name.startsWith(metadata.name.slice(0, 58)) &&
  matchesLabelSelector(parseKubeLabelSelector(asRecord(spec)['selector']), pod.metadata.labels ?? {});

export const listExpectedPods = (
  objects: readonly KubeObject[],
  live: readonly KubeObject[],
): readonly ExpectedPod[] => {
  const templates = new Map(
    objects.filter(isRollingWorkloadKind).map((each) => [toObjectKey(each), toExpectedPod(each)]),
  );
  const liveWorkloads = live.filter(isRollingWorkloadKind);
  const expected = [...templates.values()];
  for (const pod of live.filter((object) => isSameKind(object, POD))) {
    if (pod.metadata.deletionTimestamp !== undefined || hasPodFinished(pod)) continue;
    const { labels = {} } = pod.metadata;
    const workload = liveWorkloads.find((candidate) => ownsPod(candidate, pod));
    if (workload !== undefined) {
      const next = templates.get(toObjectKey(workload));
      if (next !== undefined) expected.push(withInjectedFields(next, toExpectedPod(workload), pod));
      continue;
    }
    // All Deployments are known, so this label marks a pod of a deleted one, such as the last canary.
    if ('pod-template-hash' in labels) continue;
    expected.push({
      owner: pod,
      labels,
      spec: getPodSpec(pod),
      isScaledToZero: false,
      isReady: isReadyConditionTrue(pod),
    });
  }
  return expected;
};
