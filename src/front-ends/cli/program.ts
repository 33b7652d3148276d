// Parses the command line. The code that runs a subcommand is loaded afterwards, so that `--help` starts fast.

import { Argument, Command, CommanderError } from 'commander';
import { escapeWorkflowCommands } from '../../base/util/workflow-commands.ts';
import { buildCompletionScript, COMPLETION_SHELLS } from './completion.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { buildAllInputOptions, buildGlobalOptions, type ParsedOptions } from './flags.ts';
import type { Subcommand } from './subcommand.ts';
import { SUBCOMMANDS } from './subcommands.ts';

export interface CliLaunchOptions {
  /** The program's name, either `canary-rollout` or `kubectl canary-rollout`. */
  readonly programName: string;
  readonly version: string;
  readonly args: readonly string[];
}

const FULL_HELP_FLAG = '--help-all';

const formatHelpExamples = (examples: Subcommand['examples'], prefix: string): string =>
  `\nExamples:\n${examples.map(([comment, args]) => `  # ${comment}\n  ${`${prefix} ${args}`.trimEnd()}`).join('\n')}`;

/**
 * Matches the words that are meant as a boolean flag's value, so that a wrong one is rejected as such. An empty one
 * comes from a shell variable that is not set.
 */
const BOOLEAN_FLAG_VALUE = /^(?:true|false|yes|no|on|off|0|1|)$/i;

/**
 * Commander takes any word after a flag with an optional value as that value:
 * https://github.com/tj/commander.js/blob/master/docs/options-in-depth.md
 *
 * In `--skip-analysis checkout`, the word is the Deployment. Parsing adds such words to the returned list, and turns
 * their flags on.
 */
const collectNamesAfterBooleanFlags = (command: Command, args: readonly string[]): readonly string[] => {
  const names: string[] = [];
  for (const option of command.options.filter(({ optional }) => optional)) {
    option.argParser((word) => {
      if (BOOLEAN_FLAG_VALUE.test(word) || args.includes(`${option.long}=${word}`)) return word;
      names.push(word);
      return 'true';
    });
  }
  return names;
};

const addSubcommand = (
  root: Command,
  subcommand: Subcommand,
  args: readonly string[],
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
  // Each subcommand has over a hundred flags, and Commander compares each new one with all others.
  if (!args.includes(subcommand.name) && !args.includes('completion')) return;
  const helpInputs = args.includes(FULL_HELP_FLAG) ? 'all' : subcommand.inputsInHelp;
  for (const option of [...(subcommand.options ?? []), ...buildAllInputOptions(helpInputs)]) command.addOption(option);
  command.option(FULL_HELP_FLAG, 'Print this help with every flag.').on('option:help-all', () => command.help());
  const namesAfterFlags = collectNamesAfterBooleanFlags(command, args);
  command.action((argument: string | undefined) => {
    const parsedOptions: ParsedOptions = command.optsWithGlobals();
    const [deployment, ...otherNames] = namesAfterFlags.concat(argument ?? []);
    if (deployment === undefined) return run(parsedOptions);
    if (otherNames.length > 0)
      command.error('error: too many arguments. Name one Deployment, and give a boolean flag only `true` or `false`');
    if (String(parsedOptions['deployment'] ?? deployment) !== deployment)
      command.error('error: the Deployment is named twice, as an argument and with --deployment');
    return run({ ...parsedOptions, deployment });
  });
};

const addCompletionCommand = (root: Command): void => {
  root
    .command('completion')
    .description('Print the completion script for bash or zsh')
    .addArgument(new Argument('<shell>').choices(COMPLETION_SHELLS))
    .addHelpText(
      'after',
      '\nAdd this to ~/.bashrc, or with zsh to ~/.zshrc after compinit:\n  eval "$(canary-rollout completion bash)"',
    )
    .action(
      (shell: (typeof COMPLETION_SHELLS)[number]) => void process.stdout.write(buildCompletionScript(root, shell)),
    );
};

const TOP_LEVEL_EXAMPLES: Subcommand['examples'] = [
  ['Check a release without changing anything', 'plan checkout -n shop --image ghcr.io/acme/checkout:1.4.2'],
  ['Follow a rollout that CI started', 'status checkout -n shop --watch'],
];

export const buildCommandLineParser = (
  { programName, version, args }: CliLaunchOptions,
  run: (subcommand: Subcommand, parsedOptions: ParsedOptions) => Promise<void>,
): Command => {
  const root = new Command(programName)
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
    .showHelpAfterError(`Run \`${programName} --help\` for usage.`)
    .addHelpText('after', formatHelpExamples(TOP_LEVEL_EXAMPLES, programName))
    .exitOverride();
  for (const option of buildGlobalOptions(args.includes(FULL_HELP_FLAG))) root.addOption(option);
  for (const subcommand of SUBCOMMANDS)
    addSubcommand(root, subcommand, args, (parsedOptions) => run(subcommand, parsedOptions));
  addCompletionCommand(root);
  return root;
};

/** Runs the CLI with the given arguments, and returns its exit code. */
export const runCli = async (launch: CliLaunchOptions): Promise<number> => {
  // Write errors are ignored, because a closed pipe or terminal must not end a rollout in progress.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  let exitCode: number = EXIT_CODES.ok;
  const root = buildCommandLineParser(launch, async (subcommand, parsedOptions) => {
    const { runSubcommand } = await import('./run-subcommand.ts');
    exitCode = await runSubcommand(launch.programName, subcommand, parsedOptions);
  });
  const hasNoCommand = launch.args.every((arg) => arg === FULL_HELP_FLAG);
  try {
    await root.parseAsync(hasNoCommand ? ['--help'] : launch.args, { from: 'user' });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT_CODES.ok : EXIT_CODES.rejected;
    // Exit code 1, which Node would choose, means that a release was rolled back.
    console.error(error);
    return EXIT_CODES.needsAttention;
  }
};
