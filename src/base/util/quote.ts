/** Quotes any text as a single word for a POSIX shell. */
export const quoteShellWord = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** Formats text as a single-quoted YAML string. */
export const quoteYamlString = (text: string): string => `'${text.replaceAll("'", "''")}'`;
