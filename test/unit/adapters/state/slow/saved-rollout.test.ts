import { describe, expect, test } from 'vitest';
import {
  describeRolloutPosition,
  deserialiseRollout,
  serialiseRollout,
} from '../../../../../src/adapters/state/saved-rollout.ts';
import { RETRY_NEVER, type Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { chooseCaseCount } from '../../../../case-sampling.ts';
import { buildStepRecord, buildTestObservation, buildTestPlan, buildTestRollout } from '../../../../fakes/rollout.ts';
import { CHECKOUT_STATE_BOUNDS, roundTripRollout, SAVED_STATE_HOLDER } from '../store-fixture.ts';

const buildRecordedPause = (
  index: number,
  changes: Partial<Rollout['control']['commands'][number]> = {},
): Rollout['control']['commands'][number] => ({
  name: 'pause',
  rolloutId: null,
  sender: 'mona',
  id: String(index),
  annotationValue: `pause ${index}`,
  at: index,
  rejection: null,
  isAcknowledged: true,
  ...changes,
});

/** Builds a rollout in which every kind of field has a value. */
const buildFullyPopulatedRollout = (): Rollout =>
  buildTestRollout({
    record: { steps: [buildStepRecord(500, '10:02:10')], warnings: ['slow'] },
    observation: buildTestObservation({ canary: buildTestObservation().stable, routeChangedBy: 'argocd' }),
    control: {
      commands: [buildRecordedPause(1), buildRecordedPause(2, { rejection: 'not open', isAcknowledged: false })],
      paused: { by: 'mona', since: 5 },
      approval: { step: 1, since: 5, by: null },
      waits: [
        { kind: 'evidence', metric: 'errors', why: 'few' },
        { kind: 'paused', by: 'mona', since: 5 },
        { kind: 'approval', since: 5 },
      ],
      phaseOnReopen: 'progressing',
    },
    analysis: { unanalysedPeriods: [{ from: 1, to: 2 }] },
    reason: { code: 'hold-expired', text: 'too long', metric: null },
    checks: {
      workflows: [
        {
          file: 'smoke-test.yml',
          step: -1,
          requestedAt: 3,
          endedAt: null,
          state: 'started',
          run: { id: 9, url: 'https://example.invalid/acme/shop/actions/runs/9' },
          why: null,
          nextPollAt: 4,
        },
      ],
    },
    plan: buildTestPlan({
      workflows: [{ file: 'smoke-test.yml', timeoutMs: 600_000, trigger: 'weights', ref: 'main' }],
      steps: buildTestPlan().steps.slice(0, 2),
      originalRoutes: { weights: [{ name: 'checkout', weight: 1 }] },
      target: { ...buildTestPlan().target, template: { spec: { containers: [] } }, manifestHash: '0123456789' },
      watchdog: { image: 'kubectl@sha256:1', serviceAccount: 'watchdog', afterMs: 60_000 },
      policy: { ...buildTestPlan().policy, until: { kind: 'weight', weight: 2000 } },
    }),
  });

describe('serialisation of a rollout', () => {
  test('restores a saved rollout unchanged', () => {
    expect(roundTripRollout(buildFullyPopulatedRollout())).toEqual(buildFullyPopulatedRollout());
  });

  test('restores a rollout that halted on a permanently rejected write, so that it can be finished', () => {
    const halted = {
      ...buildFullyPopulatedRollout(),
      stage: { ...buildFullyPopulatedRollout().stage, retryAt: RETRY_NEVER },
    };

    expect(roundTripRollout(halted).stage.retryAt).toBe(RETRY_NEVER);
  });

  test('saves the cluster name, so that a later run reports in the same place', () => {
    const { plan } = buildFullyPopulatedRollout();
    const named = { ...buildFullyPopulatedRollout(), plan: { ...plan, run: { ...plan.run, cluster: 'eu-west' } } };

    expect(roundTripRollout(named)).toEqual(named);
    expect(roundTripRollout(buildFullyPopulatedRollout()).plan.run).not.toHaveProperty('cluster');
  });

  test('saves the canary’s selectors, so that another run counts the same series', () => {
    const { plan } = buildFullyPopulatedRollout();
    const canarySelectors = { requests: 'r{canary="{{service}}"}', failures: 'f{canary="{{service}}"}' };
    const metrics = plan.metrics.map((metric) => (metric.kind === 'counted' ? { ...metric, canarySelectors } : metric));
    const withCanarySelectors = { ...buildFullyPopulatedRollout(), plan: { ...plan, metrics } };

    expect(metrics).toContainEqual(expect.objectContaining({ canarySelectors }));
    expect(roundTripRollout(withCanarySelectors)).toEqual(withCanarySelectors);
  });

  test('saves the original state of an existing canary Deployment, so that another run can restore it', () => {
    const existingCanary = {
      replicas: 2,
      images: [{ container: 'app', image: 'app:1' }],
      allPodsSelector: 'app=shop,track in (a,b)',
    };
    const { plan, stage } = buildFullyPopulatedRollout();
    const open = {
      ...buildFullyPopulatedRollout(),
      plan: { ...plan, target: { ...plan.target, existingCanary } as Target },
      stage: { ...stage, name: 'give-back' as const },
    };

    expect(roundTripRollout(open)).toEqual(open);
  });

  test('saves the newest 200 commands, warnings and unmonitored periods, and an old unacknowledged command', () => {
    const unacknowledged = buildRecordedPause(0, { isAcknowledged: false });
    const commands = [unacknowledged, ...Array.from({ length: 2000 }, (_, index) => buildRecordedPause(index + 1))];
    const warnings = Array.from({ length: 2000 }, (_, index) => `warning ${index}`);
    const unanalysedPeriods = Array.from({ length: 2000 }, (_, index) => ({ from: index, to: index + 1 }));

    const restored = roundTripRollout(
      updateRollout(buildFullyPopulatedRollout(), {
        control: { commands: commands },
        record: { warnings },
        analysis: { unanalysedPeriods },
      }),
    );

    expect([
      restored.control.commands.length,
      restored.record.warnings.length,
      restored.analysis.unanalysedPeriods.length,
    ]).toEqual([200, 200, 200]);
    expect([
      restored.control.commands[0]?.id,
      restored.control.commands[1]?.id,
      restored.control.commands.at(-1)?.id,
    ]).toEqual(['0', '1802', '2000']);
    expect([restored.record.warnings.at(-1), restored.analysis.unanalysedPeriods.at(-1)]).toEqual([
      'warning 1999',
      { from: 1999, to: 2000 },
    ]);
  });

  test('saves at most 200 unacknowledged commands', () => {
    const commands = Array.from({ length: 2000 }, (_, index) => buildRecordedPause(index, { isAcknowledged: false }));

    expect(
      roundTripRollout(updateRollout(buildFullyPopulatedRollout(), { control: { commands: commands } })).control
        .commands,
    ).toHaveLength(200);
  });

  test('truncates saved warnings to 4,000 characters', () => {
    const restored = roundTripRollout(
      updateRollout(buildFullyPopulatedRollout(), { record: { warnings: ['x'.repeat(600_000)] } }),
    );

    expect(restored.record.warnings[0]).toHaveLength(4000);
  });

  test('rejects a saved state that is nested deeply enough to exhaust the parser', () => {
    const deep = '['.repeat(100_000) + ']'.repeat(100_000);
    const state = serialiseRollout(buildFullyPopulatedRollout(), SAVED_STATE_HOLDER).replace(
      /"originalRoutes":.*?]}/,
      `"originalRoutes":${deep}`,
    );

    expect(deserialiseRollout(state, CHECKOUT_STATE_BOUNDS)).toMatchObject({
      kind: 'unreadable',
      why: expect.stringMatching(/deep|JSON/),
    });
  });

  test('rejects a saved state whose metrics differ from its plan’s', () => {
    const state = serialiseRollout(
      updateRollout(buildFullyPopulatedRollout(), { analysis: { metrics: [] } }),
      SAVED_STATE_HOLDER,
    );

    expect(deserialiseRollout(state, CHECKOUT_STATE_BOUNDS)).toMatchObject({
      kind: 'unreadable',
      why: expect.stringContaining('metrics'),
    });
  });
});

type JsonPath = readonly (string | number)[];

const listAllPaths = (value: unknown, path: JsonPath = []): readonly JsonPath[] =>
  typeof value === 'object' && value !== null
    ? [path, ...Object.entries(value).flatMap(([key, child]) => listAllPaths(child, [...path, key]))]
    : [path];

const replaceAtPath = (value: unknown, [key, ...rest]: JsonPath, replacement: unknown): unknown => {
  if (key === undefined) return replacement;
  const changed: unknown = replaceAtPath((value as Record<string | number, unknown>)[key], rest, replacement);
  return Array.isArray(value)
    ? value.map((child, index) => (index === Number(key) ? changed : child))
    : { ...(value as object), [key]: changed };
};

const HOSTILE_VALUES: readonly unknown[] = [
  null,
  true,
  '',
  '../../../secrets/x',
  '{{constructor}}\u0000\u2028<script>',
  'x'.repeat(70_000),
  -1,
  0,
  0.5,
  1e308,
  9e15,
  -9e15,
  [],
  {},
  [[[]]],
  { __proto__: null, constructor: { prototype: { polluted: true } } },
];

/**
 * Exercises a saved state as a run would, by starting the state machine, describing the rollout and serialising it
 * again.
 */
const exerciseSavedState = (saved: ReturnType<typeof deserialiseRollout>): string => {
  if (saved.kind === 'unreadable') return saved.why;
  const { rollout } = saved;
  const next = applyRolloutEvent(rollout, { kind: 'started', now: rollout.effects.savedAt + 1000 });
  return `${describeRolloutPosition(rollout)} ${serialiseRollout(next, SAVED_STATE_HOLDER).length} ${new Date(rollout.record.startedAt).toISOString()}`;
};

describe('a saved state with one value replaced', () => {
  const state: unknown = JSON.parse(serialiseRollout(buildFullyPopulatedRollout(), SAVED_STATE_HOLDER));
  const paths = listAllPaths(state);

  test('the fuzzed state has more than 300 values to replace', () => {
    expect(paths.length).toBeGreaterThan(300);
  });

  // Each path gets every fourth hostile value, or all of them with FULL=1.
  const stride = HOSTILE_VALUES.length / chooseCaseCount(4, HOSTILE_VALUES.length);

  test.each(HOSTILE_VALUES.map((value, index) => [JSON.stringify(value).slice(0, 40), value, index] as const))(
    'never throws when a single value of the saved state is replaced by %s',
    (_name, value, valueIndex) => {
      const sampledPaths = paths.filter((_, index) => (index + valueIndex) % stride === 0);
      const outcomes = sampledPaths.map((path) => {
        const text = JSON.stringify(replaceAtPath(state, path, value));
        try {
          return { path, said: exerciseSavedState(deserialiseRollout(text, CHECKOUT_STATE_BOUNDS)) };
        } catch (error) {
          return { path, threw: String(error) };
        }
      });

      expect(outcomes.filter((outcome) => 'threw' in outcome)).toEqual([]);
      expect(Object.keys(Object.prototype)).toEqual([]);
    },
  );

  test('never throws when any single value of the saved state is removed', () => {
    const outcomes = paths.map((path) => {
      try {
        return exerciseSavedState(
          deserialiseRollout(JSON.stringify(replaceAtPath(state, path, undefined)), CHECKOUT_STATE_BOUNDS),
        ).slice(0, 0);
      } catch (error) {
        return `${path.join('.')}: ${String(error)}`;
      }
    });

    expect(outcomes.filter((outcome) => outcome !== '')).toEqual([]);
  });
});
