import { describe, expect, test } from 'vitest';
import { PRESET_NAMES } from '../../src/adapters/providers/presets/index.ts';
import { METRICS_VENDORS } from '../../src/adapters/providers/vendors/index.ts';
import { routeKinds } from '../../src/adapters/routers/index.ts';
import { formatFindingWithPosition } from '../../src/base/findings/position.ts';
import { getApiGroup } from '../../src/base/kube/objects.ts';
import { parseConfigToSpec } from '../../src/config/read.ts';
import {
  asYamlMap,
  documentedExamples,
  isCanaryRolloutAction,
  listWorkflowUses,
  repositoryWorkflows,
  type YamlExample,
} from './examples.ts';

const catalogue = {
  routeKinds: routeKinds.map(({ router, kind }) => ({ ...kind, routerName: router, group: getApiGroup(kind) })),
  unsupportedRoutes: [],
  presetNames: PRESET_NAMES,
  providers: METRICS_VENDORS,
};

/** Sample values for the workflow expressions that the examples use. */
const EXPRESSION_VALUES: Readonly<Record<string, string>> = {
  'inputs.weights': '5, 20, 50',
  'matrix.cluster': 'eu-west',
  'matrix.service': 'checkout',
  'needs.changes.outputs.services': '["cart", "checkout"]',
  'inputs.deployment': 'checkout',
  'secrets.SLACK_WEBHOOK': 'https://hooks.invalid/key',
  'secrets.TEAMS_WEBHOOK': 'https://hooks.invalid/key',
  'secrets.EVENTS_WEBHOOK': 'https://hooks.invalid/key',
  'secrets.PAGERDUTY_KEY': 'k'.repeat(32),
  'inputs.image': 'a/b:2',
  'inputs.skip-analysis': 'false',
  'inputs.namespace': 'shop',
  'secrets.METRICS_CA': '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----',
};

/** Evaluates an expression to its literal default, or else to its sample value, or else to `v1`. */
const evaluateExpression = (expression: string): string =>
  /\|\| '([^']*)'\s*$/.exec(expression)?.[1] ?? EXPRESSION_VALUES[expression.trim()] ?? 'v1';

const resolveInputExpressions = (inputs: Readonly<Record<string, unknown>>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(inputs).map(([name, value]) => [
      name,
      String(value).replaceAll(/\$\{\{(.*?)\}\}/g, (_, expression: string) => evaluateExpression(expression)),
    ]),
  );

/** The file content for the `manifest` input. */
const MANIFEST = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout } }
    spec: { containers: [{ name: app, image: "a/b:2" }] }
`;

const SMOKE_TEST_JOB = JSON.stringify(
  documentedExamples.find(({ document }) => asYamlMap(document)['kind'] === 'Job')?.document,
);

const listConfigErrors = (inputs: Readonly<Record<string, string>>, file: string | null): readonly string[] => {
  const parsed = parseConfigToSpec(
    {
      inputs,
      unknownInputs: [],
      file: file === null ? null : { path: '.github/canary.yml', text: file },
      readWorkspaceFile: (path) => ({ kind: 'read', text: path.includes('smoke-test') ? SMOKE_TEST_JOB : MANIFEST }),
    },
    catalogue,
  );
  return parsed.kind === 'invalid' ? parsed.issues.map(formatFindingWithPosition) : [];
};

const isConfigFile = ({ document }: YamlExample): boolean => 'deployment' in asYamlMap(document);
const hasOverrides = ({ document }: YamlExample): boolean =>
  ['environments', 'services'].some((key) => key in asYamlMap(document));
const configFiles = documentedExamples.filter((example) => isConfigFile(example) && !hasOverrides(example));
const actionSteps = [...repositoryWorkflows, ...documentedExamples]
  .flatMap(listWorkflowUses)
  .filter((use) => isCanaryRolloutAction(use.uses));
const inputFragments = documentedExamples.filter(({ document }) => 'with' in asYamlMap(document));
const metricLists = documentedExamples.filter(
  ({ document }) => Array.isArray(document) && 'name' in asYamlMap(document[0]),
);

const BASE_INPUTS = {
  image: 'a/b:2',
  deployment: 'checkout',
  namespace: 'shop',
  prometheus: 'https://metrics.example.com',
};

describe('configuration examples in the documentation', () => {
  test('the docs contain whole steps, config files, input fragments and metric lists', () => {
    expect(actionSteps.length).toBeGreaterThan(4);
    expect([configFiles, inputFragments, metricLists].filter((group) => group.length === 0)).toEqual([]);
  });

  test.each(actionSteps.map((use) => [use.where, use] as const))('accepts the whole step in %s', (_, use) => {
    const defaultFile = 'config-keys' in use.with ? 'deployment: checkout' : (configFiles[0]?.text ?? null);
    const file = 'deployment' in use.with ? null : defaultFile;

    expect(listConfigErrors(resolveInputExpressions(use.with), file)).toEqual([]);
  });

  test.each(inputFragments.map((example) => [example.where, example] as const))(
    'accepts the input fragment in %s',
    (_, { document }) => {
      const inputs = resolveInputExpressions(asYamlMap(asYamlMap(document)['with']));
      const needsImage = !('helm' in inputs || 'apply' in inputs || inputs['command'] === 'rollback');

      expect(listConfigErrors({ ...BASE_INPUTS, ...(!needsImage && { image: '' }), ...inputs }, null)).toEqual([]);
    },
  );

  test.each(metricLists.map((example) => [example.where, example] as const))(
    'accepts the metric list in %s',
    (_, { text }) => {
      expect(listConfigErrors({ ...BASE_INPUTS, metrics: text }, null)).toEqual([]);
    },
  );

  test.each(documentedExamples.filter(hasOverrides))(
    'accepts the config file with `environments` or `services` in $where',
    ({ text, document }) => {
      const [deployment = ''] = Object.keys(asYamlMap(asYamlMap(document)['services']));

      expect(listConfigErrors({ image: 'a/b:2', deployment }, text)).toEqual([]);
    },
  );

  test('reports errors for decreasing weights and for `namespace` in a config file', () => {
    expect(listConfigErrors({ ...BASE_INPUTS, weights: '10, 5' }, null)).toHaveLength(1);
    expect(listConfigErrors({ image: 'a/b:2' }, `${configFiles[0]?.text}\nnamespace: shop\n`)).toHaveLength(1);
  });
});
