import { groupOf, type ResourceKind } from '../../kube/objects/objects.ts';

const flagger = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'flagger.app/v1beta1', kind, plural });
const argo = (kind: string, plural: string): ResourceKind => ({ apiVersion: 'argoproj.io/v1alpha1', kind, plural });

export const CANARY: ResourceKind = flagger('Canary', 'canaries');
export const METRIC_TEMPLATE: ResourceKind = flagger('MetricTemplate', 'metrictemplates');
export const ALERT_PROVIDER: ResourceKind = flagger('AlertProvider', 'alertproviders');
export const ROLLOUT: ResourceKind = argo('Rollout', 'rollouts');
export const ANALYSIS_TEMPLATE: ResourceKind = argo('AnalysisTemplate', 'analysistemplates');
export const CLUSTER_TEMPLATE: ResourceKind = argo('ClusterAnalysisTemplate', 'clusteranalysistemplates');
export const EXPERIMENT: ResourceKind = argo('Experiment', 'experiments');
export const KRUISE_ROLLOUT: ResourceKind = { ...ROLLOUT, apiVersion: 'rollouts.kruise.io/v1beta1' };

export const DESTINATION_RULE: ResourceKind = {
  apiVersion: 'networking.istio.io/v1',
  kind: 'DestinationRule',
  plural: 'destinationrules',
};

/** Each object of these says how one workload is released. */
export const RELEASE_KINDS: readonly ResourceKind[] = [CANARY, ROLLOUT, KRUISE_ROLLOUT];
/** They mean something only with a release that names them. */
export const NAMED_KINDS: readonly ResourceKind[] = [
  METRIC_TEMPLATE,
  ALERT_PROVIDER,
  ANALYSIS_TEMPLATE,
  CLUSTER_TEMPLATE,
];

export const WORKFLOW = 'Workflow';

export const typeOf = (type: Pick<ResourceKind, 'apiVersion' | 'kind'>): string =>
  groupOf(type) === '' ? type.kind : `${type.kind}.${groupOf(type)}`;
