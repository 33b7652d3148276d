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

/** In a ServiceSplitter, a missing weight is 0. */
const readConsulSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.map((object) => {
      const entries = getArrayAtPath(object, 'spec', 'splits').map((entry) => ({
        name: getStringAtPath(entry, 'service'),
        weight: Number.isNaN(getNumberAtPath(entry, 'weight')) ? 0 : getNumberAtPath(entry, 'weight'),
      }));
      return toObservedSplit('spec.splits', entries);
    }),
  );

/** The status that Consul's controller writes. That controller needs Consul servers, so it cannot run on the stack. */
const SYNCED_STATUS = {
  conditions: [{ type: 'Synced', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
  lastSyncedTime: '2026-01-01T00:00:00Z',
};

const buildServiceSplitter = (namespace: string): KubeObject =>
  buildRouterObject(
    'consul.hashicorp.com/v1alpha1',
    'ServiceSplitter',
    { name: STABLE_NAME, namespace },
    {
      spec: {
        splits: [
          { service: 'legacy', weight: 0 },
          { service: STABLE_NAME, weight: 100, requestHeaders: { set: { 'x-team': 'shop' } } },
        ],
      },
    },
  );

export const consulRouterCases: readonly RouterCase[] = [
  {
    name: 'servicesplitter',
    route: `servicesplitter/${STABLE_NAME}`,
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildServiceSplitter(namespace)],
    watched: ['ServiceSplitter'],
    splits: readConsulSplits,
    mockStatus: () => SYNCED_STATUS,
  },
];
