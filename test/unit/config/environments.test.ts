import { Ajv } from 'ajv';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Finding } from '../../../src/base/findings/finding.ts';
import { formatFindingWithPosition } from '../../../src/base/findings/position.ts';
import type { Spec } from '../../../src/base/model/spec.ts';
import { buildConfigJsonSchema } from '../../../src/config/inputs/config-file-shape.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import type { ConfigResult } from '../../../src/config/result.ts';
import { TEST_ADAPTER_CATALOG } from './fixtures.ts';

type Inputs = Readonly<Record<string, string>>;

const TOP_LEVEL_KEYS = 'deployment: checkout\nweights: 5, 20\ninterval: 2m\n';
const buildFileWithProduction = (production: string, topLevelKeys = TOP_LEVEL_KEYS): string =>
  `${topLevelKeys}environments:\n  staging: { weights: 50 }\n  production:\n    ${production.replaceAll('\n', '\n    ')}\n`;

const parseConfigFile = (text: string, inputs: Inputs): ConfigResult =>
  parseConfigToSpec(
    { inputs: { image: 'a/b:2', ...inputs }, unknownInputs: [], file: { path: 'canary.yml', text } },
    TEST_ADAPTER_CATALOG,
  );

const listConfigErrors = (text: string, inputs: Inputs): readonly Finding[] => {
  const result = parseConfigFile(text, inputs);
  return result.kind === 'invalid' ? result.issues : [];
};

/** Builds a matcher for an error with this rule id and position, whose message quotes these values in order. */
const buildErrorMatcher = (rule: string, where: string, ...quotedValues: readonly string[]): object => ({
  rule,
  where,
  message: expect.stringMatching(quotedValues.map((name) => `\`${name}\``).join('.*')),
});

const parseValidSpec = (text: string, inputs: Inputs): Spec => {
  const result = parseConfigFile(text, inputs);
  if (result.kind !== 'release')
    throw new Error(listConfigErrors(text, inputs).map(formatFindingWithPosition).join('\n'));
  return result.spec;
};

const describeParsedSteps = (text: string, inputs: Inputs): string =>
  parseValidSpec(text, inputs)
    .steps.map(({ weight, intervalMs }) => `${weight / 100}/${intervalMs / 1000}`)
    .join(' ');

const STAGING = { environment: 'staging' };
const PRODUCTION = { environment: 'production' };
const TOP_LEVEL_KEYS_WITH_METRICS = `${TOP_LEVEL_KEYS}prometheus: https://metrics.example\nmetrics: [{ preset: http }, { preset: otel }]\n`;

describe('`environments` in the config file', () => {
  test("an environment's keys override the top-level keys, and an input overrides both", () => {
    const file = buildFileWithProduction('interval: 5m');

    expect(describeParsedSteps(file, STAGING)).toBe('50/120');
    expect(describeParsedSteps(file, { environment: 'Production' })).toBe('5/300 20/300');
    expect(describeParsedSteps(file, { ...PRODUCTION, interval: '30s' })).toBe('5/30 20/30');
  });

  test('an environment can override `weights` with `steps`, and `steps` with `weights`', () => {
    expect(describeParsedSteps(buildFileWithProduction('steps: [{ weight: 1, interval: 10m }]'), PRODUCTION)).toBe(
      '1/600',
    );
    expect(describeParsedSteps(buildFileWithProduction('{}', 'deployment: a\nsteps: [{ weight: 1 }]\n'), STAGING)).toBe(
      '50/60',
    );
  });

  test('an environment replaces the whole `metrics` list, given as a list, a mapping or a block string', () => {
    for (const metrics of ['[{ preset: istio }]', '{ preset: istio }', '|\n  - preset: istio'])
      expect(
        parseValidSpec(buildFileWithProduction(`metrics: ${metrics}`, TOP_LEVEL_KEYS_WITH_METRICS), PRODUCTION).metrics,
      ).toMatchObject([{ preset: 'istio' }]);
  });

  test('an environment removes a key with `null`, and an empty value is an error', () => {
    const file = buildFileWithProduction('metrics: null', TOP_LEVEL_KEYS_WITH_METRICS);

    for (const text of [file, file.replaceAll('\n', '\r\n')])
      expect(parseValidSpec(text, PRODUCTION).metrics).toEqual([]);
    expect(
      listConfigErrors(buildFileWithProduction('metrics:', TOP_LEVEL_KEYS_WITH_METRICS), PRODUCTION),
    ).toMatchObject([buildErrorMatcher('invalid-type', 'canary.yml:9:13')]);
  });

  test('environments can share keys through YAML anchors, and have dots in their names', () => {
    const file = `${TOP_LEVEL_KEYS}environments:\n  eu: &slow { interval: 9m }\n  us.east: { <<: *slow, weights: 10 }\n  dev:\n`;

    expect([
      describeParsedSteps(file, { environment: 'us.east' }),
      describeParsedSteps(file, { environment: 'dev' }),
    ]).toEqual(['10/540', '5/120 20/120']);
  });

  test('rejects an unknown environment, and warns if no environment is chosen', () => {
    expect(listConfigErrors(buildFileWithProduction('{}'), { environment: 'prodution' })).toMatchObject([
      buildErrorMatcher('invalid-environment', 'environment', 'prodution', 'production'),
    ]);
    expect(parseConfigFile(buildFileWithProduction('{}'), {}).warnings.at(-1)?.rule).toBe('environment-not-chosen');
  });

  test.each([
    ['environments: [staging]', buildErrorMatcher('invalid-environment', 'canary.yml:4:15')],
    ['environments:\n  staging:\n  hold: 1h', buildErrorMatcher('invalid-environment', 'canary.yml:6:3', 'hold')],
    [
      'environments: { staging: {}, Staging: {} }',
      buildErrorMatcher('invalid-environment', 'canary.yml:4:30', 'Staging'),
    ],
    ['environment: { staging: {} }', buildErrorMatcher('invalid-config-key', 'canary.yml:4:1', 'environments')],
    [
      'environments: { staging: { environments: {} } }',
      buildErrorMatcher('invalid-config-key', 'canary.yml:4:28', 'environments'),
    ],
  ])('reports one error for a malformed `environments` section: %j', (text, expected) => {
    expect(listConfigErrors(`${TOP_LEVEL_KEYS}${text}\n`, STAGING)).toMatchObject([expected]);
  });

  test('the JSON schema validates the keys inside an environment', () => {
    const matchesSchema = new Ajv({ allowUnionTypes: true }).compile(buildConfigJsonSchema());
    const productionKeys = ['hold: 4h', 'preview: null', 'hold: 4', 'namespace: shop'];

    expect(productionKeys.map((text) => matchesSchema(parse(buildFileWithProduction(text))))).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });
});

describe('an error in another environment', () => {
  test.each([
    ['wieghts: 5', '7:5', 'invalid-config-key', ['wieghts', 'weights']],
    ['weights: 20, 5', '7:14', 'invalid-steps', []],
    ['until: 30', '7:12', 'conflicting-inputs', []],
    ['namespace: other', '7:5', 'invalid-config-key', ['namespace']],
    ['prometheus: https://ann:hunter2hunter2@metrics.example', '7:17', 'credentials-in-config-file', []],
  ])(
    'reports an error in production, with its position, when releasing to staging: %s',
    (text, position, rule, quotedValues) => {
      const errors = listConfigErrors(buildFileWithProduction(text), STAGING);

      expect(errors).toMatchObject([buildErrorMatcher(rule, `canary.yml:${position}`, 'production', ...quotedValues)]);
      expect(JSON.stringify(errors)).not.toContain('hunter2');
    },
  );

  test('an input of the staging job does not hide an error in production', () => {
    expect(listConfigErrors(buildFileWithProduction('weights: 20, 5'), { ...STAGING, weights: '10' })).toHaveLength(1);
  });

  test("ignores production errors that its own job may fix, or that only staging's inputs cause", () => {
    expect(
      listConfigErrors(buildFileWithProduction('metrics: [{ preset: http }]\nmanifest: built/prod.yaml'), STAGING),
    ).toEqual([]);
    expect(
      listConfigErrors(buildFileWithProduction('strategy: blue-green'), { ...STAGING, route: 'replicas' }),
    ).toEqual([]);
  });

  test('reports an error in the top-level keys once, not once per environment', () => {
    expect(listConfigErrors(buildFileWithProduction('{}', `${TOP_LEVEL_KEYS}hold: long\n`), STAGING)).toHaveLength(1);
  });

  test.each(['rollback', 'abort', 'resume'])(
    "downgrades another environment's error to a warning for `%s`",
    (command) => {
      const result = parseConfigFile(buildFileWithProduction('hold: long'), { ...STAGING, command, image: '' });

      expect(result.kind === 'invalid').toBe(false);
      expect(result.warnings.at(-1)).toMatchObject(
        buildErrorMatcher('invalid-duration', 'canary.yml:7:11', 'production'),
      );
    },
  );
});

test('rejects an abort in an unknown environment unless the `deployment` input names the target', () => {
  const abort = { command: 'abort', environment: 'prod' };
  const file = buildFileWithProduction('deployment: other');

  expect(listConfigErrors(file, abort)).toHaveLength(1);
  expect(listConfigErrors(file, { command: 'abort', enviroment: 'production' })).toHaveLength(1);
  expect(listConfigErrors(file, { ...abort, deployment: 'other' })).toEqual([]);
});

describe('the `config-keys` input', () => {
  const inputsWithConfigKeys = { ...STAGING, 'config-keys': 'deployment, weights\ninterval' };

  test('`config-keys` rejects all unlisted keys, at the top level and in any environment', () => {
    expect(listConfigErrors(buildFileWithProduction('interval: 5m'), inputsWithConfigKeys)).toEqual([]);
    expect(
      listConfigErrors(
        buildFileWithProduction('mode: dry-run', `${TOP_LEVEL_KEYS}allow: drift\n`),
        inputsWithConfigKeys,
      ),
    ).toMatchObject([
      buildErrorMatcher('config-key-fixed', 'canary.yml:4:1', 'allow', 'deployment', 'weights', 'interval'),
      buildErrorMatcher('config-key-fixed', 'canary.yml:8:5', 'production', 'mode'),
    ]);
  });

  test('rejects an unknown key in `config-keys`, and suggests the closest key', () => {
    expect(listConfigErrors('deployment: a\n', { 'config-keys': 'deployment, wieghts' })).toMatchObject([
      buildErrorMatcher('invalid-config-key', 'config-keys', 'wieghts', 'weights'),
    ]);
  });
});

describe('multi-cluster inputs', () => {
  const EU = { 'cluster-name': 'eu', namespace: 'shop' };

  test('parses `clusters` with a comment, CRLF and a trailing comma into waves', () => {
    const clusters = 'eu # first\r\n\r\nus, ap,\n';

    expect(parseConfigFile(TOP_LEVEL_KEYS, { ...EU, clusters }).settings.clusters).toEqual([['eu'], ['us', 'ap']]);
  });

  test.each<[Inputs, object]>([
    [{ ...EU, clusters: 'us, ap' }, buildErrorMatcher('invalid-input', 'clusters', 'eu')],
    [{ ...EU, clusters: 'eu\nEU' }, buildErrorMatcher('invalid-input', 'clusters', 'EU')],
    [{ ...EU, clusters: 'eu, <b>' }, buildErrorMatcher('invalid-input', 'clusters', '<b>')],
    [
      { ...EU, clusters: 'eu', 'commit-status': 'false' },
      buildErrorMatcher('invalid-input', 'clusters', 'commit-status: false'),
    ],
    [{ namespace: 'shop', clusters: 'eu' }, buildErrorMatcher('missing-input', 'cluster-name')],
    [{ 'cluster-name': 'eu', clusters: 'eu' }, buildErrorMatcher('missing-input', 'namespace')],
    [{ 'deployment-record': 'true' }, buildErrorMatcher('missing-input', 'environment')],
    [{ ...EU, page: 'site' }, buildErrorMatcher('invalid-input', 'page', 'status')],
    [{ command: 'status', page: 'site' }, buildErrorMatcher('invalid-input', 'page', 'cluster-name')],
    [{ ...EU, command: 'status', page: '../site' }, buildErrorMatcher('invalid-input', 'page', '../site')],
    [
      { ...EU, command: 'status', page: 'site', 'page-history': 'acme/..' },
      buildErrorMatcher('invalid-input', 'page-history', 'acme/..'),
    ],
  ])('rejects invalid multi-cluster inputs: %j', (inputs, expected) => {
    expect(listConfigErrors(TOP_LEVEL_KEYS, inputs)).toMatchObject([expected]);
  });
});
