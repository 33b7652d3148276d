import { isBaselineStep, usesBaseline } from '../../analysis/baseline.ts';
import { heldAtLeast, shortestWindow } from '../../analysis/query-windows.ts';
import type { Ms } from '../../util/units.ts';
import { hasUsers } from '../model/cohort.ts';
import { type Effect, type Intent, type MetricState, NEVER, type Rollout, type StageName } from '../model/rollout.ts';
import type { MetricSpec } from '../model/spec.ts';
import { arrivalsDue, arrivalsFrom, readsArrivals } from './arrivals.ts';
import { outsideDue, outsideFrom, outsideMetrics } from './bypass-traffic.ts';
import { drainedAt } from './drain.ts';
import { loadShare, sendsLoad } from './phases/load.ts';
import { currentStep } from './phases/progressing.ts';
import { isReturning } from './phases/promoting.ts';
import { freshObservation, isSettling, splitsRequests } from './phases/rule.ts';
import { answered } from './phases/smoke.ts';
import { withRequested, workflowInstants, workflowRequests } from './phases/workflows.ts';
import { arePodsDue, missesPods } from './pods.ts';
import { SAVE_RETRY_MS } from './record.ts';
import { isAlone, pointsDue, pointsFrom, valueDue } from './scrapes.ts';
import { loadReplicas, resizeDue } from './sizing.ts';
import { isTerminal, ruleOf } from './stage.ts';
import { analysableAt, clockStands, missesEnd } from './step-gate.ts';

// Which effects a rollout needs now: writes, polls, queries, saves and timers.

/** Tallies are saved at the latest after this. */
const SAVE_EVERY_MS: Ms = 10_000;

type Opening<Kind extends Effect['kind']> = Omit<Extract<Effect, { kind: Kind }>, 'id' | 'since'>;

/** Opens the effects that are due. At most one each of forward write, rollback, poll, query, save and timer. */
export const withEffects = (rollout: Rollout, now: Ms): Rollout => {
  if (isTerminal(rollout.phase)) return { ...rollout, open: [] };
  const all = [
    openSave,
    openWrite,
    openResize,
    openAcknowledgement,
    openObserve,
    openSmoke,
    openLoad,
    openWorkflows,
    openQuery,
    openWake,
  ];
  return all.reduce((current, open) => open(current, now), rollout);
};

const openNew = (
  rollout: Rollout,
  effect: { [Kind in Effect['kind']]: Opening<Kind> }[Effect['kind']],
  now: Ms,
): Rollout => ({
  ...rollout,
  open: [...rollout.open, { ...effect, id: rollout.nextEffect, since: now } as Effect],
  nextEffect: rollout.nextEffect + 1,
});

const isOpen = (rollout: Rollout, kind: Effect['kind']): boolean => rollout.open.some((effect) => effect.kind === kind);

/** A failed save waits as a failed write does; only while returning traffic, when nothing waits for it, by itself. */
const saveDue = ({ stage, revision, savedRevision, savedAt }: Rollout): Ms => {
  const heldBack = stage.name === 'way-back' ? savedAt + SAVE_RETRY_MS : stage.retryAt === NEVER ? 0 : stage.retryAt;
  return Math.max(heldBack, savedRevision < revision ? 0 : savedAt + SAVE_EVERY_MS);
};

const openSave = (rollout: Rollout, now: Ms): Rollout => {
  if (now < saveDue(rollout) || isOpen(rollout, 'save')) return rollout;
  return openNew(rollout, { kind: 'save', revision: rollout.revision }, now);
};

export const isRollbackWrite = (intent: Intent): boolean => intent.kind === 'way-back' || intent.kind === 'last-resort';

const openWrite = (rollout: Rollout, now: Ms): Rollout => {
  const intent = ruleOf(rollout)?.intent(rollout) ?? null;
  const { stage, open } = rollout;
  if (intent === null || stage.write.kind === 'done' || now < stage.retryAt) return rollout;
  const lane = isRollbackWrite(intent) ? 'way-back' : 'forward';
  if (open.some((effect) => effect.kind === 'write' && (effect.lane === lane || !effect.superseded))) return rollout;
  // The old minimum is restored only when no raise of it can land afterwards.
  if (['release-autoscaler', 'hold-canary'].includes(stage.name) && isOpen(rollout, 'resize')) return rollout;
  // A rollback never waits for a save.
  if (lane === 'forward' && rollout.savedRevision < rollout.revision) return rollout;
  return openNew(marked(rollout, intent, now), { kind: 'write', intent, lane, superseded: false }, now);
};

const openResize = (rollout: Rollout, now: Ms): Rollout =>
  now < resizeDue(rollout) || isOpen(rollout, 'resize')
    ? rollout
    : openNew(rollout, { kind: 'resize', replicas: loadReplicas(rollout.plan) }, now);

/** What is true from the moment a write is sent, whatever its answer. */
const marked = (rollout: Rollout, intent: Intent, now: Ms): Rollout => {
  const { traffic } = rollout;
  if (intent.kind === 'commit') return { ...rollout, committedAt: rollout.committedAt ?? now };
  if (intent.kind === 'traffic' && hasUsers(rollout, intent.want))
    return { ...rollout, traffic: { ...traffic, firstAt: traffic.firstAt ?? now } };
  if (isRollbackWrite(intent))
    return { ...rollout, traffic: { ...traffic, wayBackSentAt: traffic.wayBackSentAt ?? now } };
  return rollout;
};

/** The annotation goes only when the state says that it was acted on: whoever finds it must not act twice. */
const openAcknowledgement = (rollout: Rollout, now: Ms): Rollout => {
  const command = rollout.asked.find(({ acknowledged }) => !acknowledged);
  if (command === undefined || rollout.savedRevision < rollout.revision || isOpen(rollout, 'acknowledge'))
    return rollout;
  const { name, rolloutId, by, id, raw } = command;
  return openNew(rollout, { kind: 'acknowledge', command: { name, rolloutId, by, id, raw } }, now);
};

const openObserve = (rollout: Rollout, now: Ms): Rollout => {
  if (isOpen(rollout, 'observe') || !needsPoll(rollout) || now < pollDue(rollout, now)) return rollout;
  const depth = depthOf(rollout, now);
  return openNew(
    rollout,
    { kind: 'observe', want: rollout.traffic.wanted, stage: ruleOf(rollout)?.watches(rollout) ?? null, depth },
    now,
  );
};

const openSmoke = (rollout: Rollout, now: Ms): Rollout =>
  rollout.stage.name !== 'smoke' ||
  answered(rollout) !== null ||
  now < rollout.stage.retryAt ||
  isOpen(rollout, 'smoke')
    ? rollout
    : openNew(rollout, { kind: 'smoke' }, now);

const openLoad = (rollout: Rollout, now: Ms): Rollout => {
  if (sendsLoad(rollout))
    return isOpen(rollout, 'load') ? rollout : openNew(rollout, { kind: 'load', share: loadShare(rollout) }, now);
  return isOpen(rollout, 'load') ? { ...rollout, open: rollout.open.filter(({ kind }) => kind !== 'load') } : rollout;
};

const openWorkflows = (rollout: Rollout, now: Ms): Rollout => {
  const asked = withRequested(rollout, now);
  return workflowRequests(asked, now).reduce((current, asking) => openNew(current, asking, now), asked);
};

// --- queries ----------------------------------------------------------------

const SAMPLED: readonly StageName[] = [
  'end-cohort',
  'shift',
  'smoke',
  'bake',
  'scale',
  'capacity',
  'all-traffic',
  'read-stable',
  'await-stable',
  'return-some',
  'return-all',
  'way-back',
  'drain',
];
/** A value is analysed only here, because its window needs a constant weight. */
const MEASURED: readonly StageName[] = ['bake', 'return-some', 'return-all'];

const metricDue = (rollout: Rollout, spec: MetricSpec, state: MetricState): Ms => {
  if (spec.kind !== 'measured')
    return missesEnd(rollout, state) ? Math.min(state.nextAt, rollout.stage.countedUntil) : state.nextAt;
  if (readsArrivals(rollout)) return Math.max(state.nextAt, arrivalsDue(rollout));
  const { verifiedAt, name } = rollout.stage;
  if (verifiedAt === null || !MEASURED.includes(name)) return Number.POSITIVE_INFINITY;
  return Math.max(state.nextAt, valueDue(rollout, spec, state, verifiedAt));
};

/** When the store is asked what it has scraped, for values that wait for it. */
const pointsDues = (rollout: Rollout): readonly (readonly [name: string, due: Ms])[] => {
  const { verifiedAt, name } = rollout.stage;
  if (verifiedAt === null || !MEASURED.includes(name) || rollout.observation === null || isBaselineStep(rollout))
    return [];
  return rollout.plan.metrics.flatMap((spec) => {
    const state = rollout.metrics.find((one) => one.name === spec.name);
    const isAsked = spec.kind === 'measured' && state !== undefined && outsideMetrics(rollout).length === 0;
    return isAsked ? [[spec.name, pointsDue(rollout, spec, state, verifiedAt)] as const] : [];
  });
};

const dues = (rollout: Rollout): readonly (readonly [name: string, due: Ms])[] => {
  // A poll provides the pods to query. After a takeover there has been none yet.
  const isAsked = rollout.traffic.firstAt !== null || rollout.traffic.wanted.mirror > 0;
  const isKnown = (isAsked || isBaselineStep(rollout)) && rollout.observation !== null;
  const outside = outsideMetrics(rollout);
  if (!isKnown || (outside.length === 0 && !SAMPLED.includes(rollout.stage.name))) return [];
  return rollout.plan.metrics.flatMap((spec) => {
    if (outside.length > 0 && !outside.includes(spec.name)) return [];
    const state = rollout.metrics.find(({ name }) => name === spec.name);
    if (state === undefined || (isBaselineStep(rollout) && !usesBaseline(rollout, spec))) return [];
    const due = outside.length > 0 ? Math.max(state.nextAt, outsideDue(rollout)) : metricDue(rollout, spec, state);
    return [[spec.name, due] as const];
  });
};

const openPoints = (rollout: Rollout, now: Ms): Rollout => {
  const metrics = pointsDues(rollout).flatMap(([name, due]) => (due <= now ? [name] : []));
  const { minWindowMs } = rollout.plan.timings;
  return metrics.length === 0
    ? rollout
    : openNew(
        rollout,
        { kind: 'query', metrics, windowMs: minWindowMs, from: pointsFrom(rollout, now), points: true },
        now,
      );
};

const openQuery = (rollout: Rollout, now: Ms): Rollout => {
  const metrics = dues(rollout).flatMap(([name, due]) => (due <= now ? [name] : []));
  if (isOpen(rollout, 'query')) return rollout;
  const { minWindowMs } = rollout.plan.timings;
  if (metrics.length === 0) return openPoints(rollout, now);
  if (outsideMetrics(rollout).length > 0)
    return openNew(rollout, { kind: 'query', metrics, windowMs: minWindowMs, from: outsideFrom(rollout, now) }, now);
  if (readsArrivals(rollout))
    return openNew(rollout, { kind: 'query', metrics, windowMs: minWindowMs, from: arrivalsFrom(rollout) }, now);
  const interval = rollout.step >= 0 ? currentStep(rollout).intervalMs : minWindowMs;
  const standing = now - (rollout.stage.verifiedAt ?? now);
  const least = rollout.plan.metrics.some((spec) => metrics.includes(spec.name) && isAlone(rollout, spec))
    ? 0
    : shortestWindow(rollout.plan);
  const windowMs = Math.min(Math.max(standing, least), Math.max(interval, minWindowMs));
  const last = rollout.metrics
    .filter(({ name }) => metrics.includes(name))
    .map(({ sampledAt }) => sampledAt ?? rollout.stage.since);
  return openNew(rollout, { kind: 'query', metrics, windowMs, from: Math.min(...last) - minWindowMs }, now);
};

// --- the timer --------------------------------------------------------------

/** Every instant at which the facts alone would decide something new. */
const instants = (rollout: Rollout, now: Ms): readonly Ms[] => {
  const { stage, plan } = rollout;
  const { timings } = plan;
  const noData = rollout.metrics.flatMap(({ noDataSince }) =>
    noDataSince === null ? [] : [noDataSince + timings.noDataMs, noDataSince + timings.minWindowMs],
  );
  return [
    rollout.startedAt + rollout.leftMs + timings.timeoutMs,
    rollout.paused === null ? Number.POSITIVE_INFINITY : rollout.paused.since + plan.conduct.holdMs,
    rollout.approval === null ? Number.POSITIVE_INFINITY : rollout.approval.since + plan.conduct.approval.timeoutMs,
    stage.since + (ruleOf(rollout)?.deadlineMs(plan) ?? 0),
    (stage.write.kind === 'done' ? stage.write.at : stage.since) + (ruleOf(rollout)?.deadlineMs(plan) ?? 0),
    stage.retryAt,
    resizeDue(rollout),
    ...workflowInstants(rollout),
    isOpen(rollout, 'save') ? Number.POSITIVE_INFINITY : saveDue(rollout),
    needsPoll(rollout) && !isOpen(rollout, 'observe') ? pollDue(rollout, now) : Number.POSITIVE_INFINITY,
    ...(isOpen(rollout, 'query') ? [] : [...dues(rollout), ...pointsDues(rollout)].map(([, due]) => due)),
    ...(stage.name === 'bake'
      ? [
          // A stopped step clock needs no timer.
          clockStands(rollout) ? Number.POSITIVE_INFINITY : now + currentStep(rollout).intervalMs - stage.heldMs,
          analysableAt(rollout) + timings.noDataMs,
        ]
      : []),
    ...noData,
    stage.since + timings.settleMs,
    stage.since + timings.standMs,
    ...(rollout.checks ? [now + timings.minWindowMs] : []),
    (stage.write.kind === 'done' ? stage.write.at : stage.since) + timings.settleMs,
    drainedAt(rollout),
    (stage.verifiedAt ?? stage.since) + timings.returnMs,
    (stage.verifiedAt ?? stage.since) + heldAtLeast(plan, 'return'),
  ];
};

const openWake = (rollout: Rollout, now: Ms): Rollout => {
  const at = Math.min(...instants(rollout, now).filter((instant) => instant > now));
  if (!Number.isFinite(at)) return rollout;
  const isSet = rollout.open.some((effect) => effect.kind === 'wake' && effect.at === at);
  const others = rollout.open.filter((effect) => effect.kind !== 'wake' || effect.at === at);
  return isSet ? { ...rollout, open: others } : openNew({ ...rollout, open: others }, { kind: 'wake', at }, now);
};

// When the cluster is polled, and how much of it is read.

const needsPoll = (rollout: Rollout): boolean => {
  const writes = ruleOf(rollout)?.intent(rollout) !== null;
  return !writes || rollout.stage.write.kind === 'done' || rollout.stage.name === 'bake';
};

const WITH_PODS: readonly StageName[] = [
  'canary',
  'scale',
  'capacity',
  'read-stable',
  'await-stable',
  'stable-ready',
  'revert-stable',
  'keep-capacity',
];

/** Most routers take a weight within a tenth of a second, and a release has many. */
const CONFIRMED: readonly StageName[] = ['route-entry', 'shift', 'all-traffic', 'return-some', 'return-all'];

/** Quick at first, when an answer is near, then patient. Held weights are looked at as often as the request budget allows. */
const pollInterval = (rollout: Rollout, now: Ms): Ms => {
  const { name, since } = rollout.stage;
  if (isInDoubt(rollout)) return 200;
  if (hasDoubts(rollout)) return 1_000;
  if (name === 'settle' || isSettling(rollout, now)) return whileSettling(rollout);
  if (name === 'bake' || name === 'load' || (name === 'drain' && splitsRequests(rollout)))
    return rollout.plan.timings.observeMs;
  const age = now - since;
  if (age < 30_000 && isReturning(name) && rollout.stage.verifiedAt !== null) return 500;
  if (age < 1_000 && CONFIRMED.includes(name)) return 100;
  return age < 5_000 ? 200 : age < 30_000 ? 500 : age < 60_000 ? 2_000 : 5_000;
};

/**
 * No look can end this wait, which is minutes on some routers. Whoever reverts a write does it soon, as a rule, and what follows
 * the wait must rest on a look of its last second.
 */
const whileSettling = ({ stage, lookedAt, plan: { timings } }: Rollout): Ms => {
  const from = stage.write.kind === 'done' ? stage.write.at : stage.since;
  const leftMs = from + (stage.name === 'settle' ? timings.standMs : timings.settleMs) - lookedAt;
  return lookedAt - from < 1_000 ? 1_000 : Math.max(1_000, Math.min(timings.observeMs, leftMs - 900));
};

/** The router misses something behind the route, and a light look does not tell what. */
const isInDoubt = ({ stage, observation }: Rollout): boolean =>
  stage.name === 'bake' &&
  observation?.verification?.kind === 'pending' &&
  observation.verification.taken === true &&
  observation.canary?.endpoints === null;

/** A counter went down, and whether its pod began anew has to be seen. */
const hasDoubts = ({ metrics }: Rollout): boolean => metrics.some(({ doubts }) => doubts.length > 0);

const pollDue = (rollout: Rollout, now: Ms): Ms => {
  const changedAt = rollout.stage.write.kind === 'done' ? rollout.stage.write.at : rollout.stage.since;
  const changes = rollout.stage.name !== 'bake' || rollout.stage.write.kind === 'done';
  const isNews = freshObservation(rollout) === null && rollout.lookedAt <= changedAt && changes;
  const stoodAt = rollout.stage.since + rollout.plan.timings.standMs;
  // The look that ends this wait is the first one after it.
  const isLast = rollout.stage.name === 'settle' && now >= stoodAt && rollout.lookedAt <= stoodAt;
  return isNews || isLast || missesPods(rollout) ? now : rollout.lookedAt + pollInterval(rollout, now);
};

const depthOf = (rollout: Rollout, now: Ms): Extract<Effect, { kind: 'observe' }>['depth'] => {
  const { name } = rollout.stage;
  const needsPods =
    hasDoubts(rollout) ||
    arePodsDue(rollout, now) ||
    WITH_PODS.includes(name) ||
    ((name === 'shift' || name === 'way-back') && rollout.plan.abilities.unit === 'pods');
  return needsPods ? 'pods' : name === 'bake' && !isInDoubt(rollout) ? 'light' : 'full';
};
