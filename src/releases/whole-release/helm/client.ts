// Runs the Helm commands of a release. The chart and values are fetched once, and every command uses that copy.
import { asArray, asRecord } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import type { HelmCommand } from './command.ts';
import { formatHelmFlags, omitHelmFlags, selectHelmFlags } from './flags.ts';
import { type HelmRevision, parseHelmRevision } from './history.ts';
import { fetchHelmInputs, type HelmInputs, writeHelmInputs } from './inputs.ts';
import { POST_RENDERER_FLAGS, type RenderedManifests, writeHelmPostRenderer } from './post-renderer.ts';
import { type AsyncHelmResult, type HelmContext, parseHelmJsonOutput, reportHelmFailure, runHelm } from './program.ts';
import { type HelmRelease, parseHelmRelease } from './release.ts';

export interface HelmClient {
  readonly command: HelmCommand;
  /** Lists the release's revisions, oldest first. The list is empty if the release does not exist. */
  readHistory(): AsyncHelmResult<readonly HelmRevision[]>;
  readRevision(number: number): AsyncHelmResult<HelmRelease>;
  readInputs(): AsyncHelmResult<HelmInputs>;
  /**
   * Renders the chart with a server-side dry run, so that `lookup` works. Returns null if the chart's own `crds/` must
   * be installed first.
   */
  render(isInstall: boolean): AsyncHelmResult<HelmRelease | null>;
  /**
   * Runs `helm upgrade`. If `rendering` is set, Helm applies the manifests in it instead of its own rendering of the
   * chart.
   */
  upgrade(runsHooks: boolean, rendering: RenderedManifests | null): AsyncHelmResult<null>;
  rollback(revision: number, runsHooks: boolean): AsyncHelmResult<null>;
}

/**
 * These `helm upgrade` flags are also passed to `helm rollback`, which could otherwise fail where the upgrade
 * succeeded.
 */
const ROLLBACK_FLAGS = ['--force', '--force-replace', '--force-conflicts', '--timeout'];

export const createHelmClient = (context: HelmContext): HelmClient => {
  const { tools, command, secrets } = context;
  const { releaseName } = command;
  let inputsPromise: AsyncHelmResult<HelmInputs> | null = null;
  const fetchInputsOnce: HelmClient['readInputs'] = () => {
    inputsPromise ??= fetchHelmInputs(context);
    return inputsPromise;
  };

  const readHelmHistory: HelmClient['readHistory'] = async () => {
    const result = await runHelm(context, tools, ['history', releaseName, '--output=json']);
    if (result.kind === 'succeeded')
      return ok(asArray(parseHelmJsonOutput(result.stdout)).map(asRecord).map(parseHelmRevision));
    if (result.kind === 'failed' && result.error === 'release: not found') return ok([]);
    return reportHelmFailure(context, result, `read the history of ${releaseName}`);
  };

  const readHelmRevision: HelmClient['readRevision'] = async (number) => {
    const result = await runHelm(context, tools, ['status', releaseName, `--revision=${number}`, '--output=json']);
    if (result.kind !== 'succeeded')
      return reportHelmFailure(context, result, `read revision ${number} of ${releaseName}`);
    const storedRelease = parseHelmRelease(result.stdout);
    secrets.addValues(storedRelease.config);
    return ok(storedRelease);
  };

  const renderHelmChart: HelmClient['render'] = async (isInstall) => {
    const fetchedInputs = await fetchInputsOnce();
    if (!fetchedInputs.ok) return fetchedInputs;
    const result = await tools.withFolder((folder) => {
      const { chart, flags } = writeHelmInputs(folder, command.flags, fetchedInputs.value);
      // `--dry-run` comes before the user's flags, so that none of those can consume it as its value and cause a real
      // upgrade. The user cannot override it either, because `parseHelmCommand` rejects `--dry-run`.
      const words = ['upgrade', releaseName, chart, '--dry-run=server', '--output=json', ...formatHelmFlags(flags)];
      return runHelm(context, folder, words);
    });
    if (result.kind === 'succeeded') return ok(parseHelmRelease(result.stdout));
    // A dry run does not install the chart's `crds/`, so a first install that uses those CRDs cannot be rendered yet.
    // Helm has no code for this error, so it is matched by its text.
    if (isInstall && result.kind === 'failed' && result.error.includes('ensure CRDs are installed first'))
      return ok(null);
    return reportHelmFailure(context, result, 'render the chart');
  };

  const runHelmUpgrade: HelmClient['upgrade'] = async (runsHooks, rendering) => {
    const fetchedInputs = await fetchInputsOnce();
    if (!fetchedInputs.ok) return fetchedInputs;
    return tools.withFolder(async (folder) => {
      const { chart, flags } = writeHelmInputs(folder, command.flags, fetchedInputs.value);
      const postRenderer = rendering === null ? ok(null) : await writeHelmPostRenderer(context, folder, rendering);
      if (!postRenderer.ok) return postRenderer;
      let finalFlags = flags;
      // The user's post-renderer is dropped, because the saved manifests that Helm will apply have already passed
      // through it.
      if (postRenderer.value !== null)
        finalFlags = [...omitHelmFlags(flags, POST_RENDERER_FLAGS), ...postRenderer.value.flags];
      if (!runsHooks) finalFlags = [{ name: '--no-hooks', value: null }, ...omitHelmFlags(finalFlags, ['--no-hooks'])];
      const words = ['upgrade', releaseName, chart, ...formatHelmFlags(finalFlags)];
      const result = await runHelm(context, folder, words, postRenderer.value?.options);
      return result.kind === 'succeeded' ? ok(null) : reportHelmFailure(context, result, `upgrade ${releaseName}`);
    });
  };

  const runHelmRollback: HelmClient['rollback'] = async (number, runsHooks) => {
    // Helm truncates the history before it rolls back, so with a limit, a failed attempt could delete its own target.
    const flags = ['--history-max=0', ...formatHelmFlags(selectHelmFlags(command.flags, ROLLBACK_FLAGS))];
    if (!runsHooks) flags.push('--no-hooks');
    const result = await runHelm(context, tools, ['rollback', releaseName, String(number), ...flags]);
    if (result.kind === 'succeeded') return ok(null);
    return reportHelmFailure(context, result, `roll ${releaseName} back to revision ${number}`);
  };

  return {
    command,
    readHistory: readHelmHistory,
    readRevision: readHelmRevision,
    readInputs: fetchInputsOnce,
    render: renderHelmChart,
    upgrade: runHelmUpgrade,
    rollback: runHelmRollback,
  };
};
