import { type KubeObject, numberAt, textAt } from '../../../harness/json.ts';
import { CANARY, hostOf, objectOf, type RouterCase, type Split, STABLE, shop } from '../case.ts';

const EMISSARY_API_VERSION = 'getambassador.io/v3alpha1';

const getMappingServiceName = (mapping: KubeObject): string =>
  (textAt(mapping, 'spec', 'service').split(/[.:]/)[0] ?? '').trim();
const getMappingHostAndPrefix = (mapping: KubeObject): string =>
  `${textAt(mapping, 'spec', 'hostname')}${textAt(mapping, 'spec', 'prefix')}`;

/** A weighted Mapping takes that percentage of its prefix's traffic. The Mappings without a weight share the rest. */
const readEmissarySplits = (objects: readonly KubeObject[]): readonly Split[] =>
  objects
    .filter((mapping) => getMappingServiceName(mapping) === STABLE)
    .map((mapping) => {
      const place = getMappingHostAndPrefix(mapping);
      const canaryMapping = objects.find(
        (candidate) => getMappingServiceName(candidate) === CANARY && getMappingHostAndPrefix(candidate) === place,
      );
      const canary = canaryMapping === undefined ? 0 : numberAt(canaryMapping, 'spec', 'weight');
      return { place, stable: 100 - canary, canary, others: 0 };
    });

const buildMapping = (
  namespace: string,
  name: string,
  prefix: string,
  service: string,
  extraSpec: object = {},
): KubeObject =>
  objectOf(
    EMISSARY_API_VERSION,
    'Mapping',
    { name, namespace },
    { spec: { hostname: hostOf(namespace), prefix, service, ...extraSpec } },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'mapping',
    short: 'planned',
    route: 'mapping/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      buildMapping(namespace, 'checkout', '/', `${STABLE}:80`, {
        timeout_ms: 10_000,
        add_request_headers: { 'x-team': { value: 'shop', append: false } },
      }),
      buildMapping(namespace, 'search', '/search/', 'search:80'),
    ],
    watched: ['Mapping'],
    splits: readEmissarySplits,
    plays: () => ({ state: 'Running' }),
  },
];
