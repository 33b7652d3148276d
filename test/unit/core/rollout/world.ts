import type { Observation, VersionStatus } from '../../../../src/base/model/observation.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Effect, WriteIntent } from '../../../../src/base/model/rollout.ts';
import type { WriteOutcome } from '../../../../src/base/model/rollout-events.ts';
import { isStableUpdatedInPlace } from '../../../../src/base/model/serving.ts';
import type { BasisPoints, Ms, VersionRole } from '../../../../src/base/util/units.ts';
import { hasCanaryBecomeStable, routeToLatestRevision } from './succession.ts';

/**
 * The faults to inject into a simulated rollout. Probabilities range from 0 to 1, and times are offsets from the
 * rollout's start.
 */
export interface SimulatedFaults {
  /**
   * The probability that a write, poll, save or query fails. A failed write may still be applied, before or after the
   * error.
   */
  readonly fails: number;
  /** The probability that a response takes seconds. */
  readonly slow: number;
  /** The probability that the API server rejects a write. */
  readonly refuses: number;
  /** The number of rollback patches that are rejected for certain. */
  readonly wayBackRefusals: number;
  readonly saves: 'work' | 'fail';
  /** The canary's extra error rate, at a weight of at least `errorsFrom`. */
  readonly canaryErrors: number;
  readonly errorsFrom: BasisPoints;
  /** The number of first requests that fail after the canary Deployment's pods start, with either version. */
  readonly firstFailures: number;
  /** The extra error rate of the updated stable. */
  readonly stableErrors: number;
  readonly latency: number;
  readonly canaryStarts: boolean;
  readonly startMs: Ms;
  readonly canaryDiesAt: Ms | null;
  readonly stableStarts: boolean;
  /** True if stable loses all ready pods once its update begins. */
  readonly stableDies: boolean;
  /** False if the router never confirms a weight above 0. */
  readonly confirms: boolean;
  readonly cancelAt: Ms | null;
  /** The time at which another client changes the weights. */
  readonly foreignAt: Ms | null;
  /** The time at which another client changes stable's pod template. */
  readonly stableChangedAt: Ms | null;
  /**
   * The effect of the user's own deploy step between two jobs. It may update stable, and may also restore the route.
   */
  readonly deploys: 'nothing' | 'stable' | 'stable and route';
  /** The metrics provider has no data before this time. */
  readonly dataFrom: Ms;
  /** The requests per second on the route. */
  readonly traffic: number;
  /** The requests per second that reach stable by bypassing the route. */
  readonly outside: number;
  /** The duration of stable's update. */
  readonly updateMs: Ms;
  /** The error rate of both versions, which `incident` replaces while it lasts. */
  readonly errors: number;
  readonly incident: { readonly from: Ms; readonly to: Ms; readonly errors: number } | null;
  /** The canary's extra errors occur only between `errorsSince` and `errorsUntil`. */
  readonly errorsSince: Ms;
  readonly errorsUntil: Ms;
  /** The canary's extra share of slow requests, on top of `slowRequests`, which both versions have. */
  readonly canarySlow: number;
  readonly slowRequests: number;
  /** The time at which the canary's container restarts, which resets its counters. */
  readonly restartsAt: Ms | null;
  /** From this time on, queries also reach a second Prometheus replica that lags by three seconds. */
  readonly lagsAt: Ms | null;
  /** The duration and GitHub conclusion of the user's workflow runs. If unset, they succeed after a few seconds. */
  readonly runs?: { readonly takesMs: Ms; readonly ends: string };
}

export const NO_SIMULATED_FAULTS: SimulatedFaults = {
  fails: 0,
  slow: 0,
  refuses: 0,
  wayBackRefusals: 0,
  saves: 'work',
  canaryErrors: 0,
  errorsFrom: 0,
  firstFailures: 0,
  stableErrors: 0,
  latency: 0.1,
  canaryStarts: true,
  startMs: 1_500,
  canaryDiesAt: null,
  stableStarts: true,
  stableDies: false,
  confirms: true,
  cancelAt: null,
  foreignAt: null,
  stableChangedAt: null,
  deploys: 'nothing',
  dataFrom: 0,
  traffic: 100,
  outside: 0,
  updateMs: 2_000,
  errors: 0,
  incident: null,
  errorsSince: 0,
  errorsUntil: Number.POSITIVE_INFINITY,
  canarySlow: 0,
  slowRequests: 0,
  restartsAt: null,
  lagsAt: null,
};

export const SIMULATION_START: Ms = 1_000_000;

/** The current counters of one version, and the points that were scraped from them. */
export interface SimulatedCounters {
  requests: number;
  failures: number;
  slow: number;
  points: { at: Ms; requests: number; failures: number; slow: number }[];
}

const createEmptyCounters = (): SimulatedCounters => ({ requests: 0, failures: 0, slow: 0, points: [] });

/** The state of a small simulated cluster. */
export interface SimulatedWorld {
  now: Ms;
  weight: BasisPoints;
  hasEntry: boolean;
  canary: { replicas: number; ready: number; readyAt: Ms } | null;
  /** The canary Deployment has the old version during a control. */
  canaryImage: 'old' | 'new';
  /** How often the canary Deployment's pods were replaced. New pods have another name, and new counters. */
  podReplacements: number;
  startMs: Ms;
  updateMs: Ms;
  hasService: boolean;
  /** True while the minReplicas of stable's autoscaler is pinned. */
  isHeld: boolean;
  /** True while the canary has its own copy of the autoscaler. */
  hasCopy: boolean;
  /**
   * The state of an existing canary Deployment. It is unchanged (`found`), runs the new version for the rollout
   * (`adopted`), or keeps it (`released`).
   */
  pair: 'found' | 'adopted' | 'released';
  /** True if the canary Service selects stable's pods. */
  lastResort: boolean;
  /** The fencing token of the run whose forward writes are accepted. */
  holder: number | null;
  /** True while the route has the rollback token, which allows rollback patches. */
  rollbackMark: boolean;
  refusals: number;
  /** The route's generation. A forward write that was planned before the last change is a conflict. */
  generation: number;
  stableImage: 'old' | 'new';
  stableReadyAt: Ms;
  isStableAlive: boolean;
  /**
   * True if traffic is pinned to stable by name, so that a new deployment gets none. Only used if the canary becomes
   * the next stable.
   */
  isPinned: boolean;
  counters: Record<VersionRole, SimulatedCounters>;
  restarts: number;
  /** Descriptions of unsafe states that could have caused an outage. */
  harm: string[];
}

export const createSimulatedWorld = (faults: SimulatedFaults): SimulatedWorld => ({
  now: SIMULATION_START,
  weight: 0,
  hasEntry: false,
  canary: null,
  canaryImage: 'new',
  podReplacements: 0,
  startMs: faults.startMs,
  updateMs: faults.updateMs,
  hasService: false,
  isHeld: false,
  hasCopy: false,
  pair: 'found',
  lastResort: false,
  holder: null,
  rollbackMark: false,
  refusals: faults.wayBackRefusals,
  generation: 1,
  stableImage: 'old',
  stableReadyAt: SIMULATION_START,
  isStableAlive: true,
  isPinned: false,
  counters: { stable: createEmptyCounters(), canary: createEmptyCounters() },
  restarts: 0,
  harm: [],
});

export const hasReachedOffset = (offsetMs: Ms | null, world: SimulatedWorld): boolean =>
  offsetMs !== null && world.now - SIMULATION_START >= offsetMs;
export const getSimulatedPodName = ({ podReplacements }: SimulatedWorld, version: VersionRole): string =>
  version === 'canary' && podReplacements > 0 ? `canary-${podReplacements}` : version;

const DONE: WriteOutcome = { kind: 'done', notes: [] };
const CONFLICT: WriteOutcome = {
  kind: 'refused',
  code: 'refused-by-cluster',
  reason: 'others kept changing the object',
  final: false,
};
const ROLLBACK_TOKEN_GONE: WriteOutcome = {
  kind: 'refused',
  code: 'lock-lost',
  reason: 'the way-back mark is gone',
  final: true,
};

/**
 * Applies a write to the simulated cluster. Forward writes need the holder's fencing token, and rollback patches need
 * the rollback token.
 */
export const applySimulatedWrite = (
  world: SimulatedWorld,
  intent: WriteIntent,
  plan: Plan,
  token: number,
): WriteOutcome => {
  if (intent.kind === 'claim' || intent.kind === 'hold') {
    world.holder = token;
    world.rollbackMark ||= intent.kind === 'claim';
    return DONE;
  }
  if (intent.kind === 'rollback' || intent.kind === 'last-resort') return applyRollbackWrite(world, intent, plan);
  if (isWriteAlreadyApplied(world, intent)) return DONE;
  if (world.holder !== token) return intent.kind === 'unclaim' ? DONE : CONFLICT;
  if (intent.kind === 'commit') world.rollbackMark = false;
  if (intent.kind === 'traffic') setWeight(world, plan, intent.desired.canary);
  if (intent.kind === 'restore-route' && plan.target.revisions !== undefined) {
    routeToLatestRevision(world);
    return DONE;
  }
  if (intent.kind === 'restore-route') {
    if (plan.capabilities.splitUnit === 'requests') world.weight = 0;
    world.hasEntry = false;
    world.generation += 1;
  }
  if (intent.kind === 'unclaim') {
    world.holder = null;
    world.rollbackMark = false;
  }
  if (intent.kind === 'workload') applyWorkloadWrite(world, plan, intent.stage);
  return DONE;
};

/** True if the write would change nothing. Such a write sends no request, and needs no fencing token. */
const isWriteAlreadyApplied = (world: SimulatedWorld, intent: WriteIntent): boolean => {
  if (intent.kind === 'restore-route') return !world.hasEntry && !world.isPinned;
  if (intent.kind !== 'workload') return false;
  if (intent.stage.kind === 'remove-canary' || intent.stage.kind === 'withdraw') return world.canary === null;
  if (intent.stage.kind === 'pin') return world.isPinned;
  if (intent.stage.kind === 'give-back') return world.pair !== 'adopted';
  if (intent.stage.kind === 'release-autoscaler') return !world.isHeld;
  if (intent.stage.kind === 'remove-copies') return !world.hasCopy;
  return intent.stage.kind === 'remove-service' && !world.hasService;
};

const applyRollbackWrite = (world: SimulatedWorld, intent: WriteIntent, plan: Plan): WriteOutcome => {
  if (intent.kind === 'last-resort') {
    world.lastResort = true;
    return DONE;
  }
  if (world.weight === 0) return DONE;
  if (!world.rollbackMark) return ROLLBACK_TOKEN_GONE;
  setWeight(world, plan, 0);
  return DONE;
};

/** Simulates the user's own deploy step, such as `helm upgrade`, after all traffic has moved to the canary. */
export const runUserDeployStep = (world: SimulatedWorld, { deploys }: SimulatedFaults): void => {
  if (deploys === 'nothing') return;
  world.stableImage = 'new';
  world.stableReadyAt = world.now + 2_000;
  if (deploys === 'stable') return;
  world.weight = 0;
  world.hasEntry = false;
};

const setWeight = (world: SimulatedWorld, plan: Plan, weight: BasisPoints): void => {
  const isSplitByPods = plan.capabilities.splitUnit === 'pods';
  if (isSplitByPods && world.canary === null) return;
  if (!isSplitByPods && weight > world.weight && hasTooFewCanaryPods(world, weight))
    world.harm.push(`the canary got ${weight / 100} % with ${world.canary?.replicas ?? 0} pods`);
  if (world.weight !== weight || world.hasEntry === isSplitByPods) world.generation += 1;
  world.weight = weight;
  world.hasEntry = !isSplitByPods;
  if (isSplitByPods) scaleCanary(world, plan.steps.find((step) => step.weight === weight)?.canaryReplicas ?? 0);
};

/** True if the canary has too few replicas for this weight while stable, with its three pods, is still alive. */
const hasTooFewCanaryPods = (world: SimulatedWorld, weight: BasisPoints): boolean =>
  world.isStableAlive && Math.ceil((weight / 10_000) * STABLE_PODS) > (world.canary?.replicas ?? 0);

const STABLE_PODS = 3;

const scaleCanary = (world: SimulatedWorld, replicas: number): void => {
  const ready = Math.min(world.canary?.ready ?? 0, replicas);
  if (world.canary?.replicas !== replicas) world.canary = { replicas, ready, readyAt: world.now + world.startMs };
};

const replaceCanaryPods = (world: SimulatedWorld, version: 'old' | 'new', hasTraffic: boolean): void => {
  if (world.canary === null || world.canaryImage === version) return;
  if (hasTraffic) world.harm.push("the canary's pods were replaced while they had traffic");
  world.canaryImage = version;
  world.podReplacements += 1;
  world.counters.canary = createEmptyCounters();
  world.canary = { ...world.canary, ready: 0, readyAt: world.now + world.startMs };
};

const applyWorkloadWrite = (
  world: SimulatedWorld,
  plan: Plan,
  stage: Extract<WriteIntent, { kind: 'workload' }>['stage'],
): void => {
  const hasCanaryTraffic = plan.capabilities.splitUnit === 'requests' && world.weight > 0 && !world.lastResort;
  if (stage.kind === 'canary-service') world.hasService = true;
  if (stage.kind === 'pin') world.isPinned = true;
  if (stage.kind === 'canary' && plan.target.revisions !== undefined && !world.isPinned)
    world.harm.push('the new version got all traffic as soon as it was ready');
  if (stage.kind === 'withdraw') {
    if (hasCanaryTraffic) world.harm.push('the canary was withdrawn while it had traffic');
    world.canary = null;
  }
  if (stage.kind === 'replace-canary-pods') replaceCanaryPods(world, stage.version, hasCanaryTraffic);
  if (stage.kind === 'copies') world.hasCopy = true;
  if (stage.kind === 'remove-copies') world.hasCopy = false;
  if (stage.kind === 'hold-autoscaler') world.isHeld = true;
  if (stage.kind === 'release-autoscaler') {
    if (hasCanaryTraffic) world.harm.push('the autoscaler was released while the canary had traffic');
    world.isHeld = false;
  }
  if (stage.kind === 'remove-service') {
    if (world.hasEntry) world.harm.push('the Service was removed while the route names it');
    world.hasService = false;
  }
  if (stage.kind === 'canary' && plan.target.copiedResources.length > 0 && !world.hasCopy)
    world.harm.push('the canary was made before its autoscaler');
  if (stage.kind === 'canary' && plan.target.existingCanary !== null) world.pair = 'adopted';
  if (stage.kind === 'canary') scaleCanary(world, Math.max(world.canary?.replicas ?? 0, stage.replicas));
  if (stage.kind === 'remove-canary' && plan.target.existingCanary !== null)
    world.harm.push("the user's Deployment was removed");
  if (stage.kind === 'give-back') world.pair = stage.images;
  if (stage.kind === 'remove-canary' || stage.kind === 'give-back') {
    if (hasCanaryTraffic) world.harm.push('the canary was removed while it had traffic');
    world.canary = null;
    if (plan.capabilities.splitUnit === 'pods') world.weight = 0;
  }
  if (stage.kind === 'update-stable' && world.stableImage === 'old') {
    if (hasCanaryTraffic && world.weight < 10_000 && !isStableUpdatedInPlace(plan))
      world.harm.push('stable was updated while it had traffic');
    if (world.canaryImage === 'old') world.harm.push('stable was updated after a control passed for the canary');
    world.stableImage = 'new';
    world.stableReadyAt = world.now + world.updateMs;
  }
};

export const isSimulatedStableReady = (world: SimulatedWorld, faults: SimulatedFaults): boolean =>
  world.stableImage === 'old' || (faults.stableStarts && !faults.stableDies && world.now >= world.stableReadyAt);

const buildVersionStatus = (
  replicas: number,
  ready: number,
  templateHash: string,
  restartFingerprints: VersionStatus['restartFingerprints'],
): VersionStatus => ({
  uid: templateHash,
  replicas,
  ready,
  readyEndpoints: ready,
  rolledOut: ready === replicas,
  templateHash,
  images: [],
  imageIds: [],
  problem: ready < replicas ? 'ContainerCreating' : null,
  restartFingerprints,
});

const getSimulatedProgress = (
  world: SimulatedWorld,
  stage: Extract<Effect, { kind: 'observe' }>['stage'],
  isStableReady: boolean,
): Observation['progress'] => {
  if (stage?.kind === 'update-stable' && (!isStableReady || world.stableImage === 'old'))
    return { kind: 'pending', waitingFor: '0 of 3 pods of stable ready' };
  const arePodsReady = world.canary?.ready === world.canary?.replicas;
  if (stage?.kind === 'replace-canary-pods' && (world.canaryImage !== stage.version || !arePodsReady))
    return { kind: 'pending', waitingFor: 'the pods of checkout-canary to be replaced' };
  return stage && { kind: 'done' };
};

export const observeSimulatedWorld = (
  world: SimulatedWorld,
  effect: Extract<Effect, { kind: 'observe' }>,
  faults: SimulatedFaults,
  plan: Plan,
): Observation => {
  const desiredWeight = effect.desiredTraffic.canary;
  const isStableReady = isSimulatedStableReady(world, faults);
  // A rolling update keeps the old pods until the new ones are up.
  const hasPods = isStableReady || (isStableUpdatedInPlace(plan) && !faults.stableDies);
  const canary = world.canary ?? (plan.target.existingCanary === null ? null : { replicas: 1, ready: 0 });
  // The load is low, so an autoscaler that is not pinned keeps only one pod.
  const stableReplicas = plan.target.autoscaler === null || world.isHeld ? STABLE_PODS : 1;
  const isWritten =
    world.weight === desiredWeight && (world.hasEntry || desiredWeight === 0 || plan.capabilities.splitUnit === 'pods');
  const isWeightInEffect = isWritten || hasCanaryBecomeStable(world, plan, desiredWeight);
  const arePodsUp = plan.capabilities.splitUnit === 'requests' || canary === null || canary.ready === canary.replicas;
  const isConfirmed = isWeightInEffect && arePodsUp && (faults.confirms || desiredWeight === 0);
  const isChangedByOthers = hasReachedOffset(faults.foreignAt, world) && desiredWeight > 0;
  const getContainerInstances = (version: VersionRole, restarts: number) =>
    effect.pollDepth === 'pods' ? { [getSimulatedPodName(world, version)]: `uid/${restarts}/` } : null;
  const template = hasReachedOffset(faults.stableChangedAt, world) ? 'template-9' : 'template-1';
  return {
    polledAt: world.now,
    desiredTraffic: effect.desiredTraffic,
    observedTraffic: { canary: world.weight, headerRouting: null, mirror: 0 },
    trafficProblem: null,
    routeChangedBy: null,
    hasDesiredTraffic: isWeightInEffect && !isChangedByOthers,
    verification: isConfirmed
      ? { kind: 'reached', level: plan.capabilities.verificationLevel }
      : { kind: 'pending', waitingFor: 'the router to accept the weights' },
    progress: getSimulatedProgress(world, effect.stage, isStableReady),
    isRouteRestored: !world.hasEntry && !world.isPinned,
    stable: {
      ...buildVersionStatus(
        stableReplicas,
        hasPods ? stableReplicas : 0,
        world.stableImage === 'old' ? template : 'template-2',
        getContainerInstances('stable', 0),
      ),
      ...(world.stableImage === 'new' && plan.target.revisions === undefined && { hasNewVersion: true }),
    },
    canary:
      canary === null
        ? null
        : {
            ...buildVersionStatus(
              canary.replicas,
              canary.ready,
              'template-2',
              getContainerInstances('canary', world.restarts),
            ),
            ...(plan.target.revisions !== undefined && { hasNewVersion: true }),
            ...(world.canaryImage === 'old' && { isControl: true }),
            images: world.pair === 'found' ? [] : plan.target.images,
          },
  };
};

/** Advances the simulated time. Requests are served, counters are scraped once a second, and pods start or die. */
export const advanceSimulatedTime = (world: SimulatedWorld, until: Ms, faults: SimulatedFaults): void => {
  while (world.now < until) {
    const next = Math.min(until, Math.floor(world.now / 1000) * 1000 + 1000);
    serveRequests(world, (next - world.now) / 1000, faults);
    world.now = next;
    world.isStableAlive = world.stableImage === 'old' || !faults.stableDies;
    if (world.canary !== null) {
      if (faults.canaryStarts && next >= world.canary.readyAt) world.canary.ready = world.canary.replicas;
      if (hasReachedOffset(faults.canaryDiesAt, world)) world.canary.ready = 0;
    }
    if (hasReachedOffset(faults.restartsAt, world) && world.restarts === 0) {
      world.restarts = 1;
      Object.assign(world.counters.canary, { requests: 0, failures: 0, slow: 0 });
    }
    if (next % 1000 !== 0) continue;
    for (const { requests, failures, slow, points } of Object.values(world.counters))
      points.push({ at: next, requests, failures, slow });
  }
};

/** Adds the requests, failures and slow requests of this many seconds to both versions' counters. */
const serveRequests = (world: SimulatedWorld, seconds: number, faults: SimulatedFaults): void => {
  const requests = seconds * faults.traffic;
  const onCanary = requests * (world.weight / 10_000);
  const { canary, stable } = world.counters;
  const { incident } = faults;
  const isDuringIncident =
    incident !== null && hasReachedOffset(incident.from, world) && !hasReachedOffset(incident.to, world);
  const sharedErrorRate = isDuringIncident ? incident.errors : faults.errors;
  const isNewVersion = world.canaryImage === 'new';
  const isFaulty =
    isNewVersion &&
    world.weight >= faults.errorsFrom &&
    hasReachedOffset(faults.errorsSince, world) &&
    !hasReachedOffset(faults.errorsUntil, world);
  const onStable = requests - onCanary + seconds * faults.outside;
  const firstFailures = Math.min(onCanary, Math.max(0, faults.firstFailures - canary.requests));
  canary.requests += onCanary;
  canary.failures += firstFailures;
  canary.failures += (onCanary - firstFailures) * Math.min(1, sharedErrorRate + (isFaulty ? faults.canaryErrors : 0));
  canary.slow += onCanary * Math.min(1, faults.slowRequests + (isNewVersion ? faults.canarySlow : 0));
  stable.requests += onStable;
  stable.failures += onStable * Math.min(1, sharedErrorRate + (world.stableImage === 'new' ? faults.stableErrors : 0));
  stable.slow += onStable * faults.slowRequests;
};
