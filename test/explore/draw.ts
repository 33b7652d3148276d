import { randomStream } from '../sandbox/random.ts';
import type { Schedule, Shape, Side } from './schedule.ts';
import {
  type Act,
  type App,
  type Change,
  type Happening,
  type Latency,
  type Moment,
  PLAIN,
  QUICK_MS,
} from './schedule.ts';
import { faultsOf } from './troubles.ts';

type Random = () => number;

/** Each with how often it is drawn, as a weight. */
type Choice<Item> = readonly (readonly [item: Item, weight: number])[];

const choose = <Item>(random: Random, choices: Choice<Item>): Item => {
  let left = random() * choices.reduce((sum, [, weight]) => sum + weight, 0);
  for (const [item, weight] of choices) {
    left -= weight;
    if (left < 0) return item;
  }
  throw new Error('nothing to choose from');
};

const alike = <Item>(items: readonly Item[]): Choice<Item> => items.map((item) => [item, 1]);

const between = (random: Random, least: number, most: number): number => Math.round(least + (most - least) * random());

const APPS: Choice<App> = [
  ['good', 11],
  ['fails half', 5],
  ['fails a fifth', 1],
  ['slow', 1],
  ['crashes', 1],
];

const WEIGHTS: Choice<readonly number[]> = [
  [[20, 60], 5],
  [[50], 3],
  [[10, 40, 80], 1],
];

const metricsFor = (random: Random, app: App): Shape['metrics'] =>
  app === 'slow'
    ? 'latency'
    : choose(random, [
        ['counted', 12],
        ['scrape', 2],
        ['latency', 1],
        ['query', 2],
        ['none', 1],
      ]);

const shapeOf = (random: Random, app: App): Shape => {
  const weights = choose(random, WEIGHTS);
  const route = choose<Shape['route']>(random, [
    ['httproute', 12],
    ['grpcroute', 2],
    ['replicas', 2],
  ]);
  const special = choose<Partial<Shape>>(random, [
    [{}, 14],
    [{ promoteAt: 'last-step' }, 2],
    [{ until: 'promotion' }, 1],
    [{ until: 'first weight' }, 1],
    [{ approval: true }, 2],
    [{ onCancel: 'keep' }, 2],
  ]);
  const isByPods = route === 'replicas';
  return {
    ...PLAIN,
    route,
    metrics: metricsFor(random, app),
    intervalMs: Math.ceil(4 * random()) * 1000,
    ...(isByPods
      ? { weights: [25, 50], ...(special.promoteAt === undefined && special.until !== 'first weight' && special) }
      : { weights, ...special }),
  };
};

/** Two in five of the releases without an HTTPRoute switch the Service's selector. */
const withSelector = (shape: Shape, random: Random): Shape =>
  shape.route !== 'httproute' && random() < 0.4
    ? { ...shape, route: 'selector', weights: [0, 100], promoteAt: '100' }
    : shape;

const AHEAD: Choice<Shape['ahead']> = [
  [null, 6],
  ['preview', 2],
  ['match', 1],
  ['mirror', 1],
];

/** From a stream of its own, so that the rest of each seed's schedule stays as it was. */
const wholeOf = (seed: number, { until }: Shape): Pick<Shape, 'whole'> =>
  until === 'promotion'
    ? {}
    : choose<Pick<Shape, 'whole'>>(randomStream(seed * 6_151 + 36), [
        [{}, 15],
        [{ whole: 'apply' }, 2],
        [{ whole: 'helm' }, 1],
        [{ whole: 'helm with its route' }, 1],
        [{ whole: 'followers' }, 1],
      ]);

const latencyOf = (random: Random): Latency => ({
  usualMs: between(random, 1, 5),
  spikes: random() < 0.3 ? 0.001 * between(random, 1, 5) : 0,
});

const EARLY: Choice<Moment> = [
  ['preparing', 2],
  ['progressing', 6],
  ['promoting', 2],
  ['committed', 2],
  ['rolling-back', 1],
];
/** What counts most while a weight is held. */
const STANDING: Choice<Moment> = [
  ['preparing', 1],
  ['progressing', 6],
  ['promoting', 1],
  ['committed', 1],
];
const WHENEVER: Choice<Moment> = [['checking', 1], ...EARLY];

const troubleOf = (random: Random): Extract<Act, { kind: 'trouble' }> => {
  const side = choose<Side>(random, [
    ['api', 4],
    ['metrics', 5],
    ['github', 1],
  ]);
  const fault = choose(random, alike(faultsOf(side)));
  // Now and then for longer than the lock lasts.
  const isLong = random() < (side === 'metrics' ? 0.7 : 0.15);
  const forMs = isLong ? between(random, 32_000, 40_000) : between(random, 300, 5_000);
  return { kind: 'trouble', side, fault, forMs };
};

const CHANGES: Choice<Change> = [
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

const happeningOf = (random: Random): Happening => {
  const kind = choose<Act['kind']>(random, [
    ['trouble', 8],
    ['cancel', 4],
    ['kill', 4],
    ['command', 4],
    ['change', 6],
    ['run', 3],
  ]);
  const at = (moments: Choice<Moment>, act: Act): Happening => ({
    moment: choose(random, moments),
    afterMs: random() < 0.4 ? 0 : between(random, 1, 4_000),
    act,
  });
  switch (kind) {
    case 'trouble': {
      const trouble = troubleOf(random);
      return at(trouble.side === 'metrics' ? STANDING : WHENEVER, trouble);
    }
    case 'cancel':
      return at(WHENEVER, { kind });
    case 'kill':
      return at(WHENEVER, { kind, hasPost: random() < 0.5 });
    case 'command': {
      const word = choose(random, alike(['pause', 'resume', 'promote', 'abort'] as const));
      return at(EARLY, { kind, word, by: choose(random, alike(['annotation', 'job', 'comment'] as const)) });
    }
    case 'change':
      // A little later: at the moment itself no weight stands yet.
      return { ...at(STANDING, { kind, what: choose(random, CHANGES) }), afterMs: between(random, 300, 3_000) };
    default:
      return at([...WHENEVER, ['over', 4]], { kind: 'run', image: random() < 0.5 ? 'same' : 'other' });
  }
};

const LIFECYCLE: Choice<Omit<Happening, 'afterMs'>> = [
  [{ moment: 'committed', act: { kind: 'change', what: 'canary evicted' } }, 4],
  [{ moment: 'progressing', act: { kind: 'change', what: 'canary evicted' } }, 1],
  [{ moment: 'progressing', act: { kind: 'change', what: 'tag moved' } }, 3],
  [{ moment: 'progressing', act: { kind: 'change', what: 'stable paused' } }, 1],
  [{ moment: 'progressing', act: { kind: 'change', what: 'stable restarted' } }, 1],
  [{ moment: 'committed', act: { kind: 'change', what: 'stable restarted' } }, 1],
  [{ moment: 'progressing', act: { kind: 'run', image: 'other', as: 'older push' } }, 1],
  [{ moment: 'over', act: { kind: 'run', image: 'other', as: 'older push' } }, 3],
  [{ moment: 'progressing', act: { kind: 'command', word: 'abort', by: 'job of an older run' } }, 1],
  [{ moment: 'progressing', act: { kind: 'command', word: 'promote', by: 'job of an older run' } }, 1],
  [{ moment: 'over', act: { kind: 'run', image: 'same', as: 're-run' } }, 1],
];

const RE_RUN: Happening = { moment: 'over', afterMs: 500, act: { kind: 'run', image: 'same', as: 're-run' } };

/** What happens over the life of a release. A job that ends at a gate and gets no answer is re-run. */
const lifecycleOf = (random: Random, isWaiting: boolean): readonly Happening[] => {
  if (isWaiting) return [RE_RUN];
  return random() < 0.2 ? [{ ...choose(random, LIFECYCLE), afterMs: between(random, 1, 150) }] : [];
};

/** The slowest router has confirmed the first weight, and it was held and judged. */
const ASKED_MS = 14_000;

/** What somebody has to do for a release that waits for a person. */
const answersTo = (random: Random, { approval, until }: Shape): readonly Happening[] => {
  if (approval && random() < 0.8)
    return [{ moment: 'progressing', afterMs: ASKED_MS, act: { kind: 'command', word: 'resume', by: 'job' } }];
  if (until !== null && random() < 0.8)
    return [{ moment: 'over', afterMs: 1_000, act: { kind: 'command', word: 'resume', by: 'job' } }];
  return [];
};

/** A held weight is looked at every five seconds: what others do meanwhile is seen when it is held for longer. */
const LOOKED_AT_MS = 10_000;
/** Seen before the next weight is set, however short the step. */
const SEEN_ANYWAY: readonly Change[] = ['weights edited', 'entry removed'];

/** The same seed draws the same schedule on every machine. A fifth of the releases has no trouble at all. */
export const draw = (seed: number): Schedule => {
  const random = randomStream(seed * 7_919 + 17);
  const app = choose(random, APPS);
  const shape = withSelector(shapeOf(random, app), randomStream(seed * 6_007 + 29));
  const latency = latencyOf(random);
  const count = choose(random, [
    [0, 3],
    [1, 5],
    [2, 3],
    [3, 1],
  ]);
  const drawn = Array.from({ length: count }, () => happeningOf(random));
  const confirmsMs = random() < 0.3 ? between(random, 1_500, 6_000) : QUICK_MS;
  const isChanged = drawn.some(({ act }) => act.kind === 'change' && !SEEN_ANYWAY.includes(act.what));
  const held = isChanged ? { ...shape, intervalMs: LOOKED_AT_MS } : shape;
  const answers = answersTo(random, shape);
  const ahead = shape.route === 'httproute' ? choose(random, AHEAD) : null;
  // A cohort and copies are a step before the one that asks.
  const laterMs = ahead === 'match' || ahead === 'mirror' ? confirmsMs + shape.intervalMs : 0;
  const lifecycle = lifecycleOf(random, shape.until !== null && answers.length === 0);
  const happenings = [...answers.map((one) => ({ ...one, afterMs: one.afterMs + laterMs })), ...drawn, ...lifecycle];
  const load = randomStream(seed * 7_919 + 53)() < 0.125 && ({ hasLoad: true } as const);
  const hold =
    randomStream(seed * 7_919 + 71)() < 0.125 && shape.route !== 'replicas' && ({ holdsFailed: true } as const);
  const canStick = shape.route === 'httproute' && ahead !== 'preview';
  const sticky = canStick && randomStream(seed * 6_007 + 3)() < 0.25 && ({ sticky: true } as const);
  const options = { ...load, ...hold, ...sticky, ...wholeOf(seed, shape) };
  return { seed, app, shape: { ...held, ahead, ...options }, latency, confirmsMs, happenings };
};
