import { APPROVAL, byPodsRow, cohortOf, courseRows, type Held, ONE_COHORT, unfit } from './course.ts';
import {
  at,
  durationAt,
  type Field,
  isGiven,
  itemsOf,
  numberIn,
  partsOf,
  type Source,
  specOf,
  textAt,
} from './read/field.ts';
import { deploymentRows, namespaceRow, otherWorkload, partial, type Release, type World } from './release.ts';
import { becomes, byHand, carried, changed, type Fates, fatesIn, lost, type Row } from './row.ts';

// The Rollout's fields are defined in openkruise/rollouts 0.6.2, api/v1beta1/rollout_types.go. `objectRef` and `weight`
// are from v1alpha1.
const STRATEGY_FIELD_MAPPINGS: Fates = [
  ['enableExtraWorkloadForCanary', carried, 'The canary always has its own Deployment.'],
  ['failureThreshold', lost, 'The ready threshold is not configurable.'],
  ['patchPodTemplateMetadata', lost, 'Role-specific pod labels and annotations are not supported.'],
];

const convertKruiseTrafficRouting = (routing: Field): readonly Row[] => {
  const convertRouteName = (field: Field, kind: string): readonly Row[] =>
    textAt(field) === '' ? [] : [becomes(field, { route: [`${kind}/${textAt(field)}`] })];
  const [ingress, gateway] = [at(routing, 'ingress'), at(routing, 'gateway', 'httpRouteName')];
  return [
    becomes(at(routing, 'service'), { service: textAt(routing, 'service') }),
    ...convertRouteName(at(ingress, 'name'), textAt(ingress, 'classType') || 'nginx'),
    ...fatesIn(ingress, [['classType', carried, '`route`']]),
    ...convertRouteName(gateway, 'httproute'),
    ...itemsOf(at(routing, 'customNetworkRefs')).flatMap((networkRef) =>
      textAt(networkRef, 'kind') === 'DestinationRule'
        ? [carried(networkRef, 'Copied for the canary.')]
        : [
            ...convertRouteName(at(networkRef, 'name'), textAt(networkRef, 'kind').toLowerCase()),
            ...fatesIn(networkRef, [['apiVersion kind', carried, '`route`']]),
          ],
    ),
    ...fatesIn(routing, [['gracePeriodSeconds', changed, 'Each weight is verified as far as the router allows.']]),
  ];
};

const convertKruiseMatch = (condition: Field, isFirst: boolean): Row => {
  const [header, ...otherHeaders] = itemsOf(at(condition, 'headers'));
  const isSingleHeader =
    isFirst && header !== undefined && otherHeaders.length === 0 && partsOf(condition).length === 1;
  const match =
    isSingleHeader && ['', 'Exact'].includes(textAt(header, 'type'))
      ? cohortOf('header', textAt(header, 'name'), textAt(header, 'value'))
      : null;
  return match === null
    ? byHand(condition, `Not converted. ${ONE_COHORT} Matched users get the canary in the first step.`)
    : becomes(condition, { match });
};

const convertKruiseSteps = (stepsField: Field, splitsByReplicas: boolean): readonly Row[] => {
  const steps: Held[] = [];
  const rows = itemsOf(stepsField).flatMap((step, index, allSteps) => {
    const matches = itemsOf(at(step, 'matches')).map((condition) =>
      convertKruiseMatch(condition, index === 0 && allSteps.length > 1),
    );
    const weightText =
      textAt(step, 'traffic') || textAt(step, 'weight') || (/^\d+%$/.exec(textAt(step, 'replicas'))?.[0] ?? '');
    const weight = matches.some(({ fate }) => fate === 'carried') ? 0 : numberIn(weightText.replace(/%$/, '')) || null;
    if (weight === null || weight === steps.at(-1)?.weight)
      return [lost(step, 'Not converted, because it sets no new weight.')];
    const weightProblem = unfit(weight, steps, splitsByReplicas);
    if (weightProblem !== null) return [lost(step, weightProblem)];
    const duration = durationAt(step, 'pause', 'duration');
    steps.push({ weight, intervalMs: duration ?? 0, approval: duration === null });
    return [
      ...matches,
      duration === null ? changed(at(step, 'pause'), APPROVAL) : carried(at(step, 'pause', 'duration'), '`interval`'),
      ...fatesIn(step, [
        ['traffic weight', carried, 'The weights.'],
        ['replicas', changed, 'The canary is scaled to match its weight.'],
        ['requestHeaderModifier', lost, 'Request headers cannot be modified for the canary.'],
      ]),
    ];
  });
  return [...rows, ...courseRows(stepsField, steps)];
};

const convertKruiseSpec = (spec: Field, context: World): readonly Row[] => {
  const reference = [at(spec, 'workloadRef'), at(spec, 'objectRef', 'workloadRef')].find(isGiven);
  if (reference === undefined) return [partial(spec, '`workloadRef`')];
  const unsupportedRow = otherWorkload(reference);
  if (unsupportedRow !== null) return [unsupportedRow];
  const strategy = [at(spec, 'strategy', 'blueGreen')].find(isGiven) ?? at(spec, 'strategy', 'canary');
  const routings = at(strategy, 'trafficRoutings');
  const splitsByReplicas = itemsOf(routings).length === 0;
  return [
    ...deploymentRows(reference, context),
    namespaceRow(spec.source),
    ...(splitsByReplicas ? [byPodsRow(routings)] : itemsOf(routings).flatMap(convertKruiseTrafficRouting)),
    ...convertKruiseSteps(at(strategy, 'steps'), splitsByReplicas),
    ...fatesIn(strategy, STRATEGY_FIELD_MAPPINGS),
    ...fatesIn(spec, [['disabled strategy.paused', changed, 'Disable the workflow, or send `command: pause`.']]),
  ];
};

export const fromKruise = (source: Source, context: World): Release => ({
  tool: 'OpenKruise',
  field: specOf(source),
  rows: convertKruiseSpec(specOf(source), context),
});
