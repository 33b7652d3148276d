// Reads the inputs of a parsed command line, and runs its subcommand.

import { getErrorMessage } from '../../base/util/format.ts';
import { createSecretMasker, type SecretMasker } from '../../config/secrets/masker.ts';
import { listInputSecrets } from '../../config/secrets/secrets.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { type ParsedOptions, readInputsFromFlags } from './flags.ts';
import { listenForInterrupts } from './interrupt.ts';
import { createCliInvocation, findWorkspaceRoot } from './invocation.ts';
import { withRepositoryDefaults } from './repository-defaults.ts';
import type { Subcommand } from './subcommand.ts';
import { createTerminal, type Terminal } from './terminal.ts';

const readInputsAndRun = async (
  programName: string,
  subcommand: Subcommand,
  parsedOptions: ParsedOptions,
  terminal: Terminal,
  secrets: SecretMasker,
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
  const { cancelled, interrupt } = listenForInterrupts(terminal, programName);
  const run = createCliInvocation({
    programName,
    command: subcommand.name,
    parsedOptions,
    flags,
    workspace,
    environment,
    terminal,
    secrets,
    cancelled,
  });
  for (const warning of flags.warnings) run.log.warning(warning);
  const cli = { programName, run, workspace, options: parsedOptions, terminal, interrupt };
  const runWithDefaults = await withRepositoryDefaults(cli);
  if (runWithDefaults.ok) return subcommand.run({ ...cli, run: runWithDefaults.value });
  terminal.err(`Error: ${runWithDefaults.problem}`, 'red');
  return EXIT_CODES.rejected;
};

/** Returns the exit code. */
export const runSubcommand = async (
  name: string,
  subcommand: Subcommand,
  parsedOptions: ParsedOptions,
): Promise<number> => {
  const terminal = createTerminal(process.env);
  const secrets = createSecretMasker();
  try {
    return await readInputsAndRun(name, subcommand, parsedOptions, terminal, secrets);
  } catch (error) {
    terminal.draw(null);
    terminal.err(`Internal error: ${secrets.hide(getErrorMessage(error))}. Please report this bug`, 'red');
    if (error instanceof Error && parsedOptions['verbose'] === true) terminal.err(secrets.hide(error.stack ?? ''));
    return EXIT_CODES.needsAttention;
  }
};
