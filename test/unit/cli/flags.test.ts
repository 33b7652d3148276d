import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { librariesOf } from '../../../scripts/licences.ts';
import { type FlagInputs, type ParsedOptions, readInputsFromFlags } from '../../../src/cli/flags.ts';
import { createCliInvocation } from '../../../src/cli/invocation.ts';
import { buildCommandLineParser } from '../../../src/cli/program.ts';
import { SUBCOMMANDS } from '../../../src/cli/subcommands.ts';
import type { Terminal } from '../../../src/cli/terminal.ts';
import { ALL_COMMANDS } from '../../../src/config/inputs/commands.ts';
import { findInputDefinition, INPUTS } from '../../../src/config/inputs/inputs.ts';

const parse = async (args: readonly string[]): Promise<ParsedOptions> => {
  let parsed: ParsedOptions = {};
  const root = buildCommandLineParser({ name: 'canary-rollout', version: '1.0.0' }, async (_, given) => {
    parsed = given;
  });
  await root.parseAsync(args, { from: 'user' });
  return parsed;
};

const flagsOf = async (
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<FlagInputs> => readInputsFromFlags(await parse(args), environment, process.cwd());

const fileWith = (text: string): string => {
  const folder = mkdtempSync(join(tmpdir(), 'flags-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'file'), text);
  return join(folder, 'file');
};

test('every command of the action is a subcommand', () => {
  expect(SUBCOMMANDS.map(({ name }) => name)).toEqual(expect.arrayContaining([...ALL_COMMANDS]));
});

test.each(SUBCOMMANDS)('$name takes every input as a flag of the same name', async ({ name }) => {
  const inputs = INPUTS.filter((one) => one.name !== 'command').map((one) => [one.name, one.example] as const);
  const { values, errors } = await flagsOf([name, ...inputs.map(([flag, value]) => `--${flag}=${value}`)]);

  expect(errors).toEqual([]);
  expect(values).toEqual(Object.fromEntries(inputs));
});

test.each(SUBCOMMANDS)('the help of $name has examples that parse, and lists real inputs', async (one) => {
  expect(one.examples.length).toBeGreaterThan(0);
  expect(one.inputs === 'all' ? [] : one.inputs.filter((name) => findInputDefinition(name) === null)).toEqual([]);
  for (const [, args] of one.examples) {
    const words = args.replace(/ [|<>].*/, '').match(/'[^']*'|\S+/g) ?? [];
    expect((await flagsOf([one.name, ...words])).errors).toEqual([]);
  }
});

test('lists repeat, booleans need no value, and -A is every namespace', async () => {
  const { values } = await flagsOf(['sweep', '-A', '--image', 'a=x:1', '--image', 'b=y:2', '--deployment-record']);

  expect(values).toEqual({ namespace: '*', image: 'a=x:1\nb=y:2', 'deployment-record': 'true' });
});

test('paths start at the current directory, and only those that were typed may leave the workspace', async () => {
  const outside = fileWith('kind: Service');
  const parsed = await parse(['run', '--manifest', 'package.json', '--apply', outside, '--apply', 'k8s/*.yaml']);
  const [here, parent] = [process.cwd(), dirname(process.cwd())];

  expect(readInputsFromFlags(parsed, {}, here)).toMatchObject({
    values: { manifest: 'package.json', apply: `${outside}\nk8s/*.yaml` },
    namedPaths: [outside],
  });
  expect(join(parent, readInputsFromFlags(parsed, {}, parent).values['manifest'] ?? '')).toBe(
    join(here, 'package.json'),
  );
});

test('Helm and kubectl get the context and the identity of the flags', async () => {
  const kubeconfig = JSON.stringify({
    clusters: ['a', 'b'].map((name) => ({ name, cluster: { server: `https://${name}.example` } })),
    users: [{ name: 'ada', user: { token: 'a-token', as: 'someone-else' } }],
    contexts: ['a', 'b'].map((name) => ({ name, context: { cluster: name, user: 'ada' } })),
    'current-context': 'a',
  });
  const parsed = await parse(['plan', '--as', 'ci', '--as-group', 'x', '--as-group', 'y', '--as-uid', '7']);
  const [terminal, cancelled] = [{ isInteractive: false } as Terminal, new AbortController().signal];
  const parts = { name: '', command: 'plan', workspace: '.', environment: {}, parsed, terminal, cancelled };
  const { connect } = createCliInvocation({ ...parts, flags: readInputsFromFlags(parsed, {}, '.') });
  const cluster = connect?.({ kubeconfig, context: 'b', environment: {}, userAgent: 'test', proxyFor: () => null });

  expect(parseYaml(cluster?.ok === true ? cluster.value.exportKubeconfig() : '')).toMatchObject({
    clusters: [{ cluster: { server: 'https://b.example' } }],
    users: [{ user: { as: 'ci', 'as-groups': ['x', 'y'], 'as-uid': '7' } }],
  });
});

test('secrets come from a file or the environment, and a flag wins over the environment', async () => {
  const flags = await flagsOf(['run', '--slack-token-file', fileWith('xoxb-1\n'), '--interval', '2m'], {
    CANARY_ROLLOUT_SLACK_TOKEN: 'xoxb-2',
    CANARY_ROLLOUT_PROMETHEUS_HEADERS: 'Authorization: Bearer 3',
    CANARY_ROLLOUT_INTERVAL: '1m',
  });

  expect(flags).toMatchObject({ errors: [], warnings: [] });
  expect(flags.values).toEqual({
    'slack-token': 'xoxb-1',
    'prometheus-headers': 'Authorization: Bearer 3',
    interval: '2m',
  });
});

test('a secret on the command line and a misspelt variable are warnings', async () => {
  const { warnings } = await flagsOf(['run', '--slack-token', 'xoxb-1'], { CANARY_ROLLOUT_WEIGHT: '5' });

  expect(warnings).toEqual([expect.stringContaining('--slack-token-file'), expect.stringContaining('_WEIGHT ')]);
});

test('unreadable, empty and conflicting sources are all reported, without their values', async () => {
  const { errors } = await flagsOf([
    ...['run', '--slack-token-file', 'xoxb-pasted', '--github-token-file', fileWith('\n')],
    ...['--metrics', 'preset: auto', '--metrics-file', fileWith('preset: pods'), '--as-group', 'admins'],
  ]);

  expect(errors.map((error) => /^[\w-]+/.exec(error)?.[0])).toEqual([
    '--metrics',
    '--github-token-file',
    '--slack-token-file',
    '--as-group',
  ]);
  expect(errors.join()).not.toContain('xoxb');
});

test("the action's bundle has none of the CLI's libraries", () => {
  const ofAction = librariesOf('src/main.ts');

  expect(librariesOf('src/cli/main.ts').filter((name) => !ofAction.includes(name))).toEqual([
    '@clack/prompts',
    'commander',
    'log-update',
  ]);
});
