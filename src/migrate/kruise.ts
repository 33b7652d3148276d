import {
  getSpecField,
  getSubfield,
  isFieldSet,
  listChildFields,
  listFieldItems,
  parseFiniteNumber,
  readFieldDuration,
  readFieldText,
  type SourceField,
  type SourceObject,
} from './read/field.ts';
import {
  buildIncompleteObjectRow,
  checkWorkloadKindSupported,
  convertDeploymentReference,
  convertSourceNamespace,
  type MigrationContext,
  type SourceRelease,
} from './release.ts';
import {
  applyFieldMappings,
  buildChangedRow,
  buildConvertedRow,
  buildManualStepRow,
  buildUnsupportedRow,
  type ConversionRow,
  type FieldMappings,
  mapFieldToConfig,
} from './row.ts';
import {
  APPROVAL_STEP_NOTE,
  buildReplicaSplitRow,
  type ConvertedStep,
  convertStepsToConfigRows,
  findStepWeightProblem,
  formatCohortIfValid,
  SINGLE_COHORT_NOTE,
} from './steps.ts';

// The Rollout's fields are defined in openkruise/rollouts 0.6.2, api/v1beta1/rollout_types.go. `objectRef` and `weight`
// are from v1alpha1.
const STRATEGY_FIELD_MAPPINGS: FieldMappings = [
  ['enableExtraWorkloadForCanary', buildConvertedRow, 'The canary always has its own Deployment.'],
  ['failureThreshold', buildUnsupportedRow, 'The ready threshold is not configurable.'],
  ['patchPodTemplateMetadata', buildUnsupportedRow, 'Role-specific pod labels and annotations are not supported.'],
];

const convertKruiseTrafficRouting = (routing: SourceField): readonly ConversionRow[] => {
  const convertRouteName = (field: SourceField, kind: string): readonly ConversionRow[] =>
    readFieldText(field) === '' ? [] : [mapFieldToConfig(field, { route: [`${kind}/${readFieldText(field)}`] })];
  const [ingress, gateway] = [getSubfield(routing, 'ingress'), getSubfield(routing, 'gateway', 'httpRouteName')];
  return [
    mapFieldToConfig(getSubfield(routing, 'service'), { service: readFieldText(routing, 'service') }),
    ...convertRouteName(getSubfield(ingress, 'name'), readFieldText(ingress, 'classType') || 'nginx'),
    ...applyFieldMappings(ingress, [['classType', buildConvertedRow, '`route`']]),
    ...convertRouteName(gateway, 'httproute'),
    ...listFieldItems(getSubfield(routing, 'customNetworkRefs')).flatMap((networkRef) =>
      readFieldText(networkRef, 'kind') === 'DestinationRule'
        ? [buildConvertedRow(networkRef, 'Copied for the canary.')]
        : [
            ...convertRouteName(getSubfield(networkRef, 'name'), readFieldText(networkRef, 'kind').toLowerCase()),
            ...applyFieldMappings(networkRef, [['apiVersion kind', buildConvertedRow, '`route`']]),
          ],
    ),
    ...applyFieldMappings(routing, [
      ['gracePeriodSeconds', buildChangedRow, 'Each weight is verified as far as the router allows.'],
    ]),
  ];
};

const convertKruiseMatch = (condition: SourceField, isFirst: boolean): ConversionRow => {
  const [header, ...otherHeaders] = listFieldItems(getSubfield(condition, 'headers'));
  const isSingleHeader =
    isFirst && header !== undefined && otherHeaders.length === 0 && listChildFields(condition).length === 1;
  const match =
    isSingleHeader && ['', 'Exact'].includes(readFieldText(header, 'type'))
      ? formatCohortIfValid('header', readFieldText(header, 'name'), readFieldText(header, 'value'))
      : null;
  return match === null
    ? buildManualStepRow(
        condition,
        `Not converted. ${SINGLE_COHORT_NOTE} Matched users get the canary in the first step.`,
      )
    : mapFieldToConfig(condition, { match });
};

const convertKruiseSteps = (stepsField: SourceField, splitsByReplicas: boolean): readonly ConversionRow[] => {
  const steps: ConvertedStep[] = [];
  const rows = listFieldItems(stepsField).flatMap((step, index, allSteps) => {
    const matches = listFieldItems(getSubfield(step, 'matches')).map((condition) =>
      convertKruiseMatch(condition, index === 0 && allSteps.length > 1),
    );
    const weightText =
      readFieldText(step, 'traffic') ||
      readFieldText(step, 'weight') ||
      (/^\d+%$/.exec(readFieldText(step, 'replicas'))?.[0] ?? '');
    const weight = matches.some(({ fate }) => fate === 'carried')
      ? 0
      : parseFiniteNumber(weightText.replace(/%$/, '')) || null;
    if (weight === null || weight === steps.at(-1)?.weight)
      return [buildUnsupportedRow(step, 'Not converted, because it sets no new weight.')];
    const weightProblem = findStepWeightProblem(weight, steps, splitsByReplicas);
    if (weightProblem !== null) return [buildUnsupportedRow(step, weightProblem)];
    const duration = readFieldDuration(step, 'pause', 'duration');
    steps.push({ weight, intervalMs: duration ?? 0, approval: duration === null });
    return [
      ...matches,
      duration === null
        ? buildChangedRow(getSubfield(step, 'pause'), APPROVAL_STEP_NOTE)
        : buildConvertedRow(getSubfield(step, 'pause', 'duration'), '`interval`'),
      ...applyFieldMappings(step, [
        ['traffic weight', buildConvertedRow, 'The weights.'],
        ['replicas', buildChangedRow, 'The canary is scaled to match its weight.'],
        ['requestHeaderModifier', buildUnsupportedRow, 'Request headers cannot be modified for the canary.'],
      ]),
    ];
  });
  return [...rows, ...convertStepsToConfigRows(stepsField, steps)];
};

const convertKruiseSpec = (spec: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const reference = [getSubfield(spec, 'workloadRef'), getSubfield(spec, 'objectRef', 'workloadRef')].find(isFieldSet);
  if (reference === undefined) return [buildIncompleteObjectRow(spec, '`workloadRef`')];
  const unsupportedRow = checkWorkloadKindSupported(reference);
  if (unsupportedRow !== null) return [unsupportedRow];
  const strategy =
    [getSubfield(spec, 'strategy', 'blueGreen')].find(isFieldSet) ?? getSubfield(spec, 'strategy', 'canary');
  const routings = getSubfield(strategy, 'trafficRoutings');
  const splitsByReplicas = listFieldItems(routings).length === 0;
  return [
    ...convertDeploymentReference(reference, context),
    convertSourceNamespace(spec.source),
    ...(splitsByReplicas
      ? [buildReplicaSplitRow(routings)]
      : listFieldItems(routings).flatMap(convertKruiseTrafficRouting)),
    ...convertKruiseSteps(getSubfield(strategy, 'steps'), splitsByReplicas),
    ...applyFieldMappings(strategy, STRATEGY_FIELD_MAPPINGS),
    ...applyFieldMappings(spec, [
      ['disabled strategy.paused', buildChangedRow, 'Disable the workflow, or send `command: pause`.'],
    ]),
  ];
};

export const convertKruiseRollout = (source: SourceObject, context: MigrationContext): SourceRelease => ({
  tool: 'OpenKruise',
  field: getSpecField(source),
  rows: convertKruiseSpec(getSpecField(source), context),
});
