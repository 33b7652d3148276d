import { describe, expect, test } from 'vitest';
import { listProviderUrlWarnings, readProviderAddress } from '../../../../src/config/providers/prometheus-address.ts';
import { createInputTree } from '../../../../src/config/text/tree.ts';

const readAddressOrError = (text: string) => {
  const problems: string[] = [];
  const result = readProviderAddress(createInputTree('prometheus', text), (_, message) => problems.push(message));
  if (result === null) return problems.join('\n');
  const { address } = result;
  if (address.kind === 'url') return address.url;
  return `service://${address.namespace}/${address.name}:${address.port}${address.path ?? ''}`;
};

describe('the Prometheus address', () => {
  test.each([
    // Addresses without a scheme, as Helm charts, curl and kubectl write them.
    ['localhost:9090', 'http://localhost:9090'],
    ['10.0.0.5:9090/prometheus', 'http://10.0.0.5:9090/prometheus'],
    ['metrics.example.com:443', 'https://metrics.example.com'],
    ['prometheus-server.monitoring.svc.cluster.local', 'service://monitoring/prometheus-server:80'],
    ['mimir-gateway.mimir.svc/prometheus', 'service://mimir/mimir-gateway:80/prometheus'],
    ['monitoring/prometheus:9090', 'service://monitoring/prometheus:9090'],
    ['svc://monitoring/prometheus:web', 'service://monitoring/prometheus:web'],
    // Remote-write URLs.
    ['https://prometheus-prod-01.grafana.example/api/prom/push', 'https://prometheus-prod-01.grafana.example/api/prom'],
    ['https://mimir.example/api/v1/push', 'https://mimir.example/prometheus'],
    ['https://aps.example/workspaces/ws-1/api/v1/remote_write', 'https://aps.example/workspaces/ws-1'],
    ['https://victoria.example/api/v1/write', 'https://victoria.example'],
    // URLs copied from a browser or a command line.
    ['https://prometheus.example/prom/targets', 'https://prometheus.example/prom'],
    ['https://prometheus.example/-/ready', 'https://prometheus.example'],
    ['https://victoria.example/select/0/prometheus/vmui/#/?g0.expr=up', 'https://victoria.example/select/0/prometheus'],
    ['https://prometheus.example/api/v1/query?query=up&time=1', 'https://prometheus.example'],
    ['https://thanos.example/api/v1/query?query=up&dedup=false', 'https://thanos.example?dedup=false'],
    // URLs that only resemble a UI or API path, and stay unchanged.
    ['https://thanos.example/query', 'https://thanos.example/query'],
    ['https://metrics.example/metrics?a=1', 'https://metrics.example/metrics?a=1'],
    [
      'http://localhost:8001/api/v1/namespaces/monitoring/services/prometheus:9090/proxy',
      'http://localhost:8001/api/v1/namespaces/monitoring/services/prometheus:9090/proxy',
    ],
  ])('reads the Prometheus address %s as %s', (text, address) => {
    expect(readAddressOrError(text)).toBe(address);
  });

  test.each([
    ['prometheus:9090', '`service://NAMESPACE/prometheus:9090`'],
    ['prometheus.example.com', '`https://prometheus.example.com`'],
  ])('rejects the ambiguous Prometheus address %s, and suggests a valid one', (text, advice) => {
    expect(readAddressOrError(text)).toContain(advice);
  });

  test.each([
    'https://grafana.example/d/abc123/checkout?orgId=1',
    'https://grafana.example/connections/datasources/edit/abc123',
  ])('uses the Grafana page %s as written, and warns with the data source proxy path', (text) => {
    expect(readAddressOrError(text)).toBe(text);
    expect(listProviderUrlWarnings(text)).toEqual([expect.stringContaining('/api/datasources/proxy/uid/UID')]);
  });
});
