import { type KubeObject, listAt, textAt } from '../../../harness/json.ts';
import { httpSender } from '../../../harness/traffic.ts';
import { CANARY, hostOf, objectOf, type RouterCase, type Split, STABLE, shop } from '../case.ts';

const ANNOTATION_PREFIX = 'nginx.ingress.kubernetes.io/';

/** Lists the host and path of each Ingress rule that routes to the Service. */
const listHostPathsForService = (ingress: KubeObject, service: string): readonly string[] =>
  listAt(ingress, 'spec', 'rules').flatMap((rule) =>
    listAt(rule, 'http', 'paths')
      .filter((path) => textAt(path, 'backend', 'service', 'name') === service)
      .map((path) => `${textAt(rule, 'host')}${textAt(path, 'path')}`),
  );

const getNginxAnnotation = ({ metadata }: KubeObject, name: string): string =>
  metadata.annotations?.[`${ANNOTATION_PREFIX}${name}`] ?? '';

/** The canary's weight is on a separate Ingress. The total is 100, unless `canary-weight-total` sets it. */
const readNginxSplits = (objects: readonly KubeObject[]): readonly Split[] => {
  const isCanary = (ingress: KubeObject): boolean => getNginxAnnotation(ingress, 'canary') === 'true';
  const places = objects
    .filter((ingress) => !isCanary(ingress))
    .flatMap((ingress) => listHostPathsForService(ingress, STABLE));
  return places.map((place) => {
    const canaryIngress = objects.find(
      (ingress) => isCanary(ingress) && listHostPathsForService(ingress, CANARY).includes(place),
    );
    const total =
      canaryIngress === undefined ? 100 : Number(getNginxAnnotation(canaryIngress, 'canary-weight-total') || 100);
    const canary = canaryIngress === undefined ? 0 : Number(getNginxAnnotation(canaryIngress, 'canary-weight') || 0);
    return { place, stable: total - canary, canary, others: 0 };
  });
};

const buildIngressPath = (value: string, name: string) => ({
  path: value,
  pathType: 'Prefix',
  backend: { service: { name, port: { number: 80 } } },
});

const buildNginxIngress = (namespace: string): KubeObject =>
  objectOf(
    'networking.k8s.io/v1',
    'Ingress',
    {
      name: 'checkout',
      namespace,
      annotations: { [`${ANNOTATION_PREFIX}proxy-read-timeout`]: '30', 'example.com/team': 'shop' },
    },
    {
      spec: {
        ingressClassName: 'nginx',
        rules: [
          {
            host: hostOf(namespace),
            http: { paths: [buildIngressPath('/search', 'search'), buildIngressPath('/', STABLE)] },
          },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'nginx',
    short: 'planned',
    route: 'nginx/checkout',
    objects: (namespace) => [...shop(namespace), buildNginxIngress(namespace)],
    watched: ['Ingress'],
    splits: readNginxSplits,
    plane: { needs: 'traefik', sender: (host, headers) => httpSender(host, '/', headers) },
  },
];
