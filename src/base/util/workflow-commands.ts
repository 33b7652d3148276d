// GitHub's runner reads workflow commands from a step's output, so untrusted text is escaped before it is printed.

/**
 * Escapes GitHub workflow commands in a text. The runner treats a line that begins with `::` (after white space) as a
 * command, and also the older `##[` anywhere in a line (runner: ActionCommand.cs).
 */
export const escapeWorkflowCommands = (text: string): string =>
  text.replace(/##(?=\[)/g, '# #').replace(/^([\s\u0085]*):(?=:)/gm, '$1: ');

/**
 * Serialises a value as JSON that contains no GitHub workflow command. `escapeWorkflowCommands` leaves the JSON
 * unchanged, so it parses to the original strings.
 */
export const toLogSafeJson = (value: unknown, indent?: number): string =>
  JSON.stringify(value, null, indent).replaceAll('##[', '#\\u0023[');
