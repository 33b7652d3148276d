import { rootCertificates } from 'node:tls';
import { describe, expect, test } from 'vitest';
import { formatFindingWithPosition } from '../../../src/base/findings/position.ts';
import { findInputDefinition, INPUT_GROUPS, INPUTS } from '../../../src/config/inputs/inputs.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';

type Inputs = Readonly<Record<string, string>>;

const getExampleInputs = (...names: readonly string[]): Inputs =>
  Object.fromEntries(names.map((name) => [name, findInputDefinition(name)?.example ?? '']));

/** Returns a plausible value that the runner would substitute for a workflow expression. */
const evaluateExpression = (expression: string): string => {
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

const DATADOG_INPUTS: Inputs = {
  store: 'datadog',
  'store-headers': 'DD-API-KEY: a\nDD-APPLICATION-KEY: b',
  prometheus: '',
  metrics:
    '- name: errors\n  requests: sum:hits{kube_deployment:{{deployment}}}\n  failures: sum:errors{kube_deployment:{{deployment}}}',
};
const OPENSEARCH_INPUTS: Inputs = {
  store: 'opensearch',
  'store-url': 'https://search-shop.eu-west-1.es.amazonaws.com',
  'store-settings': 'index: logs-*\npod: kubernetes.pod.name',
  prometheus: '',
  metrics: "- name: errors\n  requests: 'app:{{deployment}}'\n  failures: 'app:{{deployment}} AND status:>=500'",
};
const WEB_INPUTS: Inputs = {
  ...getExampleInputs('web'),
  metrics: '- name: score\n  url: /score/{{deployment}}\n  query: $.score\n  min: 1',
};
const HTTPS_PROMETHEUS_INPUTS: Inputs = {
  prometheus: 'https://aps-workspaces.eu-west-1.amazonaws.com/workspaces/ws-1',
};
const WATCHDOG_INPUTS = getExampleInputs('watchdog-image', 'watchdog-service-account');
const SLACK_INPUTS = getExampleInputs('slack-token', 'slack-channel');
const STATUS_PAGE_INPUTS: Inputs = { command: 'status', image: '', ...getExampleInputs('page', 'cluster-name') };

/** Maps an input to the other inputs that must be set for its example to be valid. */
const REQUIRED_OTHER_INPUTS: Readonly<Record<string, Inputs>> = {
  from: { command: 'migrate', image: '' },
  'keep-stable': getExampleInputs('strategy'),
  'load-headers': getExampleInputs('load'),
  'load-url': getExampleInputs('load', 'preview'),
  'match-for': getExampleInputs('match'),
  'prometheus-headers': HTTPS_PROMETHEUS_INPUTS,
  'prometheus-login': HTTPS_PROMETHEUS_INPUTS,
  'prometheus-ca': HTTPS_PROMETHEUS_INPUTS,
  store: DATADOG_INPUTS,
  'store-url': DATADOG_INPUTS,
  'store-settings': DATADOG_INPUTS,
  'store-headers': OPENSEARCH_INPUTS,
  'store-login': OPENSEARCH_INPUTS,
  'store-ca': DATADOG_INPUTS,
  web: WEB_INPUTS,
  'web-headers': WEB_INPUTS,
  'web-ca': WEB_INPUTS,
  helm: { image: '' },
  apply: { image: '' },
  prune: { image: '', ...getExampleInputs('apply') },
  'watchdog-image': WATCHDOG_INPUTS,
  'watchdog-service-account': WATCHDOG_INPUTS,
  'watchdog-after': WATCHDOG_INPUTS,
  clusters: getExampleInputs('cluster-name'),
  services: getExampleInputs('cluster-name'),
  'deployment-record': getExampleInputs('environment'),
  page: STATUS_PAGE_INPUTS,
  'page-history': STATUS_PAGE_INPUTS,
  'slack-token': SLACK_INPUTS,
  'slack-channel': SLACK_INPUTS,
  'slack-mention': SLACK_INPUTS,
  'slack-url': SLACK_INPUTS,
  'events-headers': getExampleInputs('events-webhook'),
  'pagerduty-url': getExampleInputs('pagerduty-key'),
  'grafana-url': getExampleInputs('grafana-token'),
  'grafana-token': getExampleInputs('grafana-url'),
};

const ESSENTIAL_INPUT_NAMES = ['image', 'deployment', 'namespace', 'kubeconfig', 'prometheus', 'metrics'];

describe('the input table', () => {
  test('the input table starts with the six essential inputs', () => {
    expect(INPUT_GROUPS[0]?.inputs.map(({ name }) => name)).toEqual(ESSENTIAL_INPUT_NAMES);
  });

  test.each(INPUTS)('the parser accepts the documented example of `$name`', ({ name, example }) => {
    const entries = Object.entries({
      ...getExampleInputs(...ESSENTIAL_INPUT_NAMES),
      ...REQUIRED_OTHER_INPUTS[name],
      [name]: example,
    });
    const inputs = Object.fromEntries(
      entries.map(([key, text]) => [key, text.replace(/\$\{\{.*?\}\}/g, evaluateExpression)]),
    );

    const result = parseConfigToSpec(
      { inputs, unknownInputs: [], file: null, readWorkspaceFile: () => ({ kind: 'read', text: MANIFEST }) },
      ADAPTER_CATALOG,
    );

    expect(result.kind === 'invalid' ? result.issues.map(formatFindingWithPosition) : []).toEqual([]);
    // `status` and `migrate` downgrade errors to warnings.
    expect(result.warnings.filter(({ position }) => position !== undefined).map(formatFindingWithPosition)).toEqual([]);
  });

  // Setting `min-requests` also makes it apply to each step, and the notifiers add their default URLs themselves.
  const inputsWithDefault = INPUTS.filter(
    ({ name, defaultValue }) => defaultValue !== null && !['min-requests', 'slack-url', 'pagerduty-url'].includes(name),
  );

  test.each(inputsWithDefault)('setting `$name` to its default equals leaving it unset', ({ name, defaultValue }) => {
    const parseWithValue = (value: string) => {
      const inputs = { ...getExampleInputs('image', 'deployment'), ...REQUIRED_OTHER_INPUTS[name], [name]: value };
      return parseConfigToSpec({ inputs, unknownInputs: [], file: null }, ADAPTER_CATALOG);
    };

    expect(parseWithValue('')).toHaveProperty('spec');
    expect(parseWithValue(defaultValue ?? '')).toEqual(parseWithValue(''));
  });

  test('describes each input in one short sentence', () => {
    const isOneShortSentence = (text: string): boolean => /^[A-Z].{0,110}\.$/.test(text) && !/\. |;/.test(text);

    expect(INPUTS.map(({ description }) => description).filter((text) => !isOneShortSentence(text))).toEqual([]);
  });

  test('lists allowed values only for choice and boolean inputs', () => {
    const enumeratedInputs = INPUTS.filter(({ type }) => type === 'choice' || type === 'boolean');

    expect(INPUTS.filter(({ allowed }) => allowed !== null)).toEqual(enumeratedInputs);
  });
});
