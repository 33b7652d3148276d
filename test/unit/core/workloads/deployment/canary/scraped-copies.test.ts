import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS, MONITOR_KINDS } from '../../../../../../src/base/kube/copied-kinds.ts';
import { type KubeObject, SERVICE } from '../../../../../../src/base/kube/objects.ts';
import { createListRef, createObjectRef } from '../../../../../../src/base/kube/refs.ts';
import type { CopiedResource } from '../../../../../../src/base/model/target.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import { buildMatchLabelsSelector, buildTrackedPolicy, CHECKOUT_POD_SELECTOR } from '../policies.ts';
import {
  buildCacheForTarget,
  buildCacheFromObjects,
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  WORKLOAD_NAMESPACE,
  workloadGuard,
} from '../world.ts';

type Strings = Record<string, string>;
type Changes = Parameters<typeof buildCheckoutWorkloadRequest>[0];

const APP_LABELS = { app: 'checkout' };
const METRICS_LABELS = { ...APP_LABELS, component: 'metrics' };
const SCRAPE_ANNOTATION = { 'prometheus.io/scrape': 'true' };
const PORTS = [{ name: 'metrics', port: 9090, targetPort: 9090 }];

const buildRoutedService = (metadata: object = {}, selector: Strings = APP_LABELS): KubeObject =>
  buildClusterIpService('checkout', selector, { metadata: { labels: APP_LABELS, ...metadata } });

const buildMetricsService = (metadata: object = {}, spec: object = {}): KubeObject =>
  buildClusterIpService('checkout-metrics', APP_LABELS, {
    metadata: { labels: METRICS_LABELS, ...metadata },
    spec: { ports: PORTS, ...spec },
  });

const buildServiceMonitor = (labels: Strings = METRICS_LABELS, endpoint: object = { port: 'metrics' }): KubeObject =>
  buildTrackedPolicy('ServiceMonitor', 'checkout', {
    selector: buildMatchLabelsSelector(labels),
    endpoints: [endpoint],
  });

const STABLE_OBJECTS = [buildHealthyDeployment(), buildRoutedService()];

const planScrapedCopies = (objects: readonly KubeObject[], changes: Changes = {}): readonly CopiedResource[] => {
  const overrides = { service: 'checkout', ...changes };
  const workloadRequest = buildCheckoutWorkloadRequest(overrides);
  const refs = [
    ...deploymentWorkload.discoveryReads(workloadRequest),
    ...MONITOR_KINDS.map((kind) => createListRef(COPIED_RESOURCE_KINDS[kind], WORKLOAD_NAMESPACE)),
  ];
  return (
    deploymentWorkload.scrapedCopies?.(
      buildCacheFromObjects(refs, objects),
      workloadRequest,
      resolveTargetOrThrow(objects, overrides),
    ) ?? []
  );
};

const listScrapedCopyNames = (objects: readonly KubeObject[], changes: Changes = {}): readonly string[] =>
  planScrapedCopies(objects, changes).map(({ ref }) => `${ref.kind}/${ref.name}`);

const METRICS_SERVICE_COPY = 'Service/checkout-metrics-canary';

describe('a metrics Service that the canary needs', () => {
  test.each<readonly [string, readonly KubeObject[]]>([
    ['a ServiceMonitor selects only that Service', [buildMetricsService(), buildServiceMonitor()]],
    [
      'a ServiceMonitor selects both Services, but only that one has the monitor’s port',
      [buildMetricsService(), buildServiceMonitor(APP_LABELS)],
    ],
    [
      'a VMServiceScrape selects it',
      [
        buildMetricsService(),
        buildTrackedPolicy('VMServiceScrape', 'all', {
          selector: buildMatchLabelsSelector(METRICS_LABELS),
          endpoints: [{ port: 'metrics' }],
        }),
      ],
    ],
    ['it has a scrape annotation', [buildMetricsService({ annotations: SCRAPE_ANNOTATION })]],
  ])('copies a metrics Service if %s', (_description, objects) => {
    expect(listScrapedCopyNames([...STABLE_OBJECTS, ...objects])).toEqual([METRICS_SERVICE_COPY]);
  });

  test('copies a metrics Service that a monitor selects, even if the pods have scrape annotations', () => {
    expect(
      listScrapedCopyNames([
        buildHealthyDeployment({ templateAnnotations: SCRAPE_ANNOTATION }),
        buildRoutedService(),
        buildMetricsService(),
        buildServiceMonitor(),
      ]),
    ).toEqual([METRICS_SERVICE_COPY]);
  });

  test('copies every Service through which stable is scraped, so both versions are counted alike', () => {
    const objects = [
      ...STABLE_OBJECTS,
      buildMetricsService(),
      buildMetricsService({ name: 'checkout-headless' }),
      buildServiceMonitor(),
    ];

    expect(listScrapedCopyNames(objects)).toEqual([METRICS_SERVICE_COPY, 'Service/checkout-headless-canary']);
  });

  test('truncates long Service names to 63 characters, and keeps them unique', () => {
    const long = ['a', 'b'].map((end) => buildMetricsService({ name: `${'m'.repeat(62)}${end}` }));
    const names = planScrapedCopies([...STABLE_OBJECTS, ...long, buildServiceMonitor()]).map(({ ref }) => ref.name);

    expect([...new Set(names)].map(({ length }) => length)).toEqual([63, 63]);
  });
});

describe('a metrics Service that is not copied', () => {
  test.each<readonly [string, readonly KubeObject[]]>([
    ['nothing scrapes it', [buildRoutedService(), buildMetricsService()]],
    [
      'its annotation turns scraping off',
      [buildRoutedService(), buildMetricsService({ annotations: { 'prometheus.io/scrape': 'false' } })],
    ],
    [
      'it selects another app’s pods',
      [buildRoutedService(), buildMetricsService({}, { selector: { app: 'cart' } }), buildServiceMonitor()],
    ],
    [
      'it lacks the port of the monitor',
      [buildRoutedService(), buildMetricsService(), buildServiceMonitor(METRICS_LABELS, { port: 'admin' })],
    ],
    [
      'the monitor finds the port through the route’s Service too',
      [buildRoutedService(), buildMetricsService(), buildServiceMonitor(APP_LABELS, { targetPort: 9090 })],
    ],
    [
      'the route’s Service has a scrape annotation too',
      [buildRoutedService({ annotations: SCRAPE_ANNOTATION }), buildMetricsService({ annotations: SCRAPE_ANNOTATION })],
    ],
    [
      'a PodMonitor finds the pods',
      [
        buildRoutedService(),
        buildMetricsService(),
        buildServiceMonitor(),
        buildTrackedPolicy('PodMonitor', 'pods', { selector: CHECKOUT_POD_SELECTOR }),
      ],
    ],
    [
      'another object has the copy’s name',
      [
        buildRoutedService(),
        buildMetricsService(),
        buildServiceMonitor(),
        buildClusterIpService('checkout-metrics-canary', { app: 'cart' }),
      ],
    ],
    [
      'it is too large for the saved state',
      [
        buildRoutedService(),
        buildMetricsService({ annotations: { ...SCRAPE_ANNOTATION, 'prometheus.io/path': 'x'.repeat(200_000) } }),
      ],
    ],
  ])('does not copy a metrics Service if %s', (_description, objects) => {
    expect(listScrapedCopyNames([buildHealthyDeployment(), ...objects])).toEqual([]);
  });

  test('does not copy an annotated metrics Service if the pods have scrape annotations too', () => {
    expect(
      listScrapedCopyNames([
        buildHealthyDeployment({ templateAnnotations: SCRAPE_ANNOTATION }),
        buildRoutedService(),
        buildMetricsService({ annotations: SCRAPE_ANNOTATION }),
      ]),
    ).toEqual([]);
  });
});

describe("metrics Services with `route: replicas` or the user's own canary Deployment", () => {
  const [PRIMARY, OTHER] = [
    { ...APP_LABELS, track: 'primary' },
    { ...APP_LABELS, track: 'b' },
  ];
  const PAIR = [
    buildHealthyDeployment({ labels: PRIMARY }),
    buildHealthyDeployment({ name: 'checkout-b', labels: OTHER }),
    buildServiceMonitor(),
  ];
  const USE_PAIR = { canaryDeployment: 'checkout-b' };

  test("does not copy a metrics Service that already selects both versions' pods", () => {
    expect(
      listScrapedCopyNames([...STABLE_OBJECTS, buildMetricsService(), buildServiceMonitor()], { splitUnit: 'pods' }),
    ).toEqual([]);
    expect(
      listScrapedCopyNames([...PAIR, buildRoutedService(), buildMetricsService()], { ...USE_PAIR, splitUnit: 'pods' }),
    ).toEqual([]);
  });

  test('copies no metrics Service if the user has one for each Deployment', () => {
    const metricsServices = [
      buildMetricsService({}, { selector: PRIMARY }),
      buildMetricsService({ name: 'checkout-b-metrics' }, { selector: OTHER }),
    ];

    expect(listScrapedCopyNames([...PAIR, buildRoutedService({}, PRIMARY), ...metricsServices], USE_PAIR)).toEqual([]);
  });

  test('copies a metrics Service that selects only stable, so that the copy selects only the canary', () => {
    const stableMetricsService = buildMetricsService({}, { selector: PRIMARY });
    const replicaSplitCopies = planScrapedCopies(
      [buildHealthyDeployment({ labels: PRIMARY }), buildRoutedService(), stableMetricsService, buildServiceMonitor()],
      { splitUnit: 'pods' },
    );
    const pairCopies = planScrapedCopies([...PAIR, buildRoutedService({}, PRIMARY), stableMetricsService], USE_PAIR);

    expect(replicaSplitCopies).toMatchObject([
      { manifest: { spec: { selector: { ...APP_LABELS, track: 'primary-canary' } } } },
    ]);
    expect(pairCopies).toMatchObject([{ manifest: { spec: { selector: OTHER } } }]);
  });
});

describe('a ServiceMonitor that selects by a label which copies do not inherit', () => {
  const HELM_LABELS = { ...METRICS_LABELS, 'app.kubernetes.io/managed-by': 'Helm' };
  const OBJECTS = [...STABLE_OBJECTS, buildMetricsService({ labels: HELM_LABELS }), buildServiceMonitor(HELM_LABELS)];
  const COPY_MONITORS = { copiedKinds: ['ServiceMonitor'] } as const;

  test('copies the ServiceMonitor too, and points it at the copied metrics Service', () => {
    const selector = { matchLabels: { ...METRICS_LABELS, 'app.kubernetes.io/managed-by': 'canary-rollout' } };

    expect(listScrapedCopyNames(OBJECTS, COPY_MONITORS)).toEqual([
      METRICS_SERVICE_COPY,
      'ServiceMonitor/checkout-checkout-metrics-canary',
    ]);
    expect(planScrapedCopies(OBJECTS, COPY_MONITORS)[1]?.manifest).toMatchObject({
      spec: { selector, endpoints: [{ port: 'metrics' }] },
    });
  });

  test('does not copy a ServiceMonitor twice if one copy selects both canary Services', () => {
    const labels = { ...APP_LABELS, 'app.kubernetes.io/managed-by': 'Helm' };
    const objects = [
      buildHealthyDeployment(),
      buildRoutedService({ labels }),
      buildMetricsService({ labels: HELM_LABELS }),
      buildServiceMonitor(labels),
    ];

    expect(resolveTargetOrThrow(objects, { ...COPY_MONITORS, service: 'checkout' }).copiedResources).toHaveLength(1);
    expect(listScrapedCopyNames(objects, COPY_MONITORS)).toEqual([METRICS_SERVICE_COPY]);
  });

  test('does not copy a metrics Service whose ServiceMonitor may not be copied', () => {
    expect(listScrapedCopyNames(OBJECTS)).toEqual([]);
    expect(listScrapedCopyNames(OBJECTS, { ...COPY_MONITORS, uncopiedObjects: ['ServiceMonitor/checkout'] })).toEqual(
      [],
    );
  });
});

describe('the copy of a metrics Service', () => {
  const EXPOSED_SPEC = {
    type: 'LoadBalancer',
    externalIPs: ['192.0.2.1'],
    loadBalancerIP: '192.0.2.2',
    loadBalancerClass: 'example.com/lb',
    externalTrafficPolicy: 'Local',
    healthCheckNodePort: 30001,
    ports: PORTS.map((port) => ({ ...port, nodePort: 30000 })),
  };
  const ANNOTATIONS = {
    ...SCRAPE_ANNOTATION,
    'prometheus.io/probe': 'true',
    'external-dns.alpha.kubernetes.io/hostname': 'metrics.example',
    'dns.gardener.cloud/dnsnames': 'metrics.example',
    'argocd.argoproj.io/tracking-id': 'shop:/Service:shop/checkout-metrics',
    'meta.helm.sh/release-name': 'shop',
  };
  const INTERNAL_SPEC = { type: 'ClusterIP', selector: { app: 'checkout-canary' }, ports: PORTS };

  test("selects the canary's pods, without the original's external address, DNS name or ownership metadata", () => {
    const labels = { ...METRICS_LABELS, 'helm.sh/chart': 'shop-1', 'kustomize.toolkit.fluxcd.io/name': 'shop' };
    const original = buildMetricsService(
      { labels, annotations: ANNOTATIONS, finalizers: ['example.com/keep'] },
      EXPOSED_SPEC,
    );

    expect(planScrapedCopies([...STABLE_OBJECTS, original]).map(({ manifest }) => manifest)).toEqual([
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: {
          labels: { ...METRICS_LABELS, 'app.kubernetes.io/managed-by': 'canary-rollout' },
          annotations: SCRAPE_ANNOTATION,
        },
        spec: INTERNAL_SPEC,
      },
    ]);
  });

  test('reports a leftover metrics Service copy, with the kubectl command that deletes it', () => {
    const labels = { 'app.kubernetes.io/managed-by': 'canary-rollout' };
    const leftover = buildMetricsService({ name: 'checkout-metrics-canary', labels }, INTERNAL_SPEC);

    expect(resolveWorkloadFromObjects([...STABLE_OBJECTS, leftover]).findings).toMatchObject([
      {
        rule: 'labels-inseparable',
        advice: expect.stringContaining('`kubectl -n shop delete service checkout-metrics-canary`'),
      },
    ]);
  });

  test('keeps the copy of a headless metrics Service headless', () => {
    const [copy] = planScrapedCopies([
      ...STABLE_OBJECTS,
      buildMetricsService({}, { clusterIP: 'None', clusterIPs: ['None'] }),
      buildServiceMonitor(),
    ]);

    expect(copy?.manifest).toHaveProperty('spec', { ...INTERNAL_SPEC, clusterIP: 'None' });
  });

  test('never exposes a copied Service externally, even if the saved state says so', () => {
    const ref = createObjectRef(SERVICE, WORKLOAD_NAMESPACE, 'checkout-metrics-canary');
    const manifest = {
      metadata: { annotations: ANNOTATIONS },
      spec: { ...EXPOSED_SPEC, selector: INTERNAL_SPEC.selector },
    };
    const target = { ...resolveTargetOrThrow(STABLE_OBJECTS), copiedResources: [{ ref, manifest }] };
    const planned = deploymentWorkload.planStage(
      buildCacheForTarget(target, STABLE_OBJECTS),
      target,
      { kind: 'copies' },
      workloadGuard,
    );

    expect(planned).toHaveProperty('value.0.body.spec', INTERNAL_SPEC);
    expect(JSON.stringify(planned)).not.toContain('metrics.example');
  });
});
