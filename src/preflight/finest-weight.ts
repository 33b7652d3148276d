import { isAllowed } from '../findings/allow.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { type ObjectCache, type ObjectRef, refKey } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Coarser, TrafficRouter } from '../ports/traffic-router.ts';
import { writableWeight } from '../rollout/machine/make-plan.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Capabilities } from '../rollout/model/traffic.ts';
import { mergeCaches } from '../rollout/reconciler/read.ts';
import { formatWeight } from '../util/format.ts';
import type { BasisPoints } from '../util/units.ts';

/** What cannot be read is not in the answer: few may read it. */
const readHints = async (cluster: Cluster, refs: readonly ObjectRef[], signal: AbortSignal): Promise<ObjectCache> => {
  const answers = await Promise.all(refs.map(async (ref) => ({ ref, answer: await cluster.read(ref, signal) })));
  const found = answers.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' ? [[refKey(ref), answer.value] as const] : [],
  );
  return { objects: new Map(found), lists: new Map() };
};

const findingOf = (
  fine: readonly BasisPoints[],
  { granularity, why, advice, allow }: Coarser,
  allowed: boolean,
): Finding => {
  const names = fine.map(formatWeight);
  if (allowed) {
    const kept = `${names.join(', ')} ${fine.length === 1 ? 'is' : 'are'} kept`;
    return finding('weight-granularity', 'weights', `${kept}: ${why}`, null, { allow, severity: 'error' });
  }
  const changes = fine.map(
    (weight, index) => `${names[index]} becomes ${formatWeight(writableWeight(weight, granularity))}`,
  );
  return finding('weight-granularity', 'weights', `${changes.join(', ')}: ${why}`, advice, { allow });
};

/**
 * What the router can do for these routes: where it is not known that their controller reads the finest weights as they are
 * meant, the plan is made of coarser ones, and whoever asked for finer ones is told.
 */
export const finestWeights = async (
  { cluster, spec, signal }: { readonly cluster: Cluster; readonly spec: Spec; readonly signal: AbortSignal },
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
): Promise<{ readonly abilities: Capabilities; readonly findings: readonly Finding[] }> => {
  const fineFor = ({ granularity }: Coarser): readonly BasisPoints[] =>
    spec.steps.map(({ weight }) => weight).filter((weight) => weight % granularity !== 0);
  const first = router.coarser?.(cache, target) ?? null;
  if (first === null) return { abilities: router.abilities, findings: [] };
  const whole = { ...router.abilities, granularity: first.granularity };
  if (fineFor(first).length === 0) return { abilities: whole, findings: [] };
  const hints = await readHints(cluster, router.hints?.(cache, target) ?? [], signal);
  const known = router.coarser?.(mergeCaches(cache, hints), target) ?? null;
  if (known === null) return { abilities: router.abilities, findings: [] };
  const allowed = isAllowed(known.allow, spec.surroundings.allow);
  return { abilities: allowed ? router.abilities : whole, findings: [findingOf(fineFor(known), known, allowed)] };
};
