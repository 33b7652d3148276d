import { type Json, type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { imageOf } from '../../../harness/objects.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, splitOf } from '../case.ts';

const KNATIVE_API_VERSION = 'serving.knative.dev/v1';
const STABLE_REVISION = `${STABLE}-00001`;
const CANARY_REVISION = `${STABLE}-00002`;

const REVISION_SPEC = {
  containers: [{ name: 'user-container', image: imageOf(STABLE, '1.0'), ports: [{ containerPort: 8080 }] }],
};

/**
 * A traffic target that follows the latest revision counts as stable, because this case never creates another revision.
 */
const readKnativeSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects
      .filter(({ kind }) => kind === 'Service')
      .map((object) => {
        const entries = listAt(object, 'spec', 'traffic').map((entry) => ({
          name: textAt(entry, 'revisionName') || STABLE_REVISION,
          weight: numberAt(entry, 'percent'),
        }));
        return splitOf('spec.traffic', entries, STABLE_REVISION, CANARY_REVISION);
      }),
  );

const buildTrueConditions = (...types: readonly string[]) => types.map((type) => ({ type, status: 'True' }));

const buildReadyStatus = (object: KubeObject): Json => {
  const observedGeneration = numberAt(object, 'metadata', 'generation');
  if (object.kind === 'Revision') return { observedGeneration, conditions: buildTrueConditions('Ready', 'Active') };
  return {
    observedGeneration,
    conditions: buildTrueConditions('ConfigurationsReady', 'RoutesReady', 'Ready'),
    latestCreatedRevisionName: STABLE_REVISION,
    latestReadyRevisionName: STABLE_REVISION,
    traffic: [{ latestRevision: true, percent: 100, revisionName: STABLE_REVISION }],
  };
};

export const cases: readonly RouterCase[] = [
  {
    name: 'ksvc',
    short: 'planned',
    isPlanned: true,
    route: `ksvc/${STABLE}`,
    inputs: { deployment: `ksvc/${STABLE}` },
    objects: (namespace) => [
      objectOf(KNATIVE_API_VERSION, 'Revision', { name: STABLE_REVISION, namespace }, { spec: REVISION_SPEC }),
      objectOf(
        KNATIVE_API_VERSION,
        'Service',
        { name: STABLE, namespace },
        { spec: { template: { spec: REVISION_SPEC }, traffic: [{ latestRevision: true, percent: 100 }] } },
      ),
    ],
    watched: ['Service.serving.knative.dev', 'Revision'],
    splits: readKnativeSplits,
    plays: buildReadyStatus,
  },
];
