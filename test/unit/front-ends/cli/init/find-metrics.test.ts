import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { listPrometheusAddresses } from '../../../../../src/front-ends/cli/init/find-metrics.ts';

/** Builds a Service from `name:port`, `name:port:headless` or `name:port:headless:portName`. */
const buildService = (text: string): KubeObject => {
  const [name = '', port, headless, portName = 'http'] = text.split(':');
  const spec = { ports: [{ name: portName, port: Number(port) }], clusterIP: headless ? 'None' : '10.0.0.1' };
  return { apiVersion: 'v1', kind: 'Service', metadata: { name, namespace: 'm' }, spec } as KubeObject;
};

test.each<[string, string[], string[]]>([
  [
    "the operator's VMSingle",
    ['vmsingle-stack:8429', 'vmagent-stack:8429', 'vm-victoria-metrics-operator:8080'],
    ['vmsingle-stack:8429'],
  ],
  [
    "VictoriaMetrics' single-node chart",
    ['vm-victoria-metrics-single-server:8428:headless'],
    ['vm-victoria-metrics-single-server:8428'],
  ],
  [
    'a VictoriaMetrics cluster',
    ['vmselect-main:8481:headless', 'vminsert-main:8480', 'vmstorage-main:8482'],
    ['vmselect-main:8481/select/0/prometheus'],
  ],
  [
    "Mimir's gateway",
    ['mimir-query-frontend:8080', 'mimir-gateway:80', 'mimir-store-gateway:8080', 'mimir-querier:8080'],
    ['mimir-gateway:80/prometheus'],
  ],
  [
    'Mimir without a gateway',
    ['mimir-query-frontend:8080', 'mimir-store-gateway:8080'],
    ['mimir-query-frontend:8080/prometheus'],
  ],
  ["Google's frontend", ['frontend:9090:headless:web'], ['frontend:9090']],
  ["no store in an app's frontend", ['frontend:80', 'frontend:9090'], []],
  [
    'a store beside Prometheus',
    ['prometheus-k8s:9090', 'prometheus-operated:9090:headless', 'vmselect-main:8481:headless'],
    ['prometheus-k8s:9090', 'vmselect-main:8481/select/0/prometheus'],
  ],
])('`init` finds %s', (_, services, addresses) =>
  expect(listPrometheusAddresses(services.map(buildService))).toEqual(
    addresses.map((address) => `service://m/${address}`),
  ),
);
