import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** An absent weight is 0. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.map((object) => {
      const entries = listAt(object, 'spec', 'splits').map((entry) => ({
        name: textAt(entry, 'service'),
        weight: Number.isNaN(numberAt(entry, 'weight')) ? 0 : numberAt(entry, 'weight'),
      }));
      return splitOf('spec.splits', entries);
    }),
  );

/** As the controller writes it, which runs beside Consul's servers only. */
const SYNCED = {
  conditions: [{ type: 'Synced', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
  lastSyncedTime: '2026-01-01T00:00:00Z',
};

const splitter = (namespace: string): KubeObject =>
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
    objects: (namespace) => [...shop(namespace), splitter(namespace)],
    watched: ['ServiceSplitter'],
    splits,
    plays: () => SYNCED,
  },
];
