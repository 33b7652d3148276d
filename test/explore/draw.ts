import { createRandomStream } from '../sandbox/random.ts';
import type { FaultyServer, ReleaseShape, Schedule } from './schedule.ts';
import {
  BASIC_RELEASE_SHAPE,
  CLUSTER_CHANGES,
  type EventAction,
  type ExternalChange,
  FAST_CONFIRMATION_MS,
  type NetworkLatency,
  type NewVersionBehaviour,
  type ScheduledEvent,
  type TriggerPhase,
} from './schedule.ts';
import { listFaultNames } from './server-faults.ts';

type Random = () => number;

/** A list of items, each with its relative probability. */
type WeightedChoices<Item> = readonly (readonly [item: Item, weight: number])[];

const pickWeighted = <Item>(random: Random, choices: WeightedChoices<Item>): Item => {
  let remainingWeight = random() * choices.reduce((sum, [, weight]) => sum + weight, 0);
  for (const [item, weight] of choices) {
    remainingWeight -= weight;
    if (remainingWeight < 0) return item;
  }
  throw new Error('nothing to choose from');
};

const withEqualWeights = <Item>(items: readonly Item[]): WeightedChoices<Item> => items.map((item) => [item, 1]);

const drawIntegerBetween = (random: Random, min: number, max: number): number =>
  Math.round(min + (max - min) * random());

const APP_CHOICES: WeightedChoices<NewVersionBehaviour> = [
  ['good', 11],
  ['fails half', 5],
  ['fails a fifth', 1],
  ['slow', 1],
  ['crashes', 1],
];

const WEIGHT_CHOICES: WeightedChoices<readonly number[]> = [
  [[20, 60], 5],
  [[50], 3],
  [[10, 40, 80], 1],
];

const drawMetricsKind = (random: Random, app: NewVersionBehaviour): ReleaseShape['metrics'] =>
  app === 'slow'
    ? 'latency'
    : pickWeighted(random, [
        ['counted', 12],
        ['scrape', 2],
        ['latency', 1],
        ['query', 2],
        ['none', 1],
      ]);

const drawReleaseShape = (random: Random, app: NewVersionBehaviour): ReleaseShape => {
  const weights = pickWeighted(random, WEIGHT_CHOICES);
  const route = pickWeighted<ReleaseShape['route']>(random, [
    ['httproute', 12],
    ['grpcroute', 2],
    ['replicas', 2],
  ]);
  const extraOptions = pickWeighted<Partial<ReleaseShape>>(random, [
    [{}, 14],
    [{ promoteAt: 'last-step' }, 2],
    [{ until: 'promotion' }, 1],
    [{ until: 'first weight' }, 1],
    [{ approval: true }, 2],
    [{ onCancel: 'keep' }, 2],
  ]);
  const isSplitByReplicas = route === 'replicas';
  return {
    ...BASIC_RELEASE_SHAPE,
    route,
    metrics: drawMetricsKind(random, app),
    intervalMs: Math.ceil(4 * random()) * 1000,
    ...(isSplitByReplicas
      ? {
          weights: [25, 50],
          ...(extraOptions.promoteAt === undefined && extraOptions.until !== 'first weight' && extraOptions),
        }
      : { weights, ...extraOptions }),
  };
};

/** Two in five of the releases without an HTTPRoute switch the Service's selector instead. */
const withRandomSelectorSwitch = (shape: ReleaseShape, random: Random): ReleaseShape =>
  shape.route !== 'httproute' && random() < 0.4
    ? { ...shape, route: 'selector', weights: [0, 100], promoteAt: '100' }
    : shape;

const EARLY_EXPOSURE_CHOICES: WeightedChoices<ReleaseShape['earlyExposure']> = [
  [null, 6],
  ['preview', 2],
  ['match', 1],
  ['mirror', 1],
];

/** Uses its own random stream, so that this choice does not affect the rest of the seed's schedule. */
const drawWholeReleaseMethod = (seed: number, { until }: ReleaseShape): Pick<ReleaseShape, 'whole'> =>
  until === 'promotion'
    ? {}
    : pickWeighted<Pick<ReleaseShape, 'whole'>>(createRandomStream(seed * 6_151 + 36), [
        [{}, 15],
        [{ whole: 'apply' }, 2],
        [{ whole: 'helm' }, 1],
        [{ whole: 'helm with its route' }, 1],
        [{ whole: 'followers' }, 1],
      ]);

/** The second service has a plain HTTPRoute and no simulated app, so it joins only releases that need no more. */
const withRandomSecondService = (shape: ReleaseShape, seed: number): ReleaseShape => {
  const hasFiles = shape.whole !== undefined && shape.whole !== 'followers';
  const isPlain = shape.route === 'httproute' && shape.earlyExposure !== 'mirror' && !shape.sticky && !shape.hasLoad;
  return hasFiles && isPlain && createRandomStream(seed * 6_151 + 46)() < 0.7
    ? { ...shape, hasSecondService: true }
    : shape;
};

const drawNetworkLatency = (random: Random): NetworkLatency => ({
  usualMs: drawIntegerBetween(random, 1, 5),
  spikes: random() < 0.3 ? 0.001 * drawIntegerBetween(random, 1, 5) : 0,
});

const ROLLOUT_PHASE_CHOICES: WeightedChoices<TriggerPhase> = [
  ['preparing', 2],
  ['progressing', 6],
  ['promoting', 2],
  ['committed', 2],
  ['rolling-back', 1],
];
/** The phases for events that matter most while a weight is held. */
const HELD_WEIGHT_PHASE_CHOICES: WeightedChoices<TriggerPhase> = [
  ['preparing', 1],
  ['progressing', 6],
  ['promoting', 1],
  ['committed', 1],
];
const ANY_PHASE_CHOICES: WeightedChoices<TriggerPhase> = [['checking', 1], ...ROLLOUT_PHASE_CHOICES];

const drawServerFault = (random: Random): Extract<EventAction, { kind: 'trouble' }> => {
  const side = pickWeighted<FaultyServer>(random, [
    ['api', 4],
    ['metrics', 5],
    ['github', 1],
  ]);
  const fault = pickWeighted(random, withEqualWeights(listFaultNames(side)));
  // Some faults last longer than the lock's Lease.
  const isLong = random() < (side === 'metrics' ? 0.7 : 0.15);
  const forMs = isLong ? drawIntegerBetween(random, 32_000, 40_000) : drawIntegerBetween(random, 300, 5_000);
  return { kind: 'trouble', side, fault, forMs };
};

const CHANGE_CHOICES: WeightedChoices<ExternalChange> = [
  ['weights edited', 2],
  ['entry removed', 2],
  ['template edited', 2],
  ['canary deleted', 2],
  ['stable scaled', 1],
  ['stable shrunk', 1],
  ['canary pod dies', 1],
  ['incident', 1],
  ['router stands still', 1],
];

const drawScheduledEvent = (random: Random): ScheduledEvent => {
  const kind = pickWeighted<EventAction['kind']>(random, [
    ['trouble', 8],
    ['cancel', 4],
    ['kill', 4],
    ['command', 4],
    ['change', 6],
    ['run', 3],
  ]);
  const scheduleEvent = (moments: WeightedChoices<TriggerPhase>, action: EventAction): ScheduledEvent => ({
    moment: pickWeighted(random, moments),
    afterMs: random() < 0.4 ? 0 : drawIntegerBetween(random, 1, 4_000),
    action,
  });
  switch (kind) {
    case 'trouble': {
      const fault = drawServerFault(random);
      return scheduleEvent(fault.side === 'metrics' ? HELD_WEIGHT_PHASE_CHOICES : ANY_PHASE_CHOICES, fault);
    }
    case 'cancel':
      return scheduleEvent(ANY_PHASE_CHOICES, { kind });
    case 'kill':
      return scheduleEvent(ANY_PHASE_CHOICES, { kind, hasPost: random() < 0.5 });
    case 'command': {
      const word = pickWeighted(random, withEqualWeights(['pause', 'resume', 'promote', 'abort'] as const));
      return scheduleEvent(ROLLOUT_PHASE_CHOICES, {
        kind,
        word,
        by: pickWeighted(random, withEqualWeights(['annotation', 'job', 'comment'] as const)),
      });
    }
    case 'change':
      // Delays the change a little, because no weight has been set yet when the phase begins.
      return {
        ...scheduleEvent(HELD_WEIGHT_PHASE_CHOICES, { kind, change: pickWeighted(random, CHANGE_CHOICES) }),
        afterMs: drawIntegerBetween(random, 300, 3_000),
      };
    default:
      return scheduleEvent([...ANY_PHASE_CHOICES, ['over', 4]], {
        kind: 'run',
        image: random() < 0.5 ? 'same' : 'other',
      });
  }
};

const LIFECYCLE_EVENT_CHOICES: WeightedChoices<Omit<ScheduledEvent, 'afterMs'>> = [
  [{ moment: 'committed', action: { kind: 'change', change: 'canary evicted' } }, 4],
  [{ moment: 'progressing', action: { kind: 'change', change: 'canary evicted' } }, 1],
  [{ moment: 'progressing', action: { kind: 'change', change: 'tag moved' } }, 3],
  [{ moment: 'progressing', action: { kind: 'change', change: 'stable paused' } }, 1],
  [{ moment: 'progressing', action: { kind: 'change', change: 'stable restarted' } }, 1],
  [{ moment: 'committed', action: { kind: 'change', change: 'stable restarted' } }, 1],
  [{ moment: 'progressing', action: { kind: 'run', image: 'other', as: 'older push' } }, 1],
  [{ moment: 'over', action: { kind: 'run', image: 'other', as: 'older push' } }, 3],
  [{ moment: 'progressing', action: { kind: 'command', word: 'abort', by: 'job of an older run' } }, 1],
  [{ moment: 'progressing', action: { kind: 'command', word: 'promote', by: 'job of an older run' } }, 1],
  [{ moment: 'over', action: { kind: 'run', image: 'same', as: 're-run' } }, 1],
];

const RE_RUN: ScheduledEvent = { moment: 'over', afterMs: 500, action: { kind: 'run', image: 'same', as: 're-run' } };

/**
 * Draws an eviction, a moved tag, an out-of-order run or a similar event. A job that ends at a gate and is not resumed
 * is re-run.
 */
const drawLifecycleEvents = (random: Random, isWaiting: boolean): readonly ScheduledEvent[] => {
  if (isWaiting) return [RE_RUN];
  return random() < 0.2
    ? [{ ...pickWeighted(random, LIFECYCLE_EVENT_CHOICES), afterMs: drawIntegerBetween(random, 1, 150) }]
    : [];
};

/** Draws what a busy cluster does during half of the releases that nothing else disturbs. */
const drawClusterEvents = (random: Random): readonly ScheduledEvent[] =>
  Array.from({ length: random() < 0.5 ? drawIntegerBetween(random, 1, 3) : 0 }, () => ({
    moment: pickWeighted(random, CLUSTER_MOMENT_CHOICES),
    afterMs: drawIntegerBetween(random, 0, 3_000),
    action: {
      kind: 'change',
      change: pickWeighted(
        random,
        CLUSTER_CHANGES.map((change) => [change, 1]),
      ),
    },
  }));

const CLUSTER_MOMENT_CHOICES: WeightedChoices<ScheduledEvent['moment']> = [
  ['checking', 1],
  ['preparing', 1],
  ['progressing', 3],
  ['promoting', 1],
];

/** By this time even the slowest router has confirmed the first weight, and it has been held and analysed. */
const APPROVAL_DELAY_MS = 14_000;

/** Draws the `resume` command for a release that waits for a person. One in five gets none. */
const drawResumeCommands = (random: Random, { approval, until }: ReleaseShape): readonly ScheduledEvent[] => {
  if (approval && random() < 0.8)
    return [
      { moment: 'progressing', afterMs: APPROVAL_DELAY_MS, action: { kind: 'command', word: 'resume', by: 'job' } },
    ];
  if (until !== null && random() < 0.8)
    return [{ moment: 'over', afterMs: 1_000, action: { kind: 'command', word: 'resume', by: 'job' } }];
  return [];
};

/**
 * A held weight is polled every five seconds, so an external change is only detected if the step lasts longer than
 * that.
 */
const POLLED_INTERVAL_MS = 10_000;
/** These changes are detected before the next weight is set, however short the step is. */
const ALWAYS_DETECTED_CHANGES: readonly ExternalChange[] = ['weights edited', 'entry removed'];

/**
 * Draws a random schedule. The same seed gives the same schedule on every machine. A tenth of the releases are not
 * disturbed at all.
 */
export const drawSchedule = (seed: number): Schedule => {
  const random = createRandomStream(seed * 7_919 + 17);
  const app = pickWeighted(random, APP_CHOICES);
  const shape = withRandomSelectorSwitch(drawReleaseShape(random, app), createRandomStream(seed * 6_007 + 29));
  const latency = drawNetworkLatency(random);
  const count = pickWeighted(random, [
    [0, 3],
    [1, 5],
    [2, 3],
    [3, 1],
  ]);
  const randomEvents = Array.from({ length: count }, () => drawScheduledEvent(random));
  const confirmsMs = random() < 0.3 ? drawIntegerBetween(random, 1_500, 6_000) : FAST_CONFIRMATION_MS;
  const isChanged = randomEvents.some(
    ({ action }) => action.kind === 'change' && !ALWAYS_DETECTED_CHANGES.includes(action.change),
  );
  const timedShape = isChanged ? { ...shape, intervalMs: POLLED_INTERVAL_MS } : shape;
  const resumeCommands = drawResumeCommands(random, shape);
  const earlyExposure = shape.route === 'httproute' ? pickWeighted(random, EARLY_EXPOSURE_CHOICES) : null;
  // A cohort and copies are a step before the one that asks.
  const extraDelayMs = earlyExposure === 'match' || earlyExposure === 'mirror' ? confirmsMs + shape.intervalMs : 0;
  const lifecycle = drawLifecycleEvents(random, shape.until !== null && resumeCommands.length === 0);
  const events = [
    ...resumeCommands.map((event) => ({ ...event, afterMs: event.afterMs + extraDelayMs })),
    ...randomEvents,
    ...lifecycle,
  ];
  if (events.length === 0) events.push(...drawClusterEvents(createRandomStream(seed * 7_919 + 97)));
  const load = createRandomStream(seed * 7_919 + 53)() < 0.125 && ({ hasLoad: true } as const);
  const hold =
    createRandomStream(seed * 7_919 + 71)() < 0.125 && shape.route !== 'replicas' && ({ holdsFailed: true } as const);
  const canStick = shape.route === 'httproute' && earlyExposure !== 'preview';
  const sticky = canStick && createRandomStream(seed * 6_007 + 3)() < 0.25 && ({ sticky: true } as const);
  const canEndAtVerdict = shape.until === null && shape.onCancel !== 'keep';
  const verdict =
    canEndAtVerdict && createRandomStream(seed * 6_007 + 17)() < 0.15 && ({ endsAtVerdict: true } as const);
  const options = { ...verdict, ...load, ...hold, ...sticky, ...drawWholeReleaseMethod(seed, shape) };
  const finalShape = withRandomSecondService({ ...timedShape, earlyExposure, ...options }, seed);
  return { seed, app, shape: finalShape, latency, confirmsMs, events };
};
