import { describe, expect, test } from 'vitest';
import { hasPodTerminated, resolvePodMetricsEndpoint } from '../../../../../src/adapters/providers/scrape/endpoint.ts';
import { buildScrapedPod } from '../pods.ts';

const PORT_SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;
const AUTO_SPEC = { kind: 'auto' } as const;

describe('resolvePodMetricsEndpoint', () => {
  test('uses the configured port, and the container that declares it', () => {
    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1'), PORT_SPEC)).toEqual({
      ok: true,
      value: {
        podUid: 'uid-s-1',
        namespace: 'shop',
        pod: 's-1',
        container: 'app',
        ip: '10.1.2.3',
        scheme: 'http',
        port: 9102,
        path: '/metrics',
      },
    });
  });

  test('attributes a port that no container declares to the first container', () => {
    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1'), { ...PORT_SPEC, port: '15020' })).toMatchObject({
      value: { port: 15_020, container: 'proxy' },
    });
  });

  test('resolves a named port on a sidecar, but not on an ordinary init container', () => {
    const sidecar = { name: 'mesh', restartPolicy: 'Always', ports: [{ name: 'stats', containerPort: 15_090 }] };
    const setup = { name: 'setup', ports: [{ name: 'never', containerPort: 1 }] };
    const pod = buildScrapedPod('s-1', { spec: { containers: [{ name: 'app' }], initContainers: [setup, sidecar] } });

    expect(resolvePodMetricsEndpoint(pod, { ...PORT_SPEC, port: 'stats' })).toMatchObject({
      value: { port: 15_090, container: 'mesh' },
    });
    expect(resolvePodMetricsEndpoint(pod, { ...PORT_SPEC, port: 'never' })).toEqual({
      ok: false,
      problem: 'Pod s-1 has no container port named "never"; its ports are stats.',
    });
  });

  test("lists the pod's ports if none has the configured name", () => {
    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1'), { ...PORT_SPEC, port: 'metric' })).toEqual({
      ok: false,
      problem: 'Pod s-1 has no container port named "metric"; its ports are http, metrics.',
    });
  });

  test('reads the port, path and scheme from the prometheus.io annotations', () => {
    const annotations = {
      'prometheus.io/scrape': 'true',
      'prometheus.io/port': '8443',
      'prometheus.io/path': '/stats/prometheus?usedonly',
      'prometheus.io/scheme': 'https',
    };

    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1', { annotations }), AUTO_SPEC)).toMatchObject({
      value: { port: 8443, path: '/stats/prometheus?usedonly', scheme: 'https' },
    });
  });

  test("uses the pod's only port if just `prometheus.io/scrape` is set", () => {
    const spec = { containers: [{ name: 'app', ports: [{ containerPort: 9000 }] }] };
    const annotations = { 'prometheus.io/scrape': 'true' };

    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1', { annotations, spec }), AUTO_SPEC)).toMatchObject({
      value: { port: 9000, path: '/metrics', scheme: 'http' },
    });
  });

  test('names the expected annotations if the pod has none', () => {
    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1'), AUTO_SPEC)).toEqual({
      ok: false,
      problem:
        'Pod s-1 does not declare a metrics endpoint in the annotations prometheus.io/port, prometheus.io/path and prometheus.io/scheme.',
    });
  });

  test.each<[string, Readonly<Record<string, string>>, string]>([
    [
      'has scraping turned off',
      { scrape: 'false', port: '80' },
      'Pod s-1 has the annotation prometheus.io/scrape: "false".',
    ],
    [
      'has an unsupported scheme',
      { port: '80', scheme: 'file' },
      'Pod s-1: the scheme "file" is not supported. Use http or https.',
    ],
    ['has a port that is too high', { port: '70000' }, 'Pod s-1: 70000 is not a valid port.'],
    ['has port 0', { port: '0' }, 'Pod s-1: 0 is not a valid port.'],
  ])('finds no metrics endpoint on a pod that %s', (_name, settings, problem) => {
    const annotations = Object.fromEntries(
      Object.entries(settings).map(([name, value]) => [`prometheus.io/${name}`, value]),
    );

    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1', { annotations }), AUTO_SPEC)).toEqual({
      ok: false,
      problem,
    });
  });

  test.each([
    '/../../secrets/token',
    '/metrics/..',
    '/%2e%2e/%2E%2e/secrets',
    '/.%2e/secrets',
    '/a/./b',
    '/a%2f..%2fb',
    '/a\\..\\b',
    'metrics',
    '//other.example/metrics#',
    '/a b',
    '/a\nb',
    `/${'x'.repeat(600)}`,
  ])('rejects the unsafe metrics path %j', (path) => {
    const annotations = { 'prometheus.io/port': '80', 'prometheus.io/path': path };

    expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1', { annotations }), AUTO_SPEC)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('is not a valid metrics path'),
    });
  });

  test.each(['127.0.0.1', '0.0.0.0', '::1', '224.0.0.1', 'localhost', '', '10.0.0.1/24'])(
    'does not use %j as a pod IP for direct scrapes',
    (ip) => {
      expect(resolvePodMetricsEndpoint(buildScrapedPod('s-1', { ip }), PORT_SPEC)).toMatchObject({
        ok: true,
        value: { ip: null },
      });
    },
  );

  test('treats only Succeeded and Failed pods as terminated', () => {
    const phases = ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown'];

    expect(phases.filter((phase) => hasPodTerminated(buildScrapedPod('s-1', { phase })))).toEqual([
      'Succeeded',
      'Failed',
    ]);
  });
});
