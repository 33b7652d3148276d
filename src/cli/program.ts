// Parses the command line and runs one subcommand.

import { Command, CommanderError } from 'commander';
import { listInputSecrets } from '../config/secrets/secrets.ts';
import { getErrorMessage } from '../util/format.ts';
import { escapeWorkflowCommands } from '../util/workflow-commands.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { buildAllInputOptions, buildGlobalOptions, type ParsedOptions, readInputsFromFlags } from './flags.ts';
import { listenForInterrupts } from './interrupt.ts';
import { createCliInvocation, findWorkspaceRoot } from './invocation.ts';
import type { Subcommand } from './subcommand.ts';
import { SUBCOMMANDS } from './subcommands.ts';
import { createTerminal, type Terminal } from './terminal.ts';

export interface CliLaunchOptions {
  /** The program's name, either `canary-rollout` or `kubectl canary-rollout`. */
  readonly name: string;
  readonly version: string;
  readonly args: readonly string[];
}

const runSubcommand = async (
  name: string,
  subcommand: Subcommand,
  parsedOptions: ParsedOptions,
  terminal: Terminal,
): Promise<number> => {
  const environment = process.env;
  const workspace = findWorkspaceRoot(process.cwd());
  const flags = readInputsFromFlags(parsedOptions, environment, workspace);
  terminal.mask([
    ...listInputSecrets(flags.values),
    ...listInputSecrets({ kubeconfig: environment['KUBECONFIG'] ?? '' }),
  ]);
  for (const error of flags.errors) terminal.err(`Error: ${error}`, 'red');
  if (flags.errors.length > 0) return EXIT_CODES.rejected;
  const { cancelled, interrupt } = listenForInterrupts(terminal, name);
  const run = createCliInvocation({
    name,
    command: subcommand.name,
    parsed: parsedOptions,
    flags,
    workspace,
    environment,
    terminal,
    cancelled,
  });
  for (const warning of flags.warnings) run.log.warning(warning);
  return subcommand.run({ name, run, workspace, options: parsedOptions, terminal, interrupt });
};

const formatHelpExamples = (examples: Subcommand['examples'], prefix: string): string =>
  `\nExamples:\n${examples.map(([comment, args]) => `  # ${comment}\n  ${`${prefix} ${args}`.trimEnd()}`).join('\n\n')}`;

const addSubcommand = (
  root: Command,
  subcommand: Subcommand,
  run: (parsedOptions: ParsedOptions) => Promise<void>,
): void => {
  const description = [`${subcommand.summary}.`];
  if (subcommand.details !== undefined) description.push(subcommand.details);
  const command = root
    .command(subcommand.name)
    .summary(subcommand.summary)
    .description(description.join(' '))
    .argument('[deployment]', 'The same as --deployment.')
    .showHelpAfterError(`Run \`${root.name()} ${subcommand.name} --help\` for usage.`)
    .addHelpText('after', formatHelpExamples(subcommand.examples, `${root.name()} ${subcommand.name}`));
  for (const option of [...(subcommand.options ?? []), ...buildAllInputOptions(subcommand.inputs)])
    command.addOption(option);
  command.action((deployment: string | undefined) => {
    const parsedOptions: ParsedOptions = command.optsWithGlobals();
    if (deployment === undefined) return run(parsedOptions);
    if (String(parsedOptions['deployment'] ?? deployment) !== deployment)
      command.error('error: the Deployment is named twice, as an argument and with --deployment');
    return run({ ...parsedOptions, deployment });
  });
};

const TOP_LEVEL_EXAMPLES: Subcommand['examples'] = [
  ['Check a release without changing anything', 'plan checkout -n shop --image ghcr.io/acme/checkout:1.4.2'],
  ['Follow a rollout that CI started', 'status checkout -n shop --watch'],
];

export const buildCommandLineParser = (
  { name, version }: Omit<CliLaunchOptions, 'args'>,
  run: (subcommand: Subcommand, parsedOptions: ParsedOptions) => Promise<void>,
): Command => {
  const root = new Command(name)
    .description('Canary releases on Kubernetes, with automatic analysis and rollback.')
    .version(version, '--version', 'Print the version.')
    .helpOption('-h, --help', 'Print this help.')
    .helpCommand('help [command]', 'Print the help of a command')
    .configureHelp({ showGlobalOptions: true, subcommandTerm: (command) => command.name() })
    // Commander's error for an unknown option includes its value, which may be a secret. The value is removed.
    .configureOutput({
      outputError: (text, write) =>
        write(escapeWorkflowCommands(text.replace(/^(error: unknown option '[^=']*)=.*'/s, "$1'"))),
    })
    .showHelpAfterError(`Run \`${name} --help\` for usage.`)
    .addHelpText('after', formatHelpExamples(TOP_LEVEL_EXAMPLES, name))
    .exitOverride();
  for (const option of buildGlobalOptions()) root.addOption(option);
  for (const subcommand of SUBCOMMANDS)
    addSubcommand(root, subcommand, (parsedOptions) => run(subcommand, parsedOptions));
  return root;
};

/** Runs the CLI with the given arguments, and returns its exit code. */
export const runCli = async ({ args, ...launch }: CliLaunchOptions): Promise<number> => {
  const terminal = createTerminal(process.env);
  let exitCode: number = EXIT_CODES.ok;
  const root = buildCommandLineParser(launch, async (subcommand, parsedOptions) => {
    exitCode = await runSubcommand(launch.name, subcommand, parsedOptions, terminal);
  });
  try {
    await root.parseAsync(args.length === 0 ? ['--help'] : args, { from: 'user' });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT_CODES.ok : EXIT_CODES.rejected;
    terminal.draw(null);
    terminal.err(`Internal error: ${getErrorMessage(error)}. Please report this bug`, 'red');
    if (error instanceof Error && root.opts()['verbose'] === true) terminal.err(error.stack ?? '');
    return EXIT_CODES.needsAttention;
  }
};
