import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { ALL_COMMANDS } from '../../../../src/config/inputs/commands.ts';
import { findInputDefinition, INPUTS } from '../../../../src/config/inputs/inputs.ts';
import { createSecretMasker } from '../../../../src/config/secrets/masker.ts';
import { type FlagInputs, type ParsedOptions, readInputsFromFlags } from '../../../../src/front-ends/cli/flags.ts';
import { createCliInvocation } from '../../../../src/front-ends/cli/invocation.ts';
import { buildCommandLineParser } from '../../../../src/front-ends/cli/program.ts';
import { SUBCOMMANDS } from '../../../../src/front-ends/cli/subcommands.ts';
import { createTerminal } from '../../../../src/front-ends/cli/terminal.ts';

const parseCommandLine = async (args: readonly string[]): Promise<ParsedOptions> => {
  let parsedOptions: ParsedOptions = {};
  const root = buildCommandLineParser({ programName: 'canary-rollout', version: '1.0.0', args }, async (_, options) => {
    parsedOptions = options;
  });
  for (const command of root.commands) command.configureOutput({ writeErr: () => undefined });
  await root.parseAsync(args, { from: 'user' });
  return parsedOptions;
};

const readFlagInputs = async (
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<FlagInputs> => readInputsFromFlags(await parseCommandLine(args), environment, process.cwd());

const createTempFile = (text: string): string => {
  const folder = mkdtempSync(join(tmpdir(), 'flags-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'file'), text);
  return join(folder, 'file');
};

test('every command of the action is a subcommand', () => {
  expect(SUBCOMMANDS.map(({ name }) => name)).toEqual(expect.arrayContaining([...ALL_COMMANDS]));
});

test.each(SUBCOMMANDS)('`$name` accepts every input as a flag of the same name', async ({ name }) => {
  const inputs = INPUTS.filter((input) => input.name !== 'command').map(
    (input) => [input.name, input.example] as const,
  );
  const { values, errors } = await readFlagInputs([name, ...inputs.map(([flag, value]) => `--${flag}=${value}`)]);

  expect(errors).toEqual([]);
  expect(values).toEqual(Object.fromEntries(inputs));
});

test.each(SUBCOMMANDS)(
  'the help of `$name` has examples that parse, and lists only existing inputs',
  async (subcommand) => {
    expect(subcommand.examples.length).toBeGreaterThan(0);
    expect(subcommand.inputsInHelp.filter((name) => findInputDefinition(name) === null)).toEqual([]);
    for (const [, args] of subcommand.examples) {
      const words = args.replace(/ [|<>].*/, '').match(/'[^']*'|\S+/g) ?? [];
      expect((await readFlagInputs([subcommand.name, ...words])).errors).toEqual([]);
    }
  },
);

describe.each(INPUTS.filter(({ type }) => type === 'boolean'))('the boolean flag `--$name`', ({ name }) => {
  test.each([
    ['FLAG checkout', 'true'],
    ['FLAG -n shop checkout', 'true'],
    ['FLAG -- checkout', 'true'],
    ['checkout FLAG', 'true'],
    ['FLAG true checkout', 'true'],
    ['FLAG false checkout', 'false'],
    ['checkout FLAG false', 'false'],
    ['FLAG=false checkout', 'false'],
    ['FLAG checkout FLAG=false', 'false'],
    // Config validation rejects these values. Read as a name, they would leave the flag on.
    ['FLAG False checkout', 'False'],
    ['FLAG=no checkout', 'no'],
  ])('leaves the Deployment its name in `rollback %s`', async (words, value) => {
    const { values } = await readFlagInputs(['rollback', ...words.replaceAll('FLAG', `--${name}`).split(' ')]);

    expect(values).toMatchObject({ deployment: 'checkout', [name]: value });
  });

  test('is unset if its value is an empty shell variable', async () => {
    const { values } = await readFlagInputs(['rollback', `--${name}`, '', 'checkout']);

    expect(values).toEqual({ deployment: 'checkout' });
  });
});

test("does not take another flag's value for a boolean flag", async () => {
  const { values } = await readFlagInputs(['rollback', '--image', '--sticky', 'checkout']);

  expect(values).toEqual({ deployment: 'checkout', image: '--sticky' });
});

test.each([
  '--skip-analysis cart checkout',
  'checkout --skip-analysis cart',
  '--deployment checkout --skip-analysis cart',
])('rejects `rollback %s`, which names two Deployments', async (words) => {
  await expect(parseCommandLine(['rollback', ...words.split(' ')])).rejects.toMatchObject({ exitCode: 1 });
});

test.each(['no', 'off', '0'])(
  'passes `--skip-analysis %s` on to be rejected, and takes it for no name',
  async (word) => {
    const { values } = await readFlagInputs(['rollback', '--skip-analysis', word, 'checkout']);

    expect(values).toEqual({ deployment: 'checkout', 'skip-analysis': word });
  },
);

test('list flags can repeat, boolean flags need no value, and -A means all namespaces', async () => {
  const { values } = await readFlagInputs([
    'sweep',
    '-A',
    '--image',
    'a=x:1',
    '--image',
    'b=y:2',
    '--deployment-record',
  ]);

  expect(values).toEqual({ namespace: '*', image: 'a=x:1\nb=y:2', 'deployment-record': 'true' });
});

test('resolves paths from the current directory, and lets only typed paths leave the workspace', async () => {
  const outsidePath = createTempFile('kind: Service');
  const parsed = await parseCommandLine([
    'run',
    '--manifest',
    'package.json',
    '--apply',
    outsidePath,
    '--apply',
    'k8s/*.yaml',
  ]);
  const [here, parent] = [process.cwd(), dirname(process.cwd())];

  expect(readInputsFromFlags(parsed, {}, here)).toMatchObject({
    values: { manifest: 'package.json', apply: `${outsidePath}\nk8s/*.yaml` },
    commandLinePaths: [outsidePath],
  });
  expect(join(parent, readInputsFromFlags(parsed, {}, parent).values['manifest'] ?? '')).toBe(
    join(here, 'package.json'),
  );
});

test('the kubeconfig for Helm and kubectl has the selected context and the --as identity', async () => {
  const kubeconfig = JSON.stringify({
    clusters: ['a', 'b'].map((name) => ({ name, cluster: { server: `https://${name}.example` } })),
    users: [{ name: 'ada', user: { token: 'a-token', as: 'someone-else' } }],
    contexts: ['a', 'b'].map((name) => ({ name, context: { cluster: name, user: 'ada' } })),
    'current-context': 'a',
  });
  const parsedOptions = await parseCommandLine([
    'plan',
    '--as',
    'ci',
    '--as-group',
    'x',
    '--as-group',
    'y',
    '--as-uid',
    '7',
  ]);
  const [terminal, cancelSignal] = [createTerminal({}), new AbortController().signal];
  const parts = {
    programName: '',
    command: 'plan',
    workspace: '.',
    env: {},
    parsedOptions,
    terminal,
    cancelSignal,
  };
  const { connectToCluster } = createCliInvocation({
    ...parts,
    secrets: createSecretMasker(),
    flags: readInputsFromFlags(parsedOptions, {}, '.'),
  });
  const cluster = connectToCluster?.({
    kubeconfig,
    contextName: 'b',
    env: {},
    userAgent: 'test',
    findProxy: () => null,
  });

  expect(parseYaml(cluster?.ok === true ? cluster.value.exportKubeconfig() : '')).toMatchObject({
    clusters: [{ cluster: { server: 'https://b.example' } }],
    users: [{ user: { as: 'ci', 'as-groups': ['x', 'y'], 'as-uid': '7' } }],
  });
});

test('reads secrets from a file or the environment, and prefers a flag to the environment', async () => {
  const flags = await readFlagInputs(['run', '--slack-token-file', createTempFile('xoxb-1\n'), '--interval', '2m'], {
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

test('warns about a secret on the command line and about a misspelt environment variable', async () => {
  const { warnings } = await readFlagInputs(['run', '--slack-token', 'xoxb-1'], { CANARY_ROLLOUT_WEIGHT: '5' });

  expect(warnings).toEqual([expect.stringContaining('--slack-token-file'), expect.stringContaining('_WEIGHT ')]);
});

test('reports all unreadable files, empty files and conflicting flags, without their values', async () => {
  const { errors } = await readFlagInputs([
    ...['run', '--slack-token-file', 'xoxb-pasted', '--github-token-file', createTempFile('\n')],
    ...['--metrics', 'preset: auto', '--metrics-file', createTempFile('preset: pods'), '--as-group', 'admins'],
  ]);

  expect(errors.map((error) => /^[\w-]+/.exec(error)?.[0])).toEqual([
    '--metrics',
    '--github-token-file',
    '--slack-token-file',
    '--as-group',
  ]);
  expect(errors.join()).not.toContain('xoxb');
});
