// Determines the finest weight that the route's controller supports, and reports weights that must be rounded.

import { isListedInAllowInput } from '../../base/findings/allow.ts';
import type { ReportFinding } from '../../base/findings/finding.ts';
import { withoutFullStop } from '../../base/findings/sentence.ts';
import { type KubeObject, ObjectCache } from '../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../base/kube/refs.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { RouterCapabilities } from '../../base/model/traffic.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { GranularityLimit, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { formatWeight } from '../../base/util/format.ts';
import type { BasisPoints } from '../../base/util/units.ts';
import { roundToRouterWeight } from '../../core/rollout/plan.ts';

/**
 * Reads the objects that reveal which weights the router's controller supports. Unreadable objects are omitted, because
 * most credentials lack access to them.
 */
const readWeightGranularityObjects = async (
  cluster: Cluster,
  refs: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<ObjectCache> => {
  const responses = await Promise.all(refs.map(async (ref) => ({ ref, response: await cluster.read(ref, signal) })));
  const objects = new Map<string, KubeObject>();
  for (const { ref, response } of responses) {
    if (response.kind === 'ok') objects.set(toCacheKey(ref), response.value);
  }
  return new ObjectCache({ objects, lists: new Map() });
};

const reportTooFineWeights = (
  fineWeights: readonly BasisPoints[],
  { granularity, explanation, advice, allowEntry }: GranularityLimit,
  isFineWeightAllowed: boolean,
  report: ReportFinding,
): void => {
  const reason = withoutFullStop(explanation);
  if (isFineWeightAllowed) {
    const message = `Keeping ${fineWeights.map(formatWeight).join(', ')}: ${reason}.`;
    report('weight-granularity', { where: 'weights', message, allow: allowEntry, severity: 'error' });
    return;
  }
  const changes = fineWeights.map(
    (weight) => `${formatWeight(weight)} is rounded to ${formatWeight(roundToRouterWeight(weight, granularity))}`,
  );
  const message = `Weight ${changes.join(', ')}: ${reason}.`;
  report('weight-granularity', { where: 'weights', message, advice, allow: allowEntry });
};

/**
 * Returns the router's capabilities for these routes, including its weight increment. The increment is coarser unless
 * the routes' controller is known to support the finest one, or the `allow` input overrides this. Adds a finding if a
 * configured weight is too fine.
 */
export const resolveWeightGranularity = async (
  { cluster, spec, signal }: { readonly cluster: Cluster; readonly spec: Spec; readonly signal: AbortSignal },
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
  report: ReportFinding,
): Promise<RouterCapabilities> => {
  const listTooFineWeights = ({ granularity }: GranularityLimit): readonly BasisPoints[] =>
    spec.steps.map(({ weight }) => weight).filter((weight) => weight % granularity !== 0);
  const initialLimit = router.findGranularityLimit?.(cache, target) ?? null;
  if (initialLimit === null) return router.capabilities;
  const coarseCapabilities = { ...router.capabilities, weightGranularity: initialLimit.granularity };
  if (listTooFineWeights(initialLimit).length === 0) return coarseCapabilities;
  const hints = await readWeightGranularityObjects(cluster, router.listGranularityReads?.(cache, target) ?? [], signal);
  const confirmedLimit = router.findGranularityLimit?.(cache.merge(hints), target) ?? null;
  if (confirmedLimit === null) return router.capabilities;
  const isFineWeightAllowed = isListedInAllowInput(confirmedLimit.allowEntry, spec.clusterOptions.allow);
  reportTooFineWeights(listTooFineWeights(confirmedLimit), confirmedLimit, isFineWeightAllowed, report);
  return isFineWeightAllowed ? router.capabilities : coarseCapabilities;
};
