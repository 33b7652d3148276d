import { type ListedRelease, listReleaseRecords } from '../../adapters/history/history-store.ts';
import type { RunOutcome, SearchScope } from '../../base/model/outcome.ts';
import { buildKubeconfigRejection, rejectInvalidConfig, rejectWithFindings } from '../../base/model/rejection.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { buildSearchScope } from '../../releases/commands/search-scope.ts';
import { connectToCluster, createHelmOrApplyAdapter, generateRandomToken } from './compose.ts';
import { loadConfiguration } from './configure.ts';
import { createEarlyWarningLog } from './early-warnings.ts';
import type { Invocation } from './invocation.ts';

const READ_TIMEOUT_MS: Ms = 30_000;

export interface ReleaseHistory {
  readonly searchScope: SearchScope;
  readonly releases: readonly ListedRelease[];
}

/** Reads the release history of the Deployments that `status` would cover. Fails with a rejection. */
export const readReleaseHistory = async (invocation: Invocation): Promise<Result<ReleaseHistory, RunOutcome>> => {
  const { inputs } = invocation;
  const run = { ...invocation, inputs: { ...inputs, values: { ...inputs.values, command: 'status' } } };
  const config = loadConfiguration(run);
  if (config.kind === 'invalid') return problem(rejectInvalidConfig(config.issues));
  const spec = config.kind === 'control' ? config.control : config.spec;
  const earlyWarnings = createEarlyWarningLog(run, config.allow);
  const connection = connectToCluster(run, { settings: config.settings, earlyWarnings }, generateRandomToken());
  if (!connection.ok) return problem(buildKubeconfigRejection(connection.problem));

  const cluster = connection.value;
  const deployment = spec.deployment ?? '';
  const namespace = spec.namespace ?? (await createHelmOrApplyAdapter(run, spec, cluster).findNamespace(deployment));
  const searchScope = buildSearchScope(cluster, { ...spec, namespace });
  const signal = AbortSignal.any([run.cancelSignal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
  const releases = await listReleaseRecords(cluster, searchScope.namespace, searchScope.deployments, signal);
  if (releases.kind === 'ok') return ok({ searchScope, releases: run.secrets.hide(releases.value) });
  const finding = run.secrets.hide(toApiErrorFinding(releases, 'the release history', cluster.server));
  return problem(rejectWithFindings([finding], { namespace: searchScope.namespace, deployment, images: [] }));
};
