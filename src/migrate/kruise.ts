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

// The fields: openkruise/rollouts 0.6.2, api/v1beta1/rollout_types.go; `objectRef` and `weight` are those of v1alpha1.
const OF_STRATEGY: Fates = [
  ['enableExtraWorkloadForCanary', carried, 'The canary always has its own Deployment.'],
  ['failureThreshold', lost, 'The ready threshold is not configurable.'],
  ['patchPodTemplateMetadata', lost, 'Role-specific pod labels and annotations are not supported.'],
];

const routingRows = (routing: Field): readonly Row[] => {
  const route = (field: Field, kind: string): readonly Row[] =>
    textAt(field) === '' ? [] : [becomes(field, { route: [`${kind}/${textAt(field)}`] })];
  const [ingress, gateway] = [at(routing, 'ingress'), at(routing, 'gateway', 'httpRouteName')];
  return [
    becomes(at(routing, 'service'), { service: textAt(routing, 'service') }),
    ...route(at(ingress, 'name'), textAt(ingress, 'classType') || 'nginx'),
    ...fatesIn(ingress, [['classType', carried, '`route`']]),
    ...route(gateway, 'httproute'),
    ...itemsOf(at(routing, 'customNetworkRefs')).flatMap((one) =>
      textAt(one, 'kind') === 'DestinationRule'
        ? [carried(one, 'Copied for the canary.')]
        : [
            ...route(at(one, 'name'), textAt(one, 'kind').toLowerCase()),
            ...fatesIn(one, [['apiVersion kind', carried, '`route`']]),
          ],
    ),
    ...fatesIn(routing, [['gracePeriodSeconds', changed, 'Each weight is verified as far as the router allows.']]),
  ];
};

const matchRow = (condition: Field, isFirst: boolean): Row => {
  const [header, ...more] = itemsOf(at(condition, 'headers'));
  const isPlain = isFirst && header !== undefined && more.length === 0 && partsOf(condition).length === 1;
  const match =
    isPlain && ['', 'Exact'].includes(textAt(header, 'type'))
      ? cohortOf('header', textAt(header, 'name'), textAt(header, 'value'))
      : null;
  return match === null
    ? byHand(condition, `Not converted. ${ONE_COHORT} Matched users get the canary in the first step.`)
    : becomes(condition, { match });
};

const stepRows = (list: Field, byPods: boolean): readonly Row[] => {
  const steps: Held[] = [];
  const rows = itemsOf(list).flatMap((step, index, all) => {
    const matches = itemsOf(at(step, 'matches')).map((one) => matchRow(one, index === 0 && all.length > 1));
    const share =
      textAt(step, 'traffic') || textAt(step, 'weight') || (/^\d+%$/.exec(textAt(step, 'replicas'))?.[0] ?? '');
    const weight = matches.some(({ fate }) => fate === 'carried') ? 0 : numberIn(share.replace(/%$/, '')) || null;
    if (weight === null || weight === steps.at(-1)?.weight)
      return [lost(step, 'Not converted, because it sets no new weight.')];
    const wrong = unfit(weight, steps, byPods);
    if (wrong !== null) return [lost(step, wrong)];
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
  return [...rows, ...courseRows(list, steps)];
};

const rowsOf = (spec: Field, world: World): readonly Row[] => {
  const reference = [at(spec, 'workloadRef'), at(spec, 'objectRef', 'workloadRef')].find(isGiven);
  if (reference === undefined) return [partial(spec, '`workloadRef`')];
  const other = otherWorkload(reference);
  if (other !== null) return [other];
  const strategy = [at(spec, 'strategy', 'blueGreen')].find(isGiven) ?? at(spec, 'strategy', 'canary');
  const routings = at(strategy, 'trafficRoutings');
  const byPods = itemsOf(routings).length === 0;
  return [
    ...deploymentRows(reference, world),
    namespaceRow(spec.source),
    ...(byPods ? [byPodsRow(routings)] : itemsOf(routings).flatMap(routingRows)),
    ...stepRows(at(strategy, 'steps'), byPods),
    ...fatesIn(strategy, OF_STRATEGY),
    ...fatesIn(spec, [['disabled strategy.paused', changed, 'Disable the workflow, or send `command: pause`.']]),
  ];
};

export const fromKruise = (source: Source, world: World): Release => ({
  tool: 'OpenKruise',
  field: specOf(source),
  rows: rowsOf(specOf(source), world),
});
