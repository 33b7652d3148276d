// Validates the inputs that `init` has so far, as a release would.

import type { ConnectedCluster } from '../../../adapters/cluster/cluster.ts';
import { rejectInvalidConfig } from '../../../base/model/rejection.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { listConfigErrors, parseConfigToSpec } from '../../../config/read.ts';
import type { ConfigResult } from '../../../config/result.ts';
import type { PreflightContext } from '../../../preflight/context.ts';
import { buildPreflightContext } from '../../../preflight/preflight.ts';
import type { PermissionsInput } from '../../../releases/commands/permissions.ts';
import { ADAPTER_CATALOG } from '../../bootstrap/configure.ts';
import { readWorkspaceFile } from '../../bootstrap/files/workspace-file.ts';
import type { CliContext } from '../subcommand.ts';
import type { InitInputValues } from './files.ts';
import { buildCliPreflightInput, type StopReason } from './shared.ts';

const MAX_MANIFEST_KIB = 1_024;

/**
 * Parses the configuration from the flags of `init` alone. An existing config file is ignored, because `init` is about
 * to replace it.
 */
export const parseConfigFromFlags = (
  { workspace }: CliContext,
  { config: _output, ...values }: InitInputValues,
): ConfigResult =>
  parseConfigToSpec(
    {
      inputs: { ...values, command: 'plan' },
      unknownInputs: [],
      file: null,
      readWorkspaceFile: (path) => readWorkspaceFile(workspace, path, MAX_MANIFEST_KIB),
    },
    ADAPTER_CATALOG,
  );

export const buildPreflightInputForInit = async (
  cli: CliContext,
  values: InitInputValues,
  cluster: ConnectedCluster,
): Promise<Result<PreflightContext & PermissionsInput, StopReason>> => {
  const config = parseConfigFromFlags(cli, values);
  if (config.kind !== 'release') return problem(rejectInvalidConfig(listConfigErrors(config)));
  const input = await buildCliPreflightInput(cli, config, cluster);
  return ok({ ...input, ...(await buildPreflightContext(input)) });
};
