import { type Json, type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { imageOf } from '../../../harness/objects.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, splitOf } from '../case.ts';

const VERSION = 'serving.knative.dev/v1';
const REVISION = `${STABLE}-00001`;
const NEXT = `${STABLE}-00002`;

const spec = {
  containers: [{ name: 'user-container', image: imageOf(STABLE, '1.0'), ports: [{ containerPort: 8080 }] }],
};

/** What follows the latest revision is stable's: no other is ever made here. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects
      .filter(({ kind }) => kind === 'Service')
      .map((object) => {
        const entries = listAt(object, 'spec', 'traffic').map((entry) => ({
          name: textAt(entry, 'revisionName') || REVISION,
          weight: numberAt(entry, 'percent'),
        }));
        return splitOf('spec.traffic', entries, REVISION, NEXT);
      }),
  );

const isSo = (...types: readonly string[]) => types.map((type) => ({ type, status: 'True' }));

const plays = (object: KubeObject): Json => {
  const observedGeneration = numberAt(object, 'metadata', 'generation');
  if (object.kind === 'Revision') return { observedGeneration, conditions: isSo('Ready', 'Active') };
  return {
    observedGeneration,
    conditions: isSo('ConfigurationsReady', 'RoutesReady', 'Ready'),
    latestCreatedRevisionName: REVISION,
    latestReadyRevisionName: REVISION,
    traffic: [{ latestRevision: true, percent: 100, revisionName: REVISION }],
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
      objectOf(VERSION, 'Revision', { name: REVISION, namespace }, { spec }),
      objectOf(
        VERSION,
        'Service',
        { name: STABLE, namespace },
        { spec: { template: { spec }, traffic: [{ latestRevision: true, percent: 100 }] } },
      ),
    ],
    watched: ['Service.serving.knative.dev', 'Revision'],
    splits,
    plays,
  },
];
