import type { Ms } from '../../util/units.ts';
import { cohortIn, courseRows, type Held, LOW_WEIGHT, MINUTE, ONE_COHORT, switchRows } from '../course.ts';
import { at, durationAt, type Field, isGiven, isOn, itemsOf, keyOf, numberAt, partsOf, textAt } from '../read/field.ts';
import { byHand, carried, changed, fatesIn, lost, type Row } from '../row.ts';

// Converts a Canary's steps. The scheduling and its defaults follow flagger 1.44.0, pkg/controller/scheduler.go.
const MIN_INTERVAL_MS: Ms = 10_000;
const ITERATIONS_WITHOUT_ROUTER = 10;
const GATE_WEBHOOK_TYPES = ['confirm-promotion', 'confirm-traffic-increase'];
const WEIGHT_FIELDS = 'stepWeight stepWeights maxWeight';

export const intervalOf = (analysis: Field): Ms =>
  Math.max(MIN_INTERVAL_MS, durationAt(analysis, 'interval') ?? MINUTE);

interface StepConversion {
  readonly steps: readonly Omit<Held, 'approval'>[];
  readonly rows: readonly Row[];
}

/** `stepWeight` overrides `stepWeights`, and is added repeatedly until the maximum weight is reached or exceeded. */
const convertStepWeights = (analysis: Field): StepConversion => {
  const weightFields = itemsOf(at(analysis, 'stepWeights'));
  const listedWeights = weightFields.flatMap((field) => numberAt(field) ?? []);
  const step = Math.floor(numberAt(analysis, 'stepWeight') ?? 0);
  const maxWeight = Math.min(100, listedWeights.at(-1) ?? (numberAt(analysis, 'maxWeight') || 100));
  const weights =
    step > 0 ? Array.from({ length: Math.ceil(maxWeight / step) }, (_, index) => (index + 1) * step) : listedWeights;
  const sourceFields = [...weightFields, ...['stepWeight', 'maxWeight', 'iterations'].map((key) => at(analysis, key))];
  return {
    steps: weights.map((weight) => ({ weight: Math.min(100, weight), intervalMs: intervalOf(analysis) })),
    rows: [
      ...sourceFields.filter((field) => numberAt(field) !== null).map((field) => carried(field, 'The weights.')),
      ...fatesIn(analysis, [
        ['match', lost, 'Weights apply to all requests on the route. Use `match` to start with selected users.'],
      ]),
    ],
  };
};

/**
 * In Flagger, a request needs to match only one of the conditions, but all headers of that condition. Only the first
 * condition with a single exact header or cookie is converted.
 */
const convertMatchConditions = (match: Field, provider: string): readonly Row[] => {
  const cohorts = itemsOf(match).map((condition) => {
    const [header, ...otherHeaders] = partsOf(at(condition, 'headers'));
    return header === undefined || otherHeaders.length > 0 || partsOf(condition).length > 1
      ? null
      : cohortIn(keyOf(header), header, provider === 'nginx');
  });
  const chosenIndex = cohorts.findIndex((cohort) => cohort !== null);
  const text =
    'Converted to `match`. Matched users are not a random sample, so their metrics are reported but only a total failure triggers a rollback.';
  return itemsOf(match).map((condition, index) =>
    index === chosenIndex
      ? changed(condition, text, { match: cohorts[index] ?? '' })
      : byHand(condition, `Not converted. ${ONE_COHORT}`),
  );
};

const convertIterationsToSteps = (analysis: Field, iterations: number, provider: string): StepConversion => {
  const intervalMs = iterations * intervalOf(analysis);
  const cohortRows = convertMatchConditions(at(analysis, 'match'), provider);
  const hasCohort = cohortRows.some(({ fate }) => fate === 'changed');
  const text = hasCohort
    ? `Matched users get the canary for this many intervals. Then ${LOW_WEIGHT}% of all traffic gets it for the same time, with analysis.`
    : `Flagger sent no general traffic to the canary. Now it gets ${LOW_WEIGHT}% for this many intervals, and is compared with stable.`;
  return {
    steps: [...(hasCohort ? [0] : []), LOW_WEIGHT].map((weight) => ({ weight, intervalMs })),
    rows: [
      changed(at(analysis, 'iterations'), text),
      ...cohortRows,
      ...fatesIn(analysis, [[WEIGHT_FIELDS, carried, 'Flagger also ignores this when `iterations` is set.']]),
    ],
  };
};

const convertMirrorSettings = (analysis: Field, provider: string): readonly Row[] => {
  if (!isOn(analysis, 'mirror')) return fatesIn(analysis, [['mirror mirrorWeight', carried, 'Disabled.']]);
  // Flagger's A/B testing code (`runAB`) never mirrors traffic.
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

/**
 * Without a router, Flagger always runs blue-green. The converted release analyses metrics after the switch for as long
 * as Flagger did before it.
 */
const convertBlueGreenSteps = (analysis: Field, gates: readonly string[]): readonly Row[] => {
  const durationMs = (numberAt(analysis, 'iterations') || ITERATIONS_WITHOUT_ROUTER) * intervalOf(analysis);
  return [
    ...switchRows(
      analysis,
      durationMs,
      durationMs,
      gates.some((gate) => GATE_WEBHOOK_TYPES.includes(gate)),
    ),
    ...fatesIn(analysis, [
      ['iterations', carried, 'The steps.'],
      [`${WEIGHT_FIELDS} match`, carried, 'Flagger also ignores this without a router.'],
    ]),
  ];
};

const convertRouterBasedSteps = (analysis: Field, gates: readonly string[], provider: string): readonly Row[] => {
  const iterations = numberAt(analysis, 'iterations') ?? 0;
  const { steps, rows } =
    iterations > 0 ? convertIterationsToSteps(analysis, iterations, provider) : convertStepWeights(analysis);
  const gatedSteps = steps.map((step, index) => ({
    ...step,
    approval:
      gates.includes('confirm-traffic-increase') || (index === steps.length - 1 && gates.includes('confirm-promotion')),
  }));
  return [
    ...rows,
    ...courseRows(
      analysis,
      gatedSteps,
      gates.some((gate) => GATE_WEBHOOK_TYPES.includes(gate)),
    ),
  ];
};

const STICKY_NOTE =
  'Converted to `sticky: true`, which pins users to either version until the weight is 100%. The cookie has a generated name and fixed attributes, so an app that reads it by name must change.';

const convertSessionAffinity = (affinity: Field, provider: string): readonly Row[] => {
  if (!isGiven(affinity)) return [];
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return [carried(affinity, 'Flagger also ignores this with this provider.')];
  const routerNote = provider === 'istio' ? '' : ' The plan checks that your router supports it.';
  return [changed(affinity, `${STICKY_NOTE}${routerNote}`, { sticky: true })];
};

export const stepRows = (analysis: Field, provider: string): readonly Row[] => {
  const gates = itemsOf(at(analysis, 'webhooks')).map((hook) => textAt(hook, 'type'));
  const interval = at(analysis, 'interval');
  return [
    ...(provider === 'kubernetes'
      ? convertBlueGreenSteps(analysis, gates)
      : convertRouterBasedSteps(analysis, gates, provider)),
    ...(isGiven(interval) && durationAt(interval) !== null ? [carried(interval, '`interval`')] : []),
    ...convertMirrorSettings(analysis, provider),
    ...convertSessionAffinity(at(analysis, 'sessionAffinity'), provider),
  ];
};
