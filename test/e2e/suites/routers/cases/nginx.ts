import { type KubeObject, listAt, textAt } from '../../../harness/json.ts';
import { httpSender } from '../../../harness/traffic.ts';
import { CANARY, hostOf, objectOf, type RouterCase, type Split, STABLE, shop } from '../case.ts';

const PREFIX = 'nginx.ingress.kubernetes.io/';

/** Host and path of everything that leads to a Service. */
const placesOf = (ingress: KubeObject, service: string): readonly string[] =>
  listAt(ingress, 'spec', 'rules').flatMap((rule) =>
    listAt(rule, 'http', 'paths')
      .filter((path) => textAt(path, 'backend', 'service', 'name') === service)
      .map((path) => `${textAt(rule, 'host')}${textAt(path, 'path')}`),
  );

const annotation = ({ metadata }: KubeObject, name: string): string => metadata.annotations?.[`${PREFIX}${name}`] ?? '';

/** The canary's share stands on an Ingress of its own, of a total that is 100 unless it says so. */
const splits = (objects: readonly KubeObject[]): readonly Split[] => {
  const isCanary = (ingress: KubeObject): boolean => annotation(ingress, 'canary') === 'true';
  const places = objects.filter((ingress) => !isCanary(ingress)).flatMap((ingress) => placesOf(ingress, STABLE));
  return places.map((place) => {
    const beside = objects.find((ingress) => isCanary(ingress) && placesOf(ingress, CANARY).includes(place));
    const total = beside === undefined ? 100 : Number(annotation(beside, 'canary-weight-total') || 100);
    const canary = beside === undefined ? 0 : Number(annotation(beside, 'canary-weight') || 0);
    return { place, stable: total - canary, canary, others: 0 };
  });
};

const path = (value: string, name: string) => ({
  path: value,
  pathType: 'Prefix',
  backend: { service: { name, port: { number: 80 } } },
});

const ingress = (namespace: string): KubeObject =>
  objectOf(
    'networking.k8s.io/v1',
    'Ingress',
    { name: 'checkout', namespace, annotations: { [`${PREFIX}proxy-read-timeout`]: '30', 'example.com/team': 'shop' } },
    {
      spec: {
        ingressClassName: 'nginx',
        rules: [{ host: hostOf(namespace), http: { paths: [path('/search', 'search'), path('/', STABLE)] } }],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'nginx',
    short: 'planned',
    route: 'nginx/checkout',
    objects: (namespace) => [...shop(namespace), ingress(namespace)],
    watched: ['Ingress'],
    splits,
    plane: { needs: 'traefik', sender: (host, headers) => httpSender(host, '/', headers) },
  },
];
