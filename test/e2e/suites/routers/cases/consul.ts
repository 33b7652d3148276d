import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** In a ServiceSplitter, a missing weight is 0. */
const readConsulSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.map((object) => {
      const entries = listAt(object, 'spec', 'splits').map((entry) => ({
        name: textAt(entry, 'service'),
        weight: Number.isNaN(numberAt(entry, 'weight')) ? 0 : numberAt(entry, 'weight'),
      }));
      return splitOf('spec.splits', entries);
    }),
  );

/** The status that Consul's controller writes. That controller needs Consul servers, so it cannot run on the stack. */
const SYNCED_STATUS = {
  conditions: [{ type: 'Synced', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
  lastSyncedTime: '2026-01-01T00:00:00Z',
};

const buildServiceSplitter = (namespace: string): KubeObject =>
  objectOf(
    'consul.hashicorp.com/v1alpha1',
    'ServiceSplitter',
    { name: STABLE, namespace },
    {
      spec: {
        splits: [
          { service: 'legacy', weight: 0 },
          { service: STABLE, weight: 100, requestHeaders: { set: { 'x-team': 'shop' } } },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'servicesplitter',
    route: `servicesplitter/${STABLE}`,
    objects: (namespace) => [...shop(namespace), buildServiceSplitter(namespace)],
    watched: ['ServiceSplitter'],
    splits: readConsulSplits,
    plays: () => SYNCED_STATUS,
  },
];
