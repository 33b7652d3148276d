import { type KubeObject, numberAt, textAt } from '../../../harness/json.ts';
import { CANARY, hostOf, objectOf, type RouterCase, type Split, STABLE, shop } from '../case.ts';

const VERSION = 'getambassador.io/v3alpha1';

const serviceOf = (mapping: KubeObject): string => (textAt(mapping, 'spec', 'service').split(/[.:]/)[0] ?? '').trim();
const placeOf = (mapping: KubeObject): string =>
  `${textAt(mapping, 'spec', 'hostname')}${textAt(mapping, 'spec', 'prefix')}`;

/** A Mapping of its own takes so many percent of a prefix; those without a weight share the rest. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  objects
    .filter((mapping) => serviceOf(mapping) === STABLE)
    .map((mapping) => {
      const place = placeOf(mapping);
      const beside = objects.find((one) => serviceOf(one) === CANARY && placeOf(one) === place);
      const canary = beside === undefined ? 0 : numberAt(beside, 'spec', 'weight');
      return { place, stable: 100 - canary, canary, others: 0 };
    });

const mapping = (namespace: string, name: string, prefix: string, service: string, more: object = {}): KubeObject =>
  objectOf(
    VERSION,
    'Mapping',
    { name, namespace },
    { spec: { hostname: hostOf(namespace), prefix, service, ...more } },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'mapping',
    short: 'planned',
    route: 'mapping/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      mapping(namespace, 'checkout', '/', `${STABLE}:80`, {
        timeout_ms: 10_000,
        add_request_headers: { 'x-team': { value: 'shop', append: false } },
      }),
      mapping(namespace, 'search', '/search/', 'search:80'),
    ],
    watched: ['Mapping'],
    splits,
    plays: () => ({ state: 'Running' }),
  },
];
