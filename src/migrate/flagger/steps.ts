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
      ...read.filter((one) => numberAt(one) !== null).map((one) => carried(one, 'the weights')),
      ...fatesIn(analysis, [
        ['match', lost, 'Weights apply to all requests of the route. For chosen users first there is `match`.'],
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
    '`match`. Chosen users differ from the others: their numbers are shown, and only a total failure rolls back.';
  return itemsOf(match).map((condition, index) =>
    index === chosen
      ? changed(condition, text, { match: cohorts[index] ?? '' })
      : byHand(condition, `Left out. ${ONE_COHORT}`),
  );
};

const byIterations = (analysis: Field, iterations: number, provider: string): Course => {
  const hasRouter = provider !== 'kubernetes';
  const intervalMs = iterations * intervalOf(analysis);
  const cohort = hasRouter ? cohortRows(at(analysis, 'match'), provider) : [];
  const hasCohort = cohort.some(({ fate }) => fate === 'changed');
  const text = hasCohort
    ? `The chosen users have the canary for so many intervals. Then ${LOW_WEIGHT} % of all users have it for as long, and are judged.`
    : `Flagger gave the canary no share of all users. Here ${LOW_WEIGHT} % of them have it for so many intervals, and are compared with the others.`;
  const unused = `stepWeight stepWeights maxWeight${hasRouter ? '' : ' match'}`;
  return {
    steps: [...(hasCohort ? [0] : []), LOW_WEIGHT].map((weight) => ({ weight, intervalMs })),
    rows: [
      changed(at(analysis, 'iterations'), text),
      ...cohort,
      ...fatesIn(analysis, [[unused, carried, 'not used by Flagger either, which counts iterations here']]),
    ],
  };
};

const mirrorRows = (analysis: Field, provider: string): readonly Row[] => {
  if (!isOn(analysis, 'mirror')) return fatesIn(analysis, [['mirror mirrorWeight', carried, 'off']]);
  // `runAB` never mirrors.
  if ((numberAt(analysis, 'iterations') ?? 0) > 0 && itemsOf(at(analysis, 'match')).length > 0)
    return fatesIn(analysis, [['mirror mirrorWeight', carried, 'not used by Flagger either, in an A/B test']]);
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return fatesIn(analysis, [
      ['mirror mirrorWeight', lost, 'Only Istio and routes of the Gateway API copy requests.'],
    ]);
  const config = { mirror: `${numberAt(analysis, 'mirrorWeight') || 100}%`, allow: ['repeated-requests'] };
  return [
    changed(at(analysis, 'mirror'), '`mirror`: copies for one interval, before the first users.', config),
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
