import { escapeWorkflowCommands } from '../../../base/util/workflow-commands.ts';

/**
 * Prints a log line or a workflow command (`::name key=value::data`). Commands are escaped as in @actions/core, but
 * printed through this function, which keeps them in order with the log lines and makes them testable.
 */
export type LinePrinter = (line: string) => void;

const escapeCommandData = (text: string): string =>
  text.replace(/%/g, '%25').replace(/\r/g, '%0D').replace(/\n/g, '%0A');
const escapeCommandProperty = (text: string): string =>
  escapeCommandData(text).replace(/:/g, '%3A').replace(/,/g, '%2C');

export const formatWorkflowCommand = (
  name: 'add-mask' | 'group' | 'endgroup' | 'debug' | 'notice' | 'warning' | 'error',
  text: string,
  properties: Readonly<Record<string, string | number | null>> = {},
): string => {
  const pairs = Object.entries(properties)
    .filter(([, value]) => value !== null)
    .map(([key, value]) => `${key}=${escapeCommandProperty(String(value))}`);
  return `::${name}${pairs.length === 0 ? '' : ` ${pairs.join(',')}`}::${escapeCommandData(text)}`;
};

/** Joins the text into one line that the runner cannot interpret as a workflow command. */
export const toSafeLogLine = (line: string): string => escapeWorkflowCommands(line.replace(/[\r\n]+/g, ' '));
