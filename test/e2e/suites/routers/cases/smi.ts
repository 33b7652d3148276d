import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const readTrafficSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.map((object) => {
      const entries = listAt(object, 'spec', 'backends').map((entry) => ({
        name: textAt(entry, 'service'),
        weight: numberAt(entry, 'weight'),
      }));
      return splitOf(object.metadata.name, entries);
    }),
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'trafficsplit',
    short: 'planned',
    route: 'trafficsplit/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      objectOf(
        'split.smi-spec.io/v1alpha4',
        'TrafficSplit',
        { name: 'checkout', namespace },
        {
          spec: {
            service: STABLE,
            backends: [
              { service: 'legacy', weight: 20 },
              { service: STABLE, weight: 80 },
            ],
          },
        },
      ),
    ],
    watched: ['TrafficSplit'],
    splits: readTrafficSplits,
  },
];
