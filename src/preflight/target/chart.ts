// Decides whether Helm will overwrite an object that the rollout writes.
import { toCacheKey } from '../../base/kube/refs.ts';
import type { RuleContext } from '../../base/ports/rule.ts';

/** True if the Helm chart contains stable's autoscaler, or a route whose fields the router writes. */
export const isRouteOrAutoscalerInHelmChart = ({
  spec,
  target,
  writtenFields,
}: Pick<RuleContext, 'spec' | 'target' | 'writtenFields'>): boolean => {
  const { chart } = spec;
  if (chart === undefined) return false;
  const writtenRefs = [
    // With `helm upgrade --force`, every route counts, whichever fields the router writes. Helm then replaces the whole
    // object, which removes the annotations that rollback patches require.
    ...target.routes.filter((ref) => chart.replacesObjects || writtenFields[toCacheKey(ref)]?.length),
    ...[target.autoscaler, target.hpa].flatMap((autoscaler) => autoscaler?.ref ?? []),
  ];
  return writtenRefs.some((ref) => chart.objects.some(({ kind, name }) => kind === ref.kind && name === ref.name));
};
