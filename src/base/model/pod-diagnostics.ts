import type { KubeObject } from '../kube/objects.ts';
import { parseResourceQuantity } from '../kube/quantity.ts';
import type { ResourceKind } from '../kube/refs.ts';
import { asArray, asRecord } from '../util/shape.ts';
import type { BasisPoints, VersionRole } from '../util/units.ts';

/**
 * Both versions' resource usage and the canary's logged errors, read when the steps end or a rollback starts. They
 * appear in the report, and do not affect the verdict.
 */
export interface PodDiagnostics {
  /** The weight of the last step that was started, or 0 if there was none. */
  readonly lastStepWeight: BasisPoints;
  readonly resourceUsage: Readonly<Record<VersionRole, PodResourceUsage | null>>;
  readonly logErrors: readonly LogErrorGroup[];
  /** The paths behind the access log's opaque route names in the verdicts. They are log text. */
  readonly routes?: { readonly logLines: readonly string[] };
}

/**
 * A group of the canary's error events that differ only in numbers, ids and quoted values. Structured lines are
 * compared by their message fields alone, such as `msg` and `error`. The text is untrusted.
 */
export interface LogErrorGroup {
  /** The first event's message and exception, each cut to 2,000 characters and without ANSI colour codes. */
  readonly firstMessage: string;
  readonly count: number;
  /**
   * True if the logs that were read from stable have no error of this kind. Only the recent lines of a few pods are
   * read. It is null if none of stable's logs could be read.
   */
  readonly isNew: boolean | null;
}

/** The average usage of one pod: CPU in cores, and memory in bytes. */
export interface PodResourceUsage {
  readonly cpu: number;
  readonly memory: number;
}

/** The PodMetrics kind, as defined in k8s.io/metrics 0.36.3, pkg/apis/metrics/v1beta1/types.go. */
export const POD_METRICS: ResourceKind = { apiVersion: 'metrics.k8s.io/v1beta1', kind: 'PodMetrics', plural: 'pods' };

/** Sums the containers' usage of one resource. Returns NaN if a container has no valid quantity for it. */
const sumContainerUsage = ({ containers }: KubeObject, resource: keyof PodResourceUsage): number => {
  let total = 0;
  for (const container of asArray(containers))
    total += parseResourceQuantity(asRecord(asRecord(container)['usage'])[resource]) ?? Number.NaN;
  return total;
};

/** Averages the CPU and memory usage in PodMetrics objects. Returns null if no pod has been measured yet. */
export const computeMeanPodUsage = (podMetrics: readonly KubeObject[]): PodResourceUsage | null => {
  const pods = podMetrics
    .map((pod) => ({ cpu: sumContainerUsage(pod, 'cpu'), memory: sumContainerUsage(pod, 'memory') }))
    .filter(({ cpu, memory }) => cpu >= 0 && memory > 0);
  const computeMean = (resource: keyof PodResourceUsage): number =>
    pods.reduce((total, pod) => total + pod[resource], 0) / pods.length;
  return pods.length === 0 ? null : { cpu: computeMean('cpu'), memory: computeMean('memory') };
};
