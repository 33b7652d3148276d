import { type Finding, finding } from '../findings/finding.ts';
import { guardOf } from '../kube/objects/fencing-tokens.ts';
import { isListRef, type ObjectCache, type ObjectRef, objectIn, refKey } from '../kube/objects/objects.ts';
import { routeOwners, settleTime } from '../kube/objects/owner.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Workload } from '../ports/workload.ts';
import { makePlan } from '../rollout/machine/make-plan.ts';
import type { Plan, Run, Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { refsOf } from '../rollout/reconciler/observe.ts';
import { DRY_TOKEN } from './dry-run.ts';
import { plannedChecks } from './smoke.ts';
import type { CheckedMetrics } from './validate-metrics.ts';

/** The whole rollout as a value, from what was found; the findings say what cannot be planned. */
export const planOf = (
  { spec, run, workload }: { readonly spec: Spec; readonly run: Run; readonly workload: Workload },
  target: Target,
  router: TrafficRouter,
  cache: ObjectCache,
  { metrics, calibrations, scrapeIntervalMs, counterIntervalMs, paceMs, ahead }: CheckedMetrics,
): { readonly plan: Plan | null; readonly findings: readonly Finding[] } => {
  const { stable } = workload.observe(cache, target);
  if (stable === null)
    return {
      plan: null,
      findings: [finding('stable-deleted', target.deployment, 'the Deployment went away')],
    };
  const lightReads = refsOf(
    { router, workload, guard: guardOf(target.namespace, target.deployment, DRY_TOKEN, '') },
    { target },
    'light',
  );
  const planned = makePlan(spec, {
    target,
    run,
    abilities: router.abilities,
    settleMs: router.settleMs?.(cache, target) ?? router.abilities.settleMs,
    revertMs: settleTime(routeOwners(cache, target.routes, router.fields(cache, target)).map(({ owner }) => owner)),
    // What it grew by since the autoscaler's minimum was read may go again.
    stableReplicas: Math.min(Math.max(stable.replicas, stable.ready), heldMinimum(target) ?? Number.POSITIVE_INFINITY),
    stableTemplate: stable.version ?? stable.template,
    fromImages: stable.images.filter(({ container }) => target.images.some((image) => image.container === container)),
    uids: uidsOf(cache, [...target.routes, ...workload.marked(target)]),
    original: router.original(cache, target),
    scrapeIntervalMs,
    counterIntervalMs,
    paceMs,
    ahead,
    metrics,
    calibrations,
    readsPerLook: lightReads.length,
    smoke: plannedChecks(spec, target, cache),
  });
  return planned.ok ? planned.value : { plan: null, findings: [planned.problem] };
};

const heldMinimum = ({ autoscaler }: Target): number | null => {
  const held = autoscaler?.fields.find(({ path }) => path === '/spec/minReplicas')?.held;
  return typeof held === 'number' ? held : null;
};

const uidsOf = (cache: ObjectCache, refs: readonly ObjectRef[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    refs.flatMap((ref) => {
      const uid = isListRef(ref) ? undefined : objectIn(cache, ref)?.metadata.uid;
      return uid === undefined ? [] : [[refKey(ref), uid]];
    }),
  );
