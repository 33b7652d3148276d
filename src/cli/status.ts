import { runCommand } from './run.ts';
import type { Cli } from './subcommand.ts';

export const status = (cli: Cli): Promise<number> => runCommand(cli);
