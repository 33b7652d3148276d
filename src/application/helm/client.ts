// The Helm commands of a release. Each takes the copy of the chart and the values that the first one fetched.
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
  /** Lists the oldest revision first. Is empty if the release does not exist. */
  history(): HelmAnswer<readonly Revision[]>;
  revision(number: number): HelmAnswer<HelmRelease>;
  inputs(): HelmAnswer<HelmInputs>;
  /** A dry run against the API server, so that `lookup` works. Returns null if the chart needs its own `crds/` first. */
  render(isInstall: boolean): HelmAnswer<HelmRelease | null>;
  /** With a `rendering`, Helm applies that instead of its own. */
  upgrade(runsHooks: boolean, rendering: Rendering | null): HelmAnswer<null>;
  rollback(revision: number, runsHooks: boolean): HelmAnswer<null>;
}

/** The flags of `helm upgrade` without which `helm rollback` would fail where the upgrade succeeds. */
const ROLLBACK_FLAGS = ['--force', '--force-replace', '--force-conflicts', '--history-max', '--timeout'];

export const createHelm = (context: HelmContext): Helm => {
  const { tools, command, secrets } = context;
  const { release } = command;
  let fetched: HelmAnswer<HelmInputs> | null = null;
  const inputs: Helm['inputs'] = () => {
    fetched ??= fetchInputs(context);
    return fetched;
  };

  const history: Helm['history'] = async () => {
    const result = await runHelm(context, tools, ['history', release, '--output=json']);
    if (result.kind === 'succeeded') return ok(listOf(parseOutput(result.stdout)).map(fieldsOf).map(parseRevision));
    if (result.kind === 'failed' && result.error === 'release: not found') return ok([]);
    return reportFailure(context, result, `read the history of ${release}`);
  };

  const revision: Helm['revision'] = async (number) => {
    const result = await runHelm(context, tools, ['status', release, `--revision=${number}`, '--output=json']);
    if (result.kind !== 'succeeded') return reportFailure(context, result, `read revision ${number} of ${release}`);
    const stored = parseRelease(result.stdout);
    secrets.addValues(stored.config);
    return ok(stored);
  };

  const render: Helm['render'] = async (isInstall) => {
    const copies = await inputs();
    if (!copies.ok) return copies;
    const result = await tools.withFolder((folder) => {
      const { chart, flags } = writeInputs(folder, command.flags, copies.value);
      // `--dry-run` precedes the user's flags, so none can consume it. None can override it: `readHelmCommand` refuses that.
      const words = ['upgrade', release, chart, '--dry-run=server', '--output=json', ...formatFlags(flags)];
      return runHelm(context, folder, words);
    });
    if (result.kind === 'succeeded') return ok(parseRelease(result.stdout));
    // A dry run does not install the chart's `crds/`. Helm has no code for this error.
    if (isInstall && result.kind === 'failed' && result.error.includes('ensure CRDs are installed first'))
      return ok(null);
    return reportFailure(context, result, 'render the chart');
  };

  const upgrade: Helm['upgrade'] = async (runsHooks, rendering) => {
    const copies = await inputs();
    if (!copies.ok) return copies;
    return tools.withFolder(async (folder) => {
      const { chart, flags } = writeInputs(folder, command.flags, copies.value);
      const postRenderer = rendering === null ? ok(null) : await writePostRenderer(context, folder, rendering);
      if (!postRenderer.ok) return postRenderer;
      let finalFlags = flags;
      // The rendering has been through the user's own post-renderer already.
      if (postRenderer.value !== null)
        finalFlags = [...omitFlags(flags, POST_RENDERER_FLAGS), ...postRenderer.value.flags];
      if (!runsHooks) finalFlags = [{ name: '--no-hooks', value: null }, ...omitFlags(finalFlags, ['--no-hooks'])];
      const words = ['upgrade', release, chart, ...formatFlags(finalFlags)];
      const result = await runHelm(context, folder, words, postRenderer.value?.options);
      return result.kind === 'succeeded' ? ok(null) : reportFailure(context, result, `upgrade ${release}`);
    });
  };

  const rollback: Helm['rollback'] = async (number, runsHooks) => {
    // Without `--history-max`, Helm would cut a longer history to ten revisions.
    const flags = ['--history-max=0', ...formatFlags(selectFlags(command.flags, ROLLBACK_FLAGS))];
    if (!runsHooks) flags.push('--no-hooks');
    const result = await runHelm(context, tools, ['rollback', release, String(number), ...flags]);
    return result.kind === 'succeeded'
      ? ok(null)
      : reportFailure(context, result, `roll ${release} back to revision ${number}`);
  };

  return { command, history, revision, inputs, render, upgrade, rollback };
};
