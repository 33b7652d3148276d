import { describe, expect, test } from 'vitest';
import { listProviderUrlWarnings, readProviderAddress } from '../../../../src/config/providers/prometheus-address.ts';
import { createInputTree } from '../../../../src/config/text/tree.ts';

const read = (text: string) => {
  const problems: string[] = [];
  const found = readProviderAddress(createInputTree('prometheus', text), (_, message) => problems.push(message));
  if (found === null) return problems.join('\n');
  const { address } = found;
  if (address.kind === 'url') return address.url;
  return `service://${address.namespace}/${address.name}:${address.port}${address.path ?? ''}`;
};

describe('the address of a store', () => {
  test.each([
    // Without a scheme, as charts, curl and kubectl have it.
    ['localhost:9090', 'http://localhost:9090'],
    ['10.0.0.5:9090/prometheus', 'http://10.0.0.5:9090/prometheus'],
    ['metrics.example.com:443', 'https://metrics.example.com'],
    ['prometheus-server.monitoring.svc.cluster.local', 'service://monitoring/prometheus-server:80'],
    ['mimir-gateway.mimir.svc/prometheus', 'service://mimir/mimir-gateway:80/prometheus'],
    ['monitoring/prometheus:9090', 'service://monitoring/prometheus:9090'],
    ['svc://monitoring/prometheus:web', 'service://monitoring/prometheus:web'],
    // Where metrics are sent to.
    ['https://prometheus-prod-01.grafana.example/api/prom/push', 'https://prometheus-prod-01.grafana.example/api/prom'],
    ['https://mimir.example/api/v1/push', 'https://mimir.example/prometheus'],
    ['https://aps.example/workspaces/ws-1/api/v1/remote_write', 'https://aps.example/workspaces/ws-1'],
    ['https://victoria.example/api/v1/write', 'https://victoria.example'],
    // From the browser, and from a command.
    ['https://prometheus.example/prom/targets', 'https://prometheus.example/prom'],
    ['https://prometheus.example/-/ready', 'https://prometheus.example'],
    ['https://victoria.example/select/0/prometheus/vmui/#/?g0.expr=up', 'https://victoria.example/select/0/prometheus'],
    ['https://prometheus.example/api/v1/query?query=up&time=1', 'https://prometheus.example'],
    ['https://thanos.example/api/v1/query?query=up&dedup=false', 'https://thanos.example?dedup=false'],
    // What only looks like it.
    ['https://thanos.example/query', 'https://thanos.example/query'],
    ['https://metrics.example/metrics?a=1', 'https://metrics.example/metrics?a=1'],
    [
      'http://localhost:8001/api/v1/namespaces/monitoring/services/prometheus:9090/proxy',
      'http://localhost:8001/api/v1/namespaces/monitoring/services/prometheus:9090/proxy',
    ],
  ])('%s is %s', (text, address) => {
    expect(read(text)).toBe(address);
  });

  test.each([
    ['prometheus:9090', '`service://NAMESPACE/prometheus:9090`'],
    ['prometheus.example.com', '`https://prometheus.example.com`'],
  ])('%s is refused with what to write', (text, advice) => {
    expect(read(text)).toContain(advice);
  });

  test.each([
    'https://grafana.example/d/abc123/checkout?orgId=1',
    'https://grafana.example/connections/datasources/edit/abc123',
  ])('%s is used as written, with a warning that has the address of a data source', (text) => {
    expect(read(text)).toBe(text);
    expect(listProviderUrlWarnings(text)).toEqual([expect.stringContaining('/api/datasources/proxy/uid/UID')]);
  });
});
