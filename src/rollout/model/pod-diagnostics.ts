import type { KubeObject, ResourceKind } from '../../kube/objects/objects.ts';
import { quantityOf } from '../../kube/objects/quantity.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import type { Arm, BasisPoints } from '../../util/units.ts';

/** What both versions' pods showed when the steps ended. It is reported, and decides nothing. */
export interface PodDiagnostics {
  /** The canary's, at that time. */
  readonly weight: BasisPoints;
  readonly usage: Readonly<Record<Arm, Usage | null>>;
  readonly errors: readonly ErrorKind[];
}

/** Error lines that differ only in numbers, ids and quoted values. Hostile text. */
export interface ErrorKind {
  /** The first of them, as it was logged. */
  readonly line: string;
  readonly count: number;
  /** Stable logged none of this kind; null: its log could not be read. */
  readonly isNew: boolean | null;
}

/** Of a pod, on average: cores and bytes. */
export interface Usage {
  readonly cpu: number;
  readonly memory: number;
}

/** k8s.io/metrics 0.36.3, pkg/apis/metrics/v1beta1/types.go */
export const POD_METRICS: ResourceKind = { apiVersion: 'metrics.k8s.io/v1beta1', kind: 'PodMetrics', plural: 'pods' };

/** null: none of the pods was measured yet. */
export const usageOf = (measured: readonly KubeObject[]): Usage | null => {
  const pods = measured.flatMap(({ containers }) => {
    const sum = (resource: string): number =>
      listOf(containers).reduce<number>(
        (all, one) => all + (quantityOf(fieldsOf(fieldsOf(one)['usage'])[resource]) ?? Number.NaN),
        0,
      );
    const usage = { cpu: sum('cpu'), memory: sum('memory') };
    return usage.cpu >= 0 && usage.memory > 0 ? [usage] : [];
  });
  const mean = (resource: keyof Usage): number => pods.reduce((all, one) => all + one[resource], 0) / pods.length;
  return pods.length === 0 ? null : { cpu: mean('cpu'), memory: mean('memory') };
};
