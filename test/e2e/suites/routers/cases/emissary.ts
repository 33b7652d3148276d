import { getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  CANARY_NAME,
  getShopHost,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
} from '../case.ts';

const EMISSARY_API_VERSION = 'getambassador.io/v3alpha1';

const getMappingServiceName = (mapping: KubeObject): string =>
  (getStringAtPath(mapping, 'spec', 'service').split(/[.:]/)[0] ?? '').trim();
const getMappingHostAndPrefix = (mapping: KubeObject): string =>
  `${getStringAtPath(mapping, 'spec', 'hostname')}${getStringAtPath(mapping, 'spec', 'prefix')}`;

/** A weighted Mapping takes that percentage of its prefix's traffic. The Mappings without a weight share the rest. */
const readEmissarySplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  objects
    .filter((mapping) => getMappingServiceName(mapping) === STABLE_NAME)
    .map((mapping) => {
      const place = getMappingHostAndPrefix(mapping);
      const canaryMapping = objects.find(
        (candidate) => getMappingServiceName(candidate) === CANARY_NAME && getMappingHostAndPrefix(candidate) === place,
      );
      const canary = canaryMapping === undefined ? 0 : getNumberAtPath(canaryMapping, 'spec', 'weight');
      return { place, stable: 100 - canary, canary, others: 0 };
    });

const buildMapping = (
  namespace: string,
  name: string,
  prefix: string,
  service: string,
  extraSpec: object = {},
): KubeObject =>
  buildRouterObject(
    EMISSARY_API_VERSION,
    'Mapping',
    { name, namespace },
    { spec: { hostname: getShopHost(namespace), prefix, service, ...extraSpec } },
  );

export const emissaryRouterCases: readonly RouterCase[] = [
  {
    name: 'mapping',
    short: 'planned',
    route: 'mapping/checkout',
    objects: (namespace) => [
      ...buildRouterShopObjects(namespace),
      buildMapping(namespace, 'checkout', '/', `${STABLE_NAME}:80`, {
        timeout_ms: 10_000,
        add_request_headers: { 'x-team': { value: 'shop', append: false } },
      }),
      buildMapping(namespace, 'search', '/search/', 'search:80'),
    ],
    watched: ['Mapping'],
    splits: readEmissarySplits,
    mockStatus: () => ({ state: 'Running' }),
  },
];
