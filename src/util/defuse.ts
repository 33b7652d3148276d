// GitHub's runner reads commands from a step's output. Untrusted text must not issue any.

/**
 * The runner takes a line that begins with `::` (after white space) for a command, and the older `##[` anywhere in a
 * line (runner: ActionCommand.cs).
 */
export const defuseCommands = (text: string): string =>
  text.replace(/##(?=\[)/g, '# #').replace(/^([\s\u0085]*):(?=:)/gm, '$1: ');

/** Serialises a value so that `defuseCommands` leaves it alone, and a parser reads the same strings. */
export const toDefusedJson = (value: unknown, indent?: number): string =>
  JSON.stringify(value, null, indent).replaceAll('##[', '#\\u0023[');
