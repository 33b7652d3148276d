// Decides whether Helm will overwrite an object that the rollout writes.
import { refKey } from '../kube/objects/objects.ts';
import type { Situation } from '../ports/rule.ts';

/** True if the chart has stable's autoscaler, or a route whose fields the router writes. */
export const isRouteInChart = ({ spec, target, fields }: Pick<Situation, 'spec' | 'target' | 'fields'>): boolean => {
  const { chart } = spec;
  if (chart === undefined) return false;
  const written = [
    // `--force` replaces each object, and with it the fencing tokens that the return of the traffic needs.
    ...target.routes.filter((ref) => chart.replacesObjects || fields[refKey(ref)]?.length),
    ...[target.autoscaler, target.hpa].flatMap((autoscaler) => autoscaler?.ref ?? []),
  ];
  return written.some((ref) => chart.objects.some(({ kind, name }) => kind === ref.kind && name === ref.name));
};
