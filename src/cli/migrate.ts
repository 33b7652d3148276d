import { migrationOutcome, translated } from '../frontend/migrate.ts';
import { logOf } from '../migrate/print/report.ts';
import { plainText } from '../report/plain-text.ts';
import { exitCodeOf } from './exit-codes.ts';
import { isJson, printOutcome } from './print.ts';
import type { Cli } from './subcommand.ts';

export const migrate = async (cli: Cli): Promise<number> => {
  const translation = await translated(cli.run);
  const outcome = migrationOutcome(translation);
  if (translation.ok) cli.terminal[isJson(cli) ? 'err' : 'out'](plainText(logOf(translation.value)));
  if (!translation.ok || isJson(cli)) printOutcome(cli, { outcome, pods: [] });
  return exitCodeOf(outcome, true);
};
