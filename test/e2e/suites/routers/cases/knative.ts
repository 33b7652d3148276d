import { getArrayAtPath, getNumberAtPath, getStringAtPath, type Json, type KubeObject } from '../../../harness/json.ts';
import { buildImageRef } from '../../../harness/objects.ts';
import {
  buildRouterObject,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

const KNATIVE_API_VERSION = 'serving.knative.dev/v1';
const STABLE_REVISION = `${STABLE_NAME}-00001`;
const CANARY_REVISION = `${STABLE_NAME}-00002`;

const REVISION_SPEC = {
  containers: [{ name: 'user-container', image: buildImageRef(STABLE_NAME, '1.0'), ports: [{ containerPort: 8080 }] }],
};

/**
 * A traffic target that follows the latest revision counts as stable, because this case never creates another revision.
 */
const readKnativeSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects
      .filter(({ kind }) => kind === 'Service')
      .map((object) => {
        const entries = getArrayAtPath(object, 'spec', 'traffic').map((entry) => ({
          name: getStringAtPath(entry, 'revisionName') || STABLE_REVISION,
          weight: getNumberAtPath(entry, 'percent'),
        }));
        return toObservedSplit('spec.traffic', entries, STABLE_REVISION, CANARY_REVISION);
      }),
  );

const buildTrueConditions = (...types: readonly string[]) => types.map((type) => ({ type, status: 'True' }));

const buildReadyStatus = (object: KubeObject): Json => {
  const observedGeneration = getNumberAtPath(object, 'metadata', 'generation');
  if (object.kind === 'Revision') return { observedGeneration, conditions: buildTrueConditions('Ready', 'Active') };
  return {
    observedGeneration,
    conditions: buildTrueConditions('ConfigurationsReady', 'RoutesReady', 'Ready'),
    latestCreatedRevisionName: STABLE_REVISION,
    latestReadyRevisionName: STABLE_REVISION,
    traffic: [{ latestRevision: true, percent: 100, revisionName: STABLE_REVISION }],
  };
};

export const knativeRouterCases: readonly RouterCase[] = [
  {
    name: 'ksvc',
    short: 'planned',
    isPlanned: true,
    route: `ksvc/${STABLE_NAME}`,
    inputs: { deployment: `ksvc/${STABLE_NAME}` },
    objects: (namespace) => [
      buildRouterObject(KNATIVE_API_VERSION, 'Revision', { name: STABLE_REVISION, namespace }, { spec: REVISION_SPEC }),
      buildRouterObject(
        KNATIVE_API_VERSION,
        'Service',
        { name: STABLE_NAME, namespace },
        { spec: { template: { spec: REVISION_SPEC }, traffic: [{ latestRevision: true, percent: 100 }] } },
      ),
    ],
    watched: ['Service.serving.knative.dev', 'Revision'],
    splits: readKnativeSplits,
    mockStatus: buildReadyStatus,
  },
];
