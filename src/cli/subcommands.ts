import { INIT } from './init/init.ts';
import { KUBECONFIG } from './init/kubeconfig.ts';
import { RBAC } from './init/rbac.ts';
import { ROLLOUT_SUBCOMMANDS } from './rollout-commands.ts';
import type { Subcommand } from './subcommand.ts';

/** In the order of the help. */
export const SUBCOMMANDS: readonly Subcommand[] = [INIT, ...ROLLOUT_SUBCOMMANDS, RBAC, KUBECONFIG];
