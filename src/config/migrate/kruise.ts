import { convertHeaderMatcherToMatchInput, SINGLE_COHORT_NOTE } from './header-match.ts';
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
  buildChangedBehaviourRow,
  buildConvertedFieldRow,
  buildManualStepRow,
  buildUnsupportedFieldRow,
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
} from './steps.ts';

// The Rollout's fields are defined in openkruise/rollouts 0.6.2, api/v1beta1/rollout_types.go. `objectRef` and `weight`
// are from v1alpha1.
const STRATEGY_FIELD_MAPPINGS: FieldMappings = [
  ['enableExtraWorkloadForCanary', buildConvertedFieldRow, 'The canary always has its own Deployment.'],
  ['failureThreshold', buildUnsupportedFieldRow, 'The ready threshold is not configurable.'],
  ['patchPodTemplateMetadata', buildUnsupportedFieldRow, 'Role-specific pod labels and annotations are not supported.'],
];

const convertKruiseRouteName = (field: SourceField, kind: string): readonly ConversionRow[] => {
  const name = readFieldText(field);
  return name === '' ? [] : [mapFieldToConfig(field, { route: [`${kind}/${name}`] })];
};

const convertCustomNetworkRef = (networkRef: SourceField): readonly ConversionRow[] => {
  const kind = readFieldText(networkRef, 'kind');
  if (kind === 'DestinationRule') return [buildConvertedFieldRow(networkRef, 'Copied for the canary.')];
  return [
    ...convertKruiseRouteName(getSubfield(networkRef, 'name'), kind.toLowerCase()),
    ...applyFieldMappings(networkRef, [['apiVersion kind', buildConvertedFieldRow, '`route`']]),
  ];
};

const convertKruiseTrafficRouting = (routing: SourceField): readonly ConversionRow[] => {
  const ingress = getSubfield(routing, 'ingress');
  return [
    mapFieldToConfig(getSubfield(routing, 'service'), { service: readFieldText(routing, 'service') }),
    ...convertKruiseRouteName(getSubfield(ingress, 'name'), readFieldText(ingress, 'classType') || 'nginx'),
    ...applyFieldMappings(ingress, [['classType', buildConvertedFieldRow, '`route`']]),
    ...convertKruiseRouteName(getSubfield(routing, 'gateway', 'httpRouteName'), 'httproute'),
    ...listFieldItems(getSubfield(routing, 'customNetworkRefs')).flatMap(convertCustomNetworkRef),
    ...applyFieldMappings(routing, [
      ['gracePeriodSeconds', buildChangedBehaviourRow, 'Each weight is verified as far as the router allows.'],
    ]),
  ];
};

/**
 * Converts a Kruise Rollout's match condition to a value for the `match` input. Returns null unless the condition is an
 * exact or regex match on a single header.
 */
const convertKruiseMatchToMatchInput = (condition: SourceField, router: string): string | null => {
  const [header, ...otherHeaders] = listFieldItems(getSubfield(condition, 'headers'));
  if (header === undefined || otherHeaders.length > 0 || listChildFields(condition).length !== 1) return null;
  const [name, value, type] = [
    readFieldText(header, 'name'),
    readFieldText(header, 'value'),
    readFieldText(header, 'type'),
  ];
  // On ingress-nginx, Kruise reads this header's value as a cookie's name
  // (lua_configuration/trafficrouting_ingress/nginx.lua).
  if (router === 'nginx' && name === 'canary-by-cookie')
    return convertHeaderMatcherToMatchInput('cookie', { exact: value }, router);
  if (type === 'RegularExpression') return convertHeaderMatcherToMatchInput(name, { regex: value }, router);
  return ['', 'Exact'].includes(type) ? convertHeaderMatcherToMatchInput(name, { exact: value }, router) : null;
};

const convertKruiseMatch = (condition: SourceField, isFirstOfSeveralSteps: boolean, router: string): ConversionRow => {
  const match = isFirstOfSeveralSteps ? convertKruiseMatchToMatchInput(condition, router) : null;
  if (match !== null) return mapFieldToConfig(condition, { match });
  return buildManualStepRow(
    condition,
    `Not converted. ${SINGLE_COHORT_NOTE} Matched users get the canary in the first step.`,
  );
};

/** Reads a step's traffic weight, or else its percentage of replicas. Returns null if that is missing or 0. */
const readKruiseStepWeight = (step: SourceField): number | null => {
  const replicasPercentage = /^\d+%$/.exec(readFieldText(step, 'replicas'))?.[0] ?? '';
  const text = readFieldText(step, 'traffic') || readFieldText(step, 'weight') || replicasPercentage;
  return parseFiniteNumber(text.replace(/%$/, '')) || null;
};

/** Returns the `classType` of the Rollout's Ingress, or '' if it uses another kind of route. */
const readKruiseIngressType = (routings: SourceField): string => {
  const ingress = listFieldItems(routings)
    .map((routing) => getSubfield(routing, 'ingress'))
    .find(isFieldSet);
  return ingress === undefined ? '' : readFieldText(ingress, 'classType') || 'nginx';
};

const convertKruiseSteps = (
  stepsField: SourceField,
  splitsByReplicas: boolean,
  router: string,
): readonly ConversionRow[] => {
  const sourceSteps = listFieldItems(stepsField);
  const steps: ConvertedStep[] = [];
  const rows: ConversionRow[] = [];
  for (const [index, step] of sourceSteps.entries()) {
    const matchRows = listFieldItems(getSubfield(step, 'matches')).map((condition) =>
      convertKruiseMatch(condition, index === 0 && sourceSteps.length > 1, router),
    );
    const hasCohort = matchRows.some(({ status }) => status === 'carried');
    const weight = hasCohort ? 0 : readKruiseStepWeight(step);
    if (weight === null || weight === steps.at(-1)?.weight) {
      rows.push(buildUnsupportedFieldRow(step, 'Not converted, because it sets no new weight.'));
      continue;
    }
    const weightProblem = findStepWeightProblem(weight, steps, splitsByReplicas);
    if (weightProblem !== null) {
      rows.push(buildUnsupportedFieldRow(step, weightProblem));
      continue;
    }

    const duration = readFieldDuration(step, 'pause', 'duration');
    steps.push({ weight, intervalMs: duration ?? 0, approval: duration === null });
    rows.push(...matchRows);
    if (duration === null) rows.push(buildChangedBehaviourRow(getSubfield(step, 'pause'), APPROVAL_STEP_NOTE));
    else rows.push(buildConvertedFieldRow(getSubfield(step, 'pause', 'duration'), '`interval`'));
    rows.push(
      ...applyFieldMappings(step, [
        ['traffic weight', buildConvertedFieldRow, 'The weights.'],
        ['replicas', buildChangedBehaviourRow, 'The canary is scaled to match its weight.'],
        ['requestHeaderModifier', buildUnsupportedFieldRow, 'Request headers cannot be modified for the canary.'],
      ]),
    );
  }
  return [...rows, ...convertStepsToConfigRows(stepsField, steps)];
};

const convertKruiseSpec = (spec: SourceField, context: MigrationContext): readonly ConversionRow[] => {
  const reference = [getSubfield(spec, 'workloadRef'), getSubfield(spec, 'objectRef', 'workloadRef')].find(isFieldSet);
  if (reference === undefined) return [buildIncompleteObjectRow(spec, '`workloadRef`')];
  const unsupportedRow = checkWorkloadKindSupported(reference);
  if (unsupportedRow !== null) return [unsupportedRow];
  const blueGreen = getSubfield(spec, 'strategy', 'blueGreen');
  const strategy = isFieldSet(blueGreen) ? blueGreen : getSubfield(spec, 'strategy', 'canary');
  const routings = getSubfield(strategy, 'trafficRoutings');
  const splitsByReplicas = listFieldItems(routings).length === 0;
  const rows = [...convertDeploymentReference(reference, context), convertSourceNamespace(spec.source)];
  if (splitsByReplicas) rows.push(buildReplicaSplitRow(routings));
  else rows.push(...listFieldItems(routings).flatMap(convertKruiseTrafficRouting));
  rows.push(
    ...convertKruiseSteps(getSubfield(strategy, 'steps'), splitsByReplicas, readKruiseIngressType(routings)),
    ...applyFieldMappings(strategy, STRATEGY_FIELD_MAPPINGS),
    ...applyFieldMappings(spec, [
      ['disabled strategy.paused', buildChangedBehaviourRow, 'Disable the workflow, or send `command: pause`.'],
    ]),
  );
  return rows;
};

export const convertKruiseRollout = (source: SourceObject, context: MigrationContext): SourceRelease => ({
  tool: 'OpenKruise',
  field: getSpecField(source),
  rows: convertKruiseSpec(getSpecField(source), context),
});
