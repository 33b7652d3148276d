import { describe, expect, test } from 'vitest';
import type { Observation, VersionStatus } from '../../../../../src/base/model/observation.ts';
import type { Effect, Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { describeMissingData } from '../../../../../src/core/rollout/machine/first-scrape.ts';
import { reopenSavedRollout } from '../../../../../src/core/rollout/machine/reopen.ts';
import { AUTOSCALED_TARGET, buildThreeStepPlan, EXISTING_CANARY_PAIR } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS } from '../world.ts';
import { applyObservedEvent, findFirstSimulatedState, hasOpenPoll } from './observing.ts';

const baking = findFirstSimulatedState((rollout) => rollout.stage.name === 'bake' && hasOpenPoll(rollout));

const isPollEffect = ({ kind }: Effect): boolean => kind === 'observe';

const getObservedStable = ({ observation }: Rollout): VersionStatus => {
  if (observation?.stable == null) throw new Error('no stable');
  return observation.stable;
};

test('retries restoring the route if the API server rejects it, but halts if the lock is lost', () => {
  const restoring = findFirstSimulatedState(
    ({ phase, stage, effects }) =>
      phase === 'rolling-back' &&
      stage.name === 'restore-route' &&
      effects.pending.some(({ kind }) => kind === 'write'),
    { canaryErrors: 0.3 },
  );
  const effect = restoring.effects.pending.find(({ kind }) => kind === 'write')?.id ?? -1;
  const applyRejectedWrite = (code: 'refused-by-cluster' | 'lock-lost') =>
    applyRolloutEvent(restoring, {
      kind: 'written',
      effect,
      now: restoring.stage.since + 20,
      outcome: { kind: 'refused', code, reason: 'a webhook said no', final: true },
    });

  expect(applyRejectedWrite('refused-by-cluster').phase).toBe('rolling-back');
  expect(applyRejectedWrite('lock-lost').phase).toBe('halted');
});

describe('deletion of stable during a rollout', () => {
  test('halts and keeps the canary’s traffic if stable is deleted', () => {
    const after = applyObservedEvent(baking, { stable: null });

    expect([after.phase, after.reason?.code, after.effects.pending]).toEqual(['halted', 'stable-changed', []]);
    expect(after.traffic.desired.canary).toBeGreaterThan(0);
  });

  test('rolls back a canary without traffic if stable is deleted', () => {
    const after = applyObservedEvent(
      findFirstSimulatedState((rollout) => rollout.stage.name === 'settle' && hasOpenPoll(rollout)),
      { stable: null },
    );

    expect(after.phase).toBe('rolling-back');
  });
});

describe('a poll that shows that the rollout cannot continue', () => {
  const refused = { kind: 'refused', code: 'weight-not-confirmed', reason: 'not accepted' } as const;

  test.each<[string, (canary: VersionStatus) => Partial<Observation>, string]>([
    ['the canary runs the old version', (canary) => ({ canary: { ...canary, isControl: true } }), 'canary-not-ready'],
    ['the router rejects the route', () => ({ verification: refused }), 'weight-not-confirmed'],
  ])('rolls back if %s', (_, change, code) => {
    if (baking.observation?.canary == null) throw new Error('no canary');
    const after = applyObservedEvent(baking, change(baking.observation.canary));

    expect([after.phase, after.reason?.code]).toEqual(['rolling-back', code]);
  });

  test('sends all traffic back to the canary if the updated stable loses its ready pods', () => {
    const returning = findFirstSimulatedState(
      (rollout) => rollout.stage.name === 'return-some' && rollout.stage.verifiedAt !== null && hasOpenPoll(rollout),
    );
    const after = applyObservedEvent(returning, { stable: { ...getObservedStable(returning), ready: 0 } });

    expect([after.reason?.code, after.traffic.desired.canary]).toEqual(['promote-failed', 10_000]);
  });
});

describe('a scale-down of stable during a step', () => {
  const observeStableScaledTo = (replicas: number): Rollout =>
    applyObservedEvent(baking, { stable: { ...getObservedStable(baking), replicas, ready: replicas } });

  test('rolls back if stable is scaled down but still has pods', () => {
    const after = observeStableScaledTo(2);

    expect([after.phase, after.reason?.code]).toEqual(['rolling-back', 'stable-changed']);
    expect(after.reason?.text).toContain('down from 3 to 2 pods');
  });

  test('halts and keeps the canary’s traffic if stable is scaled to zero, even while its pods are ready', () => {
    const after = applyObservedEvent(baking, { stable: { ...getObservedStable(baking), replicas: 0, ready: 3 } });

    expect([after.phase, after.reason?.code, after.effects.pending]).toEqual(['halted', 'stable-changed', []]);
  });

  test('continues if stable only has fewer ready pods', () => {
    const after = applyObservedEvent(baking, { stable: { ...getObservedStable(baking), ready: 1 } });

    expect(after.phase).toBe('progressing');
  });
});

describe('a router that cannot resolve a backend Service', () => {
  const verification = { kind: 'pending', waitingFor: 'a backend', areWeightsApplied: true } as const;
  const canary = baking.observation?.canary ?? null;
  const listOpenPollDepths = ({ effects }: Rollout) =>
    effects.pending.flatMap((effect) => (effect.kind === 'observe' ? [effect.pollDepth] : []));

  /** Applies a light poll that shows the unresolved backend, and then a full poll with these endpoint counts. */
  const observeEndpoints = (
    stableEndpoints: number,
    canaryEndpoints: number,
  ): { doubting: Rollout; after: Rollout } => {
    const canaryWithoutEndpoints = canary === null ? null : { ...canary, readyEndpoints: null };
    const afterLightPoll = applyObservedEvent(baking, { verification, canary: canaryWithoutEndpoints });
    const doubting = applyRolloutEvent(afterLightPoll, {
      kind: 'woke',
      effect: afterLightPoll.effects.pending.find(({ kind }) => kind === 'wake')?.id ?? -1,
      now: afterLightPoll.effects.polledAt + 200,
    });
    const canaryWithEndpoints = canary === null ? null : { ...canary, readyEndpoints: canaryEndpoints };
    return {
      doubting,
      after: applyObservedEvent(doubting, {
        verification,
        canary: canaryWithEndpoints,
        stable: { ...getObservedStable(baking), readyEndpoints: stableEndpoints },
      }),
    };
  };

  test('runs a full poll immediately to find out which Service the router cannot resolve', () => {
    const { doubting } = observeEndpoints(3, 0);

    expect([doubting.phase, listOpenPollDepths(doubting)]).toEqual(['progressing', ['full']]);
  });

  test('rolls back if the canary’s Service has lost its endpoints', () => {
    const { after } = observeEndpoints(3, 0);

    expect([after.phase, after.reason?.code]).toEqual(['rolling-back', 'canary-not-ready']);
  });

  test('halts instead of rolling back if stable’s Service has lost its endpoints', () => {
    const { after } = observeEndpoints(0, 1);

    expect([after.phase, after.reason?.code]).toEqual(['halted', 'stable-changed']);
  });

  test('rolls back as `weight-not-confirmed` if both Services still have endpoints', () => {
    const { after } = observeEndpoints(3, 1);

    expect([after.phase, after.reason?.code]).toEqual(['rolling-back', 'weight-not-confirmed']);
  });
});

test('scales the canary up with stable during a step, and keeps the step’s elapsed time', () => {
  const baking = findFirstSimulatedState(
    ({ stage, step, effects }) => stage.heldMs > 9_000 && step === 1 && effects.pending.some(isPollEffect),
  );
  const next = applyObservedEvent(baking, { stable: { ...getObservedStable(baking), replicas: 12, ready: 12 } });

  const saved = applyRolloutEvent(next, {
    kind: 'saved',
    effect: next.effects.pending.find(({ kind }) => kind === 'save')?.id ?? -1,
    now: next.stage.since + 10,
    revision: next.effects.revision,
  });
  expect(saved.stage.name).toBe('scale');
  expect(saved.record.steps.length).toBe(2);
  expect(saved.record.steps[1]?.heldMs).toBeGreaterThanOrEqual(9_000);
  expect(saved.effects.pending.flatMap((effect) => (effect.kind === 'write' ? [effect.intent] : []))).toEqual([
    { kind: 'workload', stage: { kind: 'canary', replicas: 3 } },
  ]);
});

test('a resume after the point of no return checks stable before sending it traffic', () => {
  const returning = findFirstSimulatedState((rollout) => rollout.stage.name === 'return-all');

  const resumed = applyRolloutEvent(reopenSavedRollout(returning, null, returning.stage.since + 60_000), {
    kind: 'started',
    now: returning.stage.since + 60_000,
  });

  expect(resumed.stage.name).toBe('stable-ready');
  expect(resumed.effects.pending.some(({ kind }) => kind === 'write')).toBe(false);
});

test('allows stable’s rolling update one `ready-timeout` for each pod', () => {
  const updating = findFirstSimulatedState((rollout) => rollout.stage.name === 'stable-ready', { stableStarts: false });
  const { since } = updating.stage;
  const applyAfterMs = (ms: number): Rollout => applyRolloutEvent(updating, { kind: 'started', now: since + ms });

  expect(applyAfterMs(3 * 120_000 - 1).phase).toBe('promoting');
  expect(applyAfterMs(3 * 120_000).phase).toBe('halted');
});

test('drains the canary if the run died just after its first weight, before that was saved', () => {
  const saving = findFirstSimulatedState(
    ({ stage, effects }) => stage.name === 'shift' && !effects.pending.some(({ kind }) => kind === 'write'),
  );
  const cancelReason = { code: 'cancelled', text: 'the run ended', metric: null } as const;
  expect(saving.traffic.firstTrafficAt).toBeNull();

  expect(reopenSavedRollout(saving, cancelReason, saving.stage.since + 60_000).traffic.firstTrafficAt).not.toBeNull();
});

describe('confirmation of the rollback patch', () => {
  const findRollbackAwaitingPoll = (): Rollout =>
    findFirstSimulatedState(
      (rollout) => rollout.stage.name === 'way-back' && rollout.stage.write.kind === 'done' && hasOpenPoll(rollout),
      {
        cancelAt: 12_000,
      },
    );
  const atWeightZero = { observedTraffic: { canary: 0, headerRouting: null, mirror: 0 }, hasDesiredTraffic: true };
  const getStageTwoSecondsLater = (rollout: Rollout): string => {
    const now = rollout.stage.since + 2_000;
    return applyRolloutEvent(rollout, { kind: 'started', now }).stage.name;
  };

  test('starts the drain once the router has accepted the rollback, even with an unresolved backend', () => {
    const verification = { kind: 'pending', waitingFor: 'its backends', areWeightsApplied: true } as const;
    expect(
      getStageTwoSecondsLater(applyObservedEvent(findRollbackAwaitingPoll(), { ...atWeightZero, verification })),
    ).toBe('drain');
  });

  test('waits before the drain until the router has read the rollback’s weights', () => {
    const verification = { kind: 'pending', waitingFor: 'its status' } as const;
    expect(
      getStageTwoSecondsLater(applyObservedEvent(findRollbackAwaitingPoll(), { ...atWeightZero, verification })),
    ).toBe('way-back');
  });
});

describe('an API server outage of several minutes', () => {
  const applyApiOutage = (rollout: Rollout, ms: number): Rollout => {
    const { since } = rollout.stage;
    const outage = { problem: 'no route to host', problemCode: 'cluster-unreachable' } as const;
    const stage = { ...rollout.stage, ...outage, write: { kind: 'none' } as const, retryAt: since + ms - 1 };
    return applyRolloutEvent({ ...rollout, stage }, { kind: 'started', now: since + ms });
  };

  test.each(['restore-route', 'commit', 'update-stable'] as const)(
    'the stage %s waits out a 5-minute API server outage, and halts after 10 minutes',
    (name) => {
      const inStage = findFirstSimulatedState(
        ({ stage, promotion }) => stage.name === name && (name !== 'commit' || promotion.committedAt !== null),
      );

      expect(applyApiOutage(inStage, 300_000).stage.name).toBe(name);
      expect(applyApiOutage(inStage, 600_000).phase).toBe('halted');
    },
  );

  test('rolls back if the API server is down for a minute while a weight is being set', () => {
    const shifting = findFirstSimulatedState(({ stage }) => stage.name === 'shift');

    expect(applyApiOutage(shifting, 60_000).phase).toBe('rolling-back');
  });
});

describe('an unreachable canary that has traffic', () => {
  test('rolls back if the router cannot resolve the canary’s Service', () => {
    const verification = { kind: 'pending', waitingFor: 'its backends', areWeightsApplied: true } as const;
    const after = applyObservedEvent(baking, { verification });

    expect([after.phase, after.reason?.code]).toEqual(['rolling-back', 'weight-not-confirmed']);
  });

  test('rolls back if the canary’s Service has no endpoints', () => {
    const growing = findFirstSimulatedState((rollout) => rollout.stage.name === 'capacity' && hasOpenPoll(rollout));
    const canary = growing.observation?.canary ?? null;
    const after = applyObservedEvent(growing, { canary: canary && { ...canary, readyEndpoints: 0 } });

    expect([after.phase, after.reason?.code]).toEqual(['rolling-back', 'canary-not-ready']);
  });
});

test.each([
  ['continues if a write was rejected', 'refused-by-cluster', null, 'stable-ready'],
  ['continues if the run was cancelled', 'cancelled', null, 'stable-ready'],
  ['keeps the canary if the updated stable failed a metric', 'promote-failed', 'errors', 'keep-canary'],
] as const)('a reopened promotion that halted with the canary serving %s', (_what, code, metric, stage) => {
  const returning = findFirstSimulatedState(({ stage: { name } }) => name === 'return-some');
  const kept: Rollout = updateRollout(returning, {
    phase: 'halted',
    control: { phaseOnReopen: 'promoting' },
    stage: { ...returning.stage, name: 'keep-canary' },
    reason: { code, text: 'why', metric },
  });

  expect(reopenSavedRollout(kept, null, returning.record.startedAt + 600_000).stage.name).toBe(stage);
});

describe('a promotion that halted before stable was ready', () => {
  const pending = findFirstSimulatedState(({ stage }) => stage.name === 'stable-ready');
  const halted: Rollout = updateRollout(pending, {
    phase: 'halted',
    control: { phaseOnReopen: 'promoting' },
    reason: { code: 'promote-failed', text: 'it could not be pulled', metric: null },
  });
  const now = pending.record.startedAt + 600_000;
  const promote = {
    name: 'promote',
    rolloutId: null,
    sender: 'octocat',
    id: 'c1',
    annotationValue: 'promote',
  } as const;

  test('clears the halt reason when a halted promotion is reopened', () => {
    expect(reopenSavedRollout(halted, null, now)).toMatchObject({ phase: 'promoting', reason: null });
  });

  test('updates stable again when a halted promotion gets `promote`', () => {
    const after = applyRolloutEvent(reopenSavedRollout(halted, null, now), {
      kind: 'commanded',
      now,
      command: promote,
    });

    expect(after).toMatchObject({
      stage: { name: 'update-stable' },
      control: { commands: [{ name: 'promote', rejection: null }] },
    });
  });

  test('rejects `promote` while the promotion is already running', () => {
    const after = applyRolloutEvent(
      findFirstSimulatedState(({ stage, observation }) => stage.name === 'stable-ready' && observation !== null),
      { kind: 'commanded', now, command: promote },
    );

    expect(after.control.commands[0]?.rejection).toBe('the rollout is already being promoted');
  });
});

test('a rollback after `until: promotion` skips to the drain if the route is already restored', () => {
  const saved = findFirstSimulatedState(({ stage }) => stage.name === 'commit');
  const plan = { ...saved.plan, policy: { ...saved.plan.policy, until: { kind: 'promotion' } as const } };
  const left: Rollout = updateRollout(saved, {
    plan,
    phase: 'left',
    control: { phaseOnReopen: 'promoting', isUntilReached: true },
  });
  const cancelReason = { code: 'cancelled', text: 'the run ended', metric: null } as const;
  const reopened = reopenSavedRollout(
    updateRollout(left, { promotion: { committedAt: saved.record.startedAt + 1 } }),
    cancelReason,
    saved.record.startedAt + 600_000,
  );
  const polling = applyRolloutEvent(reopened, { kind: 'started', now: saved.record.startedAt + 600_000 });
  const effect = polling.effects.pending.find(
    (candidate): candidate is Extract<Effect, { kind: 'observe' }> => candidate.kind === 'observe',
  );
  if (effect === undefined || saved.observation === null) throw new Error('nobody looks');
  const observation: Observation = {
    ...saved.observation,
    polledAt: effect.since,
    desiredTraffic: effect.desiredTraffic,
    progress: { kind: 'pending', waitingFor: 'the new image' },
    isRouteRestored: true,
  };
  const reverting = applyRolloutEvent(polling, {
    kind: 'observed',
    effect: effect.id,
    now: effect.since + 10,
    observation,
  });
  const after = applyRolloutEvent(reverting, {
    kind: 'observed',
    effect: reverting.effects.pending.find(({ kind }) => kind === 'observe')?.id ?? -1,
    now: effect.since + 20,
    observation: { ...observation, progress: { kind: 'done' } },
  });

  expect([after.stage.name, after.promotion.isUndoing, after.reason?.code]).toEqual(['drain', true, 'cancelled']);
});

test('warns with the original image and replicas if an existing canary Deployment cannot be restored', () => {
  const states: Rollout[] = [];
  const plan = buildThreeStepPlan({
    target: { ...buildThreeStepPlan().target, existingCanary: EXISTING_CANARY_PAIR } as Target,
  });
  const isRestoringCanary = ({ stage, effects }: Rollout): boolean =>
    stage.name === 'give-back' && effects.pending.some(({ kind }) => kind === 'write');
  runSimulatedRollout(
    plan,
    { ...NO_SIMULATED_FAULTS, canaryErrors: 0.3 },
    { each: ({ after }) => void (isRestoringCanary(after) && states.push(after)) },
  );
  const [restoringCanary] = states;
  if (restoringCanary === undefined) throw new Error('it was never given back');

  const after = applyRolloutEvent(restoringCanary, {
    kind: 'written',
    effect: restoringCanary.effects.pending.find(({ kind }) => kind === 'write')?.id ?? -1,
    now: restoringCanary.stage.since + 200_000,
    outcome: { kind: 'refused', code: 'forbidden', reason: 'no right to patch it', final: true },
  });

  expect(after.stage.name).toBe('remove-service');
  expect(after.record.warnings.at(-1)).toContain('no right to patch it');
  expect(after.record.warnings.at(-1)).toMatch(/\b1 .*checkout=checkout:1/);
});

test('warns with the original minReplicas if the autoscaler cannot be restored', () => {
  const states: Rollout[] = [];
  const plan = buildThreeStepPlan({ target: { ...buildThreeStepPlan().target, ...AUTOSCALED_TARGET } });
  const isReleasing = ({ stage, effects }: Rollout): boolean =>
    stage.name === 'release-autoscaler' && effects.pending.some(({ kind }) => kind === 'write');
  runSimulatedRollout(
    plan,
    { ...NO_SIMULATED_FAULTS, canaryErrors: 0.3 },
    { each: ({ after }) => void (isReleasing(after) && states.push(after)) },
  );
  const [releasing] = states;
  if (releasing === undefined) throw new Error('it was never released');

  const after = applyRolloutEvent(releasing, {
    kind: 'written',
    effect: releasing.effects.pending.find(({ kind }) => kind === 'write')?.id ?? -1,
    now: releasing.stage.since + 61_000,
    outcome: { kind: 'refused', code: 'forbidden', reason: 'no right to patch it', final: true },
  });

  expect(after.stage.name).toBe('unclaim');
  expect(after.record.warnings.at(-1)).toContain('no right to patch it');
  expect(after.record.warnings.at(-1)).toContain(
    'HorizontalPodAutoscaler shop/checkout may still have minReplicas set to 3 (1 before the rollout)',
  );
});

test('does not give the updated stable more traffic until the metrics show its requests', () => {
  const returning = findFirstSimulatedState(({ stage }) => stage.name === 'return-some' && stage.verifiedAt !== null);
  const counting = (stable: number): Rollout =>
    updateRollout(returning, {
      analysis: {
        metrics: returning.analysis.metrics.map((metric) => ({
          ...metric,
          noDataSince: null,
          step: { canary: { requests: 188, failures: 0 }, stable: { requests: stable, failures: 0 } },
        })),
      },
    });

  expect(describeMissingData(counting(0))).toMatch(/^errors\b.*\bstable\b/);
  expect(describeMissingData(counting(40))).toBeNull();
});
