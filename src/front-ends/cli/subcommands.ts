import { INIT_SUBCOMMAND, KUBECONFIG_SUBCOMMAND, RBAC_SUBCOMMAND } from './init/subcommands.ts';
import { ROLLOUT_SUBCOMMANDS } from './rollout-commands.ts';
import type { Subcommand } from './subcommand.ts';

/** All subcommands, in the order in which the help lists them. */
export const SUBCOMMANDS: readonly Subcommand[] = [
  INIT_SUBCOMMAND,
  ...ROLLOUT_SUBCOMMANDS,
  RBAC_SUBCOMMAND,
  KUBECONFIG_SUBCOMMAND,
];
