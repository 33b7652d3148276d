import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

const readTrafficSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.map((object) => {
      const entries = getArrayAtPath(object, 'spec', 'backends').map((entry) => ({
        name: getStringAtPath(entry, 'service'),
        weight: getNumberAtPath(entry, 'weight'),
      }));
      return toObservedSplit(object.metadata.name, entries);
    }),
  );

export const smiRouterCases: readonly RouterCase[] = [
  {
    name: 'trafficsplit',
    short: 'planned',
    route: 'trafficsplit/checkout',
    objects: (namespace) => [
      ...buildRouterShopObjects(namespace),
      buildRouterObject(
        'split.smi-spec.io/v1alpha4',
        'TrafficSplit',
        { name: 'checkout', namespace },
        {
          spec: {
            service: STABLE_NAME,
            backends: [
              { service: 'legacy', weight: 20 },
              { service: STABLE_NAME, weight: 80 },
            ],
          },
        },
      ),
    ],
    watched: ['TrafficSplit'],
    splits: readTrafficSplits,
  },
];
