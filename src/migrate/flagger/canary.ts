import { at, type Field, isGiven, isOn, type Source, specOf, textAt } from '../read/field.ts';
import { appsOf, deploymentRows, namespaceRow, otherWorkload, partial, type Release, type World } from '../release.ts';
import { becomes, becomesDuration, byHand, carried, changed, type Fates, fatesIn, lost, type Row } from '../row.ts';
import { alertRows, hookRows } from './hooks.ts';
import { metricRows } from './metrics.ts';
import { apexOf, providerOf, routeRows } from './provider.ts';
import { stepRows } from './steps.ts';

// The fields: flagger 1.44.0, pkg/apis/flagger/v1beta1/canary.go.
const OF_SPEC: Fates = [
  ['autoscalerRef.apiVersion autoscalerRef.kind autoscalerRef.name', carried, 'the autoscaler is found and held'],
  [
    'autoscalerRef.primaryScalerQueries autoscalerRef.primaryScalerReplicas',
    byHand,
    "There is no primary with an autoscaler of its own: before you leave, give your autoscaler these values, for the Deployment's pods.",
  ],
  ['upstreamRef', byHand, 'The Upstream of your Service must have these settings.'],
  ['revertOnDeletion', carried, 'not needed: nothing stays in the cluster'],
];

const OF_SERVICE: Fates = [
  [
    'port portName targetPort appProtocol trafficDistribution portDiscovery headless apex',
    byHand,
    'Flagger made the Service of this. From now on it is one of your manifests.',
  ],
  [
    'timeout backendTimeout gateways gatewayRefs hosts delegation trafficPolicy match rewrite retries headers mirror corsPolicy meshName backends',
    byHand,
    'Flagger made the route of this. From now on it is one of your manifests; a release writes only its weights.',
  ],
  ['primary canary unmanagedMetadata', lost, "There is no primary, and the canary's Service is a copy of yours."],
];

const OF_ANALYSIS: Fates = [
  ['stepWeightPromotion', changed, 'Traffic returns to the updated stable in two judged steps, 20 % and 100 %.'],
  ['primaryReadyThreshold canaryReadyThreshold', lost, 'No share of ready pods can be chosen.'],
  ['sessionAffinity', lost, 'No cookie is set to keep a user on one version: each request is split anew.'],
];

/** `canaryAnalysis` is its name in v1alpha3. */
export const analysisOf = (spec: Field): Field =>
  at(spec, isGiven(at(spec, 'analysis')) || !isGiven(at(spec, 'canaryAnalysis')) ? 'analysis' : 'canaryAnalysis');

const switchRows = (field: Field, text: string): readonly Row[] =>
  isGiven(field) ? [isOn(field) ? changed(field, text) : carried(field, 'off')] : [];

const rowsOf = (spec: Field, world: World): readonly Row[] => {
  const target = at(spec, 'targetRef');
  const deployment = textAt(target, 'name');
  if (deployment === '') return [partial(spec, '`targetRef`')];
  const isKnative = textAt(target, 'apiVersion').startsWith('serving.knative.dev/');
  const other = isKnative ? null : otherWorkload(target);
  if (other !== null) return [other];
  const provider = isKnative ? 'knative' : providerOf(spec, world.sources);
  const [analysis, deadline] = [analysisOf(spec), at(spec, 'progressDeadlineSeconds')];
  const services = [apexOf(spec), `${apexOf(spec)}-canary`];
  const names = {
    deployment,
    services,
    apps: appsOf(spec.source, deployment, world),
    labels: {},
    canaryService: `${apexOf(spec)}-canary`,
    byPods: provider === 'kubernetes',
  };
  return [
    ...deploymentRows(target, world, isKnative ? 'ksvc/' : ''),
    namespaceRow(spec.source),
    ...routeRows(spec, provider),
    ...(isGiven(deadline)
      ? becomesDuration(deadline, 'ready-timeout')
      : [becomes(deadline, { 'ready-timeout': '10m' })]),
    ...switchRows(at(spec, 'suspend'), 'Flagger releases nothing now; the workflow will, until you disable it.'),
    ...switchRows(
      at(spec, 'skipAnalysis'),
      'Flagger skips steps and metrics now; here they apply. `command: promote` skips the steps.',
    ),
    ...fatesIn(spec, OF_SPEC),
    ...fatesIn(at(spec, 'service'), OF_SERVICE),
    ...fatesIn(analysis, OF_ANALYSIS),
    ...stepRows(analysis, provider),
    ...metricRows({ spec, analysis, provider, world, names }),
    ...hookRows(analysis, `${apexOf(spec)}-canary`),
    ...alertRows(analysis, world),
  ];
};

export const fromCanary = (source: Source, world: World): Release => ({
  tool: 'Flagger',
  field: specOf(source),
  rows: rowsOf(specOf(source), world),
});
