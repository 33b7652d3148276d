import { rootCertificates } from 'node:tls';
import { describe, expect, test } from 'vitest';
import { ADAPTER_CATALOG } from '../../../src/bootstrap/configure.ts';
import { findInputDefinition, INPUT_GROUPS, INPUTS } from '../../../src/config/inputs/inputs.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { formatFindingWithPosition } from '../../../src/findings/position.ts';

type Inputs = Readonly<Record<string, string>>;

const examplesOf = (...names: readonly string[]): Inputs =>
  Object.fromEntries(names.map((name) => [name, findInputDefinition(name)?.example ?? '']));

/** What the runner would substitute for an expression. */
const evaluated = (expression: string): string => {
  if (expression.includes('CA_BUNDLE')) return rootCertificates[0] ?? '';
  if (expression.includes('KUBECONFIG')) return '/home/runner/.kube/config';
  return expression.includes('WEBHOOK') ? 'https://hooks.example.com/services/a' : '0123456789abcdef'.repeat(2);
};

const MANIFEST = `apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout } }
    spec: { containers: [{ name: app, image: 'ghcr.io/acme/checkout:1.4.1' }] }
`;

const DATADOG: Inputs = {
  store: 'datadog',
  'store-headers': 'DD-API-KEY: a\nDD-APPLICATION-KEY: b',
  prometheus: '',
  metrics:
    '- name: errors\n  requests: sum:hits{kube_deployment:{{deployment}}}\n  failures: sum:errors{kube_deployment:{{deployment}}}',
};
const OPENSEARCH: Inputs = {
  store: 'opensearch',
  'store-url': 'https://search-shop.eu-west-1.es.amazonaws.com',
  'store-settings': 'index: logs-*\npod: kubernetes.pod.name',
  prometheus: '',
  metrics: "- name: errors\n  requests: 'app:{{deployment}}'\n  failures: 'app:{{deployment}} AND status:>=500'",
};
const WEB: Inputs = {
  ...examplesOf('web'),
  metrics: '- name: score\n  url: /score/{{deployment}}\n  query: $.score\n  min: 1',
};
const HTTPS: Inputs = { prometheus: 'https://aps-workspaces.eu-west-1.amazonaws.com/workspaces/ws-1' };
const WATCHDOG = examplesOf('watchdog-image', 'watchdog-service-account');
const SLACK = examplesOf('slack-token', 'slack-channel');
const STATUS: Inputs = { command: 'status', image: '', ...examplesOf('page', 'cluster-name') };

/** The other inputs that an input depends on. */
const COMPANIONS: Readonly<Record<string, Inputs>> = {
  from: { command: 'migrate', image: '' },
  'keep-stable': examplesOf('strategy'),
  'load-headers': examplesOf('load'),
  'load-url': examplesOf('load', 'preview'),
  'match-for': examplesOf('match'),
  'prometheus-headers': HTTPS,
  'prometheus-login': HTTPS,
  'prometheus-ca': HTTPS,
  store: DATADOG,
  'store-url': DATADOG,
  'store-settings': DATADOG,
  'store-headers': OPENSEARCH,
  'store-login': OPENSEARCH,
  'store-ca': DATADOG,
  web: WEB,
  'web-headers': WEB,
  'web-ca': WEB,
  helm: { image: '' },
  apply: { image: '' },
  prune: { image: '', ...examplesOf('apply') },
  'watchdog-image': WATCHDOG,
  'watchdog-service-account': WATCHDOG,
  'watchdog-after': WATCHDOG,
  clusters: examplesOf('cluster-name'),
  services: examplesOf('cluster-name'),
  'deployment-record': examplesOf('environment'),
  page: STATUS,
  'page-history': STATUS,
  'slack-token': SLACK,
  'slack-channel': SLACK,
  'slack-mention': SLACK,
  'slack-url': SLACK,
  'events-headers': examplesOf('events-webhook'),
  'pagerduty-url': examplesOf('pagerduty-key'),
  'grafana-url': examplesOf('grafana-token'),
  'grafana-token': examplesOf('grafana-url'),
};

const ESSENTIALS = ['image', 'deployment', 'namespace', 'kubeconfig', 'prometheus', 'metrics'];

describe('the input table', () => {
  test('starts with the six usual inputs', () => {
    expect(INPUT_GROUPS[0]?.inputs.map(({ name }) => name)).toEqual(ESSENTIALS);
  });

  test.each(INPUTS)('has an example of $name that the parser accepts', ({ name, example }) => {
    const written = Object.entries({ ...examplesOf(...ESSENTIALS), ...COMPANIONS[name], [name]: example });
    const inputs = Object.fromEntries(written.map(([key, text]) => [key, text.replace(/\$\{\{.*?\}\}/g, evaluated)]));

    const read = parseConfigToSpec(
      { inputs, unknownInputs: [], file: null, readWorkspaceFile: () => ({ kind: 'read', text: MANIFEST }) },
      ADAPTER_CATALOG,
    );

    expect('issues' in read ? read.issues.map(formatFindingWithPosition) : []).toEqual([]);
    // `status` and `migrate` downgrade errors to warnings.
    expect(read.warnings.filter(({ at }) => at !== undefined).map(formatFindingWithPosition)).toEqual([]);
  });

  test('describes each input in one short sentence', () => {
    const isPlain = (text: string): boolean => /^[A-Z].{0,110}\.$/.test(text) && !/\. |;/.test(text);

    expect(INPUTS.map(({ description }) => description).filter((text) => !isPlain(text))).toEqual([]);
  });

  test('lists the values of choices and booleans, and of nothing else', () => {
    const closed = INPUTS.filter(({ type }) => type === 'choice' || type === 'boolean');

    expect(INPUTS.filter(({ allowed }) => allowed !== null)).toEqual(closed);
  });
});
