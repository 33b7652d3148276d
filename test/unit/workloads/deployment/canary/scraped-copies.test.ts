import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS, MONITOR_KINDS } from '../../../../../src/kube/objects/copied-kinds.ts';
import { createListRef, createObjectRef, type KubeObject, SERVICE } from '../../../../../src/kube/objects/objects.ts';
import type { CopiedResource } from '../../../../../src/model/plan.ts';
import { deploymentWorkload } from '../../../../../src/workloads/index.ts';
import { CHECKOUT, policy, selecting } from '../policies.ts';
import { deployment, guard, NAMESPACE, request, resolveIn, see, seeFor, service, targetIn } from '../world.ts';

type Strings = Record<string, string>;
type Changes = Parameters<typeof request>[0];

const APP = { app: 'checkout' };
const OF_METRICS = { ...APP, component: 'metrics' };
const ASKS = { 'prometheus.io/scrape': 'true' };
const PORTS = [{ name: 'metrics', port: 9090, targetPort: 9090 }];

const routed = (metadata: object = {}, selector: Strings = APP): KubeObject =>
  service('checkout', selector, { metadata: { labels: APP, ...metadata } });

const second = (metadata: object = {}, spec: object = {}): KubeObject =>
  service('checkout-metrics', APP, { metadata: { labels: OF_METRICS, ...metadata }, spec: { ports: PORTS, ...spec } });

const monitor = (labels: Strings = OF_METRICS, endpoint: object = { port: 'metrics' }): KubeObject =>
  policy('ServiceMonitor', 'checkout', { selector: selecting(labels), endpoints: [endpoint] });

const APP_AND_ROUTED = [deployment(), routed()];

const copiesIn = (objects: readonly KubeObject[], changes: Changes = {}): readonly CopiedResource[] => {
  const given = { service: 'checkout', ...changes };
  const asked = request(given);
  const refs = [
    ...deploymentWorkload.discoveryReads(asked),
    ...MONITOR_KINDS.map((kind) => createListRef(COPIED_RESOURCE_KINDS[kind], NAMESPACE)),
  ];
  return deploymentWorkload.scrapedCopies?.(see(refs, objects), asked, targetIn(objects, given)) ?? [];
};

const namesIn = (objects: readonly KubeObject[], changes: Changes = {}): readonly string[] =>
  copiesIn(objects, changes).map(({ ref }) => `${ref.kind}/${ref.name}`);

const COPY = 'Service/checkout-metrics-canary';

describe('a second Service gets a copy', () => {
  test.each<readonly [string, readonly KubeObject[]]>([
    ['a ServiceMonitor selects it alone', [second(), monitor()]],
    ['a ServiceMonitor selects both Services, and names a port that it alone has', [second(), monitor(APP)]],
    [
      'a VMServiceScrape selects it',
      [
        second(),
        policy('VMServiceScrape', 'all', { selector: selecting(OF_METRICS), endpoints: [{ port: 'metrics' }] }),
      ],
    ],
    ['its annotation asks to be scraped', [second({ annotations: ASKS })]],
  ])('where %s', (_what, objects) => {
    expect(namesIn([...APP_AND_ROUTED, ...objects])).toEqual([COPY]);
  });

  test('where a monitor selects it, whatever the annotations of the pods ask for', () => {
    expect(namesIn([deployment({ templateAnnotations: ASKS }), routed(), second(), monitor()])).toEqual([COPY]);
  });

  test('as does a third through which stable is scraped, so that both versions are counted alike', () => {
    const objects = [...APP_AND_ROUTED, second(), second({ name: 'checkout-headless' }), monitor()];

    expect(namesIn(objects)).toEqual([COPY, 'Service/checkout-headless-canary']);
  });

  test('with a name of 63 characters where its own is too long, and another for each', () => {
    const long = ['a', 'b'].map((end) => second({ name: `${'m'.repeat(62)}${end}` }));
    const names = copiesIn([...APP_AND_ROUTED, ...long, monitor()]).map(({ ref }) => ref.name);

    expect([...new Set(names)].map(({ length }) => length)).toEqual([63, 63]);
  });
});

describe('a second Service gets no copy', () => {
  test.each<readonly [string, readonly KubeObject[]]>([
    ['nothing scrapes it', [routed(), second()]],
    ['its annotation says no', [routed(), second({ annotations: { 'prometheus.io/scrape': 'false' } })]],
    ['it has the pods of another app', [routed(), second({}, { selector: { app: 'cart' } }), monitor()]],
    ['it lacks the port of the monitor', [routed(), second(), monitor(OF_METRICS, { port: 'admin' })]],
    [
      'the monitor finds the port through the route’s Service too',
      [routed(), second(), monitor(APP, { targetPort: 9090 })],
    ],
    ['the route’s Service asks to be scraped too', [routed({ annotations: ASKS }), second({ annotations: ASKS })]],
    [
      'a PodMonitor finds the pods',
      [routed(), second(), monitor(), policy('PodMonitor', 'pods', { selector: CHECKOUT })],
    ],
    [
      'somebody else has its name',
      [routed(), second(), monitor(), service('checkout-metrics-canary', { app: 'cart' })],
    ],
    [
      'the state has no room for it',
      [routed(), second({ annotations: { ...ASKS, 'prometheus.io/path': 'x'.repeat(200_000) } })],
    ],
  ])('where %s', (_what, objects) => {
    expect(namesIn([deployment(), ...objects])).toEqual([]);
  });

  test('where it and the pods both ask to be scraped', () => {
    expect(namesIn([deployment({ templateAnnotations: ASKS }), routed(), second({ annotations: ASKS })])).toEqual([]);
  });
});

describe('where pods are the weight, or the canary Deployment is the user’s own', () => {
  const [PRIMARY, OTHER] = [
    { ...APP, track: 'primary' },
    { ...APP, track: 'b' },
  ];
  const PAIR = [deployment({ labels: PRIMARY }), deployment({ name: 'checkout-b', labels: OTHER }), monitor()];
  const OWN = { canaryDeployment: 'checkout-b' };

  test('a second Service that has the pods of both versions gets no copy', () => {
    expect(namesIn([...APP_AND_ROUTED, second(), monitor()], { unit: 'pods' })).toEqual([]);
    expect(namesIn([...PAIR, routed(), second()], { ...OWN, unit: 'pods' })).toEqual([]);
  });

  test('none is made where the user has a Service that is scraped for each Deployment', () => {
    const own = [second({}, { selector: PRIMARY }), second({ name: 'checkout-b-metrics' }, { selector: OTHER })];

    expect(namesIn([...PAIR, routed({}, PRIMARY), ...own], OWN)).toEqual([]);
  });

  test('one that has stable’s pods alone gets a copy that has the canary’s alone', () => {
    const ofStable = second({}, { selector: PRIMARY });
    const byPods = copiesIn([deployment({ labels: PRIMARY }), routed(), ofStable, monitor()], { unit: 'pods' });
    const ofPair = copiesIn([...PAIR, routed({}, PRIMARY), ofStable], OWN);

    expect(byPods).toMatchObject([{ body: { spec: { selector: { ...APP, track: 'primary-canary' } } } }]);
    expect(ofPair).toMatchObject([{ body: { spec: { selector: OTHER } } }]);
  });
});

describe('a monitor that selects by a label that no copy carries', () => {
  const HELM = { ...OF_METRICS, 'app.kubernetes.io/managed-by': 'Helm' };
  const OBJECTS = [...APP_AND_ROUTED, second({ labels: HELM }), monitor(HELM)];
  const MAY = { copy: ['ServiceMonitor'] } as const;

  test('is copied too, for the copy of the Service', () => {
    const selector = { matchLabels: { ...OF_METRICS, 'app.kubernetes.io/managed-by': 'canary-rollout' } };

    expect(namesIn(OBJECTS, MAY)).toEqual([COPY, 'ServiceMonitor/checkout-checkout-metrics-canary']);
    expect(copiesIn(OBJECTS, MAY)[1]?.body).toMatchObject({ spec: { selector, endpoints: [{ port: 'metrics' }] } });
  });

  test('is not copied again where its copy for the route’s Service finds both', () => {
    const labels = { ...APP, 'app.kubernetes.io/managed-by': 'Helm' };
    const objects = [deployment(), routed({ labels }), second({ labels: HELM }), monitor(labels)];

    expect(targetIn(objects, { ...MAY, service: 'checkout' }).companions).toHaveLength(1);
    expect(namesIn(objects, MAY)).toEqual([COPY]);
  });

  test('leaves the Service without a copy where it may not be copied', () => {
    expect(namesIn(OBJECTS)).toEqual([]);
    expect(namesIn(OBJECTS, { ...MAY, left: ['ServiceMonitor/checkout'] })).toEqual([]);
  });
});

describe('the copy', () => {
  const OUTSIDE = {
    type: 'LoadBalancer',
    externalIPs: ['192.0.2.1'],
    loadBalancerIP: '192.0.2.2',
    loadBalancerClass: 'example.com/lb',
    externalTrafficPolicy: 'Local',
    healthCheckNodePort: 30001,
    ports: PORTS.map((port) => ({ ...port, nodePort: 30000 })),
  };
  const ANNOTATIONS = {
    ...ASKS,
    'prometheus.io/probe': 'true',
    'external-dns.alpha.kubernetes.io/hostname': 'metrics.example',
    'dns.gardener.cloud/dnsnames': 'metrics.example',
    'argocd.argoproj.io/tracking-id': 'shop:/Service:shop/checkout-metrics',
    'meta.helm.sh/release-name': 'shop',
  };
  const INSIDE = { type: 'ClusterIP', selector: { app: 'checkout-canary' }, ports: PORTS };

  test('has the canary’s pods, and no address, name in DNS, owner or tracking mark of the original', () => {
    const labels = { ...OF_METRICS, 'helm.sh/chart': 'shop-1', 'kustomize.toolkit.fluxcd.io/name': 'shop' };
    const original = second({ labels, annotations: ANNOTATIONS, finalizers: ['example.com/keep'] }, OUTSIDE);

    expect(copiesIn([...APP_AND_ROUTED, original]).map(({ body }) => body)).toEqual([
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { labels: { ...OF_METRICS, 'app.kubernetes.io/managed-by': 'canary-rollout' }, annotations: ASKS },
        spec: INSIDE,
      },
    ]);
  });

  test('that another rollout left is named, with the command that removes it', () => {
    const labels = { 'app.kubernetes.io/managed-by': 'canary-rollout' };
    const left = second({ name: 'checkout-metrics-canary', labels }, INSIDE);

    expect(resolveIn([...APP_AND_ROUTED, left]).findings).toMatchObject([
      { advice: expect.stringContaining('`kubectl -n shop delete service checkout-metrics-canary`') },
    ]);
  });

  test('of a headless Service is headless', () => {
    const [copy] = copiesIn([...APP_AND_ROUTED, second({}, { clusterIP: 'None', clusterIPs: ['None'] }), monitor()]);

    expect(copy?.body).toHaveProperty('spec', { ...INSIDE, clusterIP: 'None' });
  });

  test('cannot be reached from outside even if the saved state says so', () => {
    const ref = createObjectRef(SERVICE, NAMESPACE, 'checkout-metrics-canary');
    const body = { metadata: { annotations: ANNOTATIONS }, spec: { ...OUTSIDE, selector: INSIDE.selector } };
    const target = { ...targetIn(APP_AND_ROUTED), companions: [{ ref, body }] };
    const planned = deploymentWorkload.plan(seeFor(target, APP_AND_ROUTED), target, { kind: 'companions' }, guard);

    expect(planned).toHaveProperty('value.0.body.spec', INSIDE);
    expect(JSON.stringify(planned)).not.toContain('metrics.example');
  });
});
