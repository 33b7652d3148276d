// Decides whether Helm will overwrite an object that the rollout writes.
import { toCacheKey } from '../kube/objects/objects.ts';
import type { RuleContext } from '../ports/rule.ts';

/** True if the Helm chart contains stable's autoscaler, or a route whose fields the router writes. */
export const isRouteInChart = ({ spec, target, fields }: Pick<RuleContext, 'spec' | 'target' | 'fields'>): boolean => {
  const { chart } = spec;
  if (chart === undefined) return false;
  const writtenRefs = [
    // `helm upgrade --force` replaces each object, which removes the fencing tokens that are needed to move traffic
    // back.
    ...target.routes.filter((ref) => chart.replacesObjects || fields[toCacheKey(ref)]?.length),
    ...[target.autoscaler, target.hpa].flatMap((autoscaler) => autoscaler?.ref ?? []),
  ];
  return writtenRefs.some((ref) => chart.objects.some(({ kind, name }) => kind === ref.kind && name === ref.name));
};
