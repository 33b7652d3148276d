import { Ajv } from 'ajv';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildConfigJsonSchema } from '../../../src/config/inputs/config-file-shape.ts';
import { type ConfigResult, parseConfigToSpec } from '../../../src/config/read.ts';
import { formatFindingWithPosition } from '../../../src/findings/position.ts';
import { CATALOGUE } from './fixtures.ts';

type Inputs = Readonly<Record<string, string>>;

const FILE = `weights: 5, 20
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
/** `cart`'s keys start at line 13, column 5. */
const withCart = (keys: string): string => `${FILE}    ${keys.replaceAll('\n', '\n    ')}\n`;
const CHECKOUT = { deployment: 'checkout', environment: 'staging' };

const read = (text: string, inputs: Inputs): ConfigResult =>
  parseConfigToSpec(
    { inputs: { image: 'a/b:2', ...inputs }, unknownInputs: [], file: { path: 'canary.yml', text } },
    CATALOGUE,
  );

const issuesOf = (found: ConfigResult) => ('issues' in found ? found.issues : []);
const errorsOf = (text: string, inputs: Inputs): readonly string[] =>
  issuesOf(read(text, inputs)).map(({ where, rule }) => `${where} ${rule}`);

const stepsOf = (text: string, inputs: Inputs): string => {
  const found = read(text, inputs);
  if (!('spec' in found)) throw new Error(issuesOf(found).map(formatFindingWithPosition).join('\n'));
  return found.spec.steps.map(({ weight, intervalMs }) => `${weight / 100}%/${intervalMs / 60_000}m`).join(' ');
};

describe('`services` in the config file', () => {
  test.each([
    ['the top level', { deployment: 'checkout' }, '5%/1m 20%/1m'],
    ['an environment over the top level', { deployment: 'checkout', environment: 'production' }, '5%/2m 20%/2m'],
    ['a service over the top level', { deployment: 'payments', environment: 'staging' }, '50%/3m'],
    ['a service over an environment', { deployment: 'cart', environment: 'production' }, '5%/6m 20%/6m'],
    ["a service's environment over the service", { deployment: 'payments', environment: 'Production' }, '5%/4m 20%/4m'],
    ['an input over all', { deployment: 'payments', environment: 'production', interval: '5m' }, '5%/5m 20%/5m'],
    ['a Deployment with its kind', { deployment: 'deployment/payments' }, '5%/3m 20%/3m'],
  ])('applies %s', (_, inputs, steps) => {
    expect(stepsOf(withCart('interval: 6m'), inputs)).toBe(steps);
  });

  test('replaces `weights` with `steps`, unsets with null, and takes `deployment` from the file', () => {
    const CART = { deployment: 'cart' };

    expect(stepsOf(withCart('steps: [{ weight: 1, interval: 9m }]'), CART)).toBe('1%/9m');
    expect(stepsOf(withCart('weights: null'), CART)).toBe('5%/1m 10%/1m 20%/1m 50%/1m 80%/1m');
    expect(stepsOf(`deployment: payments\n${FILE}`, {})).toBe('5%/3m 20%/3m');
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
    // Valid in staging, whose only weight is 50.
    ['until: 50', '13:12 conflicting-inputs'],
  ])('reports an error of any service once, with its line: %j', (keys, expected) => {
    for (const deployment of ['checkout', 'cart'])
      expect(errorsOf(withCart(keys), { ...CHECKOUT, deployment })).toEqual([`canary.yml:${expected}`]);
  });

  test('names the service, and the environment if the error depends on it', () => {
    const messages = issuesOf(read(withCart('wieghts: 5\nuntil: 50'), CHECKOUT)).map(({ message }) => message);

    expect(messages.map((message) => message.split(':')[0])).toEqual([
      'In service `cart`',
      'In service `cart`, environment `production`',
    ]);
  });

  test('reports an error in the defaults once', () => {
    expect(errorsOf(`hold: soon\n${FILE}`, CHECKOUT)).toEqual([expect.stringContaining('canary.yml:1:7')]);
  });

  test.each([
    ['services: [cart]', '1:11 invalid-service'],
    ['services:\n  checkout:\n  interval: 5m', '3:3 invalid-service'],
    ['services: { checkout: {}, Cart: {} }', '1:27 invalid-service'],
    ['services: { cart: {} }', '1:1 invalid-service'],
    ['apps: { checkout: {} }', '1:1 invalid-config-key'],
    ['services: { checkout: { environments: { dev: {} } } }', '1:41 invalid-environment'],
    ['environments: { dev: { services: { checkout: {} } } }', '1:24 invalid-config-key'],
  ])('refuses %j', (text, expected) => {
    expect(errorsOf(text, { deployment: 'checkout' })).toEqual([`canary.yml:${expected}`]);
  });

  test('needs `deployment` for a release, even with a manifest', () => {
    expect(errorsOf(FILE, {})).toEqual(['deployment missing-input']);
    expect(errorsOf(FILE, { manifest: 'app.yaml' })).toContain('deployment missing-input');
  });

  test("does not block `abort` or `sweep` on another service's error, an unlisted Deployment or a rollback", () => {
    const text = withCart('wieghts: 5');

    expect(read(text, { image: '', command: 'abort', deployment: 'removed' })).toHaveProperty('control');
    expect(read(text, { image: '', command: 'sweep' })).toHaveProperty('control.deployment', null);
    expect(read(text, { image: '', command: 'rollback', ...CHECKOUT })).toHaveProperty('spec');
  });

  test('cannot bypass `config-keys`', () => {
    const inputs = { ...CHECKOUT, 'config-keys': 'weights, interval' };

    expect(errorsOf(withCart('mode: dry-run'), inputs)).toEqual(['canary.yml:13:5 config-key-fixed']);
  });

  test('finds the error in the last of 256 services', () => {
    const many = Array.from({ length: 253 }, (_, index) => `  app${index}: { interval: 2m }\n`).join('');

    expect(errorsOf(`${FILE}${many.replace(/2m }\n$/, 'soon }\n')}`, CHECKOUT)).toEqual([
      expect.stringContaining('canary.yml:265:'),
    ]);
  });

  test('has the same keys in the JSON schema', () => {
    const fits = new Ajv({ allowUnionTypes: true }).compile(buildConfigJsonSchema());
    const valid = ['hold: 4h', 'preview: null', 'environments: { staging: { hold: 4h } }'];
    const invalid = ['hold: 4', 'namespace: shop', 'deployment: basket', 'environments: { staging: { hold: 4 } }'];

    expect([...valid, ...invalid].filter((keys) => fits(parse(withCart(keys))))).toEqual(valid);
  });
});

describe('the `services` input', () => {
  const JOB = { deployment: 'cart', namespace: 'shop', 'cluster-name': 'eu', services: 'cart' };

  test.each([
    'cart, billing/tax',
    '["cart","billing/tax"]',
    '[\n  "cart",\n  "billing/tax"\n]',
    'shop/cart\nbilling/tax\ncart',
  ])('reads %j', (services) => {
    expect(read('', { ...JOB, services }).settings.services).toEqual(['shop/cart', 'billing/tax']);
  });

  test.each([
    [{ services: '[]' }, 'services invalid-input'],
    [{ services: 'checkout' }, 'services invalid-input'],
    [{ services: 'cart, services/shop/tax' }, 'services invalid-input'],
    [{ clusters: 'eu, us' }, 'services invalid-input'],
    [{ 'commit-status': 'false' }, 'services invalid-input'],
    [{ 'cluster-name': '' }, 'cluster-name missing-input'],
    [{ namespace: '' }, 'namespace missing-input'],
  ])('refuses %j', (inputs, expected) => {
    expect(errorsOf('', { ...JOB, ...inputs })).toEqual([expected]);
  });
});
