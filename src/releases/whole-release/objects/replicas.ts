// `replicas` in the files would undo an autoscaler's work, and so would its removal, which means 1. Plain kubectl and
// Helm do that: https://github.com/kubernetes/kubernetes/issues/25238, https://github.com/helm/helm/issues/7090

import { type KubeObject, withSpecFields } from '../../../base/kube/objects.ts';
import { asCount, asRecord } from '../../../base/util/shape.ts';

export const getReplicaCount = (workload: KubeObject): number => asCount(asRecord(workload['spec'])['replicas']) ?? 1;

/** Keeps an autoscaled workload's current size. A larger count is applied, and so is 0, which turns autoscaling off. */
export const withAutoscaledReplicas = (next: KubeObject, live: KubeObject): KubeObject => {
  const wouldShrink = getReplicaCount(next) > 0 && getReplicaCount(next) < getReplicaCount(live);
  return wouldShrink ? withSpecFields(next, { replicas: getReplicaCount(live) }) : next;
};
