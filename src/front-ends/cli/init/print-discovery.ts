import type { CliContext } from '../subcommand.ts';
import { replaceSecretsInText } from './secret-references.ts';

export const printDiscoveredValue = ({ terminal }: CliContext, label: string, value: string): void =>
  terminal.writeMessage(`${`${label}:`.padEnd(12)}${replaceSecretsInText(value, 'labels', () => '***')}`);
