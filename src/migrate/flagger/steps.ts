import type { Ms } from '../../util/units.ts';
import { cohortIn, courseRows, type Held, LOW_WEIGHT, MINUTE, ONE_COHORT } from '../course.ts';
import { at, durationAt, type Field, isGiven, isOn, itemsOf, keyOf, numberAt, partsOf, textAt } from '../read/field.ts';
import { byHand, carried, changed, fatesIn, lost, type Row } from '../row.ts';

// How a Canary proceeds: flagger 1.44.0, pkg/controller/scheduler.go.
const SHORTEST_MS: Ms = 10_000;
const ITERATIONS_WITHOUT_ROUTER = 10;

export const intervalOf = (analysis: Field): Ms => Math.max(SHORTEST_MS, durationAt(analysis, 'interval') ?? MINUTE);

interface Course {
  readonly steps: readonly Omit<Held, 'approval'>[];
  readonly rows: readonly Row[];
}

/** `stepWeight` wins over the list, and is added until the most is reached or passed. */
const byWeights = (analysis: Field): Course => {
  const list = itemsOf(at(analysis, 'stepWeights'));
  const listed = list.flatMap((one) => numberAt(one) ?? []);
  const step = Math.floor(numberAt(analysis, 'stepWeight') ?? 0);
  const most = Math.min(100, listed.at(-1) ?? (numberAt(analysis, 'maxWeight') || 100));
  const weights = step > 0 ? Array.from({ length: Math.ceil(most / step) }, (_, index) => (index + 1) * step) : listed;
  const read = [...list, ...['stepWeight', 'maxWeight', 'iterations'].map((key) => at(analysis, key))];
  return {
    steps: weights.map((weight) => ({ weight: Math.min(100, weight), intervalMs: intervalOf(analysis) })),
    rows: [
      ...read.filter((one) => numberAt(one) !== null).map((one) => carried(one, 'The weights.')),
      ...fatesIn(analysis, [
        ['match', lost, 'Weights apply to all requests on the route. Use `match` to start with selected users.'],
      ]),
    ],
  };
};

/** One of the conditions is enough, and all headers of it have to fit. */
const cohortRows = (match: Field, provider: string): readonly Row[] => {
  const cohorts = itemsOf(match).map((condition) => {
    const [header, ...more] = partsOf(at(condition, 'headers'));
    return header === undefined || more.length > 0 || partsOf(condition).length > 1
      ? null
      : cohortIn(keyOf(header), header, provider === 'nginx');
  });
  const chosen = cohorts.findIndex((cohort) => cohort !== null);
  const text =
    'Converted to `match`. Matched users are not a random sample, so their metrics are reported but only a total failure triggers a rollback.';
  return itemsOf(match).map((condition, index) =>
    index === chosen
      ? changed(condition, text, { match: cohorts[index] ?? '' })
      : byHand(condition, `Not converted. ${ONE_COHORT}`),
  );
};

const byIterations = (analysis: Field, iterations: number, provider: string): Course => {
  const hasRouter = provider !== 'kubernetes';
  const intervalMs = iterations * intervalOf(analysis);
  const cohort = hasRouter ? cohortRows(at(analysis, 'match'), provider) : [];
  const hasCohort = cohort.some(({ fate }) => fate === 'changed');
  const text = hasCohort
    ? `Matched users get the canary for this many intervals. Then ${LOW_WEIGHT}% of all traffic gets it for the same time, with analysis.`
    : `Flagger sent no general traffic to the canary. Now it gets ${LOW_WEIGHT}% for this many intervals, and is compared with stable.`;
  const unused = `stepWeight stepWeights maxWeight${hasRouter ? '' : ' match'}`;
  return {
    steps: [...(hasCohort ? [0] : []), LOW_WEIGHT].map((weight) => ({ weight, intervalMs })),
    rows: [
      changed(at(analysis, 'iterations'), text),
      ...cohort,
      ...fatesIn(analysis, [[unused, carried, 'Flagger also ignores this when `iterations` is set.']]),
    ],
  };
};

const mirrorRows = (analysis: Field, provider: string): readonly Row[] => {
  if (!isOn(analysis, 'mirror')) return fatesIn(analysis, [['mirror mirrorWeight', carried, 'Disabled.']]);
  // `runAB` never mirrors.
  if ((numberAt(analysis, 'iterations') ?? 0) > 0 && itemsOf(at(analysis, 'match')).length > 0)
    return fatesIn(analysis, [['mirror mirrorWeight', carried, 'Flagger also ignores this in an A/B test.']]);
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return fatesIn(analysis, [['mirror mirrorWeight', lost, 'Traffic mirroring requires Istio or Gateway API.']]);
  const config = { mirror: `${numberAt(analysis, 'mirrorWeight') || 100}%`, allow: ['repeated-requests'] };
  return [
    changed(
      at(analysis, 'mirror'),
      'Converted to `mirror`, which runs for one interval before the canary gets users.',
      config,
    ),
    ...fatesIn(analysis, [['mirrorWeight', carried, '`mirror`']]),
  ];
};

export const stepRows = (analysis: Field, provider: string): readonly Row[] => {
  const hasRouter = provider !== 'kubernetes';
  const iterations = numberAt(analysis, 'iterations') || (hasRouter ? 0 : ITERATIONS_WITHOUT_ROUTER);
  const { steps, rows } = iterations > 0 ? byIterations(analysis, iterations, provider) : byWeights(analysis);
  const gates = itemsOf(at(analysis, 'webhooks')).map((hook) => textAt(hook, 'type'));
  const held = steps.map((step, index) => ({
    ...step,
    approval:
      gates.includes('confirm-traffic-increase') || (index === steps.length - 1 && gates.includes('confirm-promotion')),
  }));
  const interval = at(analysis, 'interval');
  return [
    ...rows,
    ...(isGiven(interval) && durationAt(interval) !== null ? [carried(interval, '`interval`')] : []),
    ...courseRows(analysis, held, gates.includes('confirm-promotion') || gates.includes('confirm-traffic-increase')),
    ...mirrorRows(analysis, provider),
  ];
};
