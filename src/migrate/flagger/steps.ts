import type { Ms } from '../../base/util/units.ts';
import { isExactMatchInput, readHeaderMatcher, SINGLE_MATCH_NOTE, toMatchInput } from '../header-match.ts';
import type { SourceField } from '../read/field.ts';
import { applyFieldMappings, Row } from '../row.ts';
import {
  buildSelectorSwitchRows,
  type ConvertedStep,
  convertStepsToConfigRows,
  FALLBACK_WEIGHT_PERCENT,
  ONE_MINUTE_MS,
} from '../steps.ts';

// Converts a Canary's steps. The scheduling and its defaults follow flagger 1.44.0, pkg/controller/scheduler.go.
const MIN_INTERVAL_MS: Ms = 10_000;
const ITERATIONS_WITHOUT_ROUTER = 10;
const GATE_WEBHOOK_TYPES = ['confirm-promotion', 'confirm-traffic-increase'];
const WEIGHT_FIELDS = 'stepWeight stepWeights maxWeight';

export const readFlaggerIntervalMs = (analysis: SourceField): Ms =>
  Math.max(MIN_INTERVAL_MS, analysis.duration('interval') ?? ONE_MINUTE_MS);

const hasApprovalGate = (webhookTypes: readonly string[]): boolean =>
  webhookTypes.some((type) => GATE_WEBHOOK_TYPES.includes(type));

interface StepConversion {
  readonly steps: readonly Omit<ConvertedStep, 'needsApproval'>[];
  readonly rows: readonly Row[];
}

/**
 * Converts a Flagger Canary's weights to steps. `stepWeight` overrides `stepWeights`, and is added repeatedly until the
 * maximum weight is reached or exceeded.
 */
const convertStepWeights = (analysis: SourceField): StepConversion => {
  const weightFields = analysis.items('stepWeights');
  const listedWeights = weightFields.flatMap((field) => field.number() ?? []);
  const step = Math.floor(analysis.number('stepWeight') ?? 0);
  const maxWeight = Math.min(100, listedWeights.at(-1) ?? (analysis.number('maxWeight') || 100));
  const weights =
    step > 0 ? Array.from({ length: Math.ceil(maxWeight / step) }, (_, index) => (index + 1) * step) : listedWeights;
  const sourceFields = [...weightFields, ...['stepWeight', 'maxWeight', 'iterations'].map((key) => analysis.get(key))];
  return {
    steps: weights.map((weight) => ({ weight: Math.min(100, weight), intervalMs: readFlaggerIntervalMs(analysis) })),
    rows: [
      ...sourceFields.filter((field) => field.number() !== null).map((field) => Row.converted(field, 'The weights.')),
      ...applyFieldMappings(analysis, [
        [
          'match',
          Row.unsupported,
          'Weights apply to all requests on the route. Use `match` to start with selected users.',
        ],
      ]),
    ],
  };
};

/**
 * Converts Flagger's A/B test conditions to the `match` input. Flagger accepts a request that matches all headers of
 * any one condition. Only one condition with a single header or cookie is converted. An exact value is preferred,
 * because a pattern usually exposes more users.
 */
const convertMatchConditions = (match: SourceField, provider: string): readonly Row[] => {
  const routings = match.items().map((condition) => {
    const [header, ...otherHeaders] = condition.children('headers');
    if (header === undefined || otherHeaders.length > 0 || condition.children().length > 1) return null;
    return toMatchInput(header.key, readHeaderMatcher(header), provider);
  });
  const exactIndex = routings.findIndex((headerRouting) => headerRouting !== null && isExactMatchInput(headerRouting));
  const chosenIndex = exactIndex >= 0 ? exactIndex : routings.findIndex((headerRouting) => headerRouting !== null);
  const text =
    'Converted to `match`. Matched users are not a random sample, so their metrics are reported but only a total failure triggers a rollback.';
  return match.items().map((condition, index) => {
    if (index === chosenIndex) return Row.changed(condition, text, { match: routings[index] ?? '' });
    const advice =
      routings[index] === null
        ? SINGLE_MATCH_NOTE
        : `\`match\` takes one condition. To use this one instead, set it to \`${routings[index]}\`.`;
    return Row.manual(condition, `Not converted. ${advice}`);
  });
};

const convertIterations = (analysis: SourceField, iterations: number, provider: string): StepConversion => {
  const intervalMs = iterations * readFlaggerIntervalMs(analysis);
  const matchRows = convertMatchConditions(analysis.get('match'), provider);
  const hasHeaderRouting = matchRows.some(({ status }) => status === 'changed');
  const text = hasHeaderRouting
    ? `Matched users get the canary for this many intervals. Then ${FALLBACK_WEIGHT_PERCENT}% of all traffic gets it for the same time, with analysis.`
    : `Flagger sent no general traffic to the canary. Now it gets ${FALLBACK_WEIGHT_PERCENT}% for this many intervals, and is compared with stable.`;
  const weights = hasHeaderRouting ? [0, FALLBACK_WEIGHT_PERCENT] : [FALLBACK_WEIGHT_PERCENT];
  return {
    steps: weights.map((weight) => ({ weight, intervalMs })),
    rows: [
      Row.changed(analysis.get('iterations'), text),
      ...matchRows,
      ...applyFieldMappings(analysis, [
        [WEIGHT_FIELDS, Row.converted, 'Flagger also ignores this when `iterations` is set.'],
      ]),
    ],
  };
};

const convertMirrorSettings = (analysis: SourceField, provider: string): readonly Row[] => {
  if (!analysis.isTrue('mirror'))
    return applyFieldMappings(analysis, [['mirror mirrorWeight', Row.converted, 'Disabled.']]);
  // Flagger's A/B testing code (`runAB`) never mirrors traffic.
  if ((analysis.number('iterations') ?? 0) > 0 && analysis.items('match').length > 0)
    return applyFieldMappings(analysis, [
      ['mirror mirrorWeight', Row.converted, 'Flagger also ignores this in an A/B test.'],
    ]);
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return applyFieldMappings(analysis, [
      ['mirror mirrorWeight', Row.unsupported, 'Traffic mirroring requires Istio or Gateway API.'],
    ]);
  const config = { mirror: `${analysis.number('mirrorWeight') || 100}%`, allow: ['repeated-requests'] };
  return [
    Row.changed(
      analysis.get('mirror'),
      'Converted to `mirror`, which runs for one interval before the canary gets users.',
      config,
    ),
    ...applyFieldMappings(analysis, [['mirrorWeight', Row.converted, '`mirror`']]),
  ];
};

/**
 * Converts a Flagger Canary without a router, which Flagger always runs as blue-green. Flagger analyses metrics before
 * the traffic switch. The converted release analyses them after the switch, for the same duration.
 */
const convertBlueGreenSteps = (analysis: SourceField, webhookTypes: readonly string[]): readonly Row[] => {
  const durationMs = (analysis.number('iterations') || ITERATIONS_WITHOUT_ROUTER) * readFlaggerIntervalMs(analysis);
  return [
    ...buildSelectorSwitchRows(analysis, durationMs, durationMs, hasApprovalGate(webhookTypes)),
    ...applyFieldMappings(analysis, [
      ['iterations', Row.converted, 'The steps.'],
      [`${WEIGHT_FIELDS} match`, Row.converted, 'Flagger also ignores this without a router.'],
    ]),
  ];
};

const convertRouterBasedSteps = (
  analysis: SourceField,
  webhookTypes: readonly string[],
  provider: string,
): readonly Row[] => {
  const iterations = analysis.number('iterations') ?? 0;
  const { steps, rows } =
    iterations > 0 ? convertIterations(analysis, iterations, provider) : convertStepWeights(analysis);
  const gatedSteps = steps.map((step, index) => ({
    ...step,
    needsApproval:
      webhookTypes.includes('confirm-traffic-increase') ||
      (index === steps.length - 1 && webhookTypes.includes('confirm-promotion')),
  }));
  return [...rows, ...convertStepsToConfigRows(analysis, gatedSteps, hasApprovalGate(webhookTypes))];
};

const STICKY_NOTE =
  'Converted to `sticky: true`, which pins users to either version until the weight is 100%. The cookie has a generated name and fixed attributes, so an app that reads it by name must change.';

const convertSessionAffinity = (affinity: SourceField, provider: string): readonly Row[] => {
  if (!affinity.isSet()) return [];
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return [Row.converted(affinity, 'Flagger also ignores this with this provider.')];
  const routerNote = provider === 'istio' ? '' : ' The plan checks that your router supports it.';
  return [Row.changed(affinity, `${STICKY_NOTE}${routerNote}`, { sticky: true })];
};

export const convertFlaggerSteps = (analysis: SourceField, provider: string): readonly Row[] => {
  const webhookTypes = analysis.items('webhooks').map((hook) => hook.text('type'));
  const interval = analysis.get('interval');
  const rows: Row[] = [];
  if (provider === 'kubernetes') rows.push(...convertBlueGreenSteps(analysis, webhookTypes));
  else rows.push(...convertRouterBasedSteps(analysis, webhookTypes, provider));
  if (interval.duration() !== null) rows.push(Row.converted(interval, '`interval`'));
  rows.push(
    ...convertMirrorSettings(analysis, provider),
    ...convertSessionAffinity(analysis.get('sessionAffinity'), provider),
  );
  return rows;
};
