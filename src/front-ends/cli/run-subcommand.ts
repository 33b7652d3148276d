// Reads the inputs of a parsed command line, and runs its subcommand.

import { getErrorMessage } from '../../base/util/format.ts';
import { createSecretMasker, type SecretMasker } from '../../config/secrets/masker.ts';
import { listInputSecrets } from '../../config/secrets/secrets.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { type ParsedOptions, readInputsFromFlags } from './flags.ts';
import { listenForInterrupts } from './interrupt.ts';
import { createCliInvocation, findWorkspaceRoot } from './invocation.ts';
import { listOtherApps, withRepositoryDefaults } from './repository-defaults.ts';
import type { Subcommand } from './subcommand.ts';
import { createTerminal, type Terminal } from './terminal.ts';

const readInputsAndRun = async (
  programName: string,
  subcommand: Subcommand,
  parsedOptions: ParsedOptions,
  terminal: Terminal,
  secrets: SecretMasker,
): Promise<number> => {
  const env = process.env;
  const workspace = findWorkspaceRoot(process.cwd());
  const flags = readInputsFromFlags(parsedOptions, env, workspace);
  terminal.maskSecrets([
    ...listInputSecrets(flags.values),
    ...listInputSecrets({ kubeconfig: env['KUBECONFIG'] ?? '' }),
  ]);
  for (const error of flags.errors) terminal.writeMessage(`Error: ${error}`, 'red');
  if (flags.errors.length > 0) return EXIT_CODES.rejected;
  const { cancelSignal, interrupt } = listenForInterrupts(terminal, programName);
  const run = createCliInvocation({
    programName,
    command: subcommand.name,
    parsedOptions,
    flags,
    workspace,
    env,
    terminal,
    secrets,
    cancelSignal,
  });
  for (const warning of flags.warnings) run.log.warning(warning);
  const cli = { programName, run, workspace, options: parsedOptions, terminal, interrupt };
  terminal.showProgress(subcommand.activity);
  const runWithDefaults = await withRepositoryDefaults(cli);
  if (runWithDefaults.ok)
    return subcommand.run({ ...cli, run: runWithDefaults.value, listOtherApps: () => listOtherApps(cli) });
  terminal.writeMessage(`Error: ${runWithDefaults.problem}`, 'red');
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
    terminal.drawLiveView(null);
    terminal.writeMessage(`Internal error: ${secrets.hide(getErrorMessage(error))}. Please report this bug`, 'red');
    if (error instanceof Error && parsedOptions['verbose'] === true)
      terminal.writeStderr(secrets.hide(error.stack ?? ''));
    return EXIT_CODES.needsAttention;
  } finally {
    terminal.showProgress(null);
  }
};
