/** One mistake in what the user wrote. Line and column start at 1; null where the text has no lines (a single input). */
export interface Issue {
  /** The input (`weights`), or the config file's path relative to the workspace. */
  readonly file: string;
  readonly line: number | null;
  readonly column: number | null;
  /** Where in the document: `metrics[1].max-increase`; '' at the top. */
  readonly path: string;
  /** What is wrong, what was expected, the nearest name: a full sentence without the position. */
  readonly message: string;
}
