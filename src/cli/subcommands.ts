import { INIT } from './init/init.ts';
import { KUBECONFIG } from './init/kubeconfig.ts';
import { RBAC } from './init/rbac.ts';
import { ROLLOUT_SUBCOMMANDS } from './rollout-commands.ts';
import type { Subcommand } from './subcommand.ts';

/** All subcommands, in the order in which the help lists them. */
export const SUBCOMMANDS: readonly Subcommand[] = [INIT, ...ROLLOUT_SUBCOMMANDS, RBAC, KUBECONFIG];
