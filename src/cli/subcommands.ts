import { ROLLOUT_SUBCOMMANDS } from './rollout-commands.ts';
import type { Subcommand } from './subcommand.ts';

/** In the order of the help. */
export const SUBCOMMANDS: readonly Subcommand[] = [...ROLLOUT_SUBCOMMANDS];
