/** The CLI's exit codes, which are documented in docs/reference/cli.md. */
export const EXIT_CODES = { ok: 0, rolledBack: 1, rejected: 2, needsAttention: 3, interrupted: 130 } as const;
