import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { renderActionYml } from '../../scripts/action.ts';
import { INPUTS } from '../../src/config/inputs/inputs.ts';
import { NOTIFIER_INPUTS } from '../../src/config/inputs/notifier-inputs.ts';
import { ACTION_OUTPUTS } from '../../src/config/inputs/outputs.ts';

const actionYmlText = readFileSync('action.yml', 'utf8');

// The allowed values come from https://docs.github.com/en/actions/reference/workflows-and-actions/metadata-syntax
const ICONS = ['trending-up'];
const COLORS = ['white', 'black', 'yellow', 'blue', 'green', 'orange', 'red', 'purple', 'gray-dark'];
const KEBAB_CASE_NAME = /^[a-z]+(-[a-z]+)*$/;

const ACTION_SCHEMA = z.strictObject({
  name: z.string().min(1),
  description: z.string().min(1).max(125),
  author: z.string().min(1),
  branding: z.strictObject({ icon: z.enum(ICONS), color: z.enum(COLORS) }),
  inputs: z.record(
    z.string().regex(KEBAB_CASE_NAME),
    z.strictObject({ description: z.string().min(1), required: z.literal(false), default: z.string().optional() }),
  ),
  outputs: z.record(z.string().regex(KEBAB_CASE_NAME), z.strictObject({ description: z.string().min(1) })),
  runs: z.strictObject({
    using: z.literal('node24'),
    main: z.literal('dist/index.js'),
    post: z.literal('dist/post.js'),
    'post-if': z.literal('always()'),
  }),
});

const action = ACTION_SCHEMA.parse(parse(actionYmlText));

describe('action.yml', () => {
  test('action.yml matches the output of scripts/action.ts', () => {
    expect(actionYmlText).toBe(renderActionYml());
  });

  test('action.yml lists every input in order, with its description', () => {
    const descriptions = Object.entries(action.inputs).map(([name, { description }]) => [name, description]);

    expect(descriptions).toEqual(INPUTS.map((input) => [input.name, input.description]));
  });

  test('action.yml lists every output in order, with its description', () => {
    const descriptions = Object.entries(action.outputs).map(([name, { description }]) => [name, description]);

    expect(descriptions).toEqual(ACTION_OUTPUTS.map((output) => [output.name, output.description]));
  });

  test('action.yml sets defaults only for inputs that the config file cannot set', () => {
    const defaults = Object.entries(action.inputs).flatMap(([name, { default: value }]) =>
      value === undefined ? [] : [[name, value]],
    );

    expect(defaults).toEqual([
      ['command', 'run'],
      ['github-token', `\${{ github.token }}`],
    ]);
    for (const input of INPUTS) if (input.actionDefault !== null) expect(input.inConfigFile).toBe(false);
  });
});

describe('the input definitions', () => {
  test("keeps credentials, the run's target and the watchdog inputs out of the config file", () => {
    const actionOnlyInputs = INPUTS.filter((input) => !input.inConfigFile).map((input) => input.name);

    expect(actionOnlyInputs.toSorted()).toEqual(
      [
        'command',
        'config',
        'namespace',
        'services',
        ...['helm', 'load-headers', 'load-url', 'skip-analysis'],
        'prometheus-headers',
        'prometheus-login',
        'store',
        'store-url',
        'store-settings',
        'store-headers',
        'store-login',
        'store-ca',
        'web',
        'web-headers',
        'web-ca',
        'kubeconfig',
        'context',
        'cluster-name',
        ...['environment', 'config-keys', 'clusters', 'deployment-record', 'page', 'page-history'],
        'github-token',
        'watchdog-image',
        'watchdog-service-account',
        'watchdog-after',
        'from',
        ...NOTIFIER_INPUTS.map(({ name }) => name),
      ].sort(),
    );
    for (const input of INPUTS) if (input.secret) expect(actionOnlyInputs).toContain(input.name);
  });

  test('defines each input name only once', () => {
    const names = INPUTS.map((input) => input.name);

    expect(new Set(names).size).toBe(names.length);
  });
});
