// Runs the Helm commands of a release. The chart and values are fetched once, and every command uses that copy.
import { fieldsOf, listOf } from '../../util/shape.ts';
import { ok } from '../../util/units.ts';
import type { HelmCommand } from './command.ts';
import { formatFlags, omitFlags, selectFlags } from './flags.ts';
import { parseRevision, type Revision } from './history.ts';
import { fetchInputs, type HelmInputs, writeInputs } from './inputs.ts';
import { POST_RENDERER_FLAGS, type Rendering, writePostRenderer } from './post-renderer.ts';
import { type HelmAnswer, type HelmContext, parseOutput, reportFailure, runHelm } from './program.ts';
import { type HelmRelease, parseRelease } from './release.ts';

export interface Helm {
  readonly command: HelmCommand;
  /** Lists the release's revisions, oldest first. The list is empty if the release does not exist. */
  history(): HelmAnswer<readonly Revision[]>;
  revision(number: number): HelmAnswer<HelmRelease>;
  inputs(): HelmAnswer<HelmInputs>;
  /**
   * Renders the chart with a server-side dry run, so that `lookup` works. Returns null if the chart's own `crds/` must
   * be installed first.
   */
  render(isInstall: boolean): HelmAnswer<HelmRelease | null>;
  /** Runs `helm upgrade`. If `rendering` is set, Helm applies those manifests instead of the ones it renders. */
  upgrade(runsHooks: boolean, rendering: Rendering | null): HelmAnswer<null>;
  rollback(revision: number, runsHooks: boolean): HelmAnswer<null>;
}

/**
 * These `helm upgrade` flags are also passed to `helm rollback`, which could otherwise fail where the upgrade
 * succeeded.
 */
const ROLLBACK_FLAGS = ['--force', '--force-replace', '--force-conflicts', '--history-max', '--timeout'];

export const createHelm = (context: HelmContext): Helm => {
  const { tools, command, secrets } = context;
  const { release } = command;
  let inputsPromise: HelmAnswer<HelmInputs> | null = null;
  const fetchInputsOnce: Helm['inputs'] = () => {
    inputsPromise ??= fetchInputs(context);
    return inputsPromise;
  };

  const readHelmHistory: Helm['history'] = async () => {
    const result = await runHelm(context, tools, ['history', release, '--output=json']);
    if (result.kind === 'succeeded') return ok(listOf(parseOutput(result.stdout)).map(fieldsOf).map(parseRevision));
    if (result.kind === 'failed' && result.error === 'release: not found') return ok([]);
    return reportFailure(context, result, `read the history of ${release}`);
  };

  const readHelmRevision: Helm['revision'] = async (number) => {
    const result = await runHelm(context, tools, ['status', release, `--revision=${number}`, '--output=json']);
    if (result.kind !== 'succeeded') return reportFailure(context, result, `read revision ${number} of ${release}`);
    const storedRelease = parseRelease(result.stdout);
    secrets.addValues(storedRelease.config);
    return ok(storedRelease);
  };

  const renderHelmChart: Helm['render'] = async (isInstall) => {
    const fetchedInputs = await fetchInputsOnce();
    if (!fetchedInputs.ok) return fetchedInputs;
    const result = await tools.withFolder((folder) => {
      const { chart, flags } = writeInputs(folder, command.flags, fetchedInputs.value);
      // `--dry-run` comes before the user's flags, so that none can take it as its value. They cannot override it
      // either, because `parseHelmCommand` rejects `--dry-run`.
      const words = ['upgrade', release, chart, '--dry-run=server', '--output=json', ...formatFlags(flags)];
      return runHelm(context, folder, words);
    });
    if (result.kind === 'succeeded') return ok(parseRelease(result.stdout));
    // A dry run does not install the chart's `crds/`. The error is matched by its text because Helm has no code for it.
    if (isInstall && result.kind === 'failed' && result.error.includes('ensure CRDs are installed first'))
      return ok(null);
    return reportFailure(context, result, 'render the chart');
  };

  const runHelmUpgrade: Helm['upgrade'] = async (runsHooks, rendering) => {
    const fetchedInputs = await fetchInputsOnce();
    if (!fetchedInputs.ok) return fetchedInputs;
    return tools.withFolder(async (folder) => {
      const { chart, flags } = writeInputs(folder, command.flags, fetchedInputs.value);
      const postRenderer = rendering === null ? ok(null) : await writePostRenderer(context, folder, rendering);
      if (!postRenderer.ok) return postRenderer;
      let finalFlags = flags;
      // The user's post-renderer is dropped because it has already processed these manifests.
      if (postRenderer.value !== null)
        finalFlags = [...omitFlags(flags, POST_RENDERER_FLAGS), ...postRenderer.value.flags];
      if (!runsHooks) finalFlags = [{ name: '--no-hooks', value: null }, ...omitFlags(finalFlags, ['--no-hooks'])];
      const words = ['upgrade', release, chart, ...formatFlags(finalFlags)];
      const result = await runHelm(context, folder, words, postRenderer.value?.options);
      return result.kind === 'succeeded' ? ok(null) : reportFailure(context, result, `upgrade ${release}`);
    });
  };

  const runHelmRollback: Helm['rollback'] = async (number, runsHooks) => {
    // Without `--history-max`, Helm would truncate a longer history to ten revisions.
    const flags = ['--history-max=0', ...formatFlags(selectFlags(command.flags, ROLLBACK_FLAGS))];
    if (!runsHooks) flags.push('--no-hooks');
    const result = await runHelm(context, tools, ['rollback', release, String(number), ...flags]);
    return result.kind === 'succeeded'
      ? ok(null)
      : reportFailure(context, result, `roll ${release} back to revision ${number}`);
  };

  return {
    command,
    history: readHelmHistory,
    revision: readHelmRevision,
    inputs: fetchInputsOnce,
    render: renderHelmChart,
    upgrade: runHelmUpgrade,
    rollback: runHelmRollback,
  };
};
