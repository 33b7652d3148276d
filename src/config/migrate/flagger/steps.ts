import type { Ms } from '../../../base/util/units.ts';
import {
  convertHeaderMatcherToMatchInput,
  isExactMatchInput,
  readHeaderMatcher,
  SINGLE_COHORT_NOTE,
} from '../header-match.ts';
import {
  getFieldKey,
  getSubfield,
  isFieldSet,
  isFieldTrue,
  listChildFields,
  listFieldItems,
  readFieldDuration,
  readFieldNumber,
  readFieldText,
  type SourceField,
} from '../read/field.ts';
import {
  applyFieldMappings,
  buildChangedBehaviourRow,
  buildConvertedFieldRow,
  buildManualStepRow,
  buildUnsupportedFieldRow,
  type ConversionRow,
} from '../row.ts';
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
  Math.max(MIN_INTERVAL_MS, readFieldDuration(analysis, 'interval') ?? ONE_MINUTE_MS);

const hasApprovalGate = (webhookTypes: readonly string[]): boolean =>
  webhookTypes.some((type) => GATE_WEBHOOK_TYPES.includes(type));

interface StepConversion {
  readonly steps: readonly Omit<ConvertedStep, 'approval'>[];
  readonly rows: readonly ConversionRow[];
}

/**
 * Converts a Flagger Canary's weights to steps. `stepWeight` overrides `stepWeights`, and is added repeatedly until the
 * maximum weight is reached or exceeded.
 */
const convertStepWeights = (analysis: SourceField): StepConversion => {
  const weightFields = listFieldItems(getSubfield(analysis, 'stepWeights'));
  const listedWeights = weightFields.flatMap((field) => readFieldNumber(field) ?? []);
  const step = Math.floor(readFieldNumber(analysis, 'stepWeight') ?? 0);
  const maxWeight = Math.min(100, listedWeights.at(-1) ?? (readFieldNumber(analysis, 'maxWeight') || 100));
  const weights =
    step > 0 ? Array.from({ length: Math.ceil(maxWeight / step) }, (_, index) => (index + 1) * step) : listedWeights;
  const sourceFields = [
    ...weightFields,
    ...['stepWeight', 'maxWeight', 'iterations'].map((key) => getSubfield(analysis, key)),
  ];
  return {
    steps: weights.map((weight) => ({ weight: Math.min(100, weight), intervalMs: readFlaggerIntervalMs(analysis) })),
    rows: [
      ...sourceFields
        .filter((field) => readFieldNumber(field) !== null)
        .map((field) => buildConvertedFieldRow(field, 'The weights.')),
      ...applyFieldMappings(analysis, [
        [
          'match',
          buildUnsupportedFieldRow,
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
const convertMatchConditions = (match: SourceField, provider: string): readonly ConversionRow[] => {
  const cohorts = listFieldItems(match).map((condition) => {
    const [header, ...otherHeaders] = listChildFields(getSubfield(condition, 'headers'));
    if (header === undefined || otherHeaders.length > 0 || listChildFields(condition).length > 1) return null;
    return convertHeaderMatcherToMatchInput(getFieldKey(header), readHeaderMatcher(header), provider);
  });
  const exactIndex = cohorts.findIndex((cohort) => cohort !== null && isExactMatchInput(cohort));
  const chosenIndex = exactIndex >= 0 ? exactIndex : cohorts.findIndex((cohort) => cohort !== null);
  const text =
    'Converted to `match`. Matched users are not a random sample, so their metrics are reported but only a total failure triggers a rollback.';
  return listFieldItems(match).map((condition, index) => {
    if (index === chosenIndex) return buildChangedBehaviourRow(condition, text, { match: cohorts[index] ?? '' });
    const advice =
      cohorts[index] === null
        ? SINGLE_COHORT_NOTE
        : `\`match\` takes one condition. To use this one instead, set it to \`${cohorts[index]}\`.`;
    return buildManualStepRow(condition, `Not converted. ${advice}`);
  });
};

const convertFlaggerIterationsToSteps = (
  analysis: SourceField,
  iterations: number,
  provider: string,
): StepConversion => {
  const intervalMs = iterations * readFlaggerIntervalMs(analysis);
  const cohortRows = convertMatchConditions(getSubfield(analysis, 'match'), provider);
  const hasCohort = cohortRows.some(({ status }) => status === 'changed');
  const text = hasCohort
    ? `Matched users get the canary for this many intervals. Then ${FALLBACK_WEIGHT_PERCENT}% of all traffic gets it for the same time, with analysis.`
    : `Flagger sent no general traffic to the canary. Now it gets ${FALLBACK_WEIGHT_PERCENT}% for this many intervals, and is compared with stable.`;
  const weights = hasCohort ? [0, FALLBACK_WEIGHT_PERCENT] : [FALLBACK_WEIGHT_PERCENT];
  return {
    steps: weights.map((weight) => ({ weight, intervalMs })),
    rows: [
      buildChangedBehaviourRow(getSubfield(analysis, 'iterations'), text),
      ...cohortRows,
      ...applyFieldMappings(analysis, [
        [WEIGHT_FIELDS, buildConvertedFieldRow, 'Flagger also ignores this when `iterations` is set.'],
      ]),
    ],
  };
};

const convertMirrorSettings = (analysis: SourceField, provider: string): readonly ConversionRow[] => {
  if (!isFieldTrue(analysis, 'mirror'))
    return applyFieldMappings(analysis, [['mirror mirrorWeight', buildConvertedFieldRow, 'Disabled.']]);
  // Flagger's A/B testing code (`runAB`) never mirrors traffic.
  if ((readFieldNumber(analysis, 'iterations') ?? 0) > 0 && listFieldItems(getSubfield(analysis, 'match')).length > 0)
    return applyFieldMappings(analysis, [
      ['mirror mirrorWeight', buildConvertedFieldRow, 'Flagger also ignores this in an A/B test.'],
    ]);
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return applyFieldMappings(analysis, [
      ['mirror mirrorWeight', buildUnsupportedFieldRow, 'Traffic mirroring requires Istio or Gateway API.'],
    ]);
  const config = { mirror: `${readFieldNumber(analysis, 'mirrorWeight') || 100}%`, allow: ['repeated-requests'] };
  return [
    buildChangedBehaviourRow(
      getSubfield(analysis, 'mirror'),
      'Converted to `mirror`, which runs for one interval before the canary gets users.',
      config,
    ),
    ...applyFieldMappings(analysis, [['mirrorWeight', buildConvertedFieldRow, '`mirror`']]),
  ];
};

/**
 * Converts a Flagger Canary without a router, which Flagger always runs as blue-green. Flagger analyses metrics before
 * the traffic switch. The converted release analyses them after the switch, for the same duration.
 */
const convertBlueGreenSteps = (analysis: SourceField, webhookTypes: readonly string[]): readonly ConversionRow[] => {
  const durationMs =
    (readFieldNumber(analysis, 'iterations') || ITERATIONS_WITHOUT_ROUTER) * readFlaggerIntervalMs(analysis);
  return [
    ...buildSelectorSwitchRows(analysis, durationMs, durationMs, hasApprovalGate(webhookTypes)),
    ...applyFieldMappings(analysis, [
      ['iterations', buildConvertedFieldRow, 'The steps.'],
      [`${WEIGHT_FIELDS} match`, buildConvertedFieldRow, 'Flagger also ignores this without a router.'],
    ]),
  ];
};

const convertRouterBasedSteps = (
  analysis: SourceField,
  webhookTypes: readonly string[],
  provider: string,
): readonly ConversionRow[] => {
  const iterations = readFieldNumber(analysis, 'iterations') ?? 0;
  const { steps, rows } =
    iterations > 0 ? convertFlaggerIterationsToSteps(analysis, iterations, provider) : convertStepWeights(analysis);
  const gatedSteps = steps.map((step, index) => ({
    ...step,
    approval:
      webhookTypes.includes('confirm-traffic-increase') ||
      (index === steps.length - 1 && webhookTypes.includes('confirm-promotion')),
  }));
  return [...rows, ...convertStepsToConfigRows(analysis, gatedSteps, hasApprovalGate(webhookTypes))];
};

const STICKY_NOTE =
  'Converted to `sticky: true`, which pins users to either version until the weight is 100%. The cookie has a generated name and fixed attributes, so an app that reads it by name must change.';

const convertSessionAffinity = (affinity: SourceField, provider: string): readonly ConversionRow[] => {
  if (!isFieldSet(affinity)) return [];
  if (!['istio', 'gatewayapi', ''].includes(provider))
    return [buildConvertedFieldRow(affinity, 'Flagger also ignores this with this provider.')];
  const routerNote = provider === 'istio' ? '' : ' The plan checks that your router supports it.';
  return [buildChangedBehaviourRow(affinity, `${STICKY_NOTE}${routerNote}`, { sticky: true })];
};

export const convertFlaggerSteps = (analysis: SourceField, provider: string): readonly ConversionRow[] => {
  const webhookTypes = listFieldItems(getSubfield(analysis, 'webhooks')).map((hook) => readFieldText(hook, 'type'));
  const interval = getSubfield(analysis, 'interval');
  const rows: ConversionRow[] = [];
  if (provider === 'kubernetes') rows.push(...convertBlueGreenSteps(analysis, webhookTypes));
  else rows.push(...convertRouterBasedSteps(analysis, webhookTypes, provider));
  if (readFieldDuration(interval) !== null) rows.push(buildConvertedFieldRow(interval, '`interval`'));
  rows.push(
    ...convertMirrorSettings(analysis, provider),
    ...convertSessionAffinity(getSubfield(analysis, 'sessionAffinity'), provider),
  );
  return rows;
};
