// Parses the command line and runs one subcommand.

import { Command, CommanderError } from 'commander';
import { secretsOf } from '../config/secrets/secrets.ts';
import { defuseCommands } from '../util/defuse.ts';
import { errorText } from '../util/format.ts';
import { EXIT } from './exit-codes.ts';
import { globalOptions, inputOptions, type Parsed, readFlags } from './flags.ts';
import { listenForInterrupts } from './interrupt.ts';
import { invocationOf, workspaceOf } from './invocation.ts';
import type { Subcommand } from './subcommand.ts';
import { SUBCOMMANDS } from './subcommands.ts';
import { createTerminal, type Terminal } from './terminal.ts';

export interface Launch {
  /** `canary-rollout`, or `kubectl canary-rollout`. */
  readonly name: string;
  readonly version: string;
  readonly args: readonly string[];
}

const runSubcommand = async (name: string, one: Subcommand, parsed: Parsed, terminal: Terminal): Promise<number> => {
  const environment = process.env;
  const workspace = workspaceOf(process.cwd());
  const flags = readFlags(parsed, environment, workspace);
  terminal.mask([...secretsOf(flags.values), ...secretsOf({ kubeconfig: environment['KUBECONFIG'] ?? '' })]);
  for (const error of flags.errors) terminal.err(`Error: ${error}`, 'red');
  if (flags.errors.length > 0) return EXIT.rejected;
  const { cancelled, interrupt } = listenForInterrupts(terminal, name);
  const run = invocationOf({ name, command: one.name, parsed, flags, workspace, environment, terminal, cancelled });
  for (const warning of flags.warnings) run.log.warning(warning);
  return one.run({ name, run, workspace, options: parsed, terminal, interrupt });
};

const examplesText = (examples: Subcommand['examples'], prefix: string): string =>
  `\nExamples:\n${examples.map(([comment, args]) => `  # ${comment}\n  ${`${prefix} ${args}`.trimEnd()}`).join('\n\n')}`;

const addSubcommand = (root: Command, one: Subcommand, run: (parsed: Parsed) => Promise<void>): void => {
  const command = root
    .command(one.name)
    .summary(one.summary)
    .description([`${one.summary}.`, one.details ?? []].flat().join(' '))
    .argument('[deployment]', 'The same as --deployment.')
    .showHelpAfterError(`Run \`${root.name()} ${one.name} --help\` for usage.`)
    .addHelpText('after', examplesText(one.examples, `${root.name()} ${one.name}`));
  for (const option of [...(one.options ?? []), ...inputOptions(one.inputs)]) command.addOption(option);
  command.action((deployment: string | undefined) => {
    const parsed: Parsed = command.optsWithGlobals();
    if (deployment === undefined) return run(parsed);
    if ((parsed['deployment'] ?? deployment) !== deployment)
      command.error('error: the Deployment is named twice, as an argument and with --deployment');
    return run({ ...parsed, deployment });
  });
};

const FIRST_STEPS: Subcommand['examples'] = [
  ['Check a release without changing anything', 'plan checkout -n shop --image ghcr.io/acme/checkout:1.4.2'],
  ['Follow a rollout that CI started', 'status checkout -n shop --watch'],
];

export const commandLine = (
  { name, version }: Omit<Launch, 'args'>,
  run: (one: Subcommand, parsed: Parsed) => Promise<void>,
): Command => {
  const root = new Command(name)
    .description('Canary releases on Kubernetes, with automatic analysis and rollback.')
    .version(version, '--version', 'Print the version.')
    .helpOption('-h, --help', 'Print this help.')
    .helpCommand('help [command]', 'Print the help of a command')
    .configureHelp({ showGlobalOptions: true, subcommandTerm: (command) => command.name() })
    // Commander quotes an unknown option whole, and its value may be a secret.
    .configureOutput({
      outputError: (text, write) => write(defuseCommands(text.replace(/^(error: unknown option '[^=']*)=.*'/s, "$1'"))),
    })
    .showHelpAfterError(`Run \`${name} --help\` for usage.`)
    .addHelpText('after', examplesText(FIRST_STEPS, name))
    .exitOverride();
  for (const option of globalOptions()) root.addOption(option);
  for (const one of SUBCOMMANDS) addSubcommand(root, one, (parsed) => run(one, parsed));
  return root;
};

/** Resolves to the exit code. */
export const program = async ({ args, ...launch }: Launch): Promise<number> => {
  const terminal = createTerminal(process.env);
  let code: number = EXIT.ok;
  const root = commandLine(launch, async (one, parsed) => {
    code = await runSubcommand(launch.name, one, parsed, terminal);
  });
  try {
    await root.parseAsync(args.length === 0 ? ['--help'] : args, { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.rejected;
    terminal.draw(null);
    terminal.err(`Internal error: ${errorText(error)}. Please report this bug`, 'red');
    if (error instanceof Error && root.opts()['verbose'] === true) terminal.err(error.stack ?? '');
    return EXIT.needsAttention;
  }
};
