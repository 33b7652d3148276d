import { Ajv } from 'ajv';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildConfigJsonSchema } from '../../../src/config/inputs/config-file-shape.ts';
import { type ConfigResult, parseConfigToSpec } from '../../../src/config/read.ts';
import type { Finding } from '../../../src/findings/finding.ts';
import { formatFindingWithPosition } from '../../../src/findings/position.ts';
import type { Spec } from '../../../src/model/spec.ts';
import { CATALOGUE } from './fixtures.ts';

type Inputs = Readonly<Record<string, string>>;

const TOP = 'deployment: checkout\nweights: 5, 20\ninterval: 2m\n';
const fileWith = (production: string, top = TOP): string =>
  `${top}environments:\n  staging: { weights: 50 }\n  production:\n    ${production.replaceAll('\n', '\n    ')}\n`;

const read = (text: string, inputs: Inputs): ConfigResult =>
  parseConfigToSpec(
    { inputs: { image: 'a/b:2', ...inputs }, unknownInputs: [], file: { path: 'canary.yml', text } },
    CATALOGUE,
  );

const mistakes = (text: string, inputs: Inputs): readonly Finding[] => {
  const found = read(text, inputs);
  return 'issues' in found ? found.issues : [];
};

/** An error of a rule at a position, whose message names these values. */
const error = (rule: string, where: string, ...named: readonly string[]): object => ({
  rule,
  where,
  message: expect.stringMatching(named.map((name) => `\`${name}\``).join('.*')),
});

const specOf = (text: string, inputs: Inputs): Spec => {
  const found = read(text, inputs);
  if (!('spec' in found)) throw new Error(mistakes(text, inputs).map(formatFindingWithPosition).join('\n'));
  return found.spec;
};

const stepsOf = (text: string, inputs: Inputs): string =>
  specOf(text, inputs)
    .steps.map(({ weight, intervalMs }) => `${weight / 100}/${intervalMs / 1000}`)
    .join(' ');

const STAGING = { environment: 'staging' };
const PRODUCTION = { environment: 'production' };
const ANALYSED = `${TOP}prometheus: https://metrics.example\nmetrics: [{ preset: http }, { preset: otel }]\n`;

describe('an environment of the config file', () => {
  test('replaces the keys that it has, and an input replaces both', () => {
    const file = fileWith('interval: 5m');

    expect(stepsOf(file, STAGING)).toBe('50/120');
    expect(stepsOf(file, { environment: 'Production' })).toBe('5/300 20/300');
    expect(stepsOf(file, { ...PRODUCTION, interval: '30s' })).toBe('5/30 20/30');
  });

  test('may write the steps in the other way', () => {
    expect(stepsOf(fileWith('steps: [{ weight: 1, interval: 10m }]'), PRODUCTION)).toBe('1/600');
    expect(stepsOf(fileWith('{}', 'deployment: a\nsteps: [{ weight: 1 }]\n'), STAGING)).toBe('50/60');
  });

  test('replaces a list as a whole, in every form that the top of the file takes', () => {
    for (const metrics of ['[{ preset: istio }]', '{ preset: istio }', '|\n  - preset: istio'])
      expect(specOf(fileWith(`metrics: ${metrics}`, ANALYSED), PRODUCTION).metrics).toMatchObject([
        { preset: 'istio' },
      ]);
  });

  test('takes a key away by null, and not by a value that was forgotten', () => {
    const file = fileWith('metrics: null', ANALYSED);

    for (const text of [file, file.replaceAll('\n', '\r\n')]) expect(specOf(text, PRODUCTION).metrics).toEqual([]);
    expect(mistakes(fileWith('metrics:', ANALYSED), PRODUCTION)).toMatchObject([
      error('invalid-type', 'canary.yml:9:13'),
    ]);
  });

  test('may share keys with another, and have dots in its name', () => {
    const file = `${TOP}environments:\n  eu: &slow { interval: 9m }\n  us.east: { <<: *slow, weights: 10 }\n  dev:\n`;

    expect([stepsOf(file, { environment: 'us.east' }), stepsOf(file, { environment: 'dev' })]).toEqual([
      '10/540',
      '5/120 20/120',
    ]);
  });

  test('that is not there is a mistake, and none at all a warning', () => {
    expect(mistakes(fileWith('{}'), { environment: 'prodution' })).toMatchObject([
      error('invalid-environment', 'environment', 'prodution', 'production'),
    ]);
    expect(read(fileWith('{}'), {}).warnings.at(-1)?.rule).toBe('environment-not-chosen');
  });

  test.each([
    ['environments: [staging]', error('invalid-environment', 'canary.yml:4:15')],
    ['environments:\n  staging:\n  hold: 1h', error('invalid-environment', 'canary.yml:6:3', 'hold')],
    ['environments: { staging: {}, Staging: {} }', error('invalid-environment', 'canary.yml:4:30', 'Staging')],
    ['environment: { staging: {} }', error('invalid-config-key', 'canary.yml:4:1', 'environments')],
    ['environments: { staging: { environments: {} } }', error('invalid-config-key', 'canary.yml:4:28', 'environments')],
  ])('in a wrong form is one mistake: %j', (text, expected) => {
    expect(mistakes(`${TOP}${text}\n`, STAGING)).toMatchObject([expected]);
  });

  test('has the same keys in the schema for editors', () => {
    const fits = new Ajv({ allowUnionTypes: true }).compile(buildConfigJsonSchema());
    const written = ['hold: 4h', 'preview: null', 'hold: 4', 'namespace: shop'];

    expect(written.map((text) => fits(parse(fileWith(text))))).toEqual([true, true, false, false]);
  });
});

describe("production's mistake", () => {
  test.each([
    ['wieghts: 5', '7:5', 'invalid-config-key', ['wieghts', 'weights']],
    ['weights: 20, 5', '7:14', 'invalid-steps', []],
    ['until: 30', '7:12', 'conflicting-inputs', []],
    ['namespace: other', '7:5', 'invalid-config-key', ['namespace']],
    ['prometheus: https://ann:hunter2hunter2@metrics.example', '7:17', 'credentials-in-config-file', []],
  ])('shows in staging, with its place: %s', (text, place, rule, named) => {
    const found = mistakes(fileWith(text), STAGING);

    expect(found).toMatchObject([error(rule, `canary.yml:${place}`, 'production', ...named)]);
    expect(JSON.stringify(found)).not.toContain('hunter2');
  });

  test("is not covered by an input of staging's job", () => {
    expect(mistakes(fileWith('weights: 20, 5'), { ...STAGING, weights: '10' })).toHaveLength(1);
  });

  test("is none where production's job may bring what is missing, or only staging's input is in the way", () => {
    expect(mistakes(fileWith('metrics: [{ preset: http }]\nmanifest: built/prod.yaml'), STAGING)).toEqual([]);
    expect(mistakes(fileWith('strategy: blue-green'), { ...STAGING, route: 'replicas' })).toEqual([]);
  });

  test('is told once where all environments have it', () => {
    expect(mistakes(fileWith('{}', `${TOP}hold: long\n`), STAGING)).toHaveLength(1);
  });

  test.each(['rollback', 'abort', 'resume'])('is only a warning for `%s` elsewhere', (command) => {
    const found = read(fileWith('hold: long'), { ...STAGING, command, image: '' });

    expect('issues' in found).toBe(false);
    expect(found.warnings.at(-1)).toMatchObject(error('invalid-duration', 'canary.yml:7:11', 'production'));
  });
});

test('an abort in an unknown environment is refused only where that may name the Deployment', () => {
  const abort = { command: 'abort', environment: 'prod' };
  const file = fileWith('deployment: other');

  expect(mistakes(file, abort)).toHaveLength(1);
  expect(mistakes(file, { command: 'abort', enviroment: 'production' })).toHaveLength(1);
  expect(mistakes(file, { ...abort, deployment: 'other' })).toEqual([]);
});

describe('config-keys', () => {
  const fixed = { ...STAGING, 'config-keys': 'deployment, weights\ninterval' };

  test('refuses every other key, in any environment', () => {
    expect(mistakes(fileWith('interval: 5m'), fixed)).toEqual([]);
    expect(mistakes(fileWith('mode: dry-run', `${TOP}allow: drift\n`), fixed)).toMatchObject([
      error('config-key-fixed', 'canary.yml:4:1', 'allow', 'deployment', 'weights', 'interval'),
      error('config-key-fixed', 'canary.yml:8:5', 'production', 'mode'),
    ]);
  });

  test('names only keys that a file can have', () => {
    expect(mistakes('deployment: a\n', { 'config-keys': 'deployment, wieghts' })).toMatchObject([
      error('invalid-config-key', 'config-keys', 'wieghts', 'weights'),
    ]);
  });
});

describe('the inputs for many clusters', () => {
  const EU = { 'cluster-name': 'eu', namespace: 'shop' };

  test.each([
    ['eu # first\r\n\r\nus, ap,\n', [['eu'], ['us', 'ap']]],
    ['- eu\n- [us, ap]', [['eu'], ['us', 'ap']]],
    ['[["eu"], ["us", "ap"]]', [['eu'], ['us', 'ap']]],
    ['[\n  "eu",\n  "us"\n]', [['eu', 'us']]],
  ])('read %j as waves', (clusters, waves) => {
    expect(read(TOP, { ...EU, clusters }).settings.clusters).toEqual(waves);
  });

  test.each<[Inputs, object]>([
    [{ ...EU, clusters: 'us, ap' }, error('invalid-input', 'clusters', 'eu')],
    [{ ...EU, clusters: 'eu\nEU' }, error('invalid-input', 'clusters', 'EU')],
    [{ ...EU, clusters: 'eu, <b>' }, error('invalid-input', 'clusters', '<b>')],
    [{ ...EU, clusters: 'eu', 'commit-status': 'false' }, error('invalid-input', 'clusters', 'commit-status: false')],
    [{ namespace: 'shop', clusters: 'eu' }, error('missing-input', 'cluster-name')],
    [{ 'cluster-name': 'eu', clusters: 'eu' }, error('missing-input', 'namespace')],
    [{ 'deployment-record': 'true' }, error('missing-input', 'environment')],
    [{ ...EU, page: 'site' }, error('invalid-input', 'page', 'command: status')],
    [{ command: 'status', page: 'site' }, error('invalid-input', 'page', 'cluster-name')],
    [{ ...EU, command: 'status', page: '../site' }, error('invalid-input', 'page', '../site')],
    [
      { ...EU, command: 'status', page: 'site', 'page-history': 'acme/..' },
      error('invalid-input', 'page-history', 'acme/..'),
    ],
  ])('refuse %j', (inputs, expected) => {
    expect(mistakes(TOP, inputs)).toMatchObject([expected]);
  });
});
