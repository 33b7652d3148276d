import { Ajv } from 'ajv';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { formatFindingWithPosition } from '../../../../src/base/findings/position.ts';
import { buildConfigJsonSchema } from '../../../../src/config/inputs/config-file-shape.ts';
import { parseConfigToSpec } from '../../../../src/config/read.ts';
import type { ConfigResult } from '../../../../src/config/result.ts';
import { TEST_ADAPTER_CATALOG } from '../fixtures.ts';

type Inputs = Readonly<Record<string, string>>;

const MONOREPO_CONFIG = `weights: 5, 20
interval: 1m
environments:
  staging: { weights: 50 }
  production: { interval: 2m }
services:
  checkout:
  payments:
    interval: 3m
    environments:
      production: { interval: 4m }
  cart:
`;
/** Appends keys to the `cart` service. They start at line 13, column 5. */
const buildConfigWithCartKeys = (keys: string): string => `${MONOREPO_CONFIG}    ${keys.replaceAll('\n', '\n    ')}\n`;
const CHECKOUT_IN_STAGING = { deployment: 'checkout', environment: 'staging' };

const parseConfigFile = (text: string, inputs: Inputs): ConfigResult =>
  parseConfigToSpec(
    { inputs: { image: 'a/b:2', ...inputs }, unknownInputs: [], file: { path: 'canary.yml', text } },
    TEST_ADAPTER_CATALOG,
  );

const getConfigErrors = (result: ConfigResult) => (result.kind === 'invalid' ? result.issues : []);
const listErrorPositionsAndRules = (text: string, inputs: Inputs): readonly string[] =>
  getConfigErrors(parseConfigFile(text, inputs)).map(({ where, rule }) => `${where} ${rule}`);

const describeParsedSteps = (text: string, inputs: Inputs): string => {
  const result = parseConfigFile(text, inputs);
  if (result.kind !== 'release') throw new Error(getConfigErrors(result).map(formatFindingWithPosition).join('\n'));
  return result.spec.steps.map(({ weight, intervalMs }) => `${weight / 100}%/${intervalMs / 60_000}m`).join(' ');
};

describe('`services` in the config file', () => {
  test.each([
    ['the top level', { deployment: 'checkout' }, '5%/1m 20%/1m'],
    ['an environment over the top level', { deployment: 'checkout', environment: 'production' }, '5%/2m 20%/2m'],
    ['a service over the top level', { deployment: 'payments', environment: 'staging' }, '50%/3m'],
    ['a service over an environment', { deployment: 'cart', environment: 'production' }, '5%/6m 20%/6m'],
    ["a service's environment over the service", { deployment: 'payments', environment: 'Production' }, '5%/4m 20%/4m'],
    ['an input over all', { deployment: 'payments', environment: 'production', interval: '5m' }, '5%/5m 20%/5m'],
  ])('resolves config precedence for a service: %s', (_, inputs, steps) => {
    expect(describeParsedSteps(buildConfigWithCartKeys('interval: 6m'), inputs)).toBe(steps);
  });

  test('a service can override `weights` with `steps` or `null`, and the file can select the service', () => {
    const CART = { deployment: 'cart' };

    expect(describeParsedSteps(buildConfigWithCartKeys('steps: [{ weight: 1, interval: 9m }]'), CART)).toBe('1%/9m');
    expect(describeParsedSteps(buildConfigWithCartKeys('weights: null'), CART)).toBe(
      '5%/1m 10%/1m 20%/1m 50%/1m 80%/1m',
    );
    expect(describeParsedSteps(`deployment: payments\n${MONOREPO_CONFIG}`, {})).toBe('5%/3m 20%/3m');
  });

  test.each([
    ['wieghts: 5', '13:5 invalid-config-key'],
    ['weights: 20, 5', '13:14 invalid-steps'],
    ['namespace: other', '13:5 invalid-config-key'],
    ['deployment: basket', '13:5 invalid-service'],
    ['services: { a: {} }', '13:5 invalid-config-key'],
    ['prometheus: https://ann:hunter2hunter2@metrics.example', '13:17 credentials-in-config-file'],
    ['environments:\n  prodution: { interval: 5m }', '14:7 invalid-environment'],
    ['environments:\n  production: { interval: soon }', '14:31 invalid-duration'],
    // `until: 50` is valid in staging, whose only weight is 50, but not in production.
    ['until: 50', '13:12 conflicting-inputs'],
  ])('reports an error of any service once, with its line: %j', (keys, expected) => {
    for (const deployment of ['checkout', 'cart'])
      expect(listErrorPositionsAndRules(buildConfigWithCartKeys(keys), { ...CHECKOUT_IN_STAGING, deployment })).toEqual(
        [`canary.yml:${expected}`],
      );
  });

  test('a config error names its service, and also its environment if it depends on one', () => {
    const messages = getConfigErrors(
      parseConfigFile(buildConfigWithCartKeys('wieghts: 5\nuntil: 50'), CHECKOUT_IN_STAGING),
    ).map(({ message }) => message);

    expect(messages.map((message) => message.split(':')[0])).toEqual([
      'In service `cart`',
      'In service `cart`, environment `production`',
    ]);
  });

  test('reports an error in the top-level defaults once, not once per service', () => {
    expect(listErrorPositionsAndRules(`hold: soon\n${MONOREPO_CONFIG}`, CHECKOUT_IN_STAGING)).toEqual([
      expect.stringContaining('canary.yml:1:7'),
    ]);
  });

  test.each([
    ['services: [cart]', '1:11 invalid-service'],
    ['services:\n  checkout:\n  interval: 5m', '3:3 invalid-service'],
    ['services: { checkout: {}, Cart: {} }', '1:27 invalid-service'],
    ['services: { cart: {} }', '1:1 invalid-service'],
    ['apps: { checkout: {} }', '1:1 invalid-config-key'],
    ['services: { checkout: { environments: { dev: {} } } }', '1:41 invalid-environment'],
    ['environments: { dev: { services: { checkout: {} } } }', '1:24 invalid-config-key'],
  ])('rejects an invalid `services` section: %j', (text, expected) => {
    expect(listErrorPositionsAndRules(text, { deployment: 'checkout' })).toEqual([`canary.yml:${expected}`]);
  });

  test('a release with `services` in the config file needs `deployment`, even with a manifest', () => {
    expect(listErrorPositionsAndRules(MONOREPO_CONFIG, {})).toEqual(['deployment missing-input']);
    expect(listErrorPositionsAndRules(MONOREPO_CONFIG, { manifest: 'app.yaml' })).toContain('deployment missing-input');
  });

  test("another service's config error does not block `abort`, `sweep` or `rollback`", () => {
    const text = buildConfigWithCartKeys('wieghts: 5');

    expect(parseConfigFile(text, { image: '', command: 'abort', deployment: 'removed' })).toHaveProperty('control');
    expect(parseConfigFile(text, { image: '', command: 'sweep' })).toHaveProperty('control.deployment', null);
    expect(parseConfigFile(text, { image: '', command: 'rollback', ...CHECKOUT_IN_STAGING })).toHaveProperty('spec');
  });

  test("a service's keys cannot bypass `config-keys`", () => {
    const inputs = { ...CHECKOUT_IN_STAGING, 'config-keys': 'weights, interval' };

    expect(listErrorPositionsAndRules(buildConfigWithCartKeys('mode: dry-run'), inputs)).toEqual([
      'canary.yml:13:5 config-key-fixed',
    ]);
  });

  test('finds a config error in the last of 256 services', () => {
    const extraServices = Array.from({ length: 253 }, (_, index) => `  app${index}: { interval: 2m }\n`).join('');

    expect(
      listErrorPositionsAndRules(
        `${MONOREPO_CONFIG}${extraServices.replace(/2m }\n$/, 'soon }\n')}`,
        CHECKOUT_IN_STAGING,
      ),
    ).toEqual([expect.stringContaining('canary.yml:265:')]);
  });

  test('the JSON schema validates the keys inside a service', () => {
    const matchesSchema = new Ajv({ allowUnionTypes: true }).compile(buildConfigJsonSchema());
    const valid = ['hold: 4h', 'preview: null', 'environments: { staging: { hold: 4h } }'];
    const invalid = ['hold: 4', 'namespace: shop', 'deployment: basket', 'environments: { staging: { hold: 4 } }'];

    expect([...valid, ...invalid].filter((keys) => matchesSchema(parse(buildConfigWithCartKeys(keys))))).toEqual(valid);
  });
});

describe('the `services` input', () => {
  const JOB_INPUTS = { deployment: 'cart', namespace: 'shop', 'cluster-name': 'eu', services: 'cart' };

  test.each([
    'cart, billing/tax',
    '["cart","billing/tax"]',
    '[\n  "cart",\n  "billing/tax"\n]',
    'shop/cart\nbilling/tax\ncart',
  ])('parses the `services` input %j into namespaced Deployments', (services) => {
    expect(parseConfigFile('', { ...JOB_INPUTS, services }).settings.services).toEqual(['shop/cart', 'billing/tax']);
  });

  test.each([
    [{ services: '[]' }, 'services invalid-input'],
    [{ services: 'checkout' }, 'services invalid-input'],
    [{ services: 'cart, services/shop/tax' }, 'services invalid-input'],
    [{ clusters: 'eu, us' }, 'services invalid-input'],
    [{ 'commit-status': 'false' }, 'services invalid-input'],
    [{ 'cluster-name': '' }, 'cluster-name missing-input'],
    [{ namespace: '' }, 'namespace missing-input'],
  ])('rejects the `services` input with these values: %j', (inputs, expected) => {
    expect(listErrorPositionsAndRules('', { ...JOB_INPUTS, ...inputs })).toEqual([expected]);
  });
});
