import { SINGLE_MATCH_NOTE, toMatchInput } from './header-match.ts';
import { getSpecField, parseFiniteNumber, type SourceField, type SourceObject } from './read/field.ts';
import {
  buildIncompleteObjectRow,
  checkWorkloadKindSupported,
  convertDeploymentReference,
  convertSourceNamespace,
  type MigrationContext,
  type SourceRelease,
} from './release.ts';
import { applyFieldMappings, type FieldMappings, Row } from './row.ts';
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
  ['enableExtraWorkloadForCanary', Row.converted, 'The canary always has its own Deployment.'],
  ['failureThreshold', Row.unsupported, 'The ready threshold is not configurable.'],
  ['patchPodTemplateMetadata', Row.unsupported, 'Role-specific pod labels and annotations are not supported.'],
];

const convertKruiseRouteName = (field: SourceField, kind: string): readonly Row[] => {
  const name = field.text();
  return name === '' ? [] : [Row.config(field, { route: [`${kind}/${name}`] })];
};

const convertCustomNetworkRef = (networkRef: SourceField): readonly Row[] => {
  const kind = networkRef.text('kind');
  if (kind === 'DestinationRule') return [Row.converted(networkRef, 'Copied for the canary.')];
  return [
    ...convertKruiseRouteName(networkRef.get('name'), kind.toLowerCase()),
    ...applyFieldMappings(networkRef, [['apiVersion kind', Row.converted, '`route`']]),
  ];
};

const convertKruiseTrafficRouting = (routing: SourceField): readonly Row[] => {
  const ingress = routing.get('ingress');
  return [
    Row.config(routing.get('service'), { service: routing.text('service') }),
    ...convertKruiseRouteName(ingress.get('name'), ingress.text('classType') || 'nginx'),
    ...applyFieldMappings(ingress, [['classType', Row.converted, '`route`']]),
    ...convertKruiseRouteName(routing.get('gateway', 'httpRouteName'), 'httproute'),
    ...routing.items('customNetworkRefs').flatMap(convertCustomNetworkRef),
    ...applyFieldMappings(routing, [
      ['gracePeriodSeconds', Row.changed, 'Each weight is verified as far as the router allows.'],
    ]),
  ];
};

/**
 * Converts a Kruise Rollout's match condition to a value for the `match` input. Returns null unless the condition is an
 * exact or regex match on a single header.
 */
const convertKruiseMatchToMatchInput = (condition: SourceField, router: string): string | null => {
  const [header, ...otherHeaders] = condition.items('headers');
  if (header === undefined || otherHeaders.length > 0 || condition.children().length !== 1) return null;
  const [name, value, type] = [header.text('name'), header.text('value'), header.text('type')];
  // On ingress-nginx, Kruise reads this header's value as a cookie's name
  // (lua_configuration/trafficrouting_ingress/nginx.lua).
  if (router === 'nginx' && name === 'canary-by-cookie') return toMatchInput('cookie', { exact: value }, router);
  if (type === 'RegularExpression') return toMatchInput(name, { regex: value }, router);
  return ['', 'Exact'].includes(type) ? toMatchInput(name, { exact: value }, router) : null;
};

const convertKruiseMatch = (condition: SourceField, isFirstOfSeveralSteps: boolean, router: string): Row => {
  const match = isFirstOfSeveralSteps ? convertKruiseMatchToMatchInput(condition, router) : null;
  if (match !== null) return Row.config(condition, { match });
  return Row.manual(condition, `Not converted. ${SINGLE_MATCH_NOTE} Matched users get the canary in the first step.`);
};

/** Reads a step's traffic weight, or else its percentage of replicas. Returns null if that is missing or 0. */
const readKruiseStepWeight = (step: SourceField): number | null => {
  const replicasPercentage = /^\d+%$/.exec(step.text('replicas'))?.[0] ?? '';
  const text = step.text('traffic') || step.text('weight') || replicasPercentage;
  return parseFiniteNumber(text.replace(/%$/, '')) || null;
};

/** Returns the `classType` of the Rollout's Ingress, or '' if it uses another kind of route. */
const readKruiseIngressType = (routings: SourceField): string => {
  const ingress = routings
    .items()
    .map((routing) => routing.get('ingress'))
    .find((field) => field.isSet());
  return ingress === undefined ? '' : ingress.text('classType') || 'nginx';
};

const convertKruiseSteps = (stepsField: SourceField, splitsByReplicas: boolean, router: string): readonly Row[] => {
  const sourceSteps = stepsField.items();
  const steps: ConvertedStep[] = [];
  const rows: Row[] = [];
  for (const [index, step] of sourceSteps.entries()) {
    const matchRows = step
      .items('matches')
      .map((condition) => convertKruiseMatch(condition, index === 0 && sourceSteps.length > 1, router));
    const hasHeaderRouting = matchRows.some(({ status }) => status === 'carried');
    const weight = hasHeaderRouting ? 0 : readKruiseStepWeight(step);
    if (weight === null || weight === steps.at(-1)?.weight) {
      rows.push(Row.unsupported(step, 'Not converted, because it sets no new weight.'));
      continue;
    }
    const weightProblem = findStepWeightProblem(weight, steps, splitsByReplicas);
    if (weightProblem !== null) {
      rows.push(Row.unsupported(step, weightProblem));
      continue;
    }

    const duration = step.duration('pause', 'duration');
    steps.push({ weight, intervalMs: duration ?? 0, needsApproval: duration === null });
    rows.push(...matchRows);
    if (duration === null) rows.push(Row.changed(step.get('pause'), APPROVAL_STEP_NOTE));
    else rows.push(Row.converted(step.get('pause', 'duration'), '`interval`'));
    rows.push(
      ...applyFieldMappings(step, [
        ['traffic weight', Row.converted, 'The weights.'],
        ['replicas', Row.changed, 'The canary is scaled to match its weight.'],
        ['requestHeaderModifier', Row.unsupported, 'Request headers cannot be modified for the canary.'],
      ]),
    );
  }
  return [...rows, ...convertStepsToConfigRows(stepsField, steps)];
};

const convertKruiseSpec = (spec: SourceField, context: MigrationContext): readonly Row[] => {
  const reference = [spec.get('workloadRef'), spec.get('objectRef', 'workloadRef')].find((field) => field.isSet());
  if (reference === undefined) return [buildIncompleteObjectRow(spec, '`workloadRef`')];
  const unsupportedRow = checkWorkloadKindSupported(reference);
  if (unsupportedRow !== null) return [unsupportedRow];
  const blueGreen = spec.get('strategy', 'blueGreen');
  const strategy = blueGreen.isSet() ? blueGreen : spec.get('strategy', 'canary');
  const routings = strategy.get('trafficRoutings');
  const splitsByReplicas = routings.items().length === 0;
  const rows = [...convertDeploymentReference(reference, context), convertSourceNamespace(spec.source)];
  if (splitsByReplicas) rows.push(buildReplicaSplitRow(routings));
  else rows.push(...routings.items().flatMap(convertKruiseTrafficRouting));
  rows.push(
    ...convertKruiseSteps(strategy.get('steps'), splitsByReplicas, readKruiseIngressType(routings)),
    ...applyFieldMappings(strategy, STRATEGY_FIELD_MAPPINGS),
    ...applyFieldMappings(spec, [
      ['disabled strategy.paused', Row.changed, 'Disable the workflow, or send `command: pause`.'],
    ]),
  );
  return rows;
};

export const convertKruiseRollout = (source: SourceObject, context: MigrationContext): SourceRelease => ({
  tool: 'OpenKruise',
  field: getSpecField(source),
  rows: convertKruiseSpec(getSpecField(source), context),
});
