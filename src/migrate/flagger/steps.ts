import type { Ms } from '../../util/units.ts';
import { cohortIn, courseRows, type Held, LOW_WEIGHT, MINUTE, ONE_COHORT, switchRows } from '../course.ts';
import { at, durationAt, type Field, isGiven, isOn, itemsOf, keyOf, numberAt, partsOf, textAt } from '../read/field.ts';
import { byHand, carried, changed, fatesIn, lost, type Row } from '../row.ts';

// How a Canary proceeds: flagger 1.44.0, pkg/controller/scheduler.go.
const SHORTEST_MS: Ms = 10_000;
const ITERATIONS_WITHOUT_ROUTER = 10;
const GATES = ['confirm-promotion', 'confirm-traffic-increase'];
const WEIGHTS = 'stepWeight stepWeights maxWeight';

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
  const intervalMs = iterations * intervalOf(analysis);
  const cohort = cohortRows(at(analysis, 'match'), provider);
  const hasCohort = cohort.some(({ fate }) => fate === 'changed');
  const text = hasCohort
    ? `Matched users get the canary for this many intervals. Then ${LOW_WEIGHT}% of all traffic gets it for the same time, with analysis.`
    : `Flagger sent no general traffic to the canary. Now it gets ${LOW_WEIGHT}% for this many intervals, and is compared with stable.`;
  return {
    steps: [...(hasCohort ? [0] : []), LOW_WEIGHT].map((weight) => ({ weight, intervalMs })),
    rows: [
      changed(at(analysis, 'iterations'), text),
      ...cohort,
      ...fatesIn(analysis, [[WEIGHTS, carried, 'Flagger also ignores this when `iterations` is set.']]),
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

/** Without a router, Flagger always runs blue-green. The metrics get as long after the switch as they had before it. */
const blueGreenRows = (analysis: Field, gates: readonly string[]): readonly Row[] => {
  const length = (numberAt(analysis, 'iterations') || ITERATIONS_WITHOUT_ROUTER) * intervalOf(analysis);
  return [
    ...switchRows(
      analysis,
      length,
      length,
      gates.some((gate) => GATES.includes(gate)),
    ),
    ...fatesIn(analysis, [
      ['iterations', carried, 'The steps.'],
      [`${WEIGHTS} match`, carried, 'Flagger also ignores this without a router.'],
    ]),
  ];
};

const routedRows = (analysis: Field, gates: readonly string[], provider: string): readonly Row[] => {
  const iterations = numberAt(analysis, 'iterations') ?? 0;
  const { steps, rows } = iterations > 0 ? byIterations(analysis, iterations, provider) : byWeights(analysis);
  const held = steps.map((step, index) => ({
    ...step,
    approval:
      gates.includes('confirm-traffic-increase') || (index === steps.length - 1 && gates.includes('confirm-promotion')),
  }));
  return [
    ...rows,
    ...courseRows(
      analysis,
      held,
      gates.some((gate) => GATES.includes(gate)),
    ),
  ];
};

const STICKY =
  'Converted to `sticky: true`, which pins users to either version until the weight is 100%. The cookie has a generated name and fixed attributes, so an app that reads it by name must change.';

const affinityRows = (affinity: Field, provider: string): readonly Row[] => {
  if (!isGiven(affinity)) return [];
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return [carried(affinity, 'Flagger also ignores this with this provider.')];
  const controller = provider === 'istio' ? '' : ' The plan checks that your router supports it.';
  return [changed(affinity, `${STICKY}${controller}`, { sticky: true })];
};

export const stepRows = (analysis: Field, provider: string): readonly Row[] => {
  const gates = itemsOf(at(analysis, 'webhooks')).map((hook) => textAt(hook, 'type'));
  const interval = at(analysis, 'interval');
  return [
    ...(provider === 'kubernetes' ? blueGreenRows(analysis, gates) : routedRows(analysis, gates, provider)),
    ...(isGiven(interval) && durationAt(interval) !== null ? [carried(interval, '`interval`')] : []),
    ...mirrorRows(analysis, provider),
    ...affinityRows(at(analysis, 'sessionAffinity'), provider),
  ];
};
