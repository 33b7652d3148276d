// A guess may improve an error or raise a warning. It never changes a value silently and never refuses valid input.
import { describe, expect, test } from 'vitest';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { CATALOGUE, GOOD_INPUTS } from './fixtures.ts';

type Texts = Readonly<Record<string, string>>;

const manifest = (image: string, annotations = '{}'): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout }, annotations: ${annotations} }
    spec: { containers: [{ name: app, image: "${image}" }] }
`;

const read = (inputs: Texts, files: Texts = {}) =>
  parseConfigToSpec(
    {
      inputs: { ...GOOD_INPUTS, metrics: '- preset: auto', ...inputs },
      unknownInputs: [],
      file: null,
      readWorkspaceFile: (path) => {
        const text = files[path];
        return text === undefined ? { kind: 'missing' } : { kind: 'read', text };
      },
    },
    CATALOGUE,
  );

const readFile = (text: string, path = 'web.yaml') => read({ image: '', manifest: path }, { [path]: text });

const expectAccepted = (result: ReturnType<typeof read>, value: string, ...rules: readonly string[]): void => {
  expect(result).not.toHaveProperty('issues');
  expect(JSON.stringify({ ...result, warnings: [] })).toContain(value);
  expect(result.warnings.map(({ rule }) => rule)).toEqual(rules);
};

describe('valid input that looks like a mistake is used as written, with one warning', () => {
  test.each([
    ['image', 'ghcr.io/acme/checkout:null', 'image-name-suspect'],
    ['image', '2048', 'image-name-suspect'],
    ['image', 'refs/tags/checkout', 'image-name-suspect'],
    ['deployment', 'config.json', 'deployment-looks-like-file'],
    ['environment', 'eu-$west', 'environment-name-unexpanded'],
    ['prometheus', 'https://metrics.example/d/tenant', 'address-normalised'],
  ])('%s: %s', (name, value, rule) => {
    expectAccepted(read({ [name]: value }), `"${value}"`, rule);
  });

  test.each(['$PASSWORD', '<a1b2>', 'secrets.key'])('the header value %s, which is not quoted', (value) => {
    const result = read({ 'prometheus-headers': `X-Api-Key: ${value}` });

    expectAccepted(result, JSON.stringify(['X-Api-Key', value]), 'headers-suspect');
    expect(JSON.stringify(result.warnings)).not.toContain(value);
  });

  test('a header that clients send anyway, in `match`', () => {
    expectAccepted(read({ match: 'header accept=v2' }), '"name":"accept"', 'header-sent-by-clients');
  });

  test.each(['site.html', 'site-$A'])('page: %s', (page) => {
    expectAccepted(
      read({ command: 'status', page, 'cluster-name': 'eu' }),
      `"folder":"${page}"`,
      'page-folder-suspect',
    );
  });

  test.each(['ghcr.io/acme/checkout:RELEASE_CANDIDATE', 'ghcr.io/acme/placeholder:1.2'])(
    '%s in a manifest',
    (image) => {
      expectAccepted(readFile(manifest(image)), image, 'image-name-suspect');
    },
  );
});

describe('valid input is accepted without a warning', () => {
  test.each(['ghcr.io/acme/todo:1.2', 'ghcr.io/acme/todo-api:1.2', 'ghcr.io/tbd/web:1'])(
    '%s in a manifest',
    (image) => {
      expectAccepted(readFile(manifest(image)), image);
    },
  );

  test('an annotation without a value', () => {
    expectAccepted(readFile(manifest('web:1', '{ note: null }')), '"note":null');
  });

  test('a file with `$` in its name', () => {
    expectAccepted(readFile(manifest('web:1'), 'k8s/$Web.yaml'), 'k8s/$Web.yaml');
  });

  test('a path prefix that is also the name of a page, before /api/v1', () => {
    expectAccepted(read({ prometheus: 'https://metrics.example/alerts/api/v1' }), '"https://metrics.example/alerts"');
  });

  test('a check that is copied from an HTTPS probe keeps its scheme', () => {
    const checks = '- httpGet: { path: /healthz, port: 8443, scheme: HTTPS }';

    expectAccepted(read({ checks }), '"port":"8443","scheme":"https"');
  });
});

describe('a value that is changed by a guess has one warning', () => {
  test.each([
    ['prometheus', 'metrics.example:9090', '"http://metrics.example:9090"', 'address-normalised'],
    ['prometheus', 'prometheus.monitoring.svc', '"port":"80"', 'address-normalised'],
    ['prometheus', 'https://metrics.example/alerts', '"https://metrics.example"', 'address-normalised'],
    ['prometheus', 'https://mimir.example/api/v1/push', '"https://mimir.example/prometheus"', 'address-normalised'],
    ['scrape', 'https://localhost:9102/metrics', '"port":"9102"', 'scrape-address-normalised'],
    ['scrape', 'http://exporter:9102/metrics', '"port":"9102"', 'scrape-address-normalised'],
    ['service', 'checkout.billing', '"service":"checkout"', 'service-read-from-address'],
    ['checks', 'HEAD /healthz', '"path":"/healthz"', 'check-head-as-get'],
    ['image', 'ghcr.io/acme/web:2\nghcr.io/other/web:7', '"ghcr.io/other/web:7"', 'image-same-name'],
    ['prometheus-headers', 'name: X-Scope-OrgID\nvalue: shop', '["X-Scope-OrgID","shop"]', 'headers-suspect'],
  ])('%s: %s', (name, value, used, rule) => {
    expectAccepted(read({ [name]: value }), used, rule);
  });

  test('non-breaking spaces that make a manifest invalid', () => {
    expectAccepted(
      readFile(manifest('web:1').replace('    metadata', '\u00a0\u00a0\u00a0\u00a0metadata')),
      'web:1',
      'manifest-non-breaking-spaces',
    );
  });
});

describe('a form with one possible meaning has no warning', () => {
  test.each([
    ['prometheus', 'https://metrics.example/api/v1/query', '"https://metrics.example"'],
    ['prometheus', 'monitoring/prometheus:9090', '"namespace":"monitoring"'],
    ['scrape', 'http://localhost:9102/metrics', '"port":"9102"'],
    ['image', 'ghcr.io/Acme/web:2', '"ghcr.io/acme/web:2"'],
    ['image', 'ghcr.io/acme/web:2\ndocker.io/acme/web:2', '"ghcr.io/acme/web:2"'],
    ['checks', 'GET /healthz', '"path":"/healthz"'],
    ['prometheus-headers', '-H "X-Scope-OrgID: shop"', '["X-Scope-OrgID","shop"]'],
  ])('%s: %s', (name, value, used) => {
    expectAccepted(read({ [name]: value }), used);
  });
});

describe('`allow` with a rule id', () => {
  const suspect = { interval: '2s', image: 'ghcr.io/acme/checkout:null' };

  test('hides the warnings of that rule, and no others', () => {
    expectAccepted(read({ ...suspect, allow: 'Interval-Short, drift' }), '"drift"', 'image-name-suspect');
  });

  test('does not downgrade an error', () => {
    expect(read({ hold: 'long', allow: 'invalid-duration' })).toMatchObject({ issues: [{ rule: 'invalid-duration' }] });
  });
});
